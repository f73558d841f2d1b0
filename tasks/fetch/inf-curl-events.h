#pragma once

#include <curl/curl.h>

/* What the transfers of a multi handle wait for. With it libcurl works only on those that can go
 * on; curl_multi_perform() asks the kernel about each of them, every time. */
typedef struct InfCurlEvents InfCurlEvents;

InfCurlEvents *inf_curl_events_new (CURLM *multi);
void inf_curl_events_free (InfCurlEvents *events);

void inf_curl_events_wait (InfCurlEvents *events, int max_ms);
void inf_curl_events_dispatch (InfCurlEvents *events);
