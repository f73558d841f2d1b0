#pragma once

#include "tasks/inf-task-error.h"
#include "tasks/fetch/inf-text-table.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define INF_FETCH_MAX_URL_BYTES 16384

typedef struct
{
  const char *text;
  uint32_t length;
  uint32_t next; /* of the same site */
  uint32_t site;
  bool is_done; /* by an earlier run */
} InfFetchUrl;

/* The URLs of one host; where each rank has a part of the list, those of one host in one part. */
typedef struct
{
  char *name;
  uint32_t first; /* of its URLs that wait */
  uint32_t last;
  uint32_t n_out;
  uint32_t max_out;
  uint32_t part; /* the rank that has it, or the number of ranks */
  uint32_t next; /* in the queue */
  bool is_queued;
} InfFetchSite;

/* Of sites; by their numbers. */
typedef struct
{
  uint32_t first;
  uint32_t last;
} InfFetchQueue;

/* What is to be fetched, and who may have what of it next; zeroed at first. */
typedef struct
{
  InfFetchUrl *urls;
  size_t n_urls;
  size_t n_done;
  InfTextTable by_text;

  InfFetchSite *sites;
  size_t n_sites;
  InfTextTable by_name;
  InfFetchQueue *queues; /* of each rank, and of none */
  int n_ranks;
  bool is_static;
  size_t n_waiting; /* URLs that nobody has yet */
} InfFetchList;

bool inf_fetch_is_url (const char *text, size_t length);

bool inf_fetch_list_add (InfFetchList *list, const char *url, size_t length, InfTaskError *error);
bool inf_fetch_list_add_lines (InfFetchList *list, const char *name, const char *text,
                               size_t size_bytes, InfTaskError *error);
bool inf_fetch_list_has (InfFetchList *list, const char *url, size_t length);
bool inf_fetch_list_set_done (InfFetchList *list, const char *url, size_t length);
void inf_fetch_list_clear (InfFetchList *list);

void inf_fetch_list_deal (InfFetchList *list, int n_ranks, bool is_static, uint32_t per_host);
const InfFetchUrl *inf_fetch_list_take (InfFetchList *list, int rank);
void inf_fetch_list_give_back (InfFetchList *list, uint32_t site);
