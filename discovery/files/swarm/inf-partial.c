#include "discovery/files/swarm/inf-partial.h"

#include "common/inf-error.h"
#include "common/inf-sparse.h"

#include <fcntl.h>
#include <glib/gstdio.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

/* The resume file is the chunk list followed by one byte per chunk. It is written only after the
 * listed chunks are synced, so a resumed download does not have to hash them first. */

#define LOCK_RETRIES 300
#define LOCK_RETRY_US (10 * 1000)

struct _InfPartial
{
  InfStore *store;
  InfObject object;
  guint n_chunks;
  int fd;
  char *resume_path;  /* saved progress; NULL if not resumable */
  GMutex resume_lock; /* acquire before @lock */
  GMutex lock;
  char *path; /* the partial file; NULL once moved into the store */
  GBytes *list;
  guint8 *is_present;
  gboolean was_resumed;
};

InfPartial *
inf_partial_ref (InfPartial *partial)
{
  return g_atomic_rc_box_acquire (partial);
}

static void
partial_clear (gpointer data)
{
  InfPartial *self = data;

  if (self->path && (!self->resume_path || !g_file_test (self->resume_path, G_FILE_TEST_EXISTS)))
    g_unlink (self->path);
  if (self->fd >= 0)
    {
      flock (self->fd, LOCK_UN);
      close (self->fd);
    }
  g_mutex_clear (&self->resume_lock);
  g_mutex_clear (&self->lock);
  g_clear_pointer (&self->list, g_bytes_unref);
  g_free (self->is_present);
  g_free (self->resume_path);
  g_free (self->path);
  inf_store_unref (self->store);
}

void
inf_partial_unref (InfPartial *partial)
{
  if (partial)
    g_atomic_rc_box_release_full (partial, partial_clear);
}

static void
read_resume_file (InfPartial *self)
{
  gsize list_bytes = (gsize)self->n_chunks * INF_SHA256_SIZE_BYTES, size;
  g_autofree char *resume = NULL;

  if (!g_file_get_contents (self->resume_path, &resume, &size, NULL)
      || size != list_bytes + self->n_chunks
      || lseek (self->fd, 0, SEEK_END) != (off_t)self->object.size_bytes)
    return;
  g_autoptr (GBytes) list = g_bytes_new (resume, list_bytes);
  if (!inf_chunk_list_is_for (list, &self->object))
    return;
  self->list = g_steal_pointer (&list);
  memcpy (self->is_present, resume + list_bytes, self->n_chunks);
  self->was_resumed = TRUE;
}

/* Retries the lock, because a download that was just cancelled may still be writing its resume
 * file. */
static gboolean
open_resumable (InfPartial *self)
{
  g_autofree char *path = inf_store_get_partial_path (self->store, &self->object);

  for (guint i = 0; i < LOCK_RETRIES; i++)
    {
      int fd = open (path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
      if (fd < 0)
        break;
      if (flock (fd, LOCK_EX | LOCK_NB) == 0 && g_file_test (path, G_FILE_TEST_EXISTS))
        {
          self->fd = fd;
          self->resume_path = g_strconcat (path, INF_STORE_RESUME_SUFFIX, NULL);
          self->path = g_steal_pointer (&path);
          read_resume_file (self);
          return TRUE;
        }
      close (fd);
      g_usleep (LOCK_RETRY_US);
    }
  return FALSE;
}

/**
 * inf_partial_open:
 * @object: an object that is large enough to be transferred in chunks
 * @list: the chunk hashes. If a resumed download used a different list, that list takes precedence
 *   until it is proved wrong.
 * @is_resumable: whether to continue an earlier download, and keep this one for a later attempt
 * @error: #INF_ERROR_FAILED
 */
InfPartial *
inf_partial_open (InfStore *store, const InfObject *object, GBytes *list, gboolean is_resumable,
                  GError **error)
{
  g_autoptr (InfPartial) self = g_atomic_rc_box_new0 (InfPartial);

  self->store = inf_store_ref (store);
  self->object = *object;
  self->n_chunks = inf_chunk_count (object->size_bytes);
  self->is_present = g_malloc0 (self->n_chunks);
  g_mutex_init (&self->resume_lock);
  g_mutex_init (&self->lock);
  if (!is_resumable || !open_resumable (self))
    self->fd = inf_store_create_temporary (store, &self->path, error);
  if (self->fd < 0 || (!self->list && !inf_partial_set_list (self, list, error)))
    return NULL;
  return g_steal_pointer (&self);
}

/* Returns: (transfer none): the current chunk list, valid until inf_partial_set_list() */
GBytes *
inf_partial_get_list (InfPartial *partial)
{
  return partial->list;
}

/* Returns: (transfer none): a descriptor for reading the chunks that are present */
int
inf_partial_get_fd (InfPartial *partial)
{
  return partial->fd;
}

/* Returns: (transfer full): one byte per chunk, nonzero if the chunk is present */
guint8 *
inf_partial_dup_present (InfPartial *partial)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&partial->lock);

  return g_memdup2 (partial->is_present, partial->n_chunks);
}

