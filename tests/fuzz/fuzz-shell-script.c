#include "libinfinity/spec/inf-shell-lexer.h"

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size);

static void
on_command (const InfShellWord *words, guint n_words, gpointer user_data)
{
  g_assert_cmpuint (n_words, >, 0);
  for (guint i = 0; i < n_words; i++)
    g_assert_true (words[i].text && words[i].source);
}

static void
on_comment (const char *line, gpointer user_data)
{
  g_assert_cmpint (line[0], ==, '#');
}

int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size)
{
  static const InfShellFuncs funcs = { on_command, on_comment };
  g_autofree char *script = g_strndup ((const char *)data, size);

  inf_shell_lex (script, &funcs, NULL);
  return 0;
}
