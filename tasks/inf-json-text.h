#pragma once

#include <stddef.h>
#include <stdio.h>

size_t inf_utf8_get_character_bytes (const unsigned char *text, size_t size_bytes);
void inf_json_write_string (FILE *file, const char *text, size_t size_bytes);
