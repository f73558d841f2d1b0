#pragma once

#include "tasks/inf-task-error.h"

#include <stdbool.h>
#include <stdint.h>

typedef struct
{
  char **urls; /* the URL arguments; each may hold several URLs, separated by white space */
  int n_urls;
  const char *input;   /* the file that lists URLs; NULL if not given */
  const char **resume; /* output files of earlier runs */
  int n_resume;
  uint64_t concurrency;
  uint64_t per_host;
  uint64_t timeout_s;
  uint64_t retries;
  uint64_t max_size_bytes;
  bool head;
  bool bodies;
  bool is_static;
  bool ignore_robots;
  bool help;
  bool version;
} InfFetchOptions;

bool inf_fetch_options_parse (int argc, char **argv, InfFetchOptions *ret_options,
                              InfTaskError *error);
void inf_fetch_options_clear (InfFetchOptions *options);
void inf_fetch_options_print_help (void);
