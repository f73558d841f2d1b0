#include "discovery/files/swarm/inf-partial.h"

#include "common/inf-error.h"
#include "common/inf-sparse.h"

#include <errno.h>
#include <fcntl.h>
#include <glib/gstdio.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

/* The note is the chunk list, then a byte for each chunk. It is written after the chunks that it
 * names were synced, so they need no hashing when the transfer goes on. */

#define TAKE_OVER_TRIES 300
#define TAKE_OVER_US (10 * 1000)

struct _InfPartial
{
  InfStore *store;
  InfObject object;
  guint n_chunks;
  int fd;
  char *note_path;  /* NULL unless it is resumable */
  GMutex note_lock; /* taken before the other */
  GMutex lock;
  char *path; /* NULL once it is an object */
  GBytes *list;
  guint8 *is_here;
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

  if (self->path && (!self->note_path || !g_file_test (self->note_path, G_FILE_TEST_EXISTS)))
    g_unlink (self->path);
  if (self->fd >= 0)
    {
      flock (self->fd, LOCK_UN);
      close (self->fd);
    }
  g_mutex_clear (&self->note_lock);
  g_mutex_clear (&self->lock);
  g_clear_pointer (&self->list, g_bytes_unref);
  g_free (self->is_here);
  g_free (self->note_path);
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
read_note (InfPartial *self)
{
  gsize list_bytes = (gsize)self->n_chunks * INF_SHA256_SIZE_BYTES, size;
  g_autofree char *note = NULL;

  if (!g_file_get_contents (self->note_path, &note, &size, NULL)
      || size != list_bytes + self->n_chunks
      || lseek (self->fd, 0, SEEK_END) != (off_t)self->object.size_bytes)
    return;
  g_autoptr (GBytes) list = g_bytes_new (note, list_bytes);
  if (!inf_chunk_list_is_for (list, &self->object))
    return;
  self->list = g_steal_pointer (&list);
  memcpy (self->is_here, note + list_bytes, self->n_chunks);
  self->was_resumed = TRUE;
}

/* A transfer that was just given up may still be writing its note. */
static gboolean
open_resumable (InfPartial *self)
{
  g_autofree char *path = inf_store_get_partial_path (self->store, &self->object);

  for (guint i = 0; i < TAKE_OVER_TRIES; i++)
    {
      int fd = open (path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
      if (fd < 0)
        break;
      if (flock (fd, LOCK_EX | LOCK_NB) == 0 && g_file_test (path, G_FILE_TEST_EXISTS))
        {
          self->fd = fd;
          self->note_path = g_strconcat (path, INF_STORE_NOTE_SUFFIX, NULL);
          self->path = g_steal_pointer (&path);
          read_note (self);
          return TRUE;
        }
      close (fd);
      g_usleep (TAKE_OVER_US);
    }
  return FALSE;
}

/**
 * inf_partial_open:
 * @store: where the object goes
 * @object: a chunked object
 * @list: the chunk list to go by, unless an earlier transfer had another: that one has to be
 * disproved first
 * @is_resumable: whether to go on from what an earlier transfer left, and leave the same for a
 * later one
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
  self->is_here = g_malloc0 (self->n_chunks);
  g_mutex_init (&self->note_lock);
  g_mutex_init (&self->lock);
  if (!is_resumable || !open_resumable (self))
    self->fd = inf_store_create_temporary (store, &self->path, error);
  if (self->fd < 0 || (!self->list && !inf_partial_set_list (self, list, error)))
    return NULL;
  return g_steal_pointer (&self);
}

/* Returns: (transfer none): the list that it goes by, until inf_partial_set_list() */
GBytes *
inf_partial_get_list (InfPartial *partial)
{
  return partial->list;
}

/* Returns: (transfer none): the file, to read chunks that are here */
int
inf_partial_get_fd (InfPartial *partial)
{
  return partial->fd;
}

/* Returns: (transfer full): a byte for each chunk, not 0 where it is here */
guint8 *
inf_partial_dup_here (InfPartial *partial)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&partial->lock);

  return g_memdup2 (partial->is_here, partial->n_chunks);
}

