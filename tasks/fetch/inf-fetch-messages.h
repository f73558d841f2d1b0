#pragma once

#include <stdint.h>

/* The messages between the dispatcher on rank 0 and the workers, which include rank 0 itself. No
 * rank blocks on a message; each polls between transfers.
 *
 * WORK, from rank 0: for each URL an InfFetchWork, the URL and its file name. An empty message ends
 * the run, and the worker abandons its remaining URLs.
 *
 * DONE, to rank 0: an InfFetchStatus, followed by the site index of each finished URL.
 *
 * LINES, to rank 0: a piece of the rank's output file, when the files are merged.
 *
 * BODY, to rank 0: a piece of a response body for --stdout. An empty message ends the body. */
enum
{
  INF_FETCH_TAG_WORK = 1,
  INF_FETCH_TAG_DONE,
  INF_FETCH_TAG_LINES,
  INF_FETCH_TAG_BODY,
};

typedef struct
{
  uint32_t site;
  uint32_t index; /* the position in the list */
  uint32_t length;
  uint32_t name_length; /* 0 without --remote-name */
} InfFetchWork;

typedef struct
{
  uint32_t n_delayed; /* URLs that await a retry */
  uint32_t n_failed;  /* total URLs that were not fetched */
  uint32_t must_stop; /* set if the rank cannot write a file */
  uint32_t is_last;   /* set in the rank's final report */
} InfFetchStatus;
