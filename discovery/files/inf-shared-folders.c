#include "discovery/files/inf-shared-folders.h"

#include "common/inf-damaged-file.h"
#include "common/inf-error.h"
#include "common/inf-hint.h"
#include "discovery/files/inf-file-messages.h"
#include "discovery/files/inf-folder-index.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

/* A monitor event only triggers a scan, which compares timestamps, so the kind of event does not
 * matter. A periodic scan covers file systems that send no events, such as NFS. */

#define SCAN_DELAY_MS 600
#define SCAN_INTERVAL_S 300
#define MAX_MONITORS 4096

struct _InfSharedFolders
{
  char *state_dir;
  char *index_path;
  InfStore *store;
  InfOwnerFiles *owner_files; /* set while the folders are being monitored */
  GPtrArray *roots;           /* the shared paths; NULL-terminated */
  GPtrArray *waiting;         /* of GTask: (un)share calls awaiting the next scan */
  GHashTable *monitors;       /* path → GFileMonitor */
  InfFolderIndex *index;
  InfCopy *hashing; /* progress of the latest scan */
  gboolean is_outdated;
  guint delay_timer, periodic_timer;

  /* State of the running scan */
  InfFolderIndex *next;  /* index being built; NULL if no scan is running */
  GPtrArray *completing; /* of GTask: completed when the scan ends */
};

static void begin_scan (InfSharedFolders *self);

static void
folders_clear (gpointer data)
{
  InfSharedFolders *self = data;

  if (self->index->pins)
    inf_store_pins_abandon (g_steal_pointer (&self->index->pins));
  inf_folder_index_free (self->index);
  inf_copy_unref (self->hashing);
  g_ptr_array_unref (self->roots);
  g_ptr_array_unref (self->waiting);
  g_ptr_array_unref (self->completing);
  inf_store_unref (self->store);
  g_free (self->index_path);
  g_free (self->state_dir);
}

static void
on_scan_delay (gpointer user_data)
{
  InfSharedFolders *self = user_data;

  self->delay_timer = 0;
  begin_scan (self);
}

static gboolean
schedule_scan (gpointer user_data)
{
  InfSharedFolders *self = user_data;

  self->is_outdated = TRUE;
  if (self->delay_timer == 0 && !self->next)
    self->delay_timer = g_timeout_add_once (SCAN_DELAY_MS, on_scan_delay, self);
  return G_SOURCE_CONTINUE;
}

static void
monitor_free (gpointer monitor)
{
  g_file_monitor_cancel (monitor);
  g_object_unref (monitor);
}

static void
watch_folders (InfSharedFolders *self)
{
  g_autoptr (GHashTable) before = self->monitors;

  self->monitors = g_hash_table_new_similar (before);
  for (guint i = 0; i < MIN (self->index->watched->len, MAX_MONITORS); i++)
    {
      const char *path = self->index->watched->pdata[i];
      g_autoptr (GFile) file = g_file_new_for_path (path);
      g_autofree gpointer key = NULL;
      gpointer monitor;

      if (g_hash_table_contains (self->monitors, path))
        continue;
      if (!g_hash_table_steal_extended (before, path, &key, &monitor))
        {
          monitor = g_file_monitor (file, G_FILE_MONITOR_NONE, NULL, NULL);
          if (!monitor)
            continue;
          g_signal_connect_swapped (monitor, "changed", G_CALLBACK (schedule_scan), self);
          /* A file may have appeared between the scan and the start of monitoring. */
          self->is_outdated = TRUE;
        }
      g_hash_table_insert (self->monitors, g_strdup (path), monitor);
    }
}

/* Returns the part of @path that other nodes see, which starts with the name of the shared folder.
 * Leading folders are left out if they make it too long or unsafe. */
static const char *
get_public_path (const InfFolderIndex *index, const char *path)
{
  const char *start = inf_file_path_get_name (path);

  for (char **root = index->roots; *root; root++)
    if (g_str_has_prefix (path, *root) && path[strlen (*root)] == '/')
      start = MIN (start, path + (inf_file_path_get_name (*root) - *root));
  while (!inf_file_path_is_safe (start) && strchr (start, '/'))
    start = strchr (start, '/') + 1;
  return start;
}

