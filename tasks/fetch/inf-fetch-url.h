#pragma once

#include <stdbool.h>
#include <stddef.h>

#define INF_FETCH_MAX_URL_BYTES 16384

bool inf_fetch_is_url (const char *text, size_t length);
char *inf_fetch_url_encode (const char *url);
size_t inf_fetch_url_get_origin_length (const char *url);
char *inf_fetch_url_dup_target (const char *url);
bool inf_fetch_url_is_same_server (const char *from, const char *to);
