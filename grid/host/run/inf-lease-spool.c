#include "grid/host/run/inf-lease-spool.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "grid/lease/inf-lease-control.h"
#include "grid/lease/inf-spool-tail.h"

#include <errno.h>
#include <fcntl.h>
#include <glib-unix.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

/* Frames are appended to a buffer, which a thread moves to the file. Offsets count from the start
 * of the program's output:
 *
 *   0 ── discarded ── file_offset ── in the file ── buffer_offset ── in the buffer ── size_bytes
 *
 * Streamed output stays in the buffer until it is discarded or the program has ended. The file
 * starts with file_offset, in the host's byte order. */

#define FILE_HEADER_BYTES sizeof (guint64)
/* The pipes are not read while the buffer is this full, which blocks the program. */
#define MAX_BUFFER_BYTES (2 * INF_LEASE_FOLLOW_MAX_BYTES)
/* The submitter's log has the same limit. */
#define MAX_SPOOL_BYTES ((guint64)256 * 1024 * 1024)
/* mpiexec writes at most 4 KiB at a time. Passing on each write would cost more than mpiexec
 * itself, so bulk output accumulates in an enlarged pipe during a short pause. */
#define BULK_BYTES 2048
#define PAUSE_MS 2
#define PIPE_BYTES (256 * 1024)
/* Enough reads to empty a pipe that the job has enlarged to 1 MiB. */
#define MAX_FINAL_READS 32
/* Standard output gets its time only this often, which is enough to show that a program is alive.
 */
#define OUTPUT_TIME_INTERVAL_US (G_USEC_PER_SEC / 2)

typedef struct
{
  InfLeaseSpool *spool;
  InfSpoolFrameType type;
  int fd;
  guint watch; /* waits for output, or for the end of a pause */
} Stream;

struct _InfLeaseSpool
{
  GObject parent;

  char *path; /* NULL until the lease has a directory */
  gboolean is_streamed;
  Stream streams[2];
  GByteArray *buffer;
  guint64 file_offset;
  guint64 buffer_offset;
  guint64 size_bytes; /* excludes the exit status until that is in the file */
  InfSpoolTail *tail; /* receives the output once the file is full; otherwise NULL */
  enum
  {
    WRITER_IDLE,
    WRITER_BUSY,
    WRITER_FAILED,
  } writer;
  GTask *finishing;
  GTimer *clock;   /* stands still while the job is frozen */
  gint64 noted_us; /* in the last %INF_SPOOL_TIME */
  int exit_status; /* -1 if there is none */
};

/* A range of the file, for a thread to read or write. */
typedef struct
{
  char *path;
  guint64 file_offset;
  guint64 position;
  gsize size_bytes;
  guint8 *data;
} Range;

G_DEFINE_FINAL_TYPE (InfLeaseSpool, inf_lease_spool, G_TYPE_OBJECT)

static void
close_stream (Stream *stream)
{
  g_clear_handle_id (&stream->watch, g_source_remove);
  if (stream->fd >= 0)
    close (g_steal_fd (&stream->fd));
}

static void
inf_lease_spool_finalize (GObject *object)
{
  InfLeaseSpool *self = INF_LEASE_SPOOL (object);

  close_stream (&self->streams[0]);
  close_stream (&self->streams[1]);
  g_byte_array_unref (self->buffer);
  g_clear_pointer (&self->tail, inf_spool_tail_free);
  g_timer_destroy (self->clock);
  g_free (self->path);
  G_OBJECT_CLASS (inf_lease_spool_parent_class)->finalize (object);
}

static void
inf_lease_spool_class_init (InfLeaseSpoolClass *klass)
{
  GType type = G_TYPE_FROM_CLASS (klass);

  G_OBJECT_CLASS (klass)->finalize = inf_lease_spool_finalize;
  g_signal_new ("grew", type, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 0);
  g_signal_new ("written", type, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 0);
  g_signal_new ("failed", type, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 1,
                G_TYPE_POINTER);
}

