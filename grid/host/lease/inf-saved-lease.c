#include "grid/host/lease/inf-saved-lease.h"

#include "common/inf-blocking.h"
#include "common/inf-clock.h"
#include "common/inf-dir.h"
#include "common/inf-fd.h"
#include "discovery/identity/inf-signed.h"
#include "grid/lease/inf-price.h"

#include <fcntl.h>
#include <glib/gstdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* The files of a saved lease, in the order in which they appear:
 *
 *   started   the state at the first voucher; removed first when the lease is closed
 *   stopped   the state after all processes have ended
 *   synced    empty; the job's files are on disk
 *
 * Writing the state never waits for the disk, so a power failure can damage any file. A lease that
 * was stopped but not synced is therefore complete only if the machine has not rebooted since.
 *
 * The sandbox cannot see these files. They are also signed, which detects damage. */

#define STARTED "started"
#define STOPPED "stopped"
#define SYNCED "synced"
#define MAX_SIZE_BYTES (8 * 1024 * 1024)
#define MAX_TEXT_BYTES 1024
#define MAX_UNIX_US (G_MAXINT64 / 4) /* differences cannot overflow */

static gboolean
check_saved (gpointer record, GError **error)
{
  InfSavedLease *self = record;

  self->lease = inf_lease_from_bytes (self->lease_bytes, error);
  if (self->lease)
    self->prepare = inf_message_decode (&inf_lease_prepare_type, self->prepare_bytes, error);
  return self->prepare != NULL;
}

static void
clear_saved (gpointer record)
{
  InfSavedLease *self = record;

  inf_lease_unref (self->lease);
  inf_record_unref (self->prepare);
}

static const InfField saved_fields[] = {
  { "grid-id", INF_FIXED_BYTES (InfSavedLease, grid_id) },
  { "boot-id", INF_STRING (InfSavedLease, boot_id) },
  { "lease", INF_BYTES (InfSavedLease, lease_bytes) },
  { "prepare", INF_BYTES (InfSavedLease, prepare_bytes) },
  { "submitter-name", INF_STRING (InfSavedLease, submitter_name), .max = MAX_TEXT_BYTES,
    .flags = INF_FIELD_SANITIZED },
  { "array-id", INF_STRING (InfSavedLease, array_id), .flags = INF_FIELD_NULLABLE },
  { "since-unix-us", INF_INT64 (InfSavedLease, since_unix_us), .max = MAX_UNIX_US },
  { "ended-unix-us", INF_INT64 (InfSavedLease, ended_unix_us), .max = MAX_UNIX_US },
  { "served-ms", INF_UINT64 (InfSavedLease, served_ms), .max = INF_SERVED_MS_MAX },
  { "end-reason", INF_HOST_CAUSE_TEXT (InfSavedLease, end_cause) },
  { "fault", INF_RECORD (InfSavedLease, fault, inf_host_fault_type) },
  { "network", INF_RECORD (InfSavedLease, network, inf_network_use_type) },
  { "over-disk-limit", INF_BOOLEAN (InfSavedLease, is_over_disk_limit) },
  { "end-confirmed", INF_BOOLEAN (InfSavedLease, is_end_confirmed) },
  { "discarded", INF_STRV (InfSavedLease, discarded) },
  { "resources", INF_RECORD (InfSavedLease, resources, inf_resource_use_type),
    .flags = INF_FIELD_OPTIONAL },
  { "lookups", INF_BYTES (InfSavedLease, lookups),
    .flags = INF_FIELD_OPTIONAL | INF_FIELD_NULLABLE },
  { "has-standby", INF_BOOLEAN (InfSavedLease, has_standby), .flags = INF_FIELD_OPTIONAL },
  { "principal", INF_FIXED_BYTES (InfSavedLease, principal), .flags = INF_FIELD_OPTIONAL },
};
static const InfRecordType saved_type
    = { "saved lease", INF_FIELDS (InfSavedLease, saved_fields), .max_size_bytes = MAX_SIZE_BYTES,
        .check = check_saved, .clear = clear_saved };

/**
 * inf_saved_lease_write:
 * @dir: the lease's directory
 * @lease: its grid id and boot id are ignored
 * @error: a #GFileError or #INF_ERROR_FAILED
 *
 * Call this once while the lease is running, and again after it has stopped, before syncing it.
 */
