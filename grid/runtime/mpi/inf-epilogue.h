#pragma once

#include "libinfinity/views/inf-progress-line.h"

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
  gboolean is_framed;   /* inside one of mpiexec's messages */
  char *last_output[2]; /* the last line of standard output and error */
} InfEpilogue;

gssize inf_epilogue_find_lost_daemon (const char *text, gsize size_bytes);

void inf_epilogue_clear (InfEpilogue *self);
gboolean inf_epilogue_is_informative (const char *line);
void inf_epilogue_feed_parser (const InfEpilogue *self, InfProgressParser *parser, const char *text,
                               gsize size_bytes, gboolean is_error);
void inf_epilogue_add_line (InfEpilogue *self, const char *line, gboolean is_error);
const char *inf_epilogue_get_error_line (const InfEpilogue *self, guint exit_status);
char *inf_epilogue_explain (const InfEpilogue *self, guint exit_status, const char *host);

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (InfEpilogue, inf_epilogue_clear)