/* Updates the owner's file list after a scan. Files with identical content get one entry with
 * all their names, and files that have disappeared are removed. */
static void
update_owner_files (InfSharedFolders *self, const InfFolderIndex *before)
{
  g_autoptr (GHashTable) contents = g_hash_table_new_full (inf_object_id_hash, inf_object_id_equal,
                                                           NULL, (GDestroyNotify)g_ptr_array_unref);
  g_autoptr (InfStorePins) gone = inf_store_pins_new (self->store);
  GHashTableIter iter;
  InfIndexedFile *file; /* starts with the id, so it can serve as a hash key */
  GPtrArray *names;
  char *path;

  g_hash_table_iter_init (&iter, self->index->files);
  while (g_hash_table_iter_next (&iter, (gpointer *)&path, (gpointer *)&file))
    {
      names = g_hash_table_lookup (contents, file);
      if (!names)
        {
          names = g_ptr_array_new_null_terminated (1, NULL, TRUE);
          g_hash_table_insert (contents, file, names);
        }
      g_ptr_array_add (names, (char *)get_public_path (self->index, path));
    }
  g_hash_table_iter_init (&iter, contents);
  while (g_hash_table_iter_next (&iter, (gpointer *)&file, (gpointer *)&names))
    {
      g_ptr_array_sort (names, inf_compare_strings);
      inf_owner_files_show (self->owner_files, &file->id, (const char *const *)names->pdata,
                            file->changed_ns / 1000);
    }
  g_hash_table_iter_init (&iter, before->files);
  while (g_hash_table_iter_next (&iter, NULL, (gpointer *)&file))
    if (!g_hash_table_contains (contents, file))
      {
        /* Pin the file in @gone, so that unlisting it does not remove it from the store yet.
         * Freeing @gone then removes all such files in one thread, instead of starting a thread
         * for each. */
        inf_store_pins_add (gone, &file->id);
        inf_owner_files_hide (self->owner_files, &file->id);
      }
  g_clear_pointer (&self->index->pins, inf_store_pins_free);
}

static void
scan_in_thread (GTask *task, gpointer source, gpointer task_data, GCancellable *cancellable)
{
  const InfSharedFolders *self = task_data;
  g_autoptr (GFile) file = g_file_new_for_path (self->index_path);
  g_autoptr (GBytes) saved = g_file_load_bytes (file, NULL, NULL, NULL);
  GError *error = NULL;

  inf_folder_index_scan (self->next, self->index, self->store, self->state_dir, self->hashing);
  g_autoptr (GBytes) bytes = inf_folder_index_encode (self->next);
  if ((saved && g_bytes_equal (saved, bytes))
      || g_file_set_contents_full (
          self->index_path, g_bytes_get_data (bytes, NULL), (gssize)g_bytes_get_size (bytes),
          G_FILE_SET_CONTENTS_CONSISTENT | G_FILE_SET_CONTENTS_DURABLE, 0600, &error))
    g_task_return_boolean (task, TRUE);
  else
    g_task_return_error (task, error);
}

static void
on_scanned (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfSharedFolders *self = user_data;
  g_autoptr (InfFolderIndex) before = self->index;
  g_autoptr (GError) error = NULL;

  g_task_propagate_boolean (G_TASK (result), &error);
  self->index = g_steal_pointer (&self->next);
  if (self->owner_files)
    {
      update_owner_files (self, before);
      watch_folders (self);
    }
  else if (before->pins)
    inf_store_pins_abandon (g_steal_pointer (&before->pins));
  while (self->completing->len > 0)
    {
      g_autoptr (GTask) task = g_ptr_array_steal_index (self->completing, 0);
      if (error)
        g_task_return_new_error (
            task, INF_ERROR, INF_ERROR_FAILED,
            "cannot save the change, so it lasts only until infinityd exits: %s", error->message);
      else
        g_task_return_boolean (task, TRUE);
    }
  if (self->owner_files && (self->is_outdated || self->index->is_unfinished))
    schedule_scan (self);
  g_rc_box_release_full (self, folders_clear);
}

