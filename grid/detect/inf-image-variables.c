/* An image of Apptainer sets its variables in shell scripts. Nothing of the image may run on the
 * submitter, so a confined shell of this machine evaluates only their assignments. */

#include "grid/detect/inf-image-variables.h"

#include "grid/image/inf-image-unpack.h"
#include "grid/software/inf-confined.h"
#include "libinfinity/spec/inf-script-text.h"
#include "libinfinity/spec/inf-shell-lexer.h"

#include <string.h>

#define SCRIPTS_DIR "/.singularity.d/env/"
/* Apptainer's own scripts matter only with its options. */
#define IMAGE_SCRIPT "^(?!9[45]-apps|99-(base|runtimevars)\\.)[^/]*\\.sh$"
#define ASSIGNMENT "^[A-Za-z_]\\w*="
/* The shell joins continued lines first. Shells disagree on where $'…\'…' ends. */
#define SUBSTITUTION "(?<!\\\\)(\\\\\\\\)*(\\$(\\\\\n)*(\\(|'[^']*\\\\)|`)"
#define SHELL_VARIABLE "^(PWD|OLDPWD|SHLVL|TMPDIR|_)="
#define MAX_SCRIPTS 64
/* Each "A=$A$A" doubles what the shell needs. The unit is KiB. */
#define LIMIT_MEMORY "ulimit -v 131072\n"
#define TIMEOUT_MS 30000

typedef struct
{
  GString *code;
  gboolean is_complete;
} Script;

static gboolean
matches (const char *pattern, const char *text)
{
  return g_regex_match_simple (pattern, text, G_REGEX_RAW, 0);
}

static void
add_command (const InfShellWord *words, guint n_words, gpointer user_data)
{
  Script *script = user_data;
  gboolean has_names = matches ("^(export|unset)$", words[0].source);

  for (guint i = 0; i < n_words; i++)
    {
      const char *word = words[i].source;
      gboolean is_plain = matches (ASSIGNMENT, word) || (has_names && matches ("^\\w+$", word));

      if (!is_plain || words[i].is_conditional || matches (SUBSTITUTION, word))
        {
          script->is_complete = FALSE;
          return;
        }
    }
  for (guint i = 0; i < n_words; i++)
    g_string_append_printf (script->code, "%s ", words[i].source);
  g_string_append_c (script->code, '\n');
}

static void
skip_comment (const char *line, gpointer user_data)
{
}

static void
read_scripts (const InfSoftware *software, Script *script)
{
  static const InfShellFuncs funcs = { add_command, skip_comment };
  const InfTree *entries = software->manifest->entries;
  guint n_scripts = 0;

  for (guint i = 0; i < entries->len; i++)
    {
      const char *path = inf_tree_get (entries, i)->path;

      if (!g_str_has_prefix (path, SCRIPTS_DIR)
          || !matches (IMAGE_SCRIPT, path + strlen (SCRIPTS_DIR)))
        continue;
      const InfTreeEntry *file = inf_manifest_resolve (software->manifest, path);
      if (!file || file->kind != INF_ENTRY_FILE)
        continue;
      g_autofree char *source = inf_software_dup_source (software, file);
      g_autofree char *text = inf_script_text_read (source);
      n_scripts++;
      if (!text || n_scripts > MAX_SCRIPTS)
        {
          script->is_complete = FALSE;
          return;
        }
      inf_shell_lex (text, &funcs, script);
    }
}

/**
 * inf_image_variables_apply:
 * @software: an image. It is unchanged unless Apptainer has built it
 * @ret_are_complete: (out): whether the image's scripts have only assignments
 *
 * Adds the image's variables to @software, and finds its launcher with them. Blocks.
 */
gboolean
inf_image_variables_apply (InfSoftware *software, const char *home, gboolean *ret_are_complete,
                           InfCopy *copy, GError **error)
{
  g_autoptr (GString) code = g_string_new (NULL);
  Script script = { .code = code, .is_complete = TRUE };

  read_scripts (software, &script);
  *ret_are_complete = script.is_complete;
  if (code->len == 0)
    return TRUE;

  g_autoptr (InfConfinedRoot) root = inf_confined_root_new ();
  g_auto (GStrv) env = g_environ_setenv (g_strdupv (software->env), "HOME", home, TRUE);
  const char *const argv[] = { "/bin/sh", "/variables.sh", NULL };
  g_string_prepend (code, LIMIT_MEMORY);
  g_string_append (code, "exec /usr/bin/env -0\n");
  inf_confined_root_add_file (root, argv[1], code->str);
  g_autoptr (GBytes) output
      = inf_confined_run (root, argv, (const char *const *)env, "/", TIMEOUT_MS, copy, error);
  if (!output)
    return FALSE;

  gsize size_bytes;
  const char *text = g_bytes_get_data (output, &size_bytes);
  g_autoptr (GStrvBuilder) variables = g_strv_builder_new ();
  for (const char *entry = text; entry < text + size_bytes; entry += strlen (entry) + 1)
    if (!matches (SHELL_VARIABLE, entry) && g_utf8_validate (entry, -1, NULL))
      g_strv_builder_add (variables, entry);
  g_auto (GStrv) image_env = g_strv_builder_end (variables);
  inf_image_set_variables (software, image_env);
  return TRUE;
}
