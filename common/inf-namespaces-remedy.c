#include "common/inf-namespaces-remedy.h"

#include "common/inf-paths.h"

typedef struct
{
  const char *file;
  const char *forbids;
  const char *command;
} Remedy;

#define REMEDY(file, forbids, command) { file, forbids, command },

static const Remedy remedies[] = {
#include "common/inf-namespaces-remedy.def"
};

static gboolean
applies (const Remedy *remedy)
{
  g_autofree char *text = NULL;

  if (!*remedy->forbids)
    return g_file_test (remedy->file, G_FILE_TEST_EXISTS);
  return g_file_get_contents (remedy->file, &text, NULL, NULL)
         && g_str_equal (g_strstrip (text), remedy->forbids);
}

/**
 * inf_namespaces_remedy:
 *
 * Call this after creating a user namespace has failed. In a container, the command is for the
 * container's host, because the problem cannot be fixed from inside.
 *
 * Returns: (transfer full): a command that enables user namespaces, or "" if the cause is unknown
 */
char *
inf_namespaces_remedy (void)
{
  g_autoptr (GPtrArray) commands = g_ptr_array_new_with_free_func (g_free);

  for (guint i = 0; i < G_N_ELEMENTS (remedies); i++)
    if (applies (&remedies[i]))
      {
        const char *command = remedies[i].command;
        g_autofree char *script
            = g_str_has_suffix (command, ".sh") ? inf_paths_helper (command) : NULL;

        g_ptr_array_add (commands, script ? g_shell_quote (script) : g_strdup (command));
      }
  g_ptr_array_add (commands, NULL);
  return g_strjoinv (" && ", (char **)commands->pdata);
}
