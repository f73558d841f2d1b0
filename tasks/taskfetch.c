#include "config.h"
#include "tasks/fetch/inf-fetch-dispatcher.h"
#include "tasks/fetch/inf-fetch-messages.h"
#include "tasks/fetch/inf-fetch-output.h"
#include "tasks/fetch/inf-fetcher.h"
#include "tasks/inf-task-memory.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <locale.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* The longest that a rank waits for its HTTP transfers before it polls for MPI messages. The
 * wait grows to this limit while the rank is idle. */
#define MAX_WAIT_MS 10

/* The state of this rank's worker. */
typedef struct
{
  const InfTask *task;
  InfFetcher *fetcher;
  bool is_over;
  bool is_last_sent;
  InfFetchReport report;
  uint32_t *message;
  size_t capacity;
  MPI_Request request;
} Worker;

/* Returns the NUL-terminated contents of a file or pipe (transfer full). On failure, sets @error
 * and returns an empty string. */
static char *
read_all (const char *path, size_t *ret_size_bytes, InfTaskError *error)
{
  int fd = strcmp (path, "-") == 0 ? dup (STDIN_FILENO) : open (path, O_RDONLY | O_CLOEXEC);
  size_t size_bytes = 0, capacity = 1 << 16;
  char *text = inf_task_alloc (capacity, 1);
  ssize_t n = fd < 0 ? -1 : 1;

  while (n > 0 || (n < 0 && fd >= 0 && errno == EINTR))
    {
      if (size_bytes + 1 == capacity)
        text = inf_task_realloc (text, capacity *= 2, 1);
      n = read (fd, text + size_bytes, capacity - 1 - size_bytes);
      size_bytes += n > 0 ? (size_t)n : 0;
    }
  if (n < 0)
    {
      inf_task_error_set (error, INF_TASK_IO, "cannot read input '%.380s': %s", path,
                          strerror (errno));
      size_bytes = 0;
    }
  if (fd >= 0)
    close (fd);
  text[size_bytes] = '\0';
  *ret_size_bytes = size_bytes;
  return text;
}

/* Fills @list from the arguments and the input file, on rank 0. Returns the buffer that @list
 * points into (transfer full), or NULL. */
static char *
read_list (const InfFetchOptions *options, InfFetchList *list, InfTaskError *error)
{
  char *text = NULL;
  size_t size_bytes;

  for (int i = 0; i < options->n_urls; i++)
    for (const char *c = options->urls[i]; *c;)
      {
        size_t length = strcspn (c, " \t\r\n");

        if (length > 0 && !inf_fetch_list_add (list, c, length, error))
          return NULL;
        c += length + (c[length] != '\0');
      }
  if (options->input)
    {
      text = read_all (options->input, &size_bytes, error);
      if (error->status == INF_TASK_OK)
        inf_fetch_list_add_lines (list, options->input, text, size_bytes, error);
    }
  if (list->n_urls == 0)
    inf_task_error_set (error, INF_TASK_BAD_DATA,
                        "%.256s, line 1: expected at least one URL, found none",
                        options->input ? options->input : "the arguments");
  return text;
}

/* Receives one batch of URLs from rank 0. Returns whether a message had arrived. */
static bool
receive_work (Worker *self)
{
  MPI_Status status;
  InfFetchWork work;
  char *message;
  int has_message, n;

  MPI_Iprobe (0, INF_FETCH_TAG_WORK, self->task->comm, &has_message, &status);
  if (!has_message)
    return false;
  MPI_Get_count (&status, MPI_BYTE, &n);
  message = inf_task_alloc ((size_t)n + 1, 1);
  MPI_Recv (message, n, MPI_BYTE, 0, INF_FETCH_TAG_WORK, self->task->comm, MPI_STATUS_IGNORE);
  self->is_over = n == 0;
  for (size_t at = 0; at < (size_t)n; at += sizeof work + work.length)
    {
      memcpy (&work, message + at, sizeof work);
      inf_fetcher_add (self->fetcher, message + at + sizeof work, work.length, work.site);
    }
  free (message);
  return true;
}

/* Reports finished URLs and counters to rank 0, if something has changed and the previous report
 * has been sent. */
static bool
send_report (Worker *self, const InfTaskError *error)
{
  const size_t header = sizeof (InfFetchReport) / sizeof (uint32_t);
  InfFetchReport report = { .n_delayed = inf_fetcher_get_n_delayed (self->fetcher),
                            .n_failed = (uint32_t)inf_fetcher_get_totals (self->fetcher)->n_failed,
                            .must_stop = error->status != INF_TASK_OK,
                            .is_last = self->is_over };
  const uint32_t *sites;
  size_t n;
  int is_sent;

  MPI_Test (&self->request, &is_sent, MPI_STATUS_IGNORE);
  if (!is_sent || self->is_last_sent)
    return false;
  n = inf_fetcher_take_finished (self->fetcher, &sites);
  if (n == 0 && memcmp (&report, &self->report, sizeof report) == 0)
    return false;
  self->report = report;
  self->is_last_sent = self->is_over;
  if (header + n > self->capacity)
    {
      self->capacity = 2 * (header + n);
      self->message = inf_task_realloc (self->message, self->capacity, sizeof *self->message);
    }
  memcpy (self->message, &report, sizeof report);
  if (n > 0)
    memcpy (self->message + header, sites, n * sizeof *sites);
  MPI_Isend (self->message, (int)(header + n), MPI_UINT32_T, 0, INF_FETCH_TAG_DONE,
             self->task->comm, &self->request);
  return true;
}