static void
inf_lease_spool_init (InfLeaseSpool *self)
{
  self->buffer = g_byte_array_new ();
  self->clock = g_timer_new ();
  self->exit_status = -1;
  self->streams[0] = (Stream){ self, INF_SPOOL_STDOUT, -1 };
  self->streams[1] = (Stream){ self, INF_SPOOL_STDERR, -1 };
}

InfLeaseSpool *
inf_lease_spool_new (void)
{
  return g_object_new (INF_TYPE_LEASE_SPOOL, NULL);
}

/* @dir: the lease's directory
 * @is_streamed: see #InfLeasePrepare.streams_output */
void
inf_lease_spool_prepare (InfLeaseSpool *self, const char *dir, gboolean is_streamed)
{
  inf_set_string (&self->path, g_build_filename (dir, "spool", NULL));
  self->is_streamed = is_streamed;
}

/* Finds the output that was saved in @dir before this node restarted. This blocks. */
void
inf_lease_spool_restore (InfLeaseSpool *self, const char *dir)
{
  struct stat info;
  guint64 offset;

  inf_lease_spool_prepare (self, dir, FALSE);
  inf_autofd int fd = open (self->path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
  if (fd < 0 || fstat (fd, &info) != 0 || read (fd, &offset, sizeof offset) != sizeof offset
      || offset > G_MAXINT64)
    return;
  self->file_offset = offset;
  self->buffer_offset = offset + (guint64)info.st_size - FILE_HEADER_BYTES;
  self->size_bytes = self->buffer_offset;
}

static void
range_free (gpointer data)
{
  Range *range = data;

  g_free (range->path);
  g_free (range->data);
  g_free (range);
}

/* @data: (transfer full) */
static void
run_on_range (InfLeaseSpool *self, GTask *task, GTaskThreadFunc func, guint64 offset, guint8 *data,
              gsize size_bytes)
{
  const Range range = { g_strdup (self->path), self->file_offset,
                        FILE_HEADER_BYTES + offset - self->file_offset, size_bytes, data };

  g_task_set_task_data (task, g_memdup2 (&range, sizeof range), range_free);
  g_task_run_in_thread (task, func);
}

static void
write_in_thread (GTask *task, gpointer source, gpointer task_data, GCancellable *cancellable)
{
  const Range *range = task_data;
  inf_autofd int fd = open (range->path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
  gboolean is_written = fd >= 0
                        && (range->position > FILE_HEADER_BYTES
                            || inf_fd_write_all (fd, &range->file_offset, FILE_HEADER_BYTES))
                        && inf_fd_pwrite_all (fd, range->data, range->size_bytes, range->position);

  g_task_return_int (task, is_written ? 0 : (errno ?: EIO));
}

static void update (InfLeaseSpool *self);
static gboolean on_readable (int fd, GIOCondition condition, gpointer user_data);

static void
drop_from_buffer (InfLeaseSpool *self, guint64 size_bytes)
{
  g_byte_array_remove_range (self->buffer, 0, (guint)size_bytes);
  self->buffer_offset += size_bytes;
  if (self->buffer->len == 0)
    g_free (g_byte_array_steal (self->buffer, NULL));
}

static void
on_written (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfLeaseSpool) self = user_data;
  const Range *range = g_task_get_task_data (G_TASK (result));
  int code = (int)g_task_propagate_int (G_TASK (result), NULL);

  self->writer = code == 0 ? WRITER_IDLE : WRITER_FAILED;
  if (code == 0)
    {
      drop_from_buffer (self, range->size_bytes);
      self->size_bytes = MAX (self->size_bytes, self->buffer_offset);
      g_signal_emit_by_name (self, "written");
    }
  else
    {
      const InfCause full = { INF_CAUSE_DISK_FULL };
      const InfCause other = { INF_CAUSE_OUTPUT_NOT_SAVED, .detail = g_strerror (code) };

      g_signal_emit_by_name (self, "failed", code == ENOSPC ? &full : &other);
    }
  update (self);
}

/* Pauses or resumes the pipes, and starts the next write. */
static void
update (InfLeaseSpool *self)
{
  GByteArray *buffer = self->buffer;

  for (guint i = 0; i < G_N_ELEMENTS (self->streams); i++)
    {
      Stream *stream = &self->streams[i];

      if (buffer->len >= MAX_BUFFER_BYTES)
        g_clear_handle_id (&stream->watch, g_source_remove);
      else if (stream->fd >= 0 && !stream->watch)
        stream->watch = g_unix_fd_add (stream->fd, G_IO_IN | G_IO_HUP, on_readable, stream);
    }
  if (self->writer == WRITER_IDLE && buffer->len > 0 && !self->is_streamed)
    {
      g_autoptr (GTask) task = g_task_new (NULL, NULL, on_written, g_object_ref (self));

      self->writer = WRITER_BUSY;
      run_on_range (self, task, write_in_thread, self->buffer_offset,
                    g_memdup2 (buffer->data, buffer->len), buffer->len);
    }
  if (self->writer != WRITER_BUSY && self->finishing)
    {
      g_autoptr (GTask) task = g_steal_pointer (&self->finishing);

      g_task_return_boolean (task, TRUE);
    }
}

/* @frame: the data, preceded by space for the header */
static void
append (InfLeaseSpool *self, InfSpoolFrameType type, guint8 *frame, gsize data_bytes)
{
  if (self->tail && type != INF_SPOOL_PAID_TIME_OVER)
    {
      inf_spool_tail_add (self->tail, type, frame + INF_SPOOL_HEADER_BYTES, data_bytes);
      return;
    }
  inf_spool_frame_write_header (frame, type, data_bytes);
  g_byte_array_append (self->buffer, frame, (guint)(INF_SPOOL_HEADER_BYTES + data_bytes));
  if (type == INF_SPOOL_EXIT)
    return;
  self->size_bytes = self->buffer_offset + self->buffer->len;
  g_signal_emit_by_name (self, "grew");
}

static gint64
get_time_us (InfLeaseSpool *self)
{
  return (gint64)(g_timer_elapsed (self->clock, NULL) * G_USEC_PER_SEC);
}

/* Appends a frame with @time_us, followed by the start of @text. */
static void
append_time (InfLeaseSpool *self, InfSpoolFrameType type, guint64 time_us, const char *text)
{
  guint64 data = GUINT64_TO_BE (time_us);
  guint8 frame[INF_SPOOL_HEADER_BYTES + sizeof data + NAME_MAX];
  gsize text_bytes = MIN (strlen (text), NAME_MAX);

  memcpy (frame + INF_SPOOL_HEADER_BYTES, &data, sizeof data);
  memcpy (frame + INF_SPOOL_HEADER_BYTES + sizeof data, text, text_bytes);
  append (self, type, frame, sizeof data + text_bytes);
}

/* The submitter may read the spool much later, but must know which lines preceded a failure. */
static void
note_time (InfLeaseSpool *self, gint64 min_interval_us)
{
  gint64 now_us = get_time_us (self);

  if (now_us - self->noted_us < min_interval_us)
    return;
  self->noted_us = now_us;
  append_time (self, INF_SPOOL_TIME, (guint64)now_us, "");
}

/* Returns: the result of read() */
static gssize
copy_chunk (Stream *stream)
{
  InfLeaseSpool *self = stream->spool;
  guint8 frame[INF_SPOOL_HEADER_BYTES + INF_SPOOL_MAX_DATA_BYTES];
  gssize n = read (stream->fd, frame + INF_SPOOL_HEADER_BYTES, INF_SPOOL_MAX_DATA_BYTES);

  if (n <= 0)
    return n;
  if (!self->tail && self->size_bytes - self->file_offset >= MAX_SPOOL_BYTES)
    {
      guint8 header[INF_SPOOL_HEADER_BYTES];

      append (self, INF_SPOOL_TRUNCATED, header, 0);
      self->tail = inf_spool_tail_new ();
    }
  note_time (self, stream->type == INF_SPOOL_STDOUT ? OUTPUT_TIME_INTERVAL_US : 0);
  append (self, stream->type, frame, (gsize)n);
  return n;
}

static void
on_pause_over (gpointer user_data)
{
  Stream *stream = user_data;

  stream->watch = 0;
  update (stream->spool);
}

static gboolean
on_readable (int fd, GIOCondition condition, gpointer user_data)
{
  Stream *stream = user_data;
  gssize n = copy_chunk (stream);

  if (n == 0 || (n < 0 && errno != EAGAIN && errno != EINTR))
    close_stream (stream);
  else if (n >= BULK_BYTES && n < INF_SPOOL_MAX_DATA_BYTES)
    {
      g_source_remove (stream->watch);
      stream->watch = g_timeout_add_once (PAUSE_MS, on_pause_over, stream);
    }
  update (stream->spool);
  return G_SOURCE_CONTINUE;
}

/* Saves what arrives on the program's standard output and error. Takes the descriptors. */
void
inf_lease_spool_capture (InfLeaseSpool *self, int out_fd, int err_fd)
{
  for (guint i = 0; i < G_N_ELEMENTS (self->streams); i++)
    {
      Stream *stream = &self->streams[i];

      stream->fd = i == 0 ? out_fd : err_fd;
      fcntl (stream->fd, F_SETPIPE_SZ, PIPE_BYTES);
      g_unix_set_fd_nonblocking (stream->fd, TRUE, NULL);
    }
  update (self);
}

void
inf_lease_spool_note_paid_time_over (InfLeaseSpool *self, guint64 funded_ms)
{
  append_time (self, INF_SPOOL_PAID_TIME_OVER, funded_ms * 1000, "");
  update (self);
}

/* @written_unix_us and @path are untrusted. */
void
inf_lease_spool_note_last_file (InfLeaseSpool *self, guint64 written_unix_us, const char *path)
{
  guint64 now_unix_us = (guint64)g_get_real_time ();
  guint64 age_us = now_unix_us - MIN (written_unix_us, now_unix_us);
  guint64 now_us = (guint64)get_time_us (self);

  append_time (self, INF_SPOOL_LAST_FILE, now_us - MIN (age_us, now_us), path);
  update (self);
}

void
inf_lease_spool_set_frozen (InfLeaseSpool *self, gboolean is_frozen)
{
  gboolean is_running = g_timer_is_active (self->clock);

  if (is_frozen && is_running)
    g_timer_stop (self->clock);
  else if (!is_frozen && !is_running)
    g_timer_continue (self->clock);
}

/* Sets the status that inf_lease_spool_finish_async() saves. */
void
inf_lease_spool_set_exit_status (InfLeaseSpool *self, guint8 exit_status)
{
  self->exit_status = exit_status;
  if (exit_status == 0)
    return;
  note_time (self, 0);
  update (self);
}

static void
append_tail (InfLeaseSpool *self)
{
  g_autoptr (GBytes) frames = inf_spool_tail_take (self->tail);

  g_clear_pointer (&self->tail, inf_spool_tail_free);
  g_byte_array_append (self->buffer, g_bytes_get_data (frames, NULL),
                       (guint)g_bytes_get_size (frames));
  self->size_bytes = self->buffer_offset + self->buffer->len;
  g_signal_emit_by_name (self, "grew");
}

/* Saves the remaining output and the exit status. Call this when all processes have ended.
 * @callback is called when the file is complete, or after `failed`. Calls must not overlap. */
void
inf_lease_spool_finish_async (InfLeaseSpool *self, GAsyncReadyCallback callback, gpointer user_data)
{
  guint8 frame[INF_SPOOL_HEADER_BYTES + 1]
      = { [INF_SPOOL_HEADER_BYTES] = (guint8)self->exit_status };

  for (guint i = 0; i < G_N_ELEMENTS (self->streams); i++)
    {
      for (guint k = 0; k < MAX_FINAL_READS && self->streams[i].fd >= 0; k++)
        if (copy_chunk (&self->streams[i]) <= 0)
          break;
      close_stream (&self->streams[i]);
    }
  if (self->tail)
    append_tail (self);
  if (self->exit_status >= 0)
    append (self, INF_SPOOL_EXIT, frame, 1);
  self->exit_status = -1;
  self->is_streamed = FALSE;
  self->finishing = g_task_new (self, NULL, callback, user_data);
  update (self);
}

/* Returns whether the file has all that the running program has written to standard output. */
gboolean
inf_lease_spool_is_written (InfLeaseSpool *self)
{
  int n_unread;

  return self->buffer->len == 0 && ioctl (self->streams[0].fd, FIONREAD, &n_unread) == 0
         && n_unread == 0;
}

/* Returns the offset at which the output ends. */
guint64
inf_lease_spool_get_size_bytes (InfLeaseSpool *self)
{
  return self->size_bytes;
}

guint64
inf_lease_spool_get_disk_bytes (InfLeaseSpool *self)
{
  return self->buffer_offset - self->file_offset;
}

/* Discards streamed output before the untrusted @offset. */
void
inf_lease_spool_acknowledge (InfLeaseSpool *self, guint64 offset)
{
  if (!self->is_streamed || offset <= self->buffer_offset || offset > self->size_bytes)
    return;
  drop_from_buffer (self, offset - self->buffer_offset);
  self->file_offset = offset;
  update (self);
}

static void
return_whole_frames (GTask *task, const guint8 *data, gsize size_bytes)
{
  gsize whole_bytes = 0, frame_bytes;
  InfSpoolFrame frame;

  while (whole_bytes < size_bytes
         && (frame_bytes
             = inf_spool_frame_parse (data + whole_bytes, size_bytes - whole_bytes, &frame)))
    whole_bytes += frame_bytes;
  g_task_return_pointer (task, g_bytes_new (data, whole_bytes), (GDestroyNotify)g_bytes_unref);
}

static void
read_in_thread (GTask *task, gpointer source, gpointer task_data, GCancellable *cancellable)
{
  const Range *range = task_data;
  inf_autofd int fd = open (range->path, O_RDONLY | O_CLOEXEC);
  gssize n = fd >= 0 ? pread (fd, range->data, range->size_bytes, (off_t)range->position) : -1;

  if (n >= 0)
    return_whole_frames (task, range->data, (gsize)n);
  else
    g_task_return_new_error (task, INF_ERROR, INF_ERROR_FAILED, "cannot read the job's output: %s",
                             g_strerror (errno));
}

/* @offset: untrusted; should be the start of a frame */
void
inf_lease_spool_read_async (InfLeaseSpool *self, guint64 offset, GAsyncReadyCallback callback,
                            gpointer user_data)
{
  g_autoptr (GTask) task = g_task_new (NULL, NULL, callback, user_data);
  guint64 end = offset < self->buffer_offset ? self->buffer_offset : MAX (self->size_bytes, offset);
  gsize size_bytes = MIN (end - offset, INF_LEASE_FOLLOW_MAX_BYTES);

  if (offset < self->file_offset)
    g_task_return_new_error (task, INF_ERROR, INF_ERROR_INVALID,
                             "this part of the job's output has been discarded");
  else if (offset < self->buffer_offset)
    run_on_range (self, task, read_in_thread, offset, g_malloc (size_bytes), size_bytes);
  else
    return_whole_frames (
        task, size_bytes ? self->buffer->data + (offset - self->buffer_offset) : NULL, size_bytes);
}

/**
 * inf_lease_spool_read_finish:
 * @error: #INF_ERROR_FAILED, or #INF_ERROR_INVALID if the output has been discarded
 *
 * Returns: (transfer full) (nullable): whole frames, up to %INF_LEASE_FOLLOW_MAX_BYTES; empty if
 *   there were no more
 */
GBytes *
inf_lease_spool_read_finish (GAsyncResult *result, GError **error)
{
  return g_task_propagate_pointer (G_TASK (result), error);
}