/**
 * inf_partial_set_list:
 * @partial: one that is not finished
 * @list: the chunk list to go by from now on
 * @error: #INF_ERROR_FAILED
 *
 * Keeps the chunks that @list confirms, and makes holes of all others.
 */
gboolean
inf_partial_set_list (InfPartial *partial, GBytes *list, GError **error)
{
  g_autoptr (GMutexLocker) note_locker = g_mutex_locker_new (&partial->note_lock);
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&partial->lock);
  g_autoptr (GBytes) before = partial->list;
  gboolean keeps_some = before != NULL;

  partial->list = g_bytes_ref (list);
  if (partial->note_path)
    g_unlink (partial->note_path);
  for (guint i = 0; keeps_some && i < partial->n_chunks; i++)
    if (!inf_chunk_list_agree (before, list, i))
      {
        partial->is_here[i] = FALSE;
        keeps_some = fallocate (partial->fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE,
                                (off_t)i * INF_CHUNK_BYTES, INF_CHUNK_BYTES)
                     == 0;
      }
  if (keeps_some)
    return TRUE;
  memset (partial->is_here, 0, partial->n_chunks);
  /* ext4 flushes what was cut to nothing when it is closed: not for a new file */
  if ((lseek (partial->fd, 0, SEEK_END) == 0 || ftruncate (partial->fd, 0) == 0)
      && ftruncate (partial->fd, (off_t)partial->object.size_bytes) == 0)
    return TRUE;
  g_set_error (error, INF_ERROR, INF_ERROR_FAILED, "%s: %s", partial->path, g_strerror (errno));
  return FALSE;
}

/**
 * inf_partial_put:
 * @partial: a partial object
 * @list: by which the chunk has passed; it is dropped when that is not the list any more
 * @index: which chunk
 * @data: all of it
 * @error: #INF_ERROR_TOO_LARGE for a full disk, #INF_ERROR_FAILED
 */
gboolean
inf_partial_put (InfPartial *partial, GBytes *list, guint index, const guint8 *data, GError **error)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&partial->lock);
  gsize n_bytes = inf_chunk_get_size (partial->object.size_bytes, index);

  if (partial->is_here[index] || !inf_chunk_list_agree (partial->list, list, index))
    return TRUE;
  if (!inf_store_has_room (partial->store, n_bytes, n_bytes, error)
      || !inf_sparse_write (partial->fd, data, n_bytes, (guint64)index * INF_CHUNK_BYTES, error))
    return FALSE;
  partial->is_here[index] = TRUE;
  return TRUE;
}

/* Notes what is here, where it is resumable. If that fails, more is fetched again. */
void
inf_partial_save (InfPartial *partial)
{
  g_autoptr (GMutexLocker) note_locker = g_mutex_locker_new (&partial->note_lock);
  g_autofree guint8 *is_here = inf_partial_dup_here (partial);
  g_autoptr (GError) error = NULL;

  if (!partial->note_path || !partial->path || !memchr (is_here, TRUE, partial->n_chunks)
      || fdatasync (partial->fd) != 0)
    return;
  g_autoptr (GByteArray) note = g_bytes_unref_to_array (g_bytes_ref (partial->list));
  g_byte_array_append (note, is_here, partial->n_chunks);
  if (!g_file_set_contents (partial->note_path, (const char *)note->data, note->len, &error))
    g_info ("how far a transfer is can't be noted: %s", error->message);
}

/**
 * inf_partial_finish:
 * @partial: one that has every chunk
 * @error: #INF_ERROR_FAILED
 *
 * Makes it an object of the store. What lay on the disk between two transfers counts as any other
 * file from an earlier run: it is hashed before its first use.
 */
gboolean
inf_partial_finish (InfPartial *partial, GError **error)
{
  g_autoptr (GMutexLocker) note_locker = g_mutex_locker_new (&partial->note_lock);

  if (partial->note_path)
    g_unlink (partial->note_path);
  fchmod (partial->fd, 0400);
  if (!inf_store_adopt (partial->store, g_steal_pointer (&partial->path), &partial->object.id,
                        partial->list, error))
    return FALSE;
  if (partial->was_resumed)
    inf_store_doubt (partial->store, &partial->object.id);
  return TRUE;
}
