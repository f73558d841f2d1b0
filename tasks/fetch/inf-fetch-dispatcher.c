#include "tasks/fetch/inf-fetch-dispatcher.h"

#include "tasks/fetch/inf-fetch-messages.h"
#include "tasks/inf-builtin-memory.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PROGRESS_S 0.5
/* The URLs assigned to one rank, including those that await a retry, are limited to this many
 * times --concurrency. */
#define MAX_ASSIGNED_FACTOR 32
#define MAX_MESSAGE_BYTES ((size_t)1 << 20)

/* The dispatcher's record of one rank. */
typedef struct
{
  uint32_t n_assigned; /* unfinished URLs */
  uint32_t n_total;    /* URLs assigned so far */
  InfFetchStatus report;
  bool is_end_sent;
  MPI_Request request; /* tracks the last message sent to this rank */
  bool is_idle;        /* that message has been sent, so @message can be filled again */
  char *message;
  size_t size_bytes;
  size_t capacity;
} Worker;

struct InfFetchDispatcher
{
  const InfBuiltinContext *task;
  uint32_t concurrency;
  InfFetchList *list;
  Worker *workers;
  Worker **takers; /* scratch space for assign_urls() */
  int n_left;      /* ranks that have not sent their final report */
  bool must_stop;
  size_t n_urls;
  size_t n_finished;
  double reported_s;
  uint32_t *report;
  size_t report_capacity;
};

/* Receives one status report from a rank. Returns whether a report had arrived. */
static bool
receive_report (InfFetchDispatcher *self)
{
  const int header = sizeof (InfFetchStatus) / sizeof (uint32_t);
  MPI_Status status;
  Worker *worker;
  int has_message, n;

  MPI_Iprobe (MPI_ANY_SOURCE, INF_FETCH_TAG_DONE, self->task->comm, &has_message, &status);
  if (!has_message)
    return false;
  MPI_Get_count (&status, MPI_UINT32_T, &n);
  if ((size_t)n > self->report_capacity)
    {
      self->report_capacity = 2 * (size_t)n;
      self->report
          = inf_builtin_realloc (self->report, self->report_capacity, sizeof *self->report);
    }
  MPI_Recv (self->report, n, MPI_UINT32_T, status.MPI_SOURCE, INF_FETCH_TAG_DONE, self->task->comm,
            MPI_STATUS_IGNORE);
  worker = &self->workers[status.MPI_SOURCE];
  memcpy (&worker->report, self->report, sizeof worker->report);
  for (int i = header; i < n; i++)
    inf_fetch_list_release (self->list, self->report[i]);
  worker->n_assigned -= (uint32_t)(n - header);
  self->n_finished += (size_t)(n - header);
  self->n_left -= worker->report.is_last != 0;
  self->must_stop |= worker->report.must_stop != 0;
  return true;
}

static uint32_t
count_busy (const Worker *worker)
{
  return worker->n_assigned - worker->report.n_delayed;
}

/* Returns whether @worker can take another URL. A rank gets extra URLs so that it never waits for
 * messages, except near the end of the list, when extra URLs would leave other ranks idle. */
static bool
wants_url (const InfFetchDispatcher *self, const Worker *worker)
{
  bool is_near_end = self->list->n_waiting < (size_t)self->task->n_ranks * 2 * self->concurrency;

  return worker->is_idle && worker->size_bytes < MAX_MESSAGE_BYTES
         && worker->n_assigned < MAX_ASSIGNED_FACTOR * self->concurrency
         && count_busy (worker) < self->concurrency * (is_near_end ? 1 : 2);
}

static void
append (Worker *worker, const void *data, size_t size_bytes)
{
  size_t needed = worker->size_bytes + size_bytes;

  if (needed > worker->capacity)
    {
      worker->capacity = 2 * needed;
      worker->message = inf_builtin_realloc (worker->message, worker->capacity, 1);
    }
  memcpy (worker->message + worker->size_bytes, data, size_bytes);
  worker->size_bytes = needed;
}

/* Adds one URL to the next message for @worker. Returns false if there is none for it. */
static bool
assign_url (InfFetchDispatcher *self, Worker *worker)
{
  const InfFetchUrl *url = inf_fetch_list_take (self->list, (int)(worker - self->workers));

  if (!url)
    return false;
  const char *name = url->file_name ? url->file_name : "";
  InfFetchWork work = { .site = url->site,
                        .index = (uint32_t)(url - self->list->urls),
                        .length = url->length,
                        .name_length = (uint32_t)strlen (name) };
  append (worker, &work, sizeof work);
  append (worker, url->text, work.length);
  append (worker, name, work.name_length);
  worker->n_assigned++;
  worker->n_total++;
  return true;
}

/* Orders by the current load, then by the work done so far, then by rank. */
static int
compare_load (const void *a, const void *b)
{
  const Worker *left = *(Worker *const *)a, *right = *(Worker *const *)b;

  if (count_busy (left) != count_busy (right))
    return count_busy (left) < count_busy (right) ? -1 : 1;
  if (left->n_total != right->n_total)
    return left->n_total < right->n_total ? -1 : 1;
  return (left > right) - (left < right);
}

