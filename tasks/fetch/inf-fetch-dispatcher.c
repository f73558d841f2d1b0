#include "tasks/fetch/inf-fetch-dispatcher.h"

#include "tasks/fetch/inf-fetch-messages.h"
#include "tasks/inf-task-memory.h"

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
  uint32_t n_assigned;
  InfFetchReport report;
  bool is_end_sent;
  MPI_Request request; /* tracks the last message sent to this rank */
  char *message;
  size_t capacity;
} Worker;

struct InfFetchDispatcher
{
  const InfTask *task;
  uint32_t concurrency;
  InfFetchList *list;
  Worker *workers;
  int n_left; /* ranks that have not sent their final report */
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
  const int header = sizeof (InfFetchReport) / sizeof (uint32_t);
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
      self->report = inf_task_realloc (self->report, self->report_capacity, sizeof *self->report);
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

/* Returns how many more URLs to send to @worker. A rank gets extra URLs so that it never waits
 * for messages, except near the end of the list, when extra URLs would leave other ranks idle. */
static uint32_t
count_wanted (const InfFetchDispatcher *self, const Worker *worker)
{
  bool is_near_end = self->list->n_waiting < (size_t)self->task->n_ranks * 2 * self->concurrency;
  uint32_t wanted = self->concurrency * (is_near_end ? 1 : 2);
  uint32_t n_busy = worker->n_assigned - worker->report.n_delayed;

  if (worker->n_assigned >= MAX_ASSIGNED_FACTOR * self->concurrency || n_busy >= wanted)
    return 0;
  return wanted - n_busy;
}

static size_t
append (Worker *worker, size_t size_bytes, const InfFetchUrl *url)
{
  InfFetchWork work = { url->site, url->length };
  size_t needed = size_bytes + sizeof work + url->length;

  if (needed > worker->capacity)
    {
      worker->capacity = 2 * needed;
      worker->message = inf_task_realloc (worker->message, worker->capacity, 1);
    }
  memcpy (worker->message + size_bytes, &work, sizeof work);
  memcpy (worker->message + size_bytes + sizeof work, url->text, url->length);
  return needed;
}

/* Sends @rank more URLs, or the empty message that ends the run. Returns whether a message was
 * sent. */
static bool
send_work (InfFetchDispatcher *self, int rank)
{
  Worker *worker = &self->workers[rank];
  bool is_over = self->must_stop || self->n_finished == self->n_urls;
  size_t size_bytes = 0;
  int is_sent;

  if (worker->is_end_sent)
    return false;
  MPI_Test (&worker->request, &is_sent, MPI_STATUS_IGNORE);
  if (!is_sent)
    return false;
  for (uint32_t n = is_over ? 0 : count_wanted (self, worker);
       n > 0 && size_bytes < MAX_MESSAGE_BYTES; n--)
    {
      const InfFetchUrl *url = inf_fetch_list_take (self->list, rank);

      if (!url)
        break;
      size_bytes = append (worker, size_bytes, url);
      worker->n_assigned++;
    }
  if (size_bytes == 0 && !is_over)
    return false;
  worker->is_end_sent = is_over;
  MPI_Isend (worker->message, (int)size_bytes, MPI_BYTE, rank, INF_FETCH_TAG_WORK, self->task->comm,
             &worker->request);
  return true;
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
  inf_task_progress (self->task, (double)self->n_finished / (double)self->n_urls, text);
}

/* Handles reports and sends work without blocking. Returns whether there was anything to do. */
bool
inf_fetch_dispatcher_step (InfFetchDispatcher *self)
{
  bool is_busy = false;

  while (receive_report (self))
    is_busy = true;
  for (int i = 0; i < self->task->n_ranks; i++)
    is_busy |= send_work (self, i);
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
inf_fetch_dispatcher_new (const InfTask *task, const InfFetchOptions *options, InfFetchList *list)
{
  InfFetchDispatcher *self = inf_task_alloc (1, sizeof *self);

  inf_fetch_list_partition (list, task->n_ranks, options->is_static, (uint32_t)options->per_host);
  *self = (InfFetchDispatcher){ .task = task,
                                .concurrency = (uint32_t)options->concurrency,
                                .list = list,
                                .workers = inf_task_alloc ((size_t)task->n_ranks, sizeof (Worker)),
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
  free (self->report);
  free (self);
}
