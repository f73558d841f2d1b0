#pragma once

#include "tasks/fetch/inf-fetch-list.h"
#include "tasks/inf-task.h"

#include <glob.h>
#include <stdio.h>

/* This rank's lines, in a file of its own: whole lines at any time. */
typedef struct
{
  char stem[44]; /* how the names of this rank's files begin */
  char path[64];
  glob_t left; /* rank 0's: the parts that an earlier run left in the directory */
  int fd;
  uint64_t size_bytes;
  FILE *lines; /* where the next ones are written to, in memory */
  char *text;
  size_t text_bytes;
} InfFetchOutput;

bool inf_fetch_output_open (InfFetchOutput *output, const InfTask *task, InfFetchList *list,
                            const char *const *resume, int n_resume, InfTaskError *error);
bool inf_fetch_output_flush (InfFetchOutput *output, InfTaskError *error);
bool inf_fetch_output_join (InfFetchOutput *output, const InfTask *task, InfTaskError *error);
void inf_fetch_output_close (InfFetchOutput *output);
