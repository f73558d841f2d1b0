#include "common/inf-plain-text.h"
#include "config.h"
#include "tasks/fetch/inf-body-printer.h"
#include "tasks/fetch/inf-fetch-dispatcher.h"
#include "tasks/fetch/inf-fetch-messages.h"
#include "tasks/fetch/inf-fetch-output.h"
#include "tasks/fetch/inf-fetcher.h"
#include "tasks/fetch/inf-file-names.h"
#include "tasks/inf-builtin-memory.h"
#include "tasks/inf-input-file.h"

#include <inttypes.h>
#include <locale.h>
#include <stdlib.h>
#include <string.h>

/* The longest that a rank waits for its HTTP transfers before it polls for MPI messages. The
 * wait grows to this limit while the rank is idle. */
#define MAX_WAIT_MS 10
/* The most failed URLs that are listed on standard error. */
#define MAX_LISTED 10

/* The state of this rank's worker. */
typedef struct
{
  const InfBuiltinContext *task;
  InfFetcher *fetcher;
  bool is_over;
  bool is_last_sent;
  InfFetchStatus report;
  uint32_t *message;
  size_t capacity;
  MPI_Request request;
} Worker;

/* Fills @list from the arguments and the input file, on rank 0. Returns the buffer that @list
 * points into (transfer full), or NULL. */
static char *
read_list (const InfFetchOptions *options, InfFetchList *list, InfBuiltinError *error)
{
  size_t size_bytes;

  for (int i = 0; i < options->n_urls; i++)
    for (const char *c = options->urls[i]; *c;)
      {
        size_t length = strcspn (c, " \t\r\n");

        if (length > 0)
          inf_fetch_list_add (list, c, length);
        c += length + (c[length] != '\0');
      }
  char *data
      = options->input ? inf_input_file_read (options->input, SIZE_MAX, &size_bytes, error) : NULL;
  char *text = data ? inf_plain_text_convert (data, size_bytes, &size_bytes) : NULL;
  free (data);
  if (text)
    inf_fetch_list_add_lines (list, text, size_bytes);
  if (list->n_urls == 0 && options->input && strcmp (options->input, "-") != 0)
    inf_builtin_error_set (error, INF_BUILTIN_BAD_DATA, "'%.256s' contains no URLs",
                           options->input);
  if (list->n_urls == 0)
    inf_builtin_error_set (error, INF_BUILTIN_USAGE,
                           "no URLs given; pass them as arguments, on standard input, or in a file "
                           "with '--input'");
  return text;
}

/* Gives all ranks the @bytes of rank 0. Collective. */
static void
broadcast (const InfBuiltinContext *task, InfFetchBytes *bytes)
{
  uint64_t size_bytes = bytes->size_bytes;

  MPI_Bcast (&size_bytes, 1, MPI_UINT64_T, 0, task->comm);
  if (task->rank > 0)
    *bytes = (InfFetchBytes){ inf_builtin_alloc ((size_t)size_bytes + 1, 1), (size_t)size_bytes };
  MPI_Bcast (bytes->data, (int)size_bytes + 1, MPI_BYTE, 0, task->comm);
}

/* Reads the headers and the data on rank 0, which has the files and standard input. Collective. */
static bool
prepare_request (const InfBuiltinContext *task, InfFetchRequest *request, InfBuiltinError *error)
{
  if (task->rank == 0)
    inf_fetch_request_read (request, error);
  if (!inf_builtin_context_agree (task, error))
    return false;
  broadcast (task, &request->header_lines);
  broadcast (task, &request->body);
  inf_fetch_request_build (request);
  return true;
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
  message = inf_builtin_alloc ((size_t)n + 1, 1);
  MPI_Recv (message, n, MPI_BYTE, 0, INF_FETCH_TAG_WORK, self->task->comm, MPI_STATUS_IGNORE);
  self->is_over = n == 0;
  for (size_t at = 0; at < (size_t)n; at += sizeof work + work.length + work.name_length)
    {
      memcpy (&work, message + at, sizeof work);
      inf_fetcher_add (self->fetcher, &work, message + at + sizeof work);
    }
  free (message);
  return true;
}

/* Reports finished URLs and counters to rank 0, if something has changed and the previous report
 * has been sent. */
