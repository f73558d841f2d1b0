#include "grid/host/inf-lease-spool.h"

#include "common/inf-error.h"
#include "grid/lease/inf-spool-frame.h"

#include <errno.h>
#include <fcntl.h>
#include <glib-unix.h>
#include <sys/stat.h>
#include <unistd.h>

/* The submitter's log has the same limit. */
#define MAX_SPOOL_BYTES ((guint64)256 * 1024 * 1024)
/* Enough reads to empty a pipe that the job has enlarged to 1 MiB. */
#define MAX_FINAL_READS 32

typedef struct
{
  InfLeaseSpool *spool;
  InfSpoolFrameType type;
  int fd;
  guint watch;
} Stream;

struct _InfLeaseSpool
{
  GObject parent;

  InfLeaseFiles *files;
  int fd; /* for writing; -1 unless the program is running */
  Stream streams[2];
  gboolean knows_size;
  guint64 size_bytes;
  gboolean is_truncated;
  int write_errno;
  int exit_status; /* -1 if there is none */
};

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
  if (self->fd >= 0)
    close (self->fd);
  g_object_unref (self->files);
  G_OBJECT_CLASS (inf_lease_spool_parent_class)->finalize (object);
}

static void
inf_lease_spool_class_init (InfLeaseSpoolClass *klass)
{
  GType type = G_TYPE_FROM_CLASS (klass);

  G_OBJECT_CLASS (klass)->finalize = inf_lease_spool_finalize;
  g_signal_new ("grew", type, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 0);
  g_signal_new ("failed", type, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 1,
                G_TYPE_STRING);
}

static void
inf_lease_spool_init (InfLeaseSpool *self)
{
  self->fd = self->exit_status = -1;
  self->streams[0] = (Stream){ self, INF_SPOOL_STDOUT, -1 };
  self->streams[1] = (Stream){ self, INF_SPOOL_STDERR, -1 };
}

InfLeaseSpool *
inf_lease_spool_new (InfLeaseFiles *files)
{
  InfLeaseSpool *self = g_object_new (INF_TYPE_LEASE_SPOOL, NULL);

  self->files = g_object_ref (files);
  return self;
}

/* Returns: (nullable): %NULL if the lease has no directory */
static char *
dup_path (InfLeaseSpool *self)
{
  InfLeaseDir *dir = inf_lease_files_get_dir (self->files);

  return dir ? g_build_filename (inf_lease_dir_get_path (dir), "spool", NULL) : NULL;
}

/* Creates the file. The lease must have its directory. @error: #INF_ERROR_FAILED */
gboolean
inf_lease_spool_start (InfLeaseSpool *self, GError **error)
{
  g_autofree char *path = dup_path (self);

  if (self->fd < 0)
    self->fd = open (path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
  self->knows_size = TRUE;
  return self->fd >= 0
         || inf_error_set_errno (error, INF_ERROR_FAILED, "cannot save the job's output");
}

/* @frame: the data, preceded by space for the header */
static void
append (InfLeaseSpool *self, InfSpoolFrameType type, guint8 *frame, gsize data_bytes)
{
  gsize size_bytes = INF_SPOOL_HEADER_BYTES + data_bytes;

  if (self->fd < 0 || self->write_errno != 0)
    return;
  inf_spool_frame_write_header (frame, type, data_bytes);
  gssize n = write (self->fd, frame, size_bytes);
  if (n == (gssize)size_bytes)
    {
      self->size_bytes += size_bytes;
      g_signal_emit_by_name (self, "grew");
      return;
    }
  self->write_errno = n < 0 ? errno : ENOSPC;
  g_autofree char *reason
      = self->write_errno == ENOSPC
            ? g_strdup ("its disk is full")
            : g_strconcat ("cannot save the job's output: ", g_strerror (self->write_errno), NULL);
  g_signal_emit_by_name (self, "failed", reason);
}

/* Returns: the result of read() */
static gssize
copy_chunk (Stream *stream)
{
  InfLeaseSpool *self = stream->spool;
  guint8 frame[INF_SPOOL_HEADER_BYTES + INF_SPOOL_MAX_DATA_BYTES];
  gssize n = read (stream->fd, frame + INF_SPOOL_HEADER_BYTES, INF_SPOOL_MAX_DATA_BYTES);

  if (n <= 0 || self->is_truncated)
    return n;
  self->is_truncated = self->size_bytes >= MAX_SPOOL_BYTES;
  if (self->is_truncated)
    append (self, INF_SPOOL_TRUNCATED, frame, 0);
  else
    append (self, stream->type, frame, (gsize)n);
  return n;
}

static gboolean
on_readable (int fd, GIOCondition condition, gpointer user_data)
{
  gssize n = copy_chunk (user_data);

  if (n == 0 || (n < 0 && errno != EAGAIN && errno != EINTR))
    close_stream (user_data);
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
      g_unix_set_fd_nonblocking (stream->fd, TRUE, NULL);
      stream->watch = g_unix_fd_add (stream->fd, G_IO_IN | G_IO_HUP, on_readable, stream);
    }
}

