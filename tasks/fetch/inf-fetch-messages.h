#pragma once

#include <stdint.h>

/* Rank 0 gives each rank URLs as it finishes others; itself too, for messages to oneself go the
 * same way. Nobody waits for a message: ranks look for them between their transfers.
 *
 *   rank 0 → rank   WORK   URLs, each after an InfFetchWork; none: it is over for all, and what is
 * in hand is given up rank → rank 0   DONE   an InfFetchReport, and the sites of the URLs that it
 * has finished
 */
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
  uint32_t n_asleep;  /* URLs that it has, and will try again later */
  uint32_t n_failed;  /* without an answer, in all */
  uint32_t must_stop; /* a file can't be written */
  uint32_t is_last;   /* it has heard that it is over */
} InfFetchReport;