static bool
send_report (Worker *self, const InfBuiltinError *error)
{
  const size_t header = sizeof (InfFetchStatus) / sizeof (uint32_t);
  InfFetchStatus report = { .n_delayed = inf_fetcher_get_n_delayed (self->fetcher),
                            .n_failed = (uint32_t)inf_fetcher_get_totals (self->fetcher)->n_failed,
                            .must_stop = error->status != INF_BUILTIN_OK,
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
      self->message = inf_builtin_realloc (self->message, self->capacity, sizeof *self->message);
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
           InfBuiltinError *error)
{
  int wait_ms = 0;

  while (!self->is_last_sent || (dispatcher && !inf_fetch_dispatcher_is_done (dispatcher)))
    {
      bool is_busy = dispatcher && inf_fetch_dispatcher_step (dispatcher);

      is_busy |= receive_work (self);
      /* Write the results to the file before reporting them as finished. */
      if (error->status == INF_BUILTIN_OK && !self->is_over
          && inf_fetcher_step (self->fetcher, error))
        inf_fetch_output_flush (output, error);
      is_busy |= send_report (self, error);
      if (is_busy)
        wait_ms = 0;
      else if (wait_ms < MAX_WAIT_MS)
        wait_ms++;
      if (!is_busy)
        inf_fetcher_wait (self->fetcher, wait_ms);
    }
  MPI_Wait (&self->request, MPI_STATUS_IGNORE);
}

/* Adds up the totals of all ranks on rank 0, and lists the first failures there. Collective. */
static InfFetchTotals
gather_totals (const InfBuiltinContext *task, const InfFetchTotals *own)
{
  size_t n_ranks = task->rank == 0 ? (size_t)task->n_ranks : 0, n_listed = 0;
  InfFetchTotals *all = inf_builtin_alloc (n_ranks + 1, sizeof *all), sum = { 0 };

  MPI_Gather (own, sizeof *own, MPI_BYTE, all, sizeof *own, MPI_BYTE, 0, task->comm);
  for (size_t i = 0; i < n_ranks; i++)
    {
      sum.n_fetched += all[i].n_fetched;
      sum.n_failed += all[i].n_failed;
      sum.n_body_bytes += all[i].n_body_bytes;
      for (size_t j = 0; j < all[i].n_failed && j < INF_FETCH_TOTALS_MAX_FAILURES; j++)
        if (n_listed++ < MAX_LISTED)
          fprintf (stderr, "%s: %.*s\n", task->name, (int)sizeof all[i].failures[j] - 1,
                   all[i].failures[j]);
    }
  free (all);
  return sum;
}

/* Prints the summary, or sets @error on all ranks if no URL was fetched. Collective. */
static bool
summarize (const InfBuiltinContext *task, const InfFetcher *fetcher, const InfFetchOutput *output,
           InfBuiltinError *error)
{
  InfFetchTotals sum = gather_totals (task, inf_fetcher_get_totals (fetcher));
  char text[256];

  if (task->rank == 0 && sum.n_fetched + output->n_reused == 0)
    inf_builtin_error_set (error, INF_BUILTIN_UNAVAILABLE, "no URL was fetched; see %s",
                           output->path);
  if (!inf_builtin_context_agree (task, error))
    return false;
  snprintf (text, sizeof text, "%" PRIu64, sum.n_fetched);
  inf_builtin_context_answer (task, text, "Responses received");
  snprintf (text, sizeof text,
            "fetched %" PRIu64 " URL%s on %d rank%s in %.4f s: %" PRIu64 " bytes, %" PRIu64
            " failed, see %s",
            sum.n_fetched, sum.n_fetched == 1 ? "" : "s", task->n_ranks,
            task->n_ranks == 1 ? "" : "s", inf_builtin_context_elapsed_s (task), sum.n_body_bytes,
            sum.n_failed, output->path);
  inf_builtin_context_summarize (task, text);
  return true;
}

/* Fetches @list, which only rank 0 has, and reports the results. Collective. */
static void
fetch_list (const InfBuiltinContext *task, const InfFetchRequest *request, InfFetchList *list,
            InfFetchOutput *output, InfBuiltinError *error)
{
  const InfFetchOptions *options = request->options;
  Worker worker = { .task = task, .request = MPI_REQUEST_NULL };
  InfFetchDispatcher *dispatcher = NULL;
  InfBodyStore store;

  if (options->to_files)
    inf_file_names_assign (list);
  inf_body_store_init (&store, options);
  worker.fetcher
      = inf_fetcher_new (options, request, &store, task->rank, task->host, output->lines);
  for (size_t i = 0; i < list->n_urls; i++)
    if (list->urls[i].is_malformed && !list->urls[i].is_done)
      inf_fetcher_reject (worker.fetcher, list->urls[i].text, list->urls[i].length);
  inf_fetch_output_flush (output, error);
  if (inf_builtin_context_agree (task, error))
    {
      if (task->rank == 0)
        dispatcher = inf_fetch_dispatcher_new (task, options, list);
      fetch_all (&worker, dispatcher, output, error);
      if (inf_builtin_context_agree (task, error) && inf_fetch_output_join (output, task, error)
          && summarize (task, worker.fetcher, output, error) && options->to_stdout)
        inf_body_printer_print (task, &store, list->n_urls, error);
    }
  if (dispatcher)
    inf_fetch_dispatcher_free (dispatcher);
  inf_fetcher_free (worker.fetcher);
  inf_body_store_clear (&store);
  free (worker.message);
}

static void
fetch_and_report (const InfBuiltinContext *task, const InfFetchOptions *options,
                  InfBuiltinError *error)
{
  InfFetchList list = { .urls = NULL };
  InfFetchOutput output = { .fd = -1 };
  InfFetchRequest request = { .options = options, .is_on_grid = task->is_on_grid };
  char *text = NULL;

  if (prepare_request (task, &request, error) && task->rank == 0)
    text = read_list (options, &list, error);
  if (inf_builtin_context_agree (task, error)
      && inf_fetch_output_open (&output, task, &list, options, error))
    fetch_list (task, &request, &list, &output, error);
  inf_fetch_output_close (&output);
  inf_fetch_request_clear (&request);
  inf_fetch_list_clear (&list);
  free (text);
}

int
main (int argc, char **argv)
{
  InfFetchOptions options;
  InfBuiltinContext task;
  InfBuiltinError error = { .status = INF_BUILTIN_OK };
  int status = INF_BUILTIN_OK;

  setlocale (LC_CTYPE, "C.UTF-8"); /* libcurl needs UTF-8 for names such as bücher.example */
  inf_fetch_options_parse (argc, argv, &options, &error);
  if (error.status == INF_BUILTIN_OK && (options.help || options.version))
    {
      if (inf_builtin_context_is_first_process () && options.help)
        inf_fetch_options_print_help ();
      else if (inf_builtin_context_is_first_process ())
        printf ("taskfetch %s\n", INF_VERSION);
    }
  else
    {
      inf_builtin_context_start (&task, "taskfetch", &argc, &argv);
      task.prints_data = options.to_stdout;
      if (error.status == INF_BUILTIN_OK)
        fetch_and_report (&task, &options, &error);
      status = inf_builtin_context_finish (&task, &error);
    }
  inf_fetch_options_clear (&options);
  return status;
}
