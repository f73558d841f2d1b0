#include "cli/job/inf-log-reader.h"

#include "common/inf-error.h"

#include <gio/gunixfdlist.h>
#include <string.h>
#include <unistd.h>

#define READ_SIZE_BYTES 65536

struct _InfLogReader
{
  InfDBusJobs1 *jobs;
  char *job;
  int n_tail_lines;   /* negative for the whole log, and after the first read */
  GUnixFDList *files; /* the log, and the offsets where its stream switches; NULL at first */
  guint64 offset;
  guint64 n_switches; /* how often the log has switched streams before @offset */
  gboolean is_at_end; /* as of the last read */
};

/* @jobs must outlive the reader. @job is a name or id prefix. */
InfLogReader *
inf_log_reader_new (InfDBusJobs1 *jobs, const char *job)
{
  InfLogReader *reader = g_new0 (InfLogReader, 1);

  reader->jobs = jobs;
  reader->job = g_strdup (job);
  reader->n_tail_lines = -1;
  return reader;
}

void
inf_log_reader_free (InfLogReader *reader)
{
  g_clear_object (&reader->files);
  g_free (reader->job);
  g_free (reader);
}

/* Makes a new @reader start at the last @n_lines of the log, unless that is negative. */
void
inf_log_reader_set_tail (InfLogReader *reader, int n_lines)
{
  reader->n_tail_lines = n_lines;
}

/* Returns: the offset of the last @n_lines of @log, not counting progress reports */
gsize
inf_log_find_tail (const char *log, gsize size_bytes, int n_lines)
{
  static const char report[] = "@infinity ";
  gsize start = size_bytes;

  while (n_lines > 0 && start > 0)
    {
      const char *newline = memrchr (log, '\n', start - 1);

      start = newline ? (gsize)(newline + 1 - log) : 0;
      if (size_bytes - start < strlen (report)
          || memcmp (log + start, report, strlen (report)) != 0)
        n_lines--;
    }
  return start;
}

/* Returns: the offset at which the current stream ends, if that is known yet */
static guint64
read_switch_offset (int fd, guint64 index)
{
  guint64 offset;

  if (pread (fd, &offset, sizeof offset, (off_t)(index * sizeof offset)) != sizeof offset)
    return G_MAXUINT64;
  return GUINT64_FROM_LE (offset);
}

/**
 * inf_log_reader_next:
 * @ret_is_error: (out): whether the piece is from standard error
 * @error: #INF_ERROR_FAILED, or the error of Jobs1.OpenLog
 *
 * Returns: (transfer full) (nullable): the next piece of the log; empty at its current end
 */
GBytes *
inf_log_reader_next (InfLogReader *reader, gboolean *ret_is_error, GError **error)
{
  g_autoptr (GUnixFDList) files = NULL;
  guint64 switch_offset;

  if (!reader->files
      && !inf_dbus_jobs1_call_open_log_sync (reader->jobs, reader->job, NULL, NULL, &files, NULL,
                                             error))
    return NULL;
  if (files && g_unix_fd_list_get_length (files) == 2)
    reader->files = g_steal_pointer (&files);
  if (reader->files && reader->n_tail_lines >= 0)
    {
      int fd = g_unix_fd_list_peek_fds (reader->files, NULL)[0];
      g_autoptr (GMappedFile) log = g_mapped_file_new_from_fd (fd, FALSE, error);

      if (!log)
        return NULL;
      reader->offset = inf_log_find_tail (g_mapped_file_get_contents (log),
                                          g_mapped_file_get_length (log), reader->n_tail_lines);
    }
  reader->n_tail_lines = -1;
  if (!reader->files)
    return g_bytes_new (NULL, 0);

  const int *fds = g_unix_fd_list_peek_fds (reader->files, NULL);
  /* Get the size first, because only the offsets below it are certain to have been written. */
  off_t log_bytes = lseek (fds[0], 0, SEEK_END);
  guint64 end = (guint64)MAX (log_bytes, (off_t)reader->offset);
  while ((switch_offset = read_switch_offset (fds[1], reader->n_switches)) <= reader->offset)
    reader->n_switches++;
  gsize size_bytes = (gsize)MIN (MIN (end, switch_offset) - reader->offset, READ_SIZE_BYTES);
  g_autofree char *data = g_malloc (size_bytes);
  gssize n_read = pread (fds[0], data, size_bytes, (off_t)reader->offset);
  if (n_read < 0)
    {
      inf_error_set_errno (error, INF_ERROR_FAILED, "cannot read the job's log");
      return NULL;
    }
  reader->offset += (guint64)n_read;
  reader->is_at_end = reader->offset == end;
  *ret_is_error = reader->n_switches % 2 == 1;
  return g_bytes_new_take (g_steal_pointer (&data), (gsize)n_read);
}

/* Puts the last piece, of @size_bytes, back if it reached the end of the log and so may still grow.
 * Returns whether it did. */
gboolean
inf_log_reader_unread_end (InfLogReader *reader, gsize size_bytes)
{
  if (reader->is_at_end)
    reader->offset -= size_bytes;
  return reader->is_at_end;
}
