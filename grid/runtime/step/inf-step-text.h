#pragma once

#include <stdbool.h>
#include <stdio.h>

bool inf_step_has_prefix (const char *text, const char *prefix);
bool inf_step_is_listed (const char *list, const char *name, size_t length);
int inf_step_count_strings (char **strings);
void inf_step_put_quoted (const char *word, FILE *stream);