void
inf_lease_spool_note_paid_time_over (InfLeaseSpool *self)
{
  append (self, INF_SPOOL_PAID_TIME_OVER, (guint8[INF_SPOOL_HEADER_BYTES]){ 0 }, 0);
}

/* Sets the status that inf_lease_spool_finish() saves. */
void
inf_lease_spool_set_exit_status (InfLeaseSpool *self, guint8 exit_status)
{
  self->exit_status = exit_status;
}

/* Saves the remaining output and the exit status. Call this when all processes have ended. */
void
inf_lease_spool_finish (InfLeaseSpool *self)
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
  if (self->exit_status >= 0)
    append (self, INF_SPOOL_EXIT, frame, 1);
  if (self->fd >= 0)
    close (g_steal_fd (&self->fd));
}

/* Also knows the size of a spool that was written before this node restarted. */
guint64
inf_lease_spool_get_size_bytes (InfLeaseSpool *self)
{
  g_autofree char *path = self->knows_size ? NULL : dup_path (self);
  struct stat info;

  if (path && stat (path, &info) == 0)
    self->size_bytes = (guint64)info.st_size;
  self->knows_size |= path != NULL;
  return self->size_bytes;
}

/**
 * inf_lease_spool_read:
 * @offset: untrusted; should be the start of a frame
 * @error: #INF_ERROR_FAILED
 *
 * Returns: (transfer full) (nullable): whole frames, up to %INF_LEASE_FOLLOW_MAX_BYTES; empty if
 *   there are no more
 */
GBytes *
inf_lease_spool_read (InfLeaseSpool *self, guint64 offset, GError **error)
{
  guint64 size_bytes = inf_lease_spool_get_size_bytes (self);
  gsize wanted_bytes = MIN (size_bytes - MIN (offset, size_bytes), INF_LEASE_FOLLOW_MAX_BYTES);
  gsize whole_bytes = 0, frame_bytes;
  InfSpoolFrame frame;

  if (wanted_bytes == 0)
    return g_bytes_new (NULL, 0);
  g_autofree char *path = dup_path (self);
  g_autofree guint8 *data = g_malloc (wanted_bytes);
  int fd = open (path, O_RDONLY | O_CLOEXEC);
  gssize n = fd >= 0 ? pread (fd, data, wanted_bytes, (off_t)offset) : -1;
  if (n < 0)
    inf_error_set_errno (error, INF_ERROR_FAILED, "cannot read the job's output");
  if (fd >= 0)
    close (fd);
  if (n < 0)
    return NULL;
  while ((frame_bytes = inf_spool_frame_parse (data + whole_bytes, (gsize)n - whole_bytes, &frame)))
    whole_bytes += frame_bytes;
  return g_bytes_new_take (g_steal_pointer (&data), whole_bytes);
}
