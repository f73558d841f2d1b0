#pragma once

#include <stdint.h>

/* The messages between the dispatcher on rank 0 and the workers, which include rank 0 itself. No
 * rank blocks on a message; each polls between transfers.
 *
 * WORK, from rank 0: URLs, each preceded by an InfFetchWork. An empty message ends the run, and
 * the worker abandons its remaining URLs.
 *
 * DONE, to rank 0: an InfFetchReport, followed by the site index of each finished URL.
 *
 * LINES, to rank 0: a piece of the rank's output file, when the files are merged. */
enum
{
  INF_FETCH_TAG_WORK = 1,
  INF_FETCH_TAG_DONE,
  INF_FETCH_TAG_LINES,
};

typedef struct
{
  uint32_t site;
  uint32_t length;
} InfFetchWork;

typedef struct
{
  uint32_t n_delayed; /* URLs that await a retry */
  uint32_t n_failed;  /* total URLs without a response */
  uint32_t must_stop; /* set if the rank cannot write a file */
  uint32_t is_last;   /* set in the rank's final report */
} InfFetchReport;
