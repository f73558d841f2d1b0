#pragma once

#include "libinfinity/views/inf-place-view.h"
#include "libinfinity/views/inf-plan-view.h"

/**
 * InfApprovals:
 * @file: where they are saved. Removing it withdraws them
 * @was_sent: whether this node has sent the project before
 * @inputs: (array zero-terminated=1): the real paths that the project's jobs may get and change
 * @software: (array zero-terminated=1): those that they may get software from
 * @reported_inputs: (array zero-terminated=1): the inputs that a host has named. Every job gets
 *   these, because nothing in the project names them. They may lead through links
 * @reported_software: (array zero-terminated=1): likewise, each also by its real path
 * @installations: (array zero-terminated=1): the software that all of the user's jobs may get
 * @destinations: (array zero-terminated=1): the folders that a job file may start in or write to
 * @sent: (array zero-terminated=1): the private files, startup files and names of variables that
 *   the user has chosen to send
 * @left_out: (array zero-terminated=1): those that the user has chosen to leave out
 * @left_out_guesses: (array zero-terminated=1): likewise, the folders that were only guessed
 *
 * The user's answers for one project or job file, and those for all projects. They don't apply to a
 * later folder of the same name, nor to a folder that has replaced an approved file. All functions
 * block, and are thread-safe.
 */
typedef struct
{
  char *file;
  gboolean was_sent;
  char **inputs;
  char **software;
  char **reported_inputs;
  char **reported_software;
  char **installations;
  char **destinations;
  char **sent;
  char **left_out;
  char **left_out_guesses;
} InfApprovals;

InfApprovals *inf_approvals_load (const char *state_dir, const char *project);
void inf_approvals_free (InfApprovals *self);

gboolean inf_approvals_add (const char *state_dir, const char *project, const GPtrArray *offers,
                            GError **error);
GPtrArray *inf_approvals_list (const char *state_dir, const char *project);
gboolean inf_approvals_remove (const char *state_dir, const char *project, const char *const *paths,
                               GError **error);
gboolean inf_approvals_mark_sent (const char *state_dir, const char *project, GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfApprovals, inf_approvals_free)