/* Runs the main loop until all URLs are done. Collective. @dispatcher is NULL except on rank 0. */
static void
fetch_all (Worker *self, InfFetchDispatcher *dispatcher, InfFetchOutput *output,
           InfTaskError *error)
{
  int wait_ms = 0;

  while (!self->is_last_sent || (dispatcher && !inf_fetch_dispatcher_is_done (dispatcher)))
    {
      bool is_busy = dispatcher && inf_fetch_dispatcher_step (dispatcher);

      is_busy |= receive_work (self);
      /* Write the results to the file before reporting them as finished. */
      if (error->status == INF_TASK_OK && !self->is_over && inf_fetcher_step (self->fetcher, error))
        inf_fetch_output_flush (output, error);
      is_busy |= send_report (self, error);
      wait_ms = is_busy ? 0 : wait_ms < MAX_WAIT_MS ? wait_ms + 1 : MAX_WAIT_MS;
      if (!is_busy)
        inf_fetcher_wait (self->fetcher, wait_ms);
    }
  MPI_Wait (&self->request, MPI_STATUS_IGNORE);
}

/* Prints the totals of all ranks. Collective. */
static void
summarize (const InfTask *task, const InfFetcher *fetcher, const char *path)
{
  const InfFetchTotals *own = inf_fetcher_get_totals (fetcher);
  uint64_t totals[3] = { own->n_responses, own->n_failed, own->n_body_bytes }, all[3] = { 0 };
  char text[256];

  MPI_Reduce (totals, all, 3, MPI_UINT64_T, MPI_SUM, 0, task->comm);
  snprintf (text, sizeof text, "%" PRIu64, all[0]);
  inf_task_answer (task, text, "Responses received");
  snprintf (text, sizeof text,
            "fetched %" PRIu64 " URL%s on %d rank%s in %.4f s: %" PRIu64 " bytes, %" PRIu64
            " failed, see %s",
            all[0] + all[1], all[0] + all[1] == 1 ? "" : "s", task->n_ranks,
            task->n_ranks == 1 ? "" : "s", inf_task_elapsed_s (task), all[2], all[1], path);
  inf_task_summarize (task, text);
}

static void
fetch_and_report (const InfTask *task, const InfFetchOptions *options, InfTaskError *error)
{
  InfFetchList list = { .urls = NULL };
  InfFetchOutput output = { .fd = -1 };
  Worker worker = { .task = task, .request = MPI_REQUEST_NULL };
  InfFetchDispatcher *dispatcher = NULL;
  char *text = task->rank == 0 ? read_list (options, &list, error) : NULL;

  if (inf_task_agree (task, error)
      && inf_fetch_output_open (&output, task, &list, options->resume, options->n_resume, error))
    {
      worker.fetcher
          = inf_fetcher_new (options, task->rank, task->host, output.stem, output.lines, error);
      if (inf_task_agree (task, error))
        {
          if (task->rank == 0)
            dispatcher = inf_fetch_dispatcher_new (task, options, &list);
          fetch_all (&worker, dispatcher, &output, error);
          if (inf_task_agree (task, error) && inf_fetch_output_join (&output, task, error))
            summarize (task, worker.fetcher, output.path);
        }
      inf_fetcher_free (worker.fetcher);
    }
  if (dispatcher)
    inf_fetch_dispatcher_free (dispatcher);
  inf_fetch_output_close (&output);
  inf_fetch_list_clear (&list);
  free (worker.message);
  free (text);
}

int
main (int argc, char **argv)
{
  InfFetchOptions options;
  InfTask task;
  InfTaskError error = { .status = INF_TASK_OK };
  int status = INF_TASK_OK;

  setlocale (LC_CTYPE, "C.UTF-8"); /* libcurl needs UTF-8 for names such as bücher.example */
  inf_fetch_options_parse (argc, argv, &options, &error);
  if (error.status == INF_TASK_OK && (options.help || options.version))
    {
      if (inf_task_is_first_process () && options.help)
        inf_fetch_options_print_help ();
      else if (inf_task_is_first_process ())
        printf ("taskfetch %s\n", INF_VERSION);
    }
  else
    {
      inf_task_start (&task, "taskfetch", &argc, &argv);
      if (error.status == INF_TASK_OK)
        fetch_and_report (&task, &options, &error);
      status = inf_task_finish (&task, &error);
    }
  inf_fetch_options_clear (&options);
  return status;
}
