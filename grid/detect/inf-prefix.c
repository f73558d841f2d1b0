#include "grid/detect/inf-prefix.h"

#include "grid/detect/inf-installation.h"
#include "grid/detect/inf-source-file.h"
#include "libinfinity/spec/inf-job-folder.h"

#include <stdlib.h>
#include <string.h>

/* The files that Open MPI's libraries and programs use at run time, relative to their directory.
 * An installation may share its prefix with other software, as in ~/.local or /usr/local. */
static const struct
{
  const char *name_start;
  const char *paths;
} companions[] = {
  { "libopen-pal.so", "openmpi ../share/openmpi ../../share/openmpi "
                      "../etc/openmpi-mca-params.conf ../bin/ompi_info" },
  { "libopen-rte.so", "../bin/orted ../../bin/orted ../bin/orterun ../bin/mpirun ../bin/mpiexec" },
  { "libpmix.so", "pmix pmix2 ../share/pmix ../etc/pmix-mca-params.conf" },
  { "libprrte.so", "prte ../share/prte ../etc/prte-mca-params.conf ../etc/prte.conf ../bin/prte "
                   "../bin/prted ../bin/prterun" },
  { "mpirun", "mpiexec prterun" },
};

/* The directories of a prefix in which a program has a subdirectory of its own name. */
static const char *const program_dirs[] = { "share", "lib", "libexec", NULL };

/* A link is no marker. @type: S_IFREG or S_IFDIR */
static gboolean
has_marker (InfFileTree *tree, InfFile *dir, const char *name, mode_t type)
{
  const InfFile *marker = inf_file_tree_get_child (tree, dir, name);

  return marker && (marker->mode & S_IFMT) == type;
}

/* Returns: whether @dir is the top of a conda environment or a venv */
gboolean
inf_prefix_recognize (InfFileTree *tree, InfFile *dir, InfPrefix *ret_prefix)
{
  if (!dir->parent)
    return FALSE;
  if (has_marker (tree, dir, "pyvenv.cfg", S_IFREG))
    *ret_prefix = (InfPrefix){ dir, INF_SOFTWARE_PART_VENV };
  else if (has_marker (tree, dir, "conda-meta", S_IFDIR))
    *ret_prefix = (InfPrefix){ dir, INF_SOFTWARE_PART_CONDA };
  else
    return FALSE;
  return TRUE;
}

/* Returns: whether @file, whose folder belongs to @prefix, is no part of it */
gboolean
inf_prefix_omits (const InfPrefix *prefix, InfFile *file)
{
  InfInstallationKind kind
      = prefix->kind == INF_SOFTWARE_PART_VENV ? INF_INSTALLATION_VENV : INF_INSTALLATION_CONDA;
  const char *top = prefix->top->path;

  if (prefix->kind == INF_SOFTWARE_PART_DIRECTORY)
    return FALSE;
  if (!file->is_installed)
    file->is_installed = inf_installation_has_entry (kind, top, file->path + strlen (top) + 1);
  return !file->is_installed;
}

/* Returns: whether @file belongs to a conda environment or a venv */
gboolean
inf_prefix_find (InfFileTree *tree, InfFile *file, InfPrefix *ret_prefix)
{
  for (InfFile *dir = S_ISDIR (file->mode) ? file : file->parent; dir; dir = dir->parent)
    if (inf_prefix_recognize (tree, dir, ret_prefix))
      {
        for (InfFile *each = file; each != dir; each = each->parent)
          if (inf_prefix_omits (ret_prefix, each))
            return FALSE;
        return TRUE;
      }
  return FALSE;
}

/* Returns: (transfer full) (nullable): the conda environment or venv that has the file @path */
char *
inf_prefix_dup_environment (const char *path)
{
  if (!g_file_test (path, G_FILE_TEST_IS_REGULAR))
    return NULL;
  g_autoptr (InfFileTree) tree = inf_file_tree_new ();
  InfFile *file = inf_file_tree_lookup (tree, NULL, path, NULL);
  InfPrefix prefix;

  if (!file || !inf_prefix_find (tree, file, &prefix))
    return NULL;
  InfFile *marker = inf_file_tree_resolve (
      tree, prefix.top, prefix.kind == INF_SOFTWARE_PART_VENV ? "pyvenv.cfg" : "conda-meta/history",
      NULL);
  if (!marker || !S_ISREG (marker->mode) || marker->is_secret)
    return NULL;
  return g_strdup (prefix.top->path);
}

/**
 * inf_venv_dup_base_interpreter:
 * @top: a directory, which need not be a venv
 *
 * A venv has no standard library of its own, even if its interpreter is a copy instead of a link.
 *
 * Returns: (transfer full) (nullable): the path of the Python that a venv was made from
 */
