#pragma once

#include <stdbool.h>

void inf_placeholders_expand (char *const *command, const char *prefix, const char *number,
                              const char *value, bool is_line, char **expanded);
