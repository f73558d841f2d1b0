#include "tasks/fetch/inf-fetch-output.h"

#include "tasks/fetch/inf-fetch-line.h"
#include "tasks/fetch/inf-fetch-messages.h"
#include "tasks/fetch/inf-file-names.h"
#include "tasks/inf-builtin-memory.h"
#include "tasks/inf-output-file.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* If the other ranks would send rank 0 more than this many bytes of results, the per-rank files
 * are not merged. They then become the job's output files as they are. */
#define MAX_JOINED_BYTES (UINT64_C (256) << 20)
#define PIECE_BYTES (1 << 20)
#define WHOLE_PATH "fetch.jsonl"
#define PARTS_PATTERN "fetch-[0-9]*.jsonl"
#define TAKEN_PATH "fetch-0.taken"

static bool
fail_to_write (const InfFetchOutput *output, InfBuiltinError *error)
{
  return inf_builtin_error_set (error, INF_BUILTIN_IO, "cannot write '%s': %s", output->path,
                                strerror (errno));
}

/* Copies the lines of an earlier output to @file and marks their URLs as done. A truncated last
 * line is dropped. Lines for URLs that are not in @list are copied unchanged. With
 * @retry_failed, failed URLs stay in the list and their lines are dropped. With
 * --remote-name, a URL without a file counts as failed. */
static bool
import_results (InfFetchOutput *output, InfOutputFile *file, InfFetchList *list,
                const InfFetchOptions *options, const char *path, bool retry_failed,
                InfBuiltinError *error)
{
  FILE *earlier = fopen (path, "re");
  char *line = NULL, *url = NULL;
  size_t capacity = 0, url_capacity = 0, number = 0, length;
  ssize_t n;

  if (!earlier)
    return inf_builtin_error_set (error, INF_BUILTIN_IO, "cannot open '%.380s': %s", path,
                                  strerror (errno));
  while ((n = getline (&line, &capacity, earlier)) > 0 && line[n - 1] == '\n')
    {
      number++;
      if (capacity > url_capacity)
        {
          url_capacity = capacity;
          url = inf_builtin_realloc (url, url_capacity, 1);
        }
      if (!inf_fetch_line_get_url (line, (size_t)n - 1, url, &length))
        {
          inf_builtin_error_set (error, INF_BUILTIN_BAD_DATA,
                                 "%.256s, line %zu: cannot resume: this is not taskfetch output",
                                 path, number);
          break;
        }
      /* Skip duplicate result lines, which occur if the earlier run was interrupted while
       * merging its files. */
      size_t name_length;
      const char *name = inf_fetch_line_get_file_name (line, (size_t)n, &name_length);
      bool has_failed = options->to_files ? !name : inf_fetch_line_has_error (line, (size_t)n);
      bool is_listed = inf_fetch_list_has (list, url, length);
      bool is_kept
          = !is_listed
            || (!(retry_failed && has_failed) && inf_fetch_list_set_done (list, url, length));
      if (is_kept && name)
        inf_file_names_reserve (list, name, name_length);
      output->n_reused += is_listed && is_kept && !has_failed;
      if (is_kept && !inf_output_file_write (file, line, (size_t)n, error))
        break;
    }
  if (ferror (earlier))
    inf_builtin_error_set (error, INF_BUILTIN_IO, "cannot read '%.380s': %s", path,
                           strerror (errno));
  fclose (earlier);
  free (line);
  free (url);
  return error->status == INF_BUILTIN_OK;
}

/* Returns whether @path is a per-rank file of taskfetch, and not a user's file such as
 * fetch-2026-01-01.jsonl. */
static bool
is_part (const char *path)
{
  int length = 0;

  sscanf (path, "fetch-%*4[0-9]%n-after-%*[0-9]%n", &length, &length);
  return strcmp (path + length, ".jsonl") == 0;
}

/* Collects the result lines of earlier runs that need no new fetch, and writes them to the file
 * TAKEN_PATH. */
static void
gather_earlier (InfFetchOutput *output, InfFetchList *list, const InfFetchOptions *options,
                InfBuiltinError *error)
{
  InfOutputFile file;
  bool is_good = inf_output_file_open (&file, TAKEN_PATH, error);

  for (int i = 0; i < options->n_resume && is_good; i++)
    is_good = import_results (output, &file, list, options, options->resume[i], true, error);
  glob (PARTS_PATTERN, 0, NULL, &output->left);
  /* Bodies for standard output are not saved, so an interrupted run must fetch them again. */
  for (size_t i = 0; i < output->left.gl_pathc && is_good && !options->to_stdout; i++)
    if (is_part (output->left.gl_pathv[i]))
      is_good
          = import_results (output, &file, list, options, output->left.gl_pathv[i], false, error);
  if (is_good && inf_output_file_commit (&file, error) && list->n_done > 0)
    fprintf (stderr, "taskfetch: resuming; %zu of %zu URLs were fetched by an earlier run\n",
             list->n_done, list->n_urls);
  inf_output_file_discard (&file);
}

/**
 * inf_fetch_output_open:
 * @list: on rank 0, the URLs; those with results in the --resume files or in leftover per-rank
 *   files are marked as done
 * @error: the same on all ranks
 *
 * Opens fetch-RANK.jsonl. Collective. If N results are reused, the name is
 * fetch-RANK-after-N.jsonl, so that it cannot clash with the earlier run's files, which may be on
 * another host.
 */
