#include "grid/host/stage/inf-libraries.h"

#include <dlfcn.h>
#include <string.h>

/* Searches the directories that the dynamic loader uses for libraries that are not in its cache. */
static gboolean
is_in_search_path (const char *name)
{
  void *program = dlopen (NULL, RTLD_LAZY);
  gboolean is_there = FALSE;
  Dl_serinfo sizes = { .dls_size = sizeof sizes };

  dlinfo (program, RTLD_DI_SERINFOSIZE, &sizes);
  g_autofree Dl_serinfo *search = g_malloc0 (MAX (sizes.dls_size, sizeof sizes));
  *search = sizes;
  dlinfo (program, RTLD_DI_SERINFO, search);
  for (guint i = 0; !is_there && i < search->dls_cnt; i++)
    {
      g_autofree char *path = g_build_filename (search->dls_serpath[i].dls_name, name, NULL);
      is_there = g_file_test (path, G_FILE_TEST_EXISTS);
    }
  dlclose (program);
  return is_there;
}

/**
 * inf_libraries_find_missing:
 * @names: (array zero-terminated=1): shared library names without directories
 *
 * Looks for libraries without loading them. This is fast, because every program start reads the
 * same files and they are in the page cache.
 *
 * Returns: (transfer none) (nullable): the first library that is definitely missing
 */
const char *
inf_libraries_find_missing (char **names)
{
  g_autofree char *cache = NULL;
  gsize size_bytes;

  if (!*names || !g_file_get_contents ("/etc/ld.so.cache", &cache, &size_bytes, NULL))
    return NULL;
  for (; *names; names++)
    if (!memmem (cache, size_bytes, *names, strlen (*names) + 1) && !is_in_search_path (*names))
      return *names;
  return NULL;
}