gboolean
inf_saved_lease_write (InfJobContext *context, const char *dir, const InfSavedLease *lease,
                       GError **error)
{
  g_autofree char *path = g_build_filename (dir, lease->ended_unix_us ? STOPPED : STARTED, NULL);
  g_autofree char *temporary = g_strconcat (path, ".new", NULL);
  g_autofree char *boot_id = inf_clock_read_boot_id ();
  InfSavedLease complete = *lease;

  complete.grid_id = context->grid_id;
  complete.boot_id = boot_id;
  g_autoptr (GBytes) bytes = inf_signed_encode (&saved_type, &complete, context->keypair);
  /* GLib's own atomic replacement would wait for the disk. */
  if (!g_file_set_contents_full (temporary, g_bytes_get_data (bytes, NULL),
                                 (gssize)g_bytes_get_size (bytes), G_FILE_SET_CONTENTS_NONE, 0600,
                                 error))
    return FALSE;
  if (g_rename (temporary, path) != 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot write '%s'", path);
  return TRUE;
}

static InfSavedLease *
read_state (InfJobContext *context, const char *dir, const char *name, GError **error)
{
  g_autofree char *path = g_build_filename (dir, name, NULL);
  struct stat info;
  gsize size_bytes;
  char *data;

  if (lstat (path, &info) != 0 || !S_ISREG (info.st_mode) || info.st_size > MAX_SIZE_BYTES
      || !g_file_get_contents (path, &data, &size_bytes, NULL))
    {
      inf_error_set (error, INF_ERROR_NOT_FOUND, "cannot read '%s'", path);
      return NULL;
    }
  g_autoptr (GBytes) bytes = g_bytes_new_take (data, size_bytes);
  if (inf_signed_is_from (&saved_type, bytes, inf_keypair_get_public_key (context->keypair)))
    return inf_signed_decode (&saved_type, bytes, error);
  inf_error_set (error, INF_ERROR_CORRUPT, "'%s' is damaged or belongs to another node", path);
  return NULL;
}

/**
 * inf_saved_lease_read:
 * @dir: an untrusted entry of the directory of leases
 * @error: #INF_ERROR_NOT_FOUND if it holds no saved lease of this grid; #INF_ERROR_CORRUPT or
 *   #INF_ERROR_INVALID if it is damaged
 *
 * Returns: (transfer full) (nullable): the latest state that is intact
 */
InfSavedLease *
inf_saved_lease_read (InfJobContext *context, const char *dir, GError **error)
{
  g_autoptr (InfSavedLease) started = read_state (context, dir, STARTED, error);

  if (!started)
    return NULL;
  if (memcmp (&started->grid_id, &context->grid_id, sizeof context->grid_id) != 0)
    {
      inf_error_set (error, INF_ERROR_NOT_FOUND, "'%s' belongs to another grid", dir);
      return NULL;
    }
  g_autofree char *boot_id = inf_clock_read_boot_id ();
  InfSavedLease *stopped = read_state (context, dir, STOPPED, NULL);
  if (!stopped)
    {
      started->is_interrupted = TRUE;
      return g_steal_pointer (&started);
    }
  stopped->is_synced = inf_dir_has_entry (dir, SYNCED);
  stopped->is_interrupted = !stopped->is_synced && g_strcmp0 (stopped->boot_id, boot_id) != 0;
  return stopped;
}

/* Syncs the whole file system, which is much faster than syncing many files one by one. */
static void
sync_in_thread (gpointer dir, GError **error)
{
  inf_autofd int dir_fd = open (dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  inf_autofd int fd = dir_fd >= 0 && syncfs (dir_fd) == 0
                          ? openat (dir_fd, SYNCED, O_WRONLY | O_CREAT | O_CLOEXEC, 0600)
                          : -1;

  if (fd < 0 || fsync (dir_fd) != 0)
    inf_error_set_errno (error, INF_ERROR_FAILED, "cannot sync '%s'", (char *)dir);
}

/* Makes the files of a stopped lease survive a power failure. */
void
inf_saved_lease_sync_async (const char *dir, GAsyncReadyCallback callback, gpointer user_data)
{
  inf_blocking_run (sync_in_thread, g_strdup (dir), g_free, callback, user_data);
}

gboolean
inf_saved_lease_sync_finish (GAsyncResult *result, GError **error)
{
  return g_task_propagate_boolean (G_TASK (result), error);
}

/* Call this before removing @dir, so that a lease is never restored with half of its files. */
void
inf_saved_lease_forget (const char *dir)
{
  g_autofree char *path = g_build_filename (dir, STARTED, NULL);

  g_unlink (path);
}
