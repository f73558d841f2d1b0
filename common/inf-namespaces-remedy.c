#include "common/inf-namespaces-remedy.h"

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
  g_autoptr (GPtrArray) commands = g_ptr_array_new ();

  for (guint i = 0; i < G_N_ELEMENTS (remedies); i++)
    if (applies (&remedies[i]))
      g_ptr_array_add (commands, (char *)remedies[i].command);
  g_ptr_array_add (commands, NULL);
  return g_strjoinv (" && ", (char **)commands->pdata);
}
