#pragma once

#include "tasks/fetch/inf-fetch-url.h"
#include "tasks/fetch/inf-text-table.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

typedef struct
{
  const char *text;
  char *file_name; /* from inf_file_names_assign(), or NULL */
  uint32_t length;
  uint32_t next; /* index of the next URL on the same web server */
  uint32_t site;
  bool is_done; /* fetched by an earlier run */
  bool is_malformed;
} InfFetchUrl;

/* The URLs of one web server (a site). With --static, each rank has its own InfFetchSite for
 * that server. */
typedef struct
{
  char *name;
  uint32_t first; /* index of the first URL not yet assigned to a rank */
  uint32_t last;
  uint32_t n_out;
  uint32_t max_out;
  uint32_t part; /* the rank that fetches these URLs; n_ranks if unassigned */
  uint32_t next; /* index of the next site in the same queue */
  bool is_queued;
} InfFetchSite;

/* A queue of web servers that have URLs to fetch, as indexes into the `sites` array of
 * InfFetchList. */
typedef struct
{
  uint32_t first;
  uint32_t last;
} InfFetchQueue;

/* The URLs to fetch and their scheduling state. Initialize it with zeros. */
typedef struct
{
  InfFetchUrl *urls;
  size_t n_urls;
  size_t n_done;
  InfTextTable by_text;
  char **earlier_names; /* the files that the reused results refer to */
  size_t n_earlier_names;

  InfFetchSite *sites;
  size_t n_sites;
  InfTextTable by_name;
  InfFetchQueue *queues; /* one per rank, plus one for unassigned sites */
  int n_ranks;
  bool is_static;
  size_t n_waiting; /* the number of URLs not yet assigned to a rank */
} InfFetchList;

void inf_fetch_list_add (InfFetchList *list, const char *url, size_t length);
void inf_fetch_list_add_lines (InfFetchList *list, const char *text, size_t size_bytes);
bool inf_fetch_list_has (InfFetchList *list, const char *url, size_t length);
bool inf_fetch_list_set_done (InfFetchList *list, const char *url, size_t length);
void inf_fetch_list_clear (InfFetchList *list);

void inf_fetch_list_partition (InfFetchList *list, int n_ranks, bool is_static, uint32_t per_host);
const InfFetchUrl *inf_fetch_list_take (InfFetchList *list, int rank);
void inf_fetch_list_release (InfFetchList *list, uint32_t site);
