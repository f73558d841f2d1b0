#include "tasks/fetch/inf-fetcher.h"

#include "config.h"
#include "tasks/fetch/inf-body-spool.h"
#include "tasks/fetch/inf-fetch-line.h"
#include "tasks/fetch/inf-fetch-url.h"
#include "tasks/fetch/inf-robots-cache.h"
#include "tasks/inf-builtin-memory.h"

#include <curl/curl.h>
#include <inttypes.h>
#include <openssl/evp.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

/* The states of a URL:
 *
 *   added → ready → (robots.txt) → transfer → (body saved) → result line written
 *             ↑                       │                │
 *             ├── delayed ←── temporary error          │
 *             └─────────────────── redirect ←──────────┘
 *
 * Redirects are followed here and not by libcurl, so that each host's robots.txt is checked
 * and secret headers stay with their server. */

#define USER_AGENT "taskfetch/" INF_VERSION
#define MAX_REDIRECTS 10
#define MAX_HEADER_BYTES ((size_t)256 << 10)
/* libcurl takes quadratic time to list the headers. */
#define MAX_HEADER_LINES 1000
#define MIN_SPEED_BYTES_S 1024L
/* A URL is not retried if the server's Retry-After is longer than this. */
#define MAX_RETRY_AFTER_S 60
/* The most body data to write to files before the HTTP transfers get to run again. */
#define MAX_WRITE_BYTES ((size_t)1 << 20)
#define SHA256_TEXT_SIZE (2 * 32 + 1)

typedef struct Fetch Fetch;
typedef struct Transfer Transfer;

/* One download: a URL from the list, or a robots.txt. */
struct Fetch
{
  Fetch *next;
  char *url;
  char *location; /* @url or the target of the last redirect, percent-encoded */
  InfFetchHop hop;
  uint32_t site;
  uint32_t index;
  char *file_name;        /* NULL without --remote-name */
  InfRobotsEntry *robots; /* set only when fetching a robots.txt */
  unsigned n_retries;
  unsigned n_redirects;
  int64_t due_ms; /* when to retry, while a retry is scheduled */
};

/* A slot for one concurrent transfer. Its handles and buffers are reused. */
struct Transfer
{
  Transfer *next;
  InfFetcher *fetcher;
  Fetch *fetch;
  CURL *easy;
  char curl_error[CURL_ERROR_SIZE];
  char problem[448]; /* why a callback aborted the transfer, or empty */
  struct timespec started;
  size_t header_bytes;
  unsigned n_header_lines;
  EVP_MD_CTX *payload;
  uint64_t body_bytes;

  /* The remaining fields are used to save the response. A robots.txt also uses @body. */
  InfBodySpool body;
  uint64_t n_saved_bytes;
  bool is_saving;
  bool is_stored; /* the body goes to the InfBodyStore */
  char payload_sha256[SHA256_TEXT_SIZE];
};

typedef struct
{
  Fetch *first;
  Fetch *last;
} Queue;

struct InfFetcher
{
  const InfFetchOptions *options;
  int rank;
  const char *host;
  FILE *lines;
  CURLM *multi;
  EVP_MD *sha256;
  const InfFetchRequest *request;
  InfBodyStore *store;
  InfBuiltinError error; /* a file error, which ends the run */

  Queue ready;
  Queue delayed;
  uint32_t n_delayed;
  int64_t next_due_ms;
  InfRobotsCache robots;

  Transfer *transfers; /* array with one element per concurrent transfer */
  Transfer *free_transfers;
  Transfer *to_save;
  Transfer **to_save_end;

  uint32_t *finished;
  size_t n_finished;
  size_t finished_capacity;
  InfFetchTotals totals;
};