bool
inf_fetch_output_open (InfFetchOutput *output, const InfBuiltinContext *task, InfFetchList *list,
                       const InfFetchOptions *options, InfBuiltinError *error)
{
  *output = (InfFetchOutput){ .fd = -1 };
  output->lines = open_memstream (&output->text, &output->text_bytes);
  if (!output->lines)
    abort ();
  if (task->rank == 0)
    gather_earlier (output, list, options, error);
  if (!inf_builtin_context_agree (task, error))
    return false;

  uint32_t n_taken = (uint32_t)list->n_done;
  MPI_Bcast (&n_taken, 1, MPI_UINT32_T, 0, task->comm);
  if (n_taken > 0)
    snprintf (output->path, sizeof output->path, "fetch-%d-after-%" PRIu32 ".jsonl", task->rank,
              n_taken);
  else
    snprintf (output->path, sizeof output->path, "fetch-%d.jsonl", task->rank);
  if (task->rank == 0 && rename (TAKEN_PATH, output->path) < 0)
    fail_to_write (output, error);
  output->fd
      = open (output->path,
              O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC | (task->rank == 0 ? 0 : O_TRUNC), 0666);
  if (output->fd < 0)
    inf_builtin_error_set (error, INF_BUILTIN_IO, "cannot create '%s': %s", output->path,
                           strerror (errno));
  else
    output->size_bytes = (uint64_t)lseek (output->fd, 0, SEEK_END);
  return inf_builtin_context_agree (task, error);
}

/* Appends complete lines. On failure, truncates the file to its previous size. */
static bool
append (InfFetchOutput *output, const char *text, size_t size_bytes, InfBuiltinError *error)
{
  if (!inf_write_all (output->fd, text, size_bytes))
    {
      fail_to_write (output, error);
      if (ftruncate (output->fd, (off_t)output->size_bytes) < 0)
        return false;
      return false;
    }
  output->size_bytes += size_bytes;
  return true;
}

/* Appends the buffered lines to the file. */
bool
inf_fetch_output_flush (InfFetchOutput *output, InfBuiltinError *error)
{
  bool is_written;

  if (ftello (output->lines) == 0)
    return true;
  fflush (output->lines);
  is_written = append (output, output->text, output->text_bytes, error);
  rewind (output->lines);
  return is_written;
}

/* Appends the lines from @rank to rank 0's file. An empty message marks the end. */
static void
receive_lines (InfFetchOutput *output, const InfBuiltinContext *task, int rank, char *piece,
               InfBuiltinError *error)
{
  int n;

  do
    {
      MPI_Status status;

      MPI_Recv (piece, PIECE_BYTES, MPI_BYTE, rank, INF_FETCH_TAG_LINES, task->comm, &status);
      MPI_Get_count (&status, MPI_BYTE, &n);
      if (error->status == INF_BUILTIN_OK)
        append (output, piece, (size_t)n, error);
    }
  while (n > 0);
}

static void
send_lines (const InfFetchOutput *output, const InfBuiltinContext *task, char *piece,
            InfBuiltinError *error)
{
  ssize_t n;
  uint64_t offset = 0;

  do
    {
      n = pread (output->fd, piece, PIECE_BYTES, (off_t)offset);
      if (n < 0)
        inf_builtin_error_set (error, INF_BUILTIN_IO, "cannot read '%s': %s", output->path,
                               strerror (errno));
      n = n < 0 ? 0 : n;
      offset += (uint64_t)n;
      MPI_Send (piece, (int)n, MPI_BYTE, 0, INF_FETCH_TAG_LINES, task->comm);
    }
  while (n > 0);
}

/**
 * inf_fetch_output_join:
 * @error: the same on all ranks
 *
 * Merges the flushed per-rank files into fetch.jsonl, unless they are too large. Collective.
 */
bool
inf_fetch_output_join (InfFetchOutput *output, const InfBuiltinContext *task,
                       InfBuiltinError *error)
{
  uint64_t n_bytes = task->rank == 0 ? 0 : output->size_bytes;
  char *piece;

  MPI_Allreduce (MPI_IN_PLACE, &n_bytes, 1, MPI_UINT64_T, MPI_SUM, task->comm);
  if (n_bytes > MAX_JOINED_BYTES)
    return true;
  piece = inf_builtin_alloc (PIECE_BYTES, 1);
  if (task->rank > 0)
    send_lines (output, task, piece, error);
  for (int i = 1; i < task->n_ranks && task->rank == 0; i++)
    receive_lines (output, task, i, piece, error);
  free (piece);
  if (task->rank == 0 && error->status == INF_BUILTIN_OK && rename (output->path, WHOLE_PATH) < 0)
    fail_to_write (output, error);
  if (!inf_builtin_context_agree (task, error))
    return false;
  if (task->rank > 0)
    unlink (output->path);
  else
    snprintf (output->path, sizeof output->path, WHOLE_PATH);
  for (size_t i = 0; i < output->left.gl_pathc; i++)
    if (is_part (output->left.gl_pathv[i]))
      unlink (output->left.gl_pathv[i]);
  return true;
}

void
inf_fetch_output_close (InfFetchOutput *output)
{
  if (output->fd >= 0)
    close (output->fd);
  if (output->lines)
    fclose (output->lines);
  free (output->text);
  globfree (&output->left);
  *output = (InfFetchOutput){ .fd = -1 };
}