char *
inf_venv_dup_base_interpreter (const char *top)
{
  g_autofree char *path = g_build_filename (top, "pyvenv.cfg", NULL);
  g_autofree char *text = inf_source_read (path, INF_SOURCE_MAX_SIZE_BYTES);
  const char *home = NULL;
  guint major = 0, minor = 0;

  if (!text)
    return NULL;
  for (char *rest = text, *value; (value = strsep (&rest, "\n"));)
    {
      const char *key = g_strstrip (strsep (&value, "="));

      if (value && g_str_equal (key, "home"))
        home = g_strstrip (value);
      else if (value && (g_str_equal (key, "version") || g_str_equal (key, "version_info")))
        {
          major = (guint)g_ascii_strtoull (value, &value, 10);
          minor = *value == '.' ? (guint)g_ascii_strtoull (value + 1, NULL, 10) : 0;
        }
    }
  return home && g_path_is_absolute (home) && major > 0
             ? g_strdup_printf ("%s/python%u.%u", home, major, minor)
             : NULL;
}

/**
 * inf_program_has_home_prefix:
 * @path: the absolute path by which the job reaches a program. Links are followed
 * @home: (nullable): the user's home directory
 *
 * The home directory itself and ~/.local are not prefixes, because they also hold the user's data.
 *
 * Returns: whether the program is in PREFIX/bin for a PREFIX below @home. A link such as ~/sw may
 *   lead from there to another disk
 */
gboolean
inf_program_has_home_prefix (const char *path, const char *home)
{
  g_autofree char *real = realpath (path, NULL), *real_home = home ? realpath (home, NULL) : NULL;

  if (!real || !real_home || !real_home[1])
    return FALSE;
  g_autofree char *bin = g_path_get_dirname (real), *top = g_path_get_dirname (bin);
  g_autofree char *local = g_build_filename (real_home, ".local", NULL);
  g_autofree char *real_local = realpath (local, NULL);
  g_autofree char *named_top = g_canonicalize_filename ("../..", path);
  g_autofree char *real_named_top = realpath (named_top, NULL);
  gboolean is_linked = inf_path_is_within (named_top, home) && g_strcmp0 (real_named_top, top) == 0;
  return g_str_has_suffix (bin, "/bin") && (is_linked || inf_path_is_within (top, real_home))
         && !g_str_equal (top, real_home) && g_strcmp0 (top, real_local) != 0;
}

static void
add_if_present (InfFileTree *tree, InfFile *dir, const char *relative, GPtrArray *paths)
{
  if (inf_file_tree_resolve (tree, dir, relative, NULL))
    g_ptr_array_add (paths, g_strconcat (dir->path, "/", relative, NULL));
}

/**
 * inf_list_companion_files:
 * @file: a file or directory that is in no package or prefix
 *
 * Recognizes software that finds the rest of its installation by itself: Open MPI, a Python
 * interpreter, R, and a program that `make install` has put into /usr/local.
 *
 * Returns: (transfer full) (element-type filename): the files and directories that go with @file
 */
GPtrArray *
inf_list_companion_files (InfFileTree *tree, InfFile *file)
{
  GPtrArray *paths = g_ptr_array_new_with_free_func (g_free);

  for (guint i = 0; i < G_N_ELEMENTS (companions); i++)
    if (g_str_has_prefix (file->name, companions[i].name_start))
      {
        g_auto (GStrv) relatives = g_strsplit (companions[i].paths, " ", -1);

        for (char **relative = relatives; *relative; relative++)
          add_if_present (tree, file->parent, *relative, paths);
      }
  for (guint i = 0; i < 2 && S_ISREG (file->mode); i++)
    {
      const char *lib = i == 0 ? "../lib/" : "../lib64/";
      g_autofree char *standard_library = g_strconcat (lib, file->name, NULL);
      g_autofree char *r_home = g_strconcat (lib, "R", NULL);

      if (g_str_has_prefix (file->name, "python3."))
        add_if_present (tree, file->parent, standard_library, paths);
      else if (g_str_equal (file->name, "R") || g_str_equal (file->name, "Rscript"))
        add_if_present (tree, file->parent, r_home, paths);
    }
  if (g_str_equal (file->parent->path, "/usr/local/bin"))
    for (const char *const *dir = program_dirs; *dir; dir++)
      {
        g_autofree char *own_dir = g_build_filename ("..", *dir, file->name, NULL);

        add_if_present (tree, file->parent, own_dir, paths);
      }
  return paths;
}
