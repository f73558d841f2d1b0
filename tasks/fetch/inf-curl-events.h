#pragma once

#include <curl/curl.h>

/* An event loop for a libcurl multi handle. It lets libcurl work only on the transfers that are
 * ready, whereas curl_multi_perform() polls every transfer on every call. */
typedef struct InfCurlEvents InfCurlEvents;

InfCurlEvents *inf_curl_events_new (CURLM *multi);
void inf_curl_events_free (InfCurlEvents *events);

void inf_curl_events_wait (InfCurlEvents *events, int max_ms);
void inf_curl_events_dispatch (InfCurlEvents *events);
