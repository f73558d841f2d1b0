#pragma once

#include <gio/gio.h>

/**
 * InfCliRun:
 * @out: the standard output so far
 * @err: the standard error so far
 * @is_over: whether the process has exited and all its output has been read
 * @status: the exit status, or the negative number of the signal that killed the process
 * @terminal: the pseudo-terminal master, if any; writing to it simulates typing
 *
 * One run of `infinity`.
 */
typedef struct
{
  GSubprocess *process;
  GString *out;
  GString *err;
  gboolean is_over;
  int status;
  int terminal;
  guint n_open;
} InfCliRun;

InfCliRun *inf_cli_run_start (const char *state_dir, const char *const *arguments);
InfCliRun *inf_cli_run_start_unread (const char *state_dir, const char *const *arguments);
InfCliRun *inf_cli_run_start_with_input (const char *state_dir, const char *input,
                                         const char *const *arguments);
InfCliRun *inf_cli_run_start_on_terminal (const char *state_dir, guint width, const char *no_color,
                                          const char *const *arguments);
InfCliRun *inf_cli_run_start_script (const char *state_dir, const char *script);
void inf_cli_run_free (InfCliRun *run);

void inf_cli_run_wait (InfCliRun *run);
void inf_cli_run_wait_for (InfCliRun *run, gboolean (*condition) (gpointer user_data),
                           gpointer user_data);
InfCliRun *inf_cli_run (const char *state_dir, const char *first, ...) G_GNUC_NULL_TERMINATED;

char *inf_cli_make_state_dir (void);
void inf_cli_remove_state_dir (char *state_dir);

#define inf_cli_assert_contains(text, part)                                                        \
  G_STMT_START                                                                                     \
  {                                                                                                \
    if (!strstr ((text), (part)))                                                                  \
      g_error ("no “%s” in: %s", (part), (text));                                                  \
  }                                                                                                \
  G_STMT_END

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfCliRun, inf_cli_run_free)