/* Assigns URLs one at a time, each to a rank with the lowest load. All ranks therefore get work
 * even if the list is short, or if --per-host allows only a few requests at a time. */
static void
assign_urls (InfFetchDispatcher *self)
{
  size_t n_takers = 0;

  for (int i = 0; i < self->task->n_ranks; i++)
    if (wants_url (self, &self->workers[i]))
      self->takers[n_takers++] = &self->workers[i];
  qsort (self->takers, n_takers, sizeof *self->takers, compare_load);
  while (n_takers > 0)
    {
      uint32_t lowest = count_busy (self->takers[0]);
      size_t n_kept = 0;

      for (size_t i = 0; i < n_takers; i++)
        {
          Worker *worker = self->takers[i];

          if (count_busy (worker) > lowest
              || (wants_url (self, worker) && assign_url (self, worker)))
            self->takers[n_kept++] = worker;
        }
      n_takers = n_kept;
    }
}

/* Sends the ranks more URLs, or the empty message that ends the run. Returns whether a message was
 * sent. */
static bool
send_work (InfFetchDispatcher *self)
{
  bool is_over = self->must_stop || self->n_finished == self->n_urls, has_sent = false;

  for (int i = 0; i < self->task->n_ranks; i++)
    {
      Worker *worker = &self->workers[i];
      int is_sent;

      MPI_Test (&worker->request, &is_sent, MPI_STATUS_IGNORE);
      worker->is_idle = is_sent && !worker->is_end_sent;
      worker->size_bytes = 0;
    }
  if (!is_over && self->list->n_waiting > 0)
    assign_urls (self);
  for (int i = 0; i < self->task->n_ranks; i++)
    {
      Worker *worker = &self->workers[i];

      if (!worker->is_idle || (worker->size_bytes == 0 && !is_over))
        continue;
      worker->is_end_sent = is_over;
      MPI_Isend (worker->message, (int)worker->size_bytes, MPI_BYTE, i, INF_FETCH_TAG_WORK,
                 self->task->comm, &worker->request);
      has_sent = true;
    }
  return has_sent;
}

static void
report_progress (InfFetchDispatcher *self)
{
  char text[128];
  size_t n_failed = 0;
  double now_s = MPI_Wtime ();

  if (now_s - self->reported_s < PROGRESS_S || self->n_urls == 0)
    return;
  self->reported_s = now_s;
  for (int i = 0; i < self->task->n_ranks; i++)
    n_failed += self->workers[i].report.n_failed;
  snprintf (text, sizeof text, "%zu of %zu URLs, %zu failed", self->n_finished, self->n_urls,
            n_failed);
  inf_builtin_context_progress (self->task, (double)self->n_finished / (double)self->n_urls, text);
}

/* Handles reports and sends work without blocking. Returns whether there was anything to do. */
bool
inf_fetch_dispatcher_step (InfFetchDispatcher *self)
{
  bool is_busy = false;

  while (receive_report (self))
    is_busy = true;
  is_busy |= send_work (self);
  report_progress (self);
  return is_busy;
}

/* Returns whether all ranks have sent their final report. */
bool
inf_fetch_dispatcher_is_done (const InfFetchDispatcher *self)
{
  return self->n_left == 0;
}

/**
 * inf_fetch_dispatcher_new:
 *
 * Creates the dispatcher. @list must already contain all URLs, and must outlive the dispatcher.
 */
InfFetchDispatcher *
inf_fetch_dispatcher_new (const InfBuiltinContext *task, const InfFetchOptions *options,
                          InfFetchList *list)
{
  InfFetchDispatcher *self = inf_builtin_alloc (1, sizeof *self);

  inf_fetch_list_partition (list, task->n_ranks, options->is_static, (uint32_t)options->per_host);
  *self
      = (InfFetchDispatcher){ .task = task,
                              .concurrency = (uint32_t)options->concurrency,
                              .list = list,
                              .workers = inf_builtin_alloc ((size_t)task->n_ranks, sizeof (Worker)),
                              .takers
                              = inf_builtin_alloc ((size_t)task->n_ranks, sizeof (Worker *)),
                              .n_left = task->n_ranks,
                              .n_urls = list->n_waiting };
  for (int i = 0; i < task->n_ranks; i++)
    self->workers[i] = (Worker){ .request = MPI_REQUEST_NULL };
  return self;
}

/* Frees the dispatcher. Call this only after inf_fetch_dispatcher_is_done() returns true. */
void
inf_fetch_dispatcher_free (InfFetchDispatcher *self)
{
  for (int i = 0; i < self->task->n_ranks; i++)
    {
      MPI_Wait (&self->workers[i].request, MPI_STATUS_IGNORE);
      free (self->workers[i].message);
    }
  free (self->workers);
  free (self->takers);
  free (self->report);
  free (self);
}
