#pragma once

#include "tasks/fetch/inf-fetch-line.h"

#define INF_FETCH_TOTALS_MAX_FAILURES 5

/* The totals of one rank. They contain no pointers, so that they can be sent to rank 0. */
typedef struct
{
  uint64_t n_fetched;
  uint64_t n_failed;
  uint64_t n_body_bytes;
  char failures[INF_FETCH_TOTALS_MAX_FAILURES][800]; /* the first ones, for standard error */
} InfFetchTotals;

void inf_fetch_totals_add (InfFetchTotals *totals, const InfFetchLine *line, bool needs_body);
