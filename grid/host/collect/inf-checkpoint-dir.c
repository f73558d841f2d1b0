#include "grid/host/collect/inf-checkpoint-dir.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "discovery/files/inf-store-batch.h"
#include "discovery/identity/inf-signed.h"
#include "grid/host/collect/inf-checkpoint-scan.h"

#include <errno.h>
#include <fcntl.h>
#include <glib/gstdio.h>
#include <sys/file.h>
#include <unistd.h>

/*   LEASE/checkpoint/statement   the latest signed InfCheckpoint
 *   LEASE/checkpoint/SHA256      a hard link to each of its objects, or a copy of a bundled one
 *   LEASE/checkpoint-complete    see inf_checkpoint_dir_mark_complete() */

#define OBJECTS_DIR "checkpoint"
#define STATEMENT "statement"
#define COMPLETE "checkpoint-complete"

static char *
locate (InfLeaseDir *dir, const char *name)
{
  return g_build_filename (inf_lease_dir_get_path (dir), name, NULL);
}

/* An intact copy stays, because the previous checkpoint may need it. */
static gboolean
write_copy (int dir_fd, const char *name, GBytes *content)
{
  gsize size_bytes;
  const void *data = g_bytes_get_data (content, &size_bytes);
  g_autofree char *old = g_malloc (size_bytes + 1);
  inf_autofd int old_fd = openat (dir_fd, name, O_RDONLY | O_CLOEXEC);

  if (read (old_fd, old, size_bytes + 1) == (gssize)size_bytes
      && memcmp (old, data, size_bytes) == 0)
    return TRUE;
  unlinkat (dir_fd, name, 0);
  inf_autofd int fd = openat (dir_fd, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0400);
  return fd >= 0 && inf_fd_write_all (fd, data, size_bytes);
}

/* @has_copies: (inout): set if the object is in a bundle, and so is copied without a sync */
static gboolean
link_object (InfStore *store, const InfObject *object, int dir_fd, GHashTable *names,
             gboolean *has_copies)
{
  g_autoptr (GBytes) bundled = inf_store_read_bundled (store, &object->id);
  char *name = inf_sha256_to_hex (object->id.bytes);

  g_hash_table_add (names, name);
  *has_copies |= bundled != NULL;
  if (bundled)
    return write_copy (dir_fd, name, bundled);
  g_autofree char *from = inf_store_get_path (store, &object->id);
  return linkat (AT_FDCWD, from, dir_fd, name, 0) == 0 || errno == EEXIST;
}

/**
 * inf_checkpoint_dir_save:
 * @files: must be synced
 * @error: #INF_ERROR_FAILED or a #GFileError
 *
 * Replaces the saved checkpoint. The previous one is deleted only when the new one is on disk.
 */
