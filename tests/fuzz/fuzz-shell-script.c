#include "grid/detect/script/inf-shell.h"

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size);

static void
on_command (InfShell *shell, const InfShellCommand *command, gpointer user_data)
{
  g_assert_true (command->words && command->files && command->dir);
  g_assert_cmpint (command->argv - command->words, <=, g_strv_length (command->words));
  g_assert_true (command->kind != INF_SHELL_PROGRAM || command->argv[0]);
}

int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size)
{
  static const InfShellFilter filter = { on_command };
  g_autofree char *script = g_strndup ((const char *)data, size);
  g_autoptr (InfJobSpec) spec = inf_job_spec_new (INF_PROGRAM_OWN, "/p/job.sh");
  g_autoptr (InfShell) shell = inf_shell_new (spec, NULL, "/p", &filter, NULL);

  inf_shell_run (shell, spec->program, script, (char **)(const char *[]){ "a", "b c", NULL }, NULL);
  return 0;
}