static void
begin_scan (InfSharedFolders *self)
{
  g_autoptr (GTask) task = g_task_new (NULL, NULL, on_scanned, g_rc_box_acquire (self));

  g_clear_handle_id (&self->delay_timer, g_source_remove);
  g_clear_handle_id (&self->periodic_timer, g_source_remove);
  if (self->roots->len > 0)
    self->periodic_timer = g_timeout_add_seconds (SCAN_INTERVAL_S, schedule_scan, self);
  self->is_outdated = FALSE;
  self->next = inf_folder_index_new ((const char *const *)self->roots->pdata);
  inf_copy_unref (self->hashing);
  self->hashing = inf_copy_new ();
  /* If a share or unshare call is waiting for this scan, skip hashing so that the call completes
   * quickly. */
  if (self->waiting->len > 0)
    inf_copy_cancel (self->hashing);
  while (self->waiting->len > 0)
    g_ptr_array_add (self->completing, g_ptr_array_steal_index (self->waiting, 0));
  g_task_set_task_data (task, self, NULL);
  g_task_run_in_thread (task, scan_in_thread);
}

/**
 * inf_shared_folders_new:
 * @state_dir: holds the index of the shared files, and is itself never shared
 * @store: the object store, before inf_store_sweep(), which would remove the previously shared
 *   files
 */
InfSharedFolders *
inf_shared_folders_new (const char *state_dir, InfStore *store)
{
  InfSharedFolders *self = g_rc_box_new0 (InfSharedFolders);
  g_autoptr (GFile) file = g_file_new_build_filename (state_dir, "folders", NULL);
  g_autoptr (GBytes) saved = g_file_load_bytes (file, NULL, NULL, NULL);
  g_autoptr (GError) error = NULL;

  self->state_dir = g_strdup (state_dir);
  self->index_path = g_file_get_path (file);
  self->store = inf_store_ref (store);
  self->roots = g_ptr_array_new_null_terminated (1, g_free, TRUE);
  self->waiting = g_ptr_array_new_with_free_func (g_object_unref);
  self->completing = g_ptr_array_new ();
  self->monitors = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, monitor_free);
  self->hashing = inf_copy_new ();
  if (saved)
    self->index = inf_folder_index_decode (saved, &error);
  if (saved && !self->index)
    inf_damaged_file_quarantine (self->index_path, error->message, NULL);
  if (!self->index)
    self->index = inf_folder_index_new ((const char *[]){ NULL });
  for (guint i = 0; self->index->roots[i]; i++)
    g_ptr_array_add (self->roots, g_strdup (self->index->roots[i]));
  g_autoptr (GList) files = g_hash_table_get_values (self->index->files);
  self->index->pins = inf_store_pins_new (store);
  for (GList *known = files; known; known = known->next)
    inf_store_pins_add (self->index->pins, &((InfIndexedFile *)known->data)->id);
  return self;
}

/* Starts scanning the shared folders and listing their files in @owner_files, which must outlive
 * @folders. */
void
inf_shared_folders_start (InfSharedFolders *folders, InfOwnerFiles *owner_files)
{
  folders->owner_files = owner_files;
  if (folders->roots->len > 0)
    begin_scan (folders);
}

/* Schedules a scan of the shared folders. Call this after the owner removes an explicitly added
 * file, because a shared folder may contain the same file. */
void
inf_shared_folders_rescan (InfSharedFolders *folders)
{
  if (folders->roots->len > 0)
    schedule_scan (folders);
}

void
inf_shared_folders_free (InfSharedFolders *folders)
{
  folders->owner_files = NULL;
  inf_copy_cancel (folders->hashing);
  g_clear_handle_id (&folders->delay_timer, g_source_remove);
  g_clear_handle_id (&folders->periodic_timer, g_source_remove);
  g_hash_table_unref (folders->monitors);
  g_rc_box_release_full (folders, folders_clear);
}

