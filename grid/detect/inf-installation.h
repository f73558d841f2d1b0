#pragma once

#include <glib.h>

/* Recognizes installed software by the form of its folders. That approves nothing: it decides what
 * one question covers, and for which projects the answer is saved. All paths are absolute and
 * without symbolic links, and all functions block.
 *
 * @home is the user's home directory, and @env (nullable) has the variables of the user's shell. */

typedef enum
{
  INF_INSTALLATION_NONE,
  INF_INSTALLATION_VENV,
  INF_INSTALLATION_CONDA,
  INF_INSTALLATION_PREFIX,  /* a folder with "bin", as `make install` fills it */
  INF_INSTALLATION_LIBRARY, /* packages, shared libraries, module files or a locale */
} InfInstallationKind;

InfInstallationKind inf_installation_recognize (const char *dir, const char *home,
                                                const GPtrArray *usual_folders);
gboolean inf_installation_has_entry (InfInstallationKind kind, const char *top, const char *below);
GPtrArray *inf_installation_list_usual_folders (const char *home, char **env);

char *inf_installation_find (const char *real, const char *home, char **env);
gboolean inf_installation_contains (const char *real, const char *home, char **env);
const char *inf_installation_find_startup_command (const char *real, const char *home, char **env);
gboolean inf_installation_script_sets_secret (const char *path);
