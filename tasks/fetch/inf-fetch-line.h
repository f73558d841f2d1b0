#pragma once

#include <stdbool.h>
#include <stddef.h>

bool inf_fetch_line_get_url (const char *line, size_t size_bytes, char *ret_url,
                             size_t *ret_length);
bool inf_fetch_line_has_error (const char *line, size_t size_bytes);
