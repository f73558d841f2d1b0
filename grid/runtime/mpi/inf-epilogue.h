#pragma once

#include "libinfinity/views/inf-cause.h"
#include "libinfinity/views/inf-progress-line.h"

/* A line or a path, and when the program wrote it. */
typedef struct
{
  char *text; /* NULL if there is none */
  gint64 time_us;
} InfTimedText;

/**
 * InfEpilogue:
 * @has_rank: whether mpiexec has named the rank that ended the job
 * @rank: that rank
 * @node: (nullable): the address or name of its host, which mpiexec gives after a signal
 * @is_aborted: whether it called MPI_Abort()
 * @has_lost_daemon: whether mpiexec exited because it lost one of its daemons
 *
 * How a program ended, according to its output and mpiexec's. Initialize it to zero. A program can
 * print anything, so this must not affect payments or which host is blamed.
 */
typedef struct
{
  gboolean has_rank;
  guint rank;
  char *node;
  gboolean is_aborted;
  gboolean has_lost_daemon;

  /*< private >*/
  gboolean is_framed; /* inside one of mpiexec's messages */
  gint64 now_us;
  InfTimedText last_output; /* the last line of standard output */
  InfTimedText last_error;
  InfTimedText last_missing; /* the last line that reports missing software */
  InfTimedText last_file;
} InfEpilogue;

gssize inf_epilogue_find_lost_daemon (const char *text, gsize size_bytes);

void inf_epilogue_clear (InfEpilogue *self);
gboolean inf_epilogue_is_informative (const char *line);
void inf_epilogue_feed_parser (const InfEpilogue *self, InfProgressParser *parser, const char *text,
                               gsize size_bytes, gboolean is_error);
void inf_epilogue_add_line (InfEpilogue *self, const char *line, gboolean is_error);
void inf_epilogue_set_time (InfEpilogue *self, guint64 time_us);
void inf_epilogue_set_missing_line (InfEpilogue *self, const char *line);
void inf_epilogue_set_last_file (InfEpilogue *self, const char *path, gsize size_bytes,
                                 guint64 time_us);

gboolean inf_epilogue_is_crash (guint exit_status);
gboolean inf_epilogue_blames_missing (const InfEpilogue *self, guint exit_status);
const char *inf_epilogue_get_error_line (const InfEpilogue *self, guint exit_status);
const char *inf_epilogue_get_last_file (const InfEpilogue *self);
InfCause *inf_epilogue_explain (const InfEpilogue *self, guint exit_status, const char *host,
                                gboolean has_other_hosts);

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (InfEpilogue, inf_epilogue_clear)