void
inf_shared_folders_get_state (InfSharedFolders *folders, InfFoldersView *ret_state)
{
  guint64 done_bytes, total_bytes;

  inf_copy_get_progress (folders->hashing, &done_bytes, &total_bytes);
  *ret_state = (InfFoldersView){
    .paths = (char **)folders->roots->pdata,
    .n_files = g_hash_table_size (folders->index->files),
    .n_skipped = folders->index->n_skipped,
    .is_busy = folders->next || folders->index->is_unfinished,
  };
  if (ret_state->is_busy)
    ret_state->left_bytes = total_bytes - MIN (done_bytes, total_bytes);
}

static gboolean
change_roots (InfSharedFolders *self, const char *path, gboolean is_shared, GError **error)
{
  g_autofree char *state_dir = realpath (self->state_dir, NULL);
  g_autofree char *real = realpath (path, NULL);
  int saved_errno = errno;
  g_autofree char *inside = g_strconcat (real ? real : path, "/", NULL);
  g_autofree char *private = g_strconcat (state_dir ? state_dir : self->state_dir, "/", NULL);
  guint position;

  for (guint i = 0; !is_shared && real && i < self->roots->len; i++)
    {
      g_autofree char *parent = g_strconcat (self->roots->pdata[i], "/", NULL);

      if (g_str_has_prefix (real, parent))
        return inf_error_set (
            error, INF_ERROR_REFUSED,
            "cannot remove '%s': it is shared in place; move it, or stop sharing '%s'", path,
            parent);
    }
  if (g_ptr_array_find_with_equal_func (self->roots, path, g_str_equal, &position)
      || (real && g_ptr_array_find_with_equal_func (self->roots, real, g_str_equal, &position)))
    {
      if (!is_shared)
        g_ptr_array_remove_index (self->roots, position);
      return TRUE;
    }
  if (!is_shared)
    g_set_error (error, INF_ERROR, INF_ERROR_NOT_FOUND,
                 "'%s' is not shared" INF_HINT "'infinity files list' shows the shared paths",
                 path);
  else if (!real)
    g_set_error (error, INF_ERROR, INF_ERROR_NOT_FOUND, "%s: %s", path, g_strerror (saved_errno));
  else if (!g_utf8_validate (real, -1, NULL))
    g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                 "cannot share '%s': its resolved path is not valid UTF-8", path);
  else if (g_str_has_prefix (inside, private))
    g_set_error (
        error, INF_ERROR, INF_ERROR_REFUSED,
        "cannot share '%s': it is in the node's state directory, which contains private keys",
        path);
  else
    {
      g_ptr_array_add (self->roots, g_steal_pointer (&real));
      return TRUE;
    }
  return FALSE;
}

/**
 * inf_shared_folders_set_async:
 * @path: the absolute path of a folder or file
 * @callback: called once the change is saved and unshared files are unlisted. The #GTask
 *   returns a boolean, or fails with #INF_ERROR_NOT_FOUND, #INF_ERROR_INVALID, #INF_ERROR_REFUSED
 *   or #INF_ERROR_FAILED.
 *
 * Shares or unshares @path. Hashing continues in the background.
 */
void
inf_shared_folders_set_async (InfSharedFolders *folders, const char *path, gboolean is_shared,
                              GAsyncReadyCallback callback, gpointer user_data)
{
  g_autoptr (GTask) task = g_task_new (NULL, NULL, callback, user_data);
  GError *error = NULL;

  if (!change_roots (folders, path, is_shared, &error))
    {
      g_task_return_error (task, error);
      return;
    }
  g_ptr_array_add (folders->waiting, g_steal_pointer (&task));
  folders->is_outdated = TRUE;
  if (folders->next)
    inf_copy_cancel (folders->hashing);
  else
    begin_scan (folders);
}
