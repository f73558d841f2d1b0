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
void inf_log_reader_set_tail (InfLogReader *reader, int n_lines);
gsize inf_log_find_tail (const char *log, gsize size_bytes, int n_lines);

GBytes *inf_log_reader_next (InfLogReader *reader, gboolean *ret_is_error, GError **error);
gboolean inf_log_reader_unread_end (InfLogReader *reader, gsize size_bytes);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfLogReader, inf_log_reader_free)