/**
 * inf_partial_set_list:
 * @partial: must not be finished
 * @error: #INF_ERROR_FAILED
 *
 * Switches to another list of chunk hashes. Keeps the downloaded chunks on which the old and new
 * lists agree, and discards the others.
 */
gboolean
inf_partial_set_list (InfPartial *partial, GBytes *list, GError **error)
{
  g_autoptr (GMutexLocker) resume_locker = g_mutex_locker_new (&partial->resume_lock);
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&partial->lock);
  g_autoptr (GBytes) before = partial->list;
  gboolean keeps_some = before != NULL;

  partial->list = g_bytes_ref (list);
  if (partial->resume_path)
    g_unlink (partial->resume_path);
  for (guint i = 0; keeps_some && i < partial->n_chunks; i++)
    if (!inf_chunk_list_agree (before, list, i))
      {
        partial->is_present[i] = FALSE;
        keeps_some = fallocate (partial->fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE,
                                (off_t)i * INF_CHUNK_BYTES, INF_CHUNK_BYTES)
                     == 0;
      }
  if (keeps_some)
    return TRUE;
  memset (partial->is_present, 0, partial->n_chunks);
  /* Don't truncate a new file, because ext4 flushes a file on close if it was truncated to zero. */
  if ((lseek (partial->fd, 0, SEEK_END) == 0 || ftruncate (partial->fd, 0) == 0)
      && ftruncate (partial->fd, (off_t)partial->object.size_bytes) == 0)
    return TRUE;
  return inf_error_set_errno (error, INF_ERROR_FAILED, "%s", partial->path);
}

/**
 * inf_partial_put:
 * @list: the chunk hashes that the chunk was verified against; the chunk is dropped if the download
 *   has since switched to a list that disagrees
 * @data: the whole chunk
 * @error: #INF_ERROR_TOO_LARGE if the disk is full, #INF_ERROR_FAILED
 *
 * Writes chunk @index to the partial file.
 */
gboolean
inf_partial_put (InfPartial *partial, GBytes *list, guint index, const guint8 *data, GError **error)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&partial->lock);
  gsize n_bytes = inf_chunk_get_size (partial->object.size_bytes, index);

  if (partial->is_present[index] || !inf_chunk_list_agree (partial->list, list, index))
    return TRUE;
  if (!inf_store_has_space (partial->store, n_bytes, n_bytes, error)
      || !inf_sparse_write (partial->fd, data, n_bytes, (guint64)index * INF_CHUNK_BYTES, error))
    return FALSE;
  partial->is_present[index] = TRUE;
  g_clear_pointer (&locker, g_mutex_locker_free);
  /* A resumable download is synced later, so let the disk work during the transfer. */
  if (partial->resume_path)
    sync_file_range (partial->fd, (off_t)index * INF_CHUNK_BYTES, (off_t)n_bytes,
                     SYNC_FILE_RANGE_WRITE);
  return TRUE;
}

/* Writes the resume file, if the download is resumable. A failure only means that more chunks
 * are downloaded again. */
void
inf_partial_save (InfPartial *partial)
{
  g_autoptr (GMutexLocker) resume_locker = g_mutex_locker_new (&partial->resume_lock);
  g_autofree guint8 *is_present = inf_partial_dup_present (partial);
  g_autoptr (GError) error = NULL;

  if (!partial->resume_path || !partial->path || !memchr (is_present, TRUE, partial->n_chunks)
      || fdatasync (partial->fd) != 0)
    return;
  g_autoptr (GByteArray) resume = g_bytes_unref_to_array (g_bytes_ref (partial->list));
  g_byte_array_append (resume, is_present, partial->n_chunks);
  if (!g_file_set_contents (partial->resume_path, (const char *)resume->data, resume->len, &error))
    g_info ("cannot save download progress: %s", error->message);
}

/**
 * inf_partial_finish:
 * @partial: must have every chunk
 * @error: #INF_ERROR_FAILED
 *
 * Adds the object to the store. A resumed download is verified again before its first use, like any
 * file from an earlier run.
 */
gboolean
inf_partial_finish (InfPartial *partial, GError **error)
{
  g_autoptr (GMutexLocker) resume_locker = g_mutex_locker_new (&partial->resume_lock);

  if (partial->resume_path)
    g_unlink (partial->resume_path);
  fchmod (partial->fd, 0400);
  if (!inf_store_adopt (partial->store, g_steal_pointer (&partial->path), &partial->object.id,
                        partial->list, error))
    return FALSE;
  if (partial->was_resumed)
    inf_store_mark_unverified (partial->store, &partial->object.id);
  return TRUE;
}
