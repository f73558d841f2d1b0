#pragma once

#include "libinfinity/views/inf-cause.h"

#include <gio/gio.h>

#define INF_TYPE_LEASE_SPOOL (inf_lease_spool_get_type ())
G_DECLARE_FINAL_TYPE (InfLeaseSpool, inf_lease_spool, INF, LEASE_SPOOL, GObject)

/**
 * InfLeaseSpool:
 *
 * Saves the output and exit status of a lease's program in the lease's directory, so that
 * the submitter can read them at any time. See inf-spool-frame.h for the format.
 *
 * Signals:
 * `grew`: there is more to read
 * `written`: the file has grown
 * `failed` (InfCause *cause): output cannot be saved, so the lease must end
 */

InfLeaseSpool *inf_lease_spool_new (void);
void inf_lease_spool_prepare (InfLeaseSpool *spool, const char *dir, gboolean is_streamed);
void inf_lease_spool_restore (InfLeaseSpool *spool, const char *dir);

void inf_lease_spool_capture (InfLeaseSpool *spool, int out_fd, int err_fd);
void inf_lease_spool_note_paid_time_over (InfLeaseSpool *spool, guint64 funded_ms);
void inf_lease_spool_note_last_file (InfLeaseSpool *spool, guint64 written_unix_us,
                                     const char *path);
void inf_lease_spool_set_frozen (InfLeaseSpool *spool, gboolean is_frozen);
void inf_lease_spool_set_exit_status (InfLeaseSpool *spool, guint8 exit_status);
void inf_lease_spool_finish_async (InfLeaseSpool *spool, GAsyncReadyCallback callback,
                                   gpointer user_data);

gboolean inf_lease_spool_is_written (InfLeaseSpool *spool);
guint64 inf_lease_spool_get_size_bytes (InfLeaseSpool *spool);
guint64 inf_lease_spool_get_disk_bytes (InfLeaseSpool *spool);
void inf_lease_spool_acknowledge (InfLeaseSpool *spool, guint64 offset);
void inf_lease_spool_read_async (InfLeaseSpool *spool, guint64 offset, GAsyncReadyCallback callback,
                                 gpointer user_data);
GBytes *inf_lease_spool_read_finish (GAsyncResult *result, GError **error);
