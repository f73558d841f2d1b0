#pragma once

#include "grid/detect/inf-script-scan-private.h"

/**
 * InfPythonPath:
 * @dirs: `sys.path` without the script's directory. Some entries may not exist
 * @user_site: (nullable): the directory of `pip install --user`, if the interpreter uses it
 * @has_finders: whether modules can also be in places that only inf_python_locate() finds
 * @error: (nullable): why the interpreter did not answer. @dirs then has only the usual directories
 */
typedef struct
{
  char **dirs;
  char *user_site;
  gboolean has_finders;
  GError *error;
} InfPythonPath;

void inf_python_path_init (InfPythonPath *path, InfScan *scan, const InfScanContext *context,
                           const char *interpreter);
void inf_python_path_clear (InfPythonPath *path);
char **inf_python_locate (InfScan *scan, const InfScanContext *context, const char *interpreter,
                          const char *const *names);

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (InfPythonPath, inf_python_path_clear)
