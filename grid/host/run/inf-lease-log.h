#pragma once

#include <glib.h>

#define INF_LEASE_LOG_MAX_BYTES (1024 * 1024)

/**
 * InfLeaseLog:
 *
 * A buffer for the last %INF_LEASE_LOG_MAX_BYTES of an unbounded output stream. Offsets count from
 * the start of the stream.
 */
typedef struct _InfLeaseLog InfLeaseLog;

typedef void (*InfLeaseLogFunc) (const guint8 *output, gsize size_bytes, gpointer user_data);

InfLeaseLog *inf_lease_log_new (void);
void inf_lease_log_set_func (InfLeaseLog *log, InfLeaseLogFunc func, gpointer user_data);
void inf_lease_log_free (InfLeaseLog *log);

char *inf_lease_log_open_fifo (InfLeaseLog *log, const char *dir, GError **error);
void inf_lease_log_append (InfLeaseLog *log, const void *data, gsize size_bytes);
GBytes *inf_lease_log_read (const InfLeaseLog *log, guint64 offset, gsize max_bytes,
                            guint64 *ret_start);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfLeaseLog, inf_lease_log_free)
