#include "tasks/fetch/inf-fetch-list.h"

#include "tasks/inf-builtin-memory.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Rank 0 holds the URL list and assigns URLs as ranks finish earlier ones. The --per-host limit
 * is enforced here for all ranks together, so a hundred ranks load a web server no more than one
 * rank does. A web server's URLs preferably go to the rank that already has a connection to that
 * server and its robots.txt. An idle rank takes over URLs from other ranks.
 *
 * Each web server (site) with an assignable URL is in exactly one queue: the queue of its rank
 * or, if the site has no rank yet, the extra queue at index n_ranks. */

#define NONE UINT32_MAX
/* Some editors start UTF-8 files with these bytes. */

/* Makes sure that an array of @n elements has space for one more, doubling it when it is full. */
static void *
grow_array (void *array, size_t n, size_t size_bytes)
{
  bool is_full = n == 0 || (n >= 16 && (n & (n - 1)) == 0);

  return is_full ? inf_builtin_realloc (array, n < 16 ? 16 : 2 * n, size_bytes) : array;
}

/**
 * inf_fetch_list_add:
 * @url: (array length=length): untrusted text that must outlive @list
 *
 * Adds a URL. Duplicates are ignored. A malformed URL is marked, and is never assigned to a rank.
 */
void
inf_fetch_list_add (InfFetchList *list, const char *url, size_t length)
{
  uint32_t *index;

  /* A line that is too long stays malformed, and its result line stays bounded. */
  if (length > INF_FETCH_MAX_URL_BYTES)
    length = INF_FETCH_MAX_URL_BYTES + 1;
  index = inf_text_table_insert (&list->by_text, url, length);
  if (*index != INF_TEXT_TABLE_NEW)
    return;
  *index = (uint32_t)list->n_urls;
  list->urls = grow_array (list->urls, list->n_urls, sizeof *list->urls);
  list->urls[list->n_urls++] = (InfFetchUrl){ .text = url,
                                              .length = (uint32_t)length,
                                              .is_malformed = !inf_fetch_is_url (url, length) };
}

/* Returns the start of the line's comment, or @end. A # inside a URL starts a fragment, not a
 * comment. */
static const char *
find_comment (const char *line, const char *end)
{
  for (const char *c = line; c < end; c++)
    if (*c == '#' && (c == line || isspace ((unsigned char)c[-1])))
      return c;
  return end;
}

/**
 * inf_fetch_list_add_lines:
 * @text: (array length=size_bytes): one URL per line, with # comments; must outlive @list
 */
void
inf_fetch_list_add_lines (InfFetchList *list, const char *text, size_t size_bytes)
{
  const char *end = text + size_bytes;

  while (text < end)
    {
      const char *line_end = memchr (text, '\n', (size_t)(end - text));
      const char *next = line_end ? line_end + 1 : end;

      line_end = find_comment (text, line_end ? line_end : end);
      while (text < line_end && isspace ((unsigned char)*text))
        text++;
      while (text < line_end && isspace ((unsigned char)line_end[-1]))
        line_end--;
      if (text < line_end)
        inf_fetch_list_add (list, text, (size_t)(line_end - text));
      text = next;
    }
}

bool
inf_fetch_list_has (InfFetchList *list, const char *url, size_t length)
{
  return inf_text_table_find (&list->by_text, url, length) != NULL;
}

/* Marks @url as done. Returns false if it is not in the list or was done already. */
bool
inf_fetch_list_set_done (InfFetchList *list, const char *url, size_t length)
{
  const uint32_t *index = inf_text_table_find (&list->by_text, url, length);

  if (!index || list->urls[*index].is_done)
    return false;
  list->urls[*index].is_done = true;
  list->n_done++;
  return true;
}

void
inf_fetch_list_clear (InfFetchList *list)
{
  for (size_t i = 0; i < list->n_sites; i++)
    free (list->sites[i].name);
  for (size_t i = 0; i < list->n_urls; i++)
    free (list->urls[i].file_name);
  for (size_t i = 0; i < list->n_earlier_names; i++)
    free (list->earlier_names[i]);
  free (list->earlier_names);
  free (list->urls);
  free (list->sites);
  free (list->queues);
  inf_text_table_clear (&list->by_text);
  inf_text_table_clear (&list->by_name);
  *list = (InfFetchList){ .urls = NULL };
}

/* Writes the lookup key of @url's web server: @part (a rank number), a space, and the hostname
 * in lowercase without the port. Returns the key's length. */
static size_t
name_site (const InfFetchUrl *url, int part, char *ret_name)
{
  const char *end = url->text + url->length, *at;
  const char *host = url->text + strlen (url->text[4] == ':' ? "http://" : "https://");
  size_t length = 0, n = (size_t)sprintf (ret_name, "%d ", part);

  while (host + length < end && !strchr ("/?#", host[length]))
    length++;
  at = memrchr (host, '@', length);
  if (at)
    length -= (size_t)(at + 1 - host);
  host = at ? at + 1 : host;
  for (size_t i = 0; i < length && (host[i] != ':' || *host == '['); i++)
    {
      ret_name[n++] = (char)tolower ((unsigned char)host[i]);
      if (host[i] == ']')
        break;
    }
  return n;
}

