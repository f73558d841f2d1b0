#pragma once

#include <glib.h>

GPtrArray *inf_suggestion_find (const char *typed, GPtrArray *names);
char *inf_suggestion_format (const char *prefix, GPtrArray *suggestions);
