#pragma once

#include <glib.h>

/**
 * InfEpilogue:
 * @has_rank: whether mpiexec has named the rank that ended the job
 * @rank: that one
 * @node: (nullable): the address or name of its host, which mpiexec gives after a signal
 * @is_aborted: whether it called MPI_Abort()
 * @has_lost_daemon: whether mpiexec gave up because one of its daemons was gone
 *
 * How a program ended, as far as what it and mpiexec printed tells. All zero before the first line.
 * A program can print anything: no host is blamed, and nothing is paid, because of this.
 */
typedef struct
{
  gboolean has_rank;
  guint rank;
  char *node;
  gboolean is_aborted;
  gboolean has_lost_daemon;

  /*< private >*/
  gboolean is_framed;  /* mpiexec is speaking */
  char *last_words[2]; /* on standard output and error */
  char *library;       /* that the loader missed */
} InfEpilogue;

gssize inf_epilogue_find_lost_daemon (const char *text, gsize size_bytes);

void inf_epilogue_clear (InfEpilogue *self);
void inf_epilogue_add_line (InfEpilogue *self, const char *line, gboolean is_error);
char *inf_epilogue_explain (const InfEpilogue *self, guint exit_status, const char *host);

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (InfEpilogue, inf_epilogue_clear)
