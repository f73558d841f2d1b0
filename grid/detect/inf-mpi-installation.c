#include "grid/detect/inf-mpi-installation.h"

#include <string.h>

/* PREFIX/lib/x86_64-linux-gnu/libmpi.so.40 */
#define MAX_LEVELS_BELOW_PREFIX 2

/* @name: the name under which the library is loaded. Open MPI 3 to 5 share it. */
gboolean
inf_library_is_open_mpi (const char *name)
{
  return g_str_equal (name, "libmpi.so.40");
}

/* Intel MPI and MVAPICH use MPICH's name. */
gboolean
inf_library_is_mpich (const char *name)
{
  return g_str_equal (name, "libmpi.so.12") || g_str_has_prefix (name, "libmpich");
}

static gboolean
is_open_mpi_launcher (InfFileTree *tree, InfLoader *loader, const char *path)
{
  InfFile *file = inf_file_tree_resolve (tree, NULL, path, NULL);
  const InfExecutable *elf = inf_loader_read (loader, file);

  for (guint i = 0; elf && i < elf->needed->len; i++)
    if (g_str_has_prefix (elf->needed->pdata[i], "libopen-pal")
        || g_str_has_prefix (elf->needed->pdata[i], "libopen-rte"))
      return TRUE;
  /* Open MPI 5's launcher may link nothing but the C library. */
  return elf
         && (g_str_equal (file->name, "orterun")
             || (!strstr (file->name, "hydra") && !strstr (file->name, "gforker")
                 && inf_file_tree_get_child (tree, file->parent, "ompi_info")));
}

static char *
find_in_dir (InfFileTree *tree, InfLoader *loader, const char *dir)
{
  /* On Debian, "mpiexec" may be MPICH's. */
  static const char *const names[] = { "mpiexec", "mpiexec.openmpi" };

  for (guint i = 0; i < G_N_ELEMENTS (names); i++)
    {
      g_autofree char *path = g_build_filename (dir, names[i], NULL);

      if (is_open_mpi_launcher (tree, loader, path))
        return g_steal_pointer (&path);
    }
  return NULL;
}

/* Returns: (transfer full) (nullable): the `mpiexec` that was installed with Open MPI's @library */
char *
inf_find_launcher_of_library (InfFileTree *tree, InfLoader *loader, InfFile *library)
{
  InfFile *prefix = library->parent->parent;
  char *path = NULL;

  for (guint i = 0; !path && prefix && i < MAX_LEVELS_BELOW_PREFIX; i++, prefix = prefix->parent)
    {
      g_autofree char *dir = g_strconcat (prefix->path, "/bin", NULL);

      path = find_in_dir (tree, loader, dir);
    }
  return path;
}

/* Returns: (transfer full) (nullable): the Hydra launcher that was installed with @library */
char *
inf_find_hydra_of_library (InfFileTree *tree, InfFile *library)
{
  InfFile *prefix = library->parent->parent;

  for (guint i = 0; prefix && i < MAX_LEVELS_BELOW_PREFIX; i++, prefix = prefix->parent)
    {
      g_autofree char *path = g_strconcat (prefix->path, "/bin/mpiexec.hydra", NULL);

      if (inf_file_tree_resolve (tree, NULL, path, NULL))
        return g_steal_pointer (&path);
    }
  return NULL;
}

/* The system's MPICH is not the user's choice, but one in an environment or a module is. */
static char *
find_own_hydra (InfFileTree *tree, const char *dir)
{
  g_autofree char *path = g_build_filename (dir, "mpiexec.hydra", NULL);
  InfFile *file = inf_file_tree_resolve (tree, NULL, path, NULL);

  return file && !inf_file_is_below_path (file, "/usr/bin") ? g_steal_pointer (&path) : NULL;
}

/**
 * inf_find_launcher_in_path:
 * @search_path: (nullable): the job's `PATH`
 * @allows_hydra: whether the result may be MPICH's `mpiexec.hydra`
 *
 * Returns: (transfer full) (nullable): the first launcher in @search_path or /usr/bin
 */
char *
inf_find_launcher_in_path (InfFileTree *tree, InfLoader *loader, const char *search_path,
                           gboolean allows_hydra)
{
  g_auto (GStrv) dirs = g_strsplit (search_path ? search_path : "", ":", -1);
  char *path = NULL;

  for (char **dir = dirs; !path && *dir; dir++)
    if (g_path_is_absolute (*dir))
      path = find_in_dir (tree, loader, *dir) ?: allows_hydra ? find_own_hydra (tree, *dir) : NULL;
  return path ? path : find_in_dir (tree, loader, "/usr/bin");
}
