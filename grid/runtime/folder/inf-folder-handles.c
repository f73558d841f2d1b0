#include "grid/runtime/folder/inf-folder-handles.h"

#include <fcntl.h>
#include <unistd.h>

/* The server's kernel arbitrates locks among all clients and the local ranks. Each client
 * process that locks a file gets its own open file description here, with OFD locks. */

typedef struct
{
  guint64 id;
  guint64 handle_id; /* the handle through which the process took its first lock */
  int fd;
} LockOwner;

typedef struct
{
  guint64 node_id;
  GPtrArray *handles; /* of InfFolderHandle; never empty */
  GArray *owners;
} OpenFile;

struct _InfFolderHandles
{
  guint64 last_id;
  GHashTable *files; /* OpenFile, keyed by FUSE node id */
};

static void
handle_free (gpointer data)
{
  InfFolderHandle *handle = data;

  /* Unlock explicitly. Closing is not enough, because a waiting thread (InfFolderWait) may hold
   * a duplicate of the descriptor. */
  if (handle->lease != INF_FOLDER_UNLEASED)
    fcntl (handle->fd, F_SETLEASE, F_UNLCK);
  if (handle->listing)
    closedir (handle->listing);
  else
    close (handle->fd);
  inf_folder_fd_clear (&handle->mapping_lock_fd);
  g_free (handle);
}

/* Unlock explicitly. Closing is not enough, because a waiting thread (InfFolderWait) may hold
 * a duplicate of the descriptor. */
static void
lock_owner_clear (gpointer data)
{
  LockOwner *owner = data;

  fcntl (owner->fd, F_OFD_SETLK, &(struct flock){ .l_type = F_UNLCK });
  close (owner->fd);
}

static void
open_file_free (gpointer data)
{
  OpenFile *file = data;

  g_array_unref (file->owners);
  g_ptr_array_unref (file->handles);
  g_free (file);
}

InfFolderHandles *
inf_folder_handles_new (void)
{
  InfFolderHandles *self = g_new0 (InfFolderHandles, 1);

  self->files = g_hash_table_new_full (g_int64_hash, g_int64_equal, NULL, open_file_free);
  return self;
}

void
inf_folder_handles_free (InfFolderHandles *handles)
{
  g_hash_table_unref (handles->files);
  g_free (handles);
}

/**
 * inf_folder_handles_add:
 * @fd: (transfer full): the open file for the FUSE node @node_id
 *
 * Returns: (transfer none): a new handle, without a file lease (F_SETLEASE)
 */
InfFolderHandle *
inf_folder_handles_add (InfFolderHandles *handles, guint64 node_id, int fd)
{
  OpenFile *file = g_hash_table_lookup (handles->files, &node_id);
  InfFolderHandle *handle = g_new (InfFolderHandle, 1);

  if (!file)
    {
      file = g_new (OpenFile, 1);
      file->node_id = node_id;
      file->handles = g_ptr_array_new_with_free_func (handle_free);
      file->owners = g_array_new (FALSE, FALSE, sizeof (LockOwner));
      g_array_set_clear_func (file->owners, lock_owner_clear);
      g_hash_table_insert (handles->files, &file->node_id, file);
    }
  *handle = (InfFolderHandle){
    .id = ++handles->last_id, .node_id = node_id, .fd = fd, .mapping_lock_fd = -EBADF
  };
  g_ptr_array_add (file->handles, handle);
  return handle;
}

/* Returns the open file with handle @id on the FUSE node @node_id, or NULL. Both ids are
 * untrusted. */
InfFolderHandle *
inf_folder_handles_find (InfFolderHandles *handles, guint64 node_id, guint64 id)
{
  OpenFile *file = g_hash_table_lookup (handles->files, &node_id);

  for (guint i = 0; file && i < file->handles->len; i++)
    if (((InfFolderHandle *)file->handles->pdata[i])->id == id)
      return file->handles->pdata[i];
  return NULL;
}

