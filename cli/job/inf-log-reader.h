#pragma once

#include "libinfinity/client/inf-client.h"

/**
 * InfLogReader:
 *
 * Reads a job's log from the files that Jobs1.OpenLog returns.
 */
typedef struct _InfLogReader InfLogReader;

InfLogReader *inf_log_reader_new (InfDBusJobs1 *jobs, const char *job);
void inf_log_reader_free (InfLogReader *reader);

GBytes *inf_log_reader_next (InfLogReader *reader, gboolean *ret_is_error, GError **error);
gboolean inf_log_reader_unread_end (InfLogReader *reader, gsize size_bytes);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfLogReader, inf_log_reader_free)
