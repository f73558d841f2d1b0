#pragma once

#include "tasks/inf-builtin-error.h"

#include <stdbool.h>
#include <stdint.h>

/* The argument of one --data or --data-binary option: text, or @FILE. */
typedef struct
{
  const char *text;
  bool is_binary;
} InfFetchData;

typedef struct
{
  char **urls; /* the URL arguments; each may hold several URLs, separated by white space */
  int n_urls;
  const char *input;   /* the file that lists URLs, "-" for standard input, or NULL */
  const char **resume; /* output files of earlier runs */
  int n_resume;
  const char **headers; /* each is a header line, or @FILE */
  int n_headers;
  InfFetchData *data;
  int n_data;
  const char *method; /* from --request, or implied by --head or --data; "GET" by default */
  uint64_t concurrency;
  uint64_t per_host;
  uint64_t timeout_s;
  uint64_t retries;
  uint64_t max_size_bytes;
  bool head;
  bool to_files;
  bool to_stdout;
  bool is_static;
  bool ignore_robots;
  bool help;
  bool version;
} InfFetchOptions;

bool inf_fetch_options_parse (int argc, char **argv, InfFetchOptions *ret_options,
                              InfBuiltinError *error);
void inf_fetch_options_clear (InfFetchOptions *options);
void inf_fetch_options_print_help (void);
