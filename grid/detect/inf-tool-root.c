#include "grid/detect/inf-tool-root.h"

#include "grid/detect/inf-loader.h"
#include "grid/detect/inf-package-set.h"
#include "grid/detect/inf-prefix.h"
#include "libinfinity/spec/inf-job-folder.h"

/* The entries of an installation that its programs need in order to start. */
static const char *const runtime_names[] = { "bin", "lib", "lib64", "libexec", "pyvenv.cfg", NULL };

/**
 * inf_tool_root_add_way:
 *
 * Adds the links and the empty directories through which @path leads, but no content.
 *
 * Returns: (transfer none) (nullable): the file that @path leads to, if a tool could have it
 */
InfFile *
inf_tool_root_add_way (InfConfinedRoot *root, InfScan *scan, const char *path)
{
  g_autoptr (GPtrArray) steps = g_ptr_array_new ();
  InfFile *file = inf_file_tree_resolve (inf_trust_get_tree (scan->trust), NULL, path, steps);

  if (!file || !file->parent)
    return NULL;
  g_ptr_array_add (steps, file);
  for (guint i = 0; i < steps->len; i++)
    if (inf_file_is_virtual (steps->pdata[i]))
      return NULL;
  for (guint i = 0; i < steps->len; i++)
    {
      const InfFile *step = steps->pdata[i];

      if (step->target)
        inf_confined_root_add_link (root, step->path, step->target);
      else if (S_ISDIR (step->mode))
        inf_confined_root_add_dir (root, step->path);
    }
  return file;
}

static void
hide_all (InfConfinedRoot *root, const GPtrArray *files)
{
  for (guint i = 0; i < files->len; i++)
    {
      const InfFile *file = files->pdata[i];

      /* A link leads only to what the root has anyway. */
      if (!file->target)
        inf_confined_root_hide (root, file->path, S_ISDIR (file->mode));
    }
}

/**
 * inf_tool_root_new:
 * @ret_dir: (out): the directory to start the tool in. It is empty, unless it is software
 *
 * Returns: (transfer full): a root without any of the user's files
 */
InfConfinedRoot *
inf_tool_root_new (InfScan *scan, const InfScanContext *context, char **ret_dir)
{
  InfConfinedRoot *root = inf_confined_root_new ();
  g_autoptr (GPtrArray) in_usr = inf_trust_list_users_files_in_usr (scan->trust);
  /* A script may change into a directory that it creates. */
  const InfFile *dir = inf_tool_root_add_way (root, scan, context->dir);

  inf_confined_root_mount (root, "/usr");
  hide_all (root, in_usr);
  inf_tool_root_add_way (root, scan, inf_scan_get_home (scan));
  *ret_dir = g_strdup (dir && S_ISDIR (dir->mode) ? dir->path : "/");
  return root;
}

/* Adds the software at @path, without the files that it would be sent without.
 *
 * Returns: whether the tool sees more than before */
gboolean
inf_tool_root_add (InfConfinedRoot *root, InfScan *scan, const char *path)
{
  if (!inf_trust_is_software (scan->trust, path))
    return FALSE;
  InfFile *file = inf_tool_root_add_way (root, scan, path);
  /* Packages own files there that the administrator has edited. */
  if (!file || inf_file_is_below_path (file, "/etc"))
    return FALSE;
  if (!inf_confined_root_mount (root, file->path))
    return FALSE;
  if (S_ISDIR (file->mode))
    hide_all (root, inf_trust_list_left_out (scan->trust, file));
  return TRUE;
}

/* Adds the software that --with names, or that the user has approved. */
void
inf_tool_root_add_chosen (InfConfinedRoot *root, InfScan *scan)
{
  for (char **name = scan->spec->with; name && *name; name++)
    if (g_path_is_absolute (*name))
      inf_tool_root_add (root, scan, *name);
  for (char **path = scan->findings->chosen_software; path && *path; path++)
    inf_tool_root_add (root, scan, *path);
}

static void
add_installation (InfConfinedRoot *root, InfScan *scan, InfFile *program)
{
  const InfFile *top = inf_trust_find_installation (scan->trust, program);

  for (const char *const *name = runtime_names; top && *name; name++)
    {
      g_autofree char *path = g_build_filename (top->path, *name, NULL);

      inf_tool_root_add (root, scan, path);
    }
}

static void
add_libraries (InfConfinedRoot *root, InfScan *scan, const InfScanContext *context,
               InfFile *program)
{
  g_autoptr (InfLoader) loader
      = inf_loader_new (inf_trust_get_tree (scan->trust), NULL,
                        g_environ_getenv (context->env, "LD_LIBRARY_PATH"), NULL);

  if (!inf_loader_read (loader, program))
    return;
  g_autoptr (GPtrArray) paths
      = inf_loader_list_libraries (loader, program, program->path, TRUE, NULL);
  for (guint i = 0; i < paths->len; i++)
    if (g_path_is_absolute (paths->pdata[i]) && inf_trust_admit (scan->trust, paths->pdata[i]))
      inf_tool_root_add (root, scan, paths->pdata[i]);
}

/* Adds @program with its installation and its libraries. Those that are not the job's software go
 * to the question. */
void
inf_tool_root_add_program (InfConfinedRoot *root, InfScan *scan, const InfScanContext *context,
                           const char *program)
{
  InfFileTree *tree = inf_trust_get_tree (scan->trust);
  InfFile *file = inf_file_tree_resolve (tree, NULL, program, NULL);

  if (!file || !inf_trust_admit (scan->trust, program))
    return;
  inf_tool_root_add (root, scan, program);
  /* A venv's Python is a link to another installation, and needs both. */
  add_installation (root, scan, inf_file_tree_lookup (tree, NULL, program, NULL));
  add_installation (root, scan, file);
  add_libraries (root, scan, context, file);
}

static void
add_setting (InfConfinedRoot *root, InfScan *scan, InfFile *file)
{
  if (!inf_system_file_is_shareable (file))
    return;
  if (file->target)
    inf_confined_root_add_link (root, file->path, file->target);
  else if (S_ISREG (file->mode))
    inf_confined_root_mount (root, file->path);
  else
    {
      g_autoptr (GPtrArray) children = inf_file_tree_list (inf_trust_get_tree (scan->trust), file);

      inf_confined_root_add_dir (root, file->path);
      for (guint i = 0; i < children->len; i++)
        add_setting (root, scan, children->pdata[i]);
    }
}

/* Adds the files of a tool's own folder in /etc that would be sent with its package. @path must not
 * come from a job's files. */
void
inf_tool_root_add_settings (InfConfinedRoot *root, InfScan *scan, const char *path)
{
  InfFile *dir = inf_file_tree_lookup (inf_trust_get_tree (scan->trust), NULL, path, NULL);

  if (dir)
    add_setting (root, scan, dir);
}