InfFolderHandle *
inf_folder_handles_find_any (InfFolderHandles *handles, guint64 node_id)
{
  OpenFile *file = g_hash_table_lookup (handles->files, &node_id);

  return file ? file->handles->pdata[0] : NULL;
}

/* Closes @handle, which releases its locks and its file lease (F_SETLEASE). */
void
inf_folder_handles_remove (InfFolderHandles *handles, InfFolderHandle *handle)
{
  OpenFile *file = g_hash_table_lookup (handles->files, &handle->node_id);

  for (guint i = file->owners->len; i-- > 0;)
    if (g_array_index (file->owners, LockOwner, i).handle_id == handle->id)
      g_array_remove_index_fast (file->owners, i);
  g_ptr_array_remove_fast (file->handles, handle);
  if (file->handles->len == 0)
    g_hash_table_remove (handles->files, &file->node_id);
}

/* Returns whether the client has the file open, with a file lease (F_SETLEASE) on each of its
 * handles. */
gboolean
inf_folder_handles_are_leased (InfFolderHandles *handles, guint64 node_id)
{
  OpenFile *file = g_hash_table_lookup (handles->files, &node_id);

  for (guint i = 0; file && i < file->handles->len; i++)
    if (((InfFolderHandle *)file->handles->pdata[i])->lease != INF_FOLDER_LEASED)
      return FALSE;
  return file != NULL;
}

/**
 * inf_folder_handles_recall:
 *
 * Returns: (transfer full) (element-type InfFolderRecall): the open files whose file lease
 *   (F_SETLEASE) has begun to block a writer since the last call
 */
GArray *
inf_folder_handles_recall (InfFolderHandles *handles)
{
  GArray *recalls = g_array_new (FALSE, FALSE, sizeof (InfFolderRecall));
  GHashTableIter iter;
  OpenFile *file;

  g_hash_table_iter_init (&iter, handles->files);
  while (g_hash_table_iter_next (&iter, NULL, (gpointer *)&file))
    for (guint i = 0; i < file->handles->len; i++)
      {
        InfFolderHandle *handle = file->handles->pdata[i];
        InfFolderRecall recall = { handle->node_id, handle->id };

        if (handle->lease != INF_FOLDER_LEASED || fcntl (handle->fd, F_GETLEASE) == F_RDLCK)
          continue;
        handle->lease = INF_FOLDER_RECALLED;
        g_array_append_val (recalls, recall);
      }
  return recalls;
}

/**
 * inf_folder_handles_get_lock_fd:
 * @owner_id: identifies a process on the client
 *
 * Returns: (transfer none): the descriptor that holds the process's locks; -EWOULDBLOCK while a
 *   file lease (F_SETLEASE) blocks opening the file for writing, or another negative errno
 */
int
inf_folder_handles_get_lock_fd (InfFolderHandles *handles, InfFolderHandle *handle,
                                guint64 owner_id)
{
  OpenFile *file = g_hash_table_lookup (handles->files, &handle->node_id);

  for (guint i = 0; i < file->owners->len; i++)
    if (g_array_index (file->owners, LockOwner, i).id == owner_id)
      return g_array_index (file->owners, LockOwner, i).fd;

  /* Open for reading and writing, because the process may later take the other lock type through
   * another handle. */
  LockOwner owner
      = { owner_id, handle->id, inf_folder_fd_reopen (handle->fd, O_RDWR | O_NONBLOCK) };
  if (owner.fd == -EACCES || owner.fd == -ETXTBSY)
    owner.fd = inf_folder_fd_dup (handle->fd);
  if (owner.fd >= 0)
    g_array_append_val (file->owners, owner);
  return owner.fd;
}

/* Releases all of a process's locks on the file, as POSIX requires when the process closes any
 * descriptor for that file. */
void
inf_folder_handles_unlock (InfFolderHandles *handles, InfFolderHandle *handle, guint64 owner_id)
{
  OpenFile *file = g_hash_table_lookup (handles->files, &handle->node_id);

  for (guint i = file->owners->len; i-- > 0;)
    if (g_array_index (file->owners, LockOwner, i).id == owner_id)
      g_array_remove_index_fast (file->owners, i);
}