gboolean
inf_checkpoint_dir_save (InfLeaseDir *dir, InfStore *store, const InfCheckpointFiles *files,
                         GError **error)
{
  g_autofree char *path = locate (dir, OBJECTS_DIR);
  g_autofree char *statement_path = g_build_filename (path, STATEMENT, NULL);
  g_autoptr (GHashTable) names = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  inf_autofd int fd = mkdir (path, 0700) == 0 || errno == EEXIST
                          ? open (path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
                          : -1;
  gboolean has_copies = FALSE;
  gboolean is_linked = fd >= 0 && flock (fd, LOCK_EX) == 0
                       && link_object (store, &files->checkpoint->list, fd, names, &has_copies);

  for (guint i = 0; is_linked && i < files->list->files->len; i++)
    {
      const InfTreeEntry *file = files->list->files->pdata[i];

      is_linked = file->kind != INF_ENTRY_FILE
                  || link_object (store, &file->object, fd, names, &has_copies);
    }
  if (!is_linked || (has_copies ? syncfs (fd) : fsync (fd)) != 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot save the checkpoint");
  if (!g_file_set_contents_full (statement_path, g_bytes_get_data (files->statement, NULL),
                                 (gssize)g_bytes_get_size (files->statement),
                                 G_FILE_SET_CONTENTS_CONSISTENT | G_FILE_SET_CONTENTS_DURABLE, 0600,
                                 error))
    return FALSE;
  g_autoptr (GDir) stream = g_dir_open (path, 0, NULL);
  for (const char *name; stream && (name = g_dir_read_name (stream));)
    if (!g_str_equal (name, STATEMENT) && !g_hash_table_contains (names, name))
      unlinkat (fd, name, 0);
  return TRUE;
}

/* Returns: (transfer full) (nullable): the saved statement, unverified */
static GBytes *
read_statement (InfLeaseDir *dir)
{
  g_autofree char *path = locate (dir, OBJECTS_DIR "/" STATEMENT);
  g_autofree char *data = NULL;
  gsize size_bytes;

  if (!g_file_get_contents (path, &data, &size_bytes, NULL)
      || size_bytes > INF_CHECKPOINT_MAX_SIZE_BYTES)
    return NULL;
  return g_bytes_new_take (g_steal_pointer (&data), size_bytes);
}

/* Returns: the space that the saved checkpoint needs, or 0 if there is none */
guint64
inf_checkpoint_dir_read_disk_bytes (InfLeaseDir *dir)
{
  g_autoptr (GBytes) statement = read_statement (dir);
  g_autoptr (InfCheckpoint) checkpoint
      = statement ? inf_signed_decode (&inf_checkpoint_type, statement, NULL) : NULL;

  return checkpoint ? checkpoint->disk_bytes : 0;
}

/**
 * inf_checkpoint_dir_load:
 * @pins: receives the checkpoint's objects, which are added to @store if it has lost them
 *
 * Returns: (transfer full) (nullable): the signed #InfCheckpoint, if one was saved. The node that
 *   downloads it verifies it.
 */
GBytes *
inf_checkpoint_dir_load (InfLeaseDir *dir, InfStore *store, InfStorePins *pins, InfCopy *copy)
{
  g_autofree char *path = locate (dir, OBJECTS_DIR);
  /* The next checkpoint of a batch may be saved meanwhile. */
  inf_autofd int lock_fd = open (path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  g_autoptr (GBytes) statement = flock (lock_fd, LOCK_SH) == 0 ? read_statement (dir) : NULL;
  g_autoptr (GDir) stream = statement ? g_dir_open (path, 0, NULL) : NULL;

  if (!stream)
    return NULL;
  for (const char *name; (name = g_dir_read_name (stream));)
    {
      g_autofree char *object_path = g_build_filename (path, name, NULL);
      g_autoptr (GError) error = NULL;
      InfObjectId id;

      if (!inf_sha256_from_hex (name, id.bytes))
        continue;
      inf_store_pins_add (pins, &id);
      inf_autofd int fd
          = inf_store_owns (store, &id) ? -1 : open (object_path, O_RDONLY | O_CLOEXEC);
      if (fd >= 0 && inf_store_add_linked (store, fd, copy, &id, NULL, &error))
        inf_store_pins_take (pins, &id);
      else if (error)
        g_message ("cannot read a job's checkpoint: %s", error->message);
    }
  return g_steal_pointer (&statement);
}

/**
 * inf_checkpoint_dir_mark_complete:
 * @fingerprint: their state, or "" if they can no longer change
 *
 * Records that the program has finished writing the checkpoint files in the job folder. Killing it
 * closes them too, so this cannot be found out later.
 */
void
inf_checkpoint_dir_mark_complete (InfLeaseDir *dir, const char *fingerprint)
{
  g_autofree char *path = locate (dir, COMPLETE);
  g_autofree char *text = g_strconcat (fingerprint, "\n", NULL);
  g_autoptr (GError) error = NULL;

  if (!g_file_set_contents_full (path, text, -1, G_FILE_SET_CONTENTS_NONE, 0600, &error))
    g_message ("%s", error->message);
}

/* Undoes inf_checkpoint_dir_mark_complete(), because the files may not have reached the disk. */
void
inf_checkpoint_dir_mark_torn (InfLeaseDir *dir)
{
  g_autofree char *path = locate (dir, COMPLETE);

  unlink (path);
}

/* Returns whether the checkpoint files are still as inf_checkpoint_dir_mark_complete() recorded. */
gboolean
inf_checkpoint_dir_is_complete (InfLeaseDir *dir, char **patterns)
{
  g_autofree char *path = locate (dir, COMPLETE);
  g_autofree char *text = NULL;

  if (!g_file_get_contents (path, &text, NULL, NULL))
    return FALSE;
  if (g_str_equal (text, "\n"))
    return TRUE;
  g_autoptr (InfFileList) list = inf_lease_dir_list (dir, patterns, NULL);
  g_autofree char *fingerprint = list ? inf_checkpoint_fingerprint (list, NULL) : NULL;
  return fingerprint && g_str_has_prefix (text, fingerprint);
}
