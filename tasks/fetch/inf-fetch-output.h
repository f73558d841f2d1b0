#pragma once

#include "tasks/fetch/inf-fetch-list.h"
#include "tasks/fetch/inf-fetch-options.h"
#include "tasks/inf-builtin-context.h"

#include <glob.h>
#include <stdio.h>

/* This rank's output file. It contains only complete lines at all times. */
typedef struct
{
  char path[64];
  glob_t left;       /* rank 0: per-rank files left by an earlier run */
  uint64_t n_reused; /* rank 0: the URLs for which an earlier run has a response */
  int fd;
  uint64_t size_bytes;
  FILE *lines; /* memory stream for lines not flushed yet */
  char *text;
  size_t text_bytes;
} InfFetchOutput;

bool inf_fetch_output_open (InfFetchOutput *output, const InfBuiltinContext *task,
                            InfFetchList *list, const InfFetchOptions *options,
                            InfBuiltinError *error);
bool inf_fetch_output_flush (InfFetchOutput *output, InfBuiltinError *error);
bool inf_fetch_output_join (InfFetchOutput *output, const InfBuiltinContext *task,
                            InfBuiltinError *error);
void inf_fetch_output_close (InfFetchOutput *output);