static uint32_t
find_site (InfFetchList *list, const InfFetchUrl *url, int part, uint32_t max_out)
{
  char name[INF_FETCH_MAX_URL_BYTES + 16];
  size_t length = name_site (url, part, name);
  uint32_t *index = inf_text_table_find (&list->by_name, name, length);
  InfFetchSite *site;

  if (index)
    return *index;
  list->sites = grow_array (list->sites, list->n_sites, sizeof *list->sites);
  site = &list->sites[list->n_sites];
  *site = (InfFetchSite){
    .name = inf_builtin_alloc (length, 1), .first = NONE, .max_out = max_out, .part = (uint32_t)part
  };
  memcpy (site->name, name, length);
  *inf_text_table_insert (&list->by_name, site->name, length) = (uint32_t)list->n_sites;
  return (uint32_t)list->n_sites++;
}

/* Returns whether the web server @site has an unassigned URL and is below its limit of
 * simultaneous requests. */
static bool
can_assign (const InfFetchSite *site)
{
  return site->first != NONE && site->n_out < site->max_out;
}

/* Appends a web server to its rank's queue, if one of its URLs can be assigned and it is not
 * queued yet. */
static void
queue_site (InfFetchList *list, uint32_t index)
{
  InfFetchSite *site = &list->sites[index];
  InfFetchQueue *queue = &list->queues[site->part];

  if (site->is_queued || !can_assign (site))
    return;
  site->is_queued = true;
  site->next = NONE;
  if (queue->first == NONE)
    queue->first = index;
  else
    list->sites[queue->last].next = index;
  queue->last = index;
}

/**
 * inf_fetch_list_partition:
 * @list: must contain all URLs, with finished URLs marked as done
 * @is_static: whether to split the list and @per_host equally among the ranks
 * @per_host: the limit on simultaneous URLs per web server
 *
 * Prepares the list for inf_fetch_list_take().
 */
void
inf_fetch_list_partition (InfFetchList *list, int n_ranks, bool is_static, uint32_t per_host)
{
  size_t n_left = 0, n_dealt = 0;

  for (size_t i = 0; i < list->n_urls; i++)
    n_left += !list->urls[i].is_done && !list->urls[i].is_malformed;
  list->n_ranks = n_ranks;
  list->is_static = is_static;
  list->n_waiting = n_left;
  list->queues = inf_builtin_alloc ((size_t)n_ranks + 1, sizeof *list->queues);
  for (int i = 0; i <= n_ranks; i++)
    list->queues[i] = (InfFetchQueue){ NONE, NONE };
  for (size_t i = 0; i < list->n_urls; i++)
    {
      InfFetchUrl *url = &list->urls[i];
      InfFetchSite *site;
      int part = n_ranks;
      uint32_t max_out = per_host;

      if (url->is_done || url->is_malformed)
        continue;
      if (is_static)
        {
          part = (int)(n_dealt++ * (size_t)n_ranks / n_left);
          max_out = (per_host + (uint32_t)(n_ranks - 1 - part)) / (uint32_t)n_ranks;
        }
      url->site = find_site (list, url, part, max_out > 0 ? max_out : 1);
      url->next = NONE;
      site = &list->sites[url->site];
      if (site->first == NONE)
        site->first = (uint32_t)i;
      else
        list->urls[site->last].next = (uint32_t)i;
      site->last = (uint32_t)i;
      queue_site (list, url->site);
    }
}

/* Returns the queue from which @rank gets its next URL: its own queue if that is not empty,
 * otherwise the queue of unassigned web servers, otherwise another rank's queue. */
static InfFetchQueue *
choose_queue (const InfFetchList *list, int rank)
{
  if (list->queues[rank].first != NONE || list->is_static)
    return &list->queues[rank];
  for (int i = 0; i <= list->n_ranks; i++)
    {
      InfFetchQueue *queue = &list->queues[(list->n_ranks + i) % (list->n_ranks + 1)];

      if (queue->first != NONE)
        return queue;
    }
  return &list->queues[rank];
}

/**
 * inf_fetch_list_take:
 *
 * Assigns a URL to @rank. When the URL is finished, call inf_fetch_list_release() with the URL's
 * `site` field.
 *
 * Returns: (nullable): the URL, or %NULL if none can be assigned now
 */
const InfFetchUrl *
inf_fetch_list_take (InfFetchList *list, int rank)
{
  InfFetchQueue *queue = list->n_waiting > 0 ? choose_queue (list, rank) : NULL;
  uint32_t index = queue ? queue->first : NONE;
  InfFetchSite *site;
  const InfFetchUrl *url;

  if (index == NONE)
    return NULL;
  site = &list->sites[index];
  url = &list->urls[site->first];
  site->first = url->next;
  site->n_out++;
  list->n_waiting--;
  if (can_assign (site) && site->part == (uint32_t)rank)
    return url;
  queue->first = site->next;
  site->is_queued = false;
  site->part = (uint32_t)rank;
  queue_site (list, index);
  return url;
}

/* Records that one URL of the web server with index @site is finished, so that another can be
 * assigned. */
void
inf_fetch_list_release (InfFetchList *list, uint32_t site)
{
  list->sites[site].n_out--;
  queue_site (list, site);
}
