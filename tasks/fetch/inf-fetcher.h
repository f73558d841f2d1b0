#pragma once

#include "tasks/fetch/inf-body-store.h"
#include "tasks/fetch/inf-fetch-messages.h"
#include "tasks/fetch/inf-fetch-request.h"
#include "tasks/fetch/inf-fetch-totals.h"

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

/* Fetches many URLs concurrently in one thread. Only inf_fetcher_wait() waits for the network. */
typedef struct InfFetcher InfFetcher;

InfFetcher *inf_fetcher_new (const InfFetchOptions *options, const InfFetchRequest *request,
                             InfBodyStore *store, int rank, const char *host, FILE *lines);
void inf_fetcher_free (InfFetcher *fetcher);

void inf_fetcher_add (InfFetcher *fetcher, const InfFetchWork *work, const char *text);
void inf_fetcher_reject (InfFetcher *fetcher, const char *text, size_t length);
bool inf_fetcher_step (InfFetcher *fetcher, InfBuiltinError *error);
void inf_fetcher_wait (InfFetcher *fetcher, int max_ms);

size_t inf_fetcher_take_finished (InfFetcher *fetcher, const uint32_t **ret_sites);
uint32_t inf_fetcher_get_n_delayed (const InfFetcher *fetcher);
const InfFetchTotals *inf_fetcher_get_totals (const InfFetcher *fetcher);
