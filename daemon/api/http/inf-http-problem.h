#pragma once

#include <glib.h>

#define INF_HTTP_PROBLEM_TYPE "application/problem+json"

guint inf_http_problem_get_status (const GError *error);
char *inf_http_problem_to_json (guint status, const char *code, const char *detail);