static int64_t
now_ms (void)
{
  struct timespec now;

  clock_gettime (CLOCK_MONOTONIC, &now);
  return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

static void
queue_push (Queue *queue, Fetch *fetch)
{
  fetch->next = NULL;
  if (queue->first)
    queue->last->next = fetch;
  else
    queue->first = fetch;
  queue->last = fetch;
}

static Fetch *
queue_pop (Queue *queue)
{
  Fetch *fetch = queue->first;

  if (fetch)
    queue->first = fetch->next;
  return fetch;
}

static char *
dup_text (const char *text, size_t length)
{
  char *copy = inf_builtin_alloc (length + 1, 1);

  memcpy (copy, text, length);
  copy[length] = '\0';
  return copy;
}

static Fetch *
fetch_new (const char *url, size_t length, InfRobotsEntry *robots)
{
  Fetch *fetch = inf_builtin_alloc (1, sizeof *fetch);

  *fetch = (Fetch){ .url = dup_text (url, length), .robots = robots };
  fetch->location = inf_fetch_url_encode (fetch->url);
  /* libcurl follows the redirects of a robots.txt, so this request must have no secrets. */
  fetch->hop = (InfFetchHop){ .is_get = robots != NULL, .is_foreign = robots != NULL };
  return fetch;
}

static void
fetch_free (Fetch *fetch)
{
  free (fetch->file_name);
  free (fetch->location);
  free (fetch->url);
  free (fetch);
}

static void
finish_sha256 (EVP_MD_CTX *digest, char *ret_text)
{
  unsigned char bytes[EVP_MAX_MD_SIZE];
  unsigned size = 0;

  EVP_DigestFinal_ex (digest, bytes, &size);
  for (unsigned i = 0; i < 32; i++)
    {
      ret_text[2 * i] = "0123456789abcdef"[bytes[i] >> 4];
      ret_text[2 * i + 1] = "0123456789abcdef"[bytes[i] & 15];
    }
  ret_text[64] = '\0';
}

static long
get_status (const Transfer *transfer)
{
  long status = 0;

  curl_easy_getinfo (transfer->easy, CURLINFO_RESPONSE_CODE, &status);
  return status;
}

static double
get_seconds (const Transfer *transfer, CURLINFO info)
{
  curl_off_t time_us = 0;

  curl_easy_getinfo (transfer->easy, info, &time_us);
  return (double)time_us / 1e6;
}

static void
write_line (InfFetcher *self, InfFetchLine *line)
{
  line->rank = self->rank;
  line->host = self->host;
  if (line->started.tv_sec == 0)
    clock_gettime (CLOCK_REALTIME, &line->started);
  inf_fetch_line_write (line, self->lines);
  inf_fetch_totals_add (&self->totals, line, inf_body_store_is_used (self->store));
}

/* Writes the result line of @fetch, and frees @fetch. @transfer is NULL if no request was made,
 * and @problem is NULL if there is a response. */
static void
finish_fetch (InfFetcher *self, Fetch *fetch, const Transfer *transfer, const char *problem)
{
  InfFetchLine line = { .url = fetch->url,
                        .url_length = strlen (fetch->url),
                        .error = problem,
                        .final_url = fetch->n_redirects > 0 ? fetch->location : NULL,
                        .n_redirects = fetch->n_redirects,
                        .n_retries = fetch->n_retries };

  if (transfer)
    line.started = transfer->started;
  if (!problem)
    {
      line.status = get_status (transfer);
      line.body_bytes = transfer->body_bytes;
      line.sha256 = self->options->head ? NULL : transfer->payload_sha256;
      line.path = transfer->is_stored && fetch->file_name ? self->store->file.path : NULL;
      line.connect_s = get_seconds (transfer, CURLINFO_CONNECT_TIME_T);
      line.first_byte_s = get_seconds (transfer, CURLINFO_STARTTRANSFER_TIME_T);
      line.total_s = get_seconds (transfer, CURLINFO_TOTAL_TIME_T);
      line.easy = transfer->easy;
    }
  write_line (self, &line);
  if (self->n_finished == self->finished_capacity)
    {
      self->finished_capacity = 2 * self->finished_capacity + 64;
      self->finished
          = inf_builtin_realloc (self->finished, self->finished_capacity, sizeof *self->finished);
    }
  self->finished[self->n_finished++] = fetch->site;
  fetch_free (fetch);
}

/* Requeues the URLs that were waiting for @entry's robots.txt. */
static void
wake_waiting (InfFetcher *self, InfRobotsEntry *entry)
{
  for (Fetch *fetch = entry->waiting, *next; fetch; fetch = next)
    {
      next = fetch->next;
      queue_push (&self->ready, fetch);
    }
  entry->waiting = NULL;
}

/* Records the result of fetching a robots.txt. A 4xx status means that the server has no such
 * file, so everything is allowed. */
static void
finish_robots (InfFetcher *self, Fetch *fetch, Transfer *transfer, const char *problem)
{
  InfRobotsEntry *entry = fetch->robots;
  size_t size_bytes = (size_t)transfer->body.size_bytes;
  char *text = NULL;
  long status = get_status (transfer);

  if (problem || status >= 500)
    {
      entry->state = INF_ROBOTS_UNREACHABLE;
      if (problem)
        snprintf (entry->problem, sizeof entry->problem, "cannot fetch robots.txt: %.448s",
                  problem);
      else
        snprintf (entry->problem, sizeof entry->problem, "cannot fetch robots.txt: HTTP status %ld",
                  status);
    }
  else
    {
      if (status != 200)
        size_bytes = 0;
      text = inf_builtin_alloc (size_bytes + 1, 1);
      if (inf_body_spool_read (&transfer->body, 0, text, size_bytes, &self->error))
        inf_robots_cache_store (&self->robots, entry, text, size_bytes);
      free (text);
    }
  wake_waiting (self, entry);
  fetch_free (fetch);
}

static bool
is_allowed (const InfRobots *rules, const char *location)
{
  char *target = inf_fetch_url_dup_target (location);
  bool may_fetch = inf_robots_allow (rules, target);

  free (target);
  return may_fetch;
}

/* Returns whether robots.txt lets @fetch start now. If not, @fetch has either been finished with
 * an error or is waiting for the robots.txt to download. */
static bool
consult_robots (InfFetcher *self, Fetch *fetch)
{
  size_t length = inf_fetch_url_get_origin_length (fetch->location);
  InfRobotsEntry *entry;

  if (self->options->ignore_robots || fetch->robots)
    return true;
  entry = inf_robots_cache_get (&self->robots, fetch->location, length);
  if (entry->state == INF_ROBOTS_KNOWN && is_allowed (&entry->rules, fetch->location))
    return true;
  if (entry->state >= INF_ROBOTS_KNOWN)
    {
      finish_fetch (self, fetch, NULL,
                    entry->state == INF_ROBOTS_KNOWN ? "disallowed by robots.txt" : entry->problem);
      return false;
    }
  if (entry->state == INF_ROBOTS_UNKNOWN)
    {
      char *url;

      if (asprintf (&url, "%s/robots.txt", entry->origin) < 0)
        abort ();
      queue_push (&self->ready, fetch_new (url, strlen (url), entry));
      free (url);
      entry->state = INF_ROBOTS_REQUESTED;
    }
  fetch->next = entry->waiting;
  entry->waiting = fetch;
  return false;
}

static void
begin_transfer (InfFetcher *self, Fetch *fetch)
{
  Transfer *transfer = self->free_transfers;
  CURL *easy = transfer->easy;

  self->free_transfers = transfer->next;
  transfer->fetch = fetch;
  transfer->problem[0] = '\0';
  transfer->curl_error[0] = '\0';
  transfer->body_bytes = 0;
  transfer->is_saving = false;
  transfer->is_stored = false;
  transfer->header_bytes = 0;
  transfer->n_header_lines = 0;
  inf_body_spool_reset (&transfer->body);
  EVP_DigestInit_ex (transfer->payload, self->sha256, NULL);
  clock_gettime (CLOCK_REALTIME, &transfer->started);
  curl_easy_setopt (easy, CURLOPT_URL, fetch->location);
  inf_fetch_request_prepare (self->request, fetch->hop, easy);
  /* For a robots.txt, only the final response matters, so libcurl can follow redirects. */
  curl_easy_setopt (easy, CURLOPT_FOLLOWLOCATION, fetch->robots ? 1L : 0L);
  curl_multi_add_handle (self->multi, easy);
}

static void
release_transfer (Transfer *transfer)
{
  transfer->fetch = NULL;
  inf_body_spool_reset (&transfer->body);
  transfer->next = transfer->fetcher->free_transfers;
  transfer->fetcher->free_transfers = transfer;
}

static size_t
on_header (char *line, size_t size, size_t n, void *data)
{
  Transfer *transfer = data;

  transfer->header_bytes += size * n;
  if (transfer->header_bytes <= MAX_HEADER_BYTES && ++transfer->n_header_lines <= MAX_HEADER_LINES)
    return size * n;
  snprintf (transfer->problem, sizeof transfer->problem,
            "the response headers are larger than %zu bytes or %d lines", MAX_HEADER_BYTES,
            MAX_HEADER_LINES);
  return 0;
}

/* Processes a piece of the body. Returning anything other than its size aborts the transfer. */
static size_t
on_body (char *data, size_t size, size_t n, void *user_data)
{
  Transfer *transfer = user_data;
  InfFetcher *self = transfer->fetcher;
  uint64_t max_bytes = self->options->max_size_bytes;
  bool is_robots = transfer->fetch->robots != NULL;
  curl_off_t announced = -1;

  size *= n;
  if (is_robots)
    {
      /* Stop reading at the size limit, and use the part received so far. */
      if (transfer->body.size_bytes + size > INF_ROBOTS_MAX_BYTES)
        return 0;
      return inf_body_spool_append (&transfer->body, data, size, &self->error) ? size : 0;
    }
  if (transfer->body_bytes == 0)
    curl_easy_getinfo (transfer->easy, CURLINFO_CONTENT_LENGTH_DOWNLOAD_T, &announced);
  transfer->body_bytes += size;
  if (transfer->body_bytes > max_bytes || (announced > 0 && (uint64_t)announced > max_bytes))
    {
      snprintf (transfer->problem, sizeof transfer->problem,
                "the response body is larger than %" PRIu64 " bytes", max_bytes);
      return 0;
    }
  EVP_DigestUpdate (transfer->payload, data, size);
  if (!inf_body_store_is_used (self->store))
    return size;
  return inf_body_spool_append (&transfer->body, data, size, &self->error) ? size : 0;
}

/* Follows a redirect or finishes the URL. The response must already be saved. */
static void
handle_response (InfFetcher *self, Transfer *transfer)
{
  Fetch *fetch = transfer->fetch;
  char *target = NULL;

  self->totals.n_body_bytes += transfer->body_bytes;
  curl_easy_getinfo (transfer->easy, CURLINFO_REDIRECT_URL, &target);
  if (!target)
    finish_fetch (self, fetch, transfer, NULL);
  else if (fetch->n_redirects == MAX_REDIRECTS)
    finish_fetch (self, fetch, transfer, "more than 10 redirects");
  else if (!inf_fetch_is_url (target, strlen (target)))
    finish_fetch (self, fetch, transfer, "the redirect target is not an http or https URL");
  else
    {
      char *location = inf_fetch_url_encode (target);

      fetch->hop = inf_fetch_request_redirect (self->request, fetch->hop, get_status (transfer),
                                               fetch->location, location);
      free (fetch->location);
      fetch->location = location;
      fetch->n_redirects++;
      queue_push (&self->ready, fetch);
    }
  release_transfer (transfer);
}

/* Schedules a retry of @transfer's URL. Returns false if it should not be retried. */
static bool
schedule_retry (InfFetcher *self, Transfer *transfer, CURLcode code, bool is_refused)
{
  Fetch *fetch = transfer->fetch;
  curl_off_t wait_s = 0;
  long status = get_status (transfer);

  if (is_refused && code != CURLE_OK)
    curl_easy_getinfo (transfer->easy, CURLINFO_HTTP_CONNECTCODE, &status);
  if (fetch->n_retries >= self->options->retries
      || !inf_fetch_request_may_retry (self->request, fetch->hop, code, status, is_refused))
    return false;
  if (code == CURLE_OK)
    curl_easy_getinfo (transfer->easy, CURLINFO_RETRY_AFTER, &wait_s);
  if (wait_s > MAX_RETRY_AFTER_S)
    return false;
  if (wait_s <= 0)
    wait_s = 1 << fetch->n_retries;
  fetch->due_ms = now_ms () + 1000 * (wait_s < MAX_RETRY_AFTER_S ? wait_s : MAX_RETRY_AFTER_S);
  if (!self->delayed.first || fetch->due_ms < self->next_due_ms)
    self->next_due_ms = fetch->due_ms;
  fetch->n_retries++;
  queue_push (&self->delayed, fetch);
  self->n_delayed++;
  release_transfer (transfer);
  return true;
}

/* Returns whether the response is an error from Infinity's internet proxy, and if so, stores its
 * reason as the transfer's problem. Only the proxy receives @nonce and can repeat it. */
static bool
find_refusal (Transfer *transfer, const char *nonce)
{
  static const char prefix[] = "infinity; details=\"";
  const unsigned origin = CURLH_HEADER | CURLH_CONNECT;
  struct curl_header *header;

  if (curl_easy_header (transfer->easy, "Proxy-Nonce", 0, origin, -1, &header) != CURLHE_OK
      || strcmp (header->value, nonce) != 0
      || curl_easy_header (transfer->easy, "Proxy-Status", 0, origin, -1, &header) != CURLHE_OK
      || strncmp (header->value, prefix, strlen (prefix)) != 0)
    return false;
  const char *reason = header->value + strlen (prefix);
  snprintf (transfer->problem, sizeof transfer->problem, "proxy error: %.*s",
            (int)strlen (reason) - 1, reason);
  return true;
}

/* Handles a transfer that libcurl has completed. */
static void
end_transfer (InfFetcher *self, Transfer *transfer, CURLcode code)
{
  Fetch *fetch = transfer->fetch;
  const char *problem = NULL;
  bool is_aborted = transfer->problem[0] != '\0';
  bool is_refused = !is_aborted && find_refusal (transfer, self->request->nonce);

  curl_multi_remove_handle (self->multi, transfer->easy);
  if (self->error.status != INF_BUILTIN_OK
      || (!is_aborted && schedule_retry (self, transfer, code, is_refused)))
    return;
  if (transfer->problem[0])
    problem = transfer->problem;
  else if (code != CURLE_OK && !(fetch->robots && code == CURLE_WRITE_ERROR))
    problem = transfer->curl_error[0] ? transfer->curl_error : curl_easy_strerror (code);
  if (fetch->robots || problem)
    {
      if (fetch->robots)
        finish_robots (self, fetch, transfer, problem);
      else
        finish_fetch (self, fetch, transfer, problem);
      release_transfer (transfer);
      return;
    }
  finish_sha256 (transfer->payload, transfer->payload_sha256);
  transfer->is_stored = inf_body_store_is_used (self->store) && get_status (transfer) / 100 == 2;
  if (!transfer->is_stored)
    {
      handle_response (self, transfer);
      return;
    }
  transfer->next = NULL;
  *self->to_save_end = transfer;
  self->to_save_end = &transfer->next;
}

static bool
begin_saving (InfFetcher *self, Transfer *transfer)
{
  const Fetch *fetch = transfer->fetch;

  transfer->n_saved_bytes = 0;
  transfer->is_saving = true;
  return inf_body_store_begin (self->store, fetch->index, fetch->file_name, &self->error);
}

/* Saves up to MAX_WRITE_BYTES of completed responses. The limit stops a large body from
 * making other connections time out. */
static void
save_some (InfFetcher *self)
{
  char piece[1 << 16];
  size_t n_written = 0;

  while (self->to_save && n_written < MAX_WRITE_BYTES)
    {
      Transfer *transfer = self->to_save;
      uint64_t n_left;
      size_t n;

      if (!transfer->is_saving && !begin_saving (self, transfer))
        return;
      n_left = transfer->body.size_bytes - transfer->n_saved_bytes;
      n = n_left < sizeof piece ? (size_t)n_left : sizeof piece;
      if (!inf_body_spool_read (&transfer->body, transfer->n_saved_bytes, piece, n, &self->error)
          || !inf_body_store_add (self->store, piece, n, &self->error))
        return;
      transfer->n_saved_bytes += n;
      n_written += n + 1024;
      if (n < n_left)
        continue;
      if (!inf_body_store_end (self->store, &self->error))
        return;
      self->to_save = transfer->next;
      if (!self->to_save)
        self->to_save_end = &self->to_save;
      handle_response (self, transfer);
    }
}

static void
queue_due_retries (InfFetcher *self)
{
  Queue delayed = self->delayed;
  int64_t now = delayed.first ? now_ms () : 0;

  if (!delayed.first || now < self->next_due_ms)
    return;
  self->delayed = (Queue){ NULL, NULL };
  self->next_due_ms = INT64_MAX;
  for (Fetch *fetch; (fetch = queue_pop (&delayed));)
    if (fetch->due_ms <= now)
      {
        queue_push (&self->ready, fetch);
        self->n_delayed--;
      }
    else
      {
        queue_push (&self->delayed, fetch);
        if (fetch->due_ms < self->next_due_ms)
          self->next_due_ms = fetch->due_ms;
      }
}

/**
 * inf_fetcher_step:
 * @error: set to %INF_BUILTIN_IO if a file cannot be written, after which the fetcher must not be
 *   stepped again
 *
 * Does all work that is possible without waiting.
 */
bool
inf_fetcher_step (InfFetcher *self, InfBuiltinError *error)
{
  CURLMsg *message;
  int n_running, n_messages;

  queue_due_retries (self);
  while (self->free_transfers && self->ready.first)
    {
      Fetch *fetch = queue_pop (&self->ready);

      if (consult_robots (self, fetch))
        begin_transfer (self, fetch);
    }
  curl_multi_perform (self->multi, &n_running);
  while ((message = curl_multi_info_read (self->multi, &n_messages)))
    if (message->msg == CURLMSG_DONE)
      {
        Transfer *transfer;
        CURLcode code = message->data.result;

        curl_easy_getinfo (message->easy_handle, CURLINFO_PRIVATE, &transfer);
        end_transfer (self, transfer, code);
      }
  save_some (self);
  if (self->error.status == INF_BUILTIN_OK)
    return true;
  *error = self->error;
  return false;
}

/* Waits up to @max_ms for work to become possible. */
void
inf_fetcher_wait (InfFetcher *self, int max_ms)
{
  if (self->to_save || (self->free_transfers && self->ready.first))
    return;
  if (self->delayed.first)
    {
      int64_t left_ms = self->next_due_ms - now_ms ();

      max_ms = left_ms < 0 ? 0 : left_ms < max_ms ? (int)left_ms : max_ms;
    }
  curl_multi_poll (self->multi, NULL, 0, max_ms, NULL);
}

/* Queues a valid URL until a transfer slot is free. @text has the URL and then its file name. */
void
inf_fetcher_add (InfFetcher *self, const InfFetchWork *work, const char *text)
{
  Fetch *fetch = fetch_new (text, work->length, NULL);

  fetch->site = work->site;
  fetch->index = work->index;
  if (work->name_length > 0)
    fetch->file_name = dup_text (text + work->length, work->name_length);
  queue_push (&self->ready, fetch);
}

/* Writes the result line of a list entry that is not a valid URL. */
void
inf_fetcher_reject (InfFetcher *self, const char *text, size_t length)
{
  write_line (self, &(InfFetchLine){ .url = text,
                                     .url_length = length,
                                     .error = "not a valid http or https URL" });
}

/**
 * inf_fetcher_take_finished:
 * @ret_sites: (out) (transfer none): for each URL finished since the last call, the web server
 *   index that was passed to inf_fetcher_add(); valid until the next inf_fetcher_step()
 *
 * Returns: the number of finished URLs
 */
size_t
inf_fetcher_take_finished (InfFetcher *self, const uint32_t **ret_sites)
{
  size_t n = self->n_finished;

  *ret_sites = self->finished;
  self->n_finished = 0;
  return n;
}

/* Returns the number of URLs that await a retry. */
uint32_t
inf_fetcher_get_n_delayed (const InfFetcher *self)
{
  return self->n_delayed;
}

const InfFetchTotals *
inf_fetcher_get_totals (const InfFetcher *self)
{
  return &self->totals;
}

static void
init_transfer (InfFetcher *self, Transfer *transfer)
{
  CURL *easy = curl_easy_init ();
  const char *authorities = getenv ("CURL_CA_BUNDLE");

  *transfer = (Transfer){ .fetcher = self, .easy = easy, .payload = EVP_MD_CTX_new () };
  if (!easy || !transfer->payload)
    abort ();
  inf_body_spool_init (&transfer->body);
  curl_easy_setopt (easy, CURLOPT_PRIVATE, transfer);
  curl_easy_setopt (easy, CURLOPT_ERRORBUFFER, transfer->curl_error);
  curl_easy_setopt (easy, CURLOPT_HEADERFUNCTION, on_header);
  curl_easy_setopt (easy, CURLOPT_HEADERDATA, transfer);
  curl_easy_setopt (easy, CURLOPT_WRITEFUNCTION, on_body);
  curl_easy_setopt (easy, CURLOPT_WRITEDATA, transfer);
  curl_easy_setopt (easy, CURLOPT_USERAGENT, USER_AGENT);
  curl_easy_setopt (easy, CURLOPT_ACCEPT_ENCODING, ""); /* all encodings that libcurl supports */
  curl_easy_setopt (easy, CURLOPT_PROTOCOLS_STR, "http,https");
  curl_easy_setopt (easy, CURLOPT_REDIR_PROTOCOLS_STR, "http,https");
  curl_easy_setopt (easy, CURLOPT_MAXREDIRS, 5L);
  if (authorities && *authorities)
    curl_easy_setopt (easy, CURLOPT_CAINFO, authorities);
  /* Do not use the CA directory. It duplicates the CA bundle, and with a directory set, libcurl
   * parses the bundle for every connection. */
  curl_easy_setopt (easy, CURLOPT_CAPATH, NULL);
  curl_easy_setopt (easy, CURLOPT_NOSIGNAL, 1L);
  curl_easy_setopt (easy, CURLOPT_CONNECTTIMEOUT, (long)self->options->timeout_s);
  curl_easy_setopt (easy, CURLOPT_LOW_SPEED_LIMIT, MIN_SPEED_BYTES_S);
  curl_easy_setopt (easy, CURLOPT_LOW_SPEED_TIME, (long)self->options->timeout_s);
  transfer->next = self->free_transfers;
  self->free_transfers = transfer;
}

/**
 * inf_fetcher_new:
 * @options: must outlive the fetcher
 * @request: must outlive the fetcher
 * @store: receives the bodies of successful responses; must outlive the fetcher
 * @rank: recorded in each result line
 * @host: recorded in each result line
 * @lines: receives one line of JSON per URL
 */
InfFetcher *
inf_fetcher_new (const InfFetchOptions *options, const InfFetchRequest *request,
                 InfBodyStore *store, int rank, const char *host, FILE *lines)
{
  InfFetcher *self = inf_builtin_alloc (1, sizeof *self);

  curl_global_init (CURL_GLOBAL_DEFAULT);
  *self = (InfFetcher){ .options = options,
                        .request = request,
                        .store = store,
                        .rank = rank,
                        .host = host,
                        .lines = lines,
                        .multi = curl_multi_init (),
                        .sha256 = EVP_MD_fetch (NULL, "SHA256", NULL) };
  if (!self->multi || !self->sha256)
    abort ();
  /* By default, libcurl sizes its connection cache by the active transfers, and so closes
   * connections when many transfers end at once. */
  curl_multi_setopt (self->multi, CURLMOPT_MAXCONNECTS, 2 * (long)options->concurrency);
  /* Before 8.0, libcurl multiplexes HTTP/2 requests into proxy tunnels that are not open yet. */
  if (curl_version_info (CURLVERSION_NOW)->version_num < CURL_VERSION_BITS (8, 0, 0))
    curl_multi_setopt (self->multi, CURLMOPT_PIPELINING, (long)CURLPIPE_NOTHING);
  self->to_save_end = &self->to_save;
  self->transfers = inf_builtin_alloc ((size_t)options->concurrency, sizeof *self->transfers);
  for (uint64_t i = 0; i < options->concurrency; i++)
    init_transfer (self, &self->transfers[i]);
  return self;
}

static void
free_queue (Queue *queue)
{
  for (Fetch *fetch; (fetch = queue_pop (queue));)
    fetch_free (fetch);
}

/* Frees the fetcher and abandons unfinished URLs. */
void
inf_fetcher_free (InfFetcher *self)
{
  for (uint64_t i = 0; i < self->options->concurrency; i++)
    {
      Transfer *transfer = &self->transfers[i];

      curl_multi_remove_handle (self->multi, transfer->easy);
      curl_easy_cleanup (transfer->easy);
      EVP_MD_CTX_free (transfer->payload);
      inf_body_spool_clear (&transfer->body);
      if (transfer->fetch)
        fetch_free (transfer->fetch);
    }
  for (size_t i = 0; i < self->robots.n_entries; i++)
    wake_waiting (self, self->robots.entries[i]);
  free_queue (&self->ready);
  free_queue (&self->delayed);
  inf_robots_cache_clear (&self->robots);
  EVP_MD_free (self->sha256);
  curl_multi_cleanup (self->multi);
  curl_global_cleanup ();
  free (self->transfers);
  free (self->finished);
  free (self);
}
