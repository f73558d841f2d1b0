#pragma once

#include "tasks/fetch/inf-fetch-options.h"
#include "tasks/inf-task-error.h"

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

/* Fetches many URLs concurrently in one thread. Only inf_fetcher_wait() waits for the network. */
typedef struct InfFetcher InfFetcher;

/* The totals of one fetcher. */
typedef struct
{
  uint64_t n_responses;
  uint64_t n_failed; /* URLs without a response */
  uint64_t n_body_bytes;
} InfFetchTotals;

InfFetcher *inf_fetcher_new (const InfFetchOptions *options, int rank, const char *host,
                             const char *stem, FILE *lines, InfTaskError *error);
void inf_fetcher_free (InfFetcher *fetcher);

void inf_fetcher_add (InfFetcher *fetcher, const char *url, size_t length, uint32_t site);
bool inf_fetcher_step (InfFetcher *fetcher, InfTaskError *error);
void inf_fetcher_wait (InfFetcher *fetcher, int max_ms);

size_t inf_fetcher_take_finished (InfFetcher *fetcher, const uint32_t **ret_sites);
uint32_t inf_fetcher_get_n_delayed (const InfFetcher *fetcher);
const InfFetchTotals *inf_fetcher_get_totals (const InfFetcher *fetcher);
