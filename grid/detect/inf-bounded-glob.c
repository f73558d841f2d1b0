/* glob() for untrusted patterns and folders. With braces, or with links that lead back to their
 * own folder, its work would otherwise grow exponentially. */

#include "grid/detect/inf-bounded-glob.h"

#include <dirent.h>
#include <errno.h>
#include <glob.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>

/* Opening a folder takes about as long as reading this many bytes of paths. */
#define FOLDER_BYTES 1024
/* glob() copies the pattern to the stack for each slash and each pair of braces. */
#define MAX_DEPTH 128

/* The callbacks of glob() have no user data. It reads one folder at a time. */
static thread_local gsize n_bytes_left;
static thread_local gsize folder_length;

static bool
spend (gsize n_bytes)
{
  n_bytes_left -= MIN (n_bytes, n_bytes_left);
  return n_bytes_left > 0;
}

static void *
open_folder (const char *path)
{
  folder_length = strlen (path);
  if (spend (FOLDER_BYTES + folder_length))
    return opendir (path);
  errno = ECANCELED;
  return NULL;
}

static struct dirent *
read_entry (void *stream)
{
  struct dirent *entry = readdir (stream);

  return entry && spend (folder_length + strlen (entry->d_name)) ? entry : NULL;
}

static void
close_folder (void *stream)
{
  closedir (stream);
}

static int
is_fatal (const char *path, int error_number)
{
  return error_number == ECANCELED;
}

static bool
fits_stack (const char *pattern)
{
  guint depth = 0;

  for (const char *at = pattern; *at; at++)
    depth += *at == '/' || *at == '{';
  return depth <= MAX_DEPTH && strlen (pattern) < PATH_MAX;
}

/* Returns: at least the bytes of all patterns that the braces in @pattern stand for */
static gsize
measure_alternatives (const char *pattern)
{
  g_auto (GStrv) parts = g_strsplit (pattern, "{", -1);
  gsize n_bytes = strlen (pattern);

  for (guint i = 1; parts[0] && parts[i]; i++)
    {
      gsize n_items = 1;

      for (const char *at = parts[i]; *at; at++)
        n_items += *at == ',';
      if (!g_size_checked_mul (&n_bytes, n_bytes, n_items))
        return G_MAXSIZE;
    }
  return n_bytes;
}

/**
 * inf_bounded_glob:
 * @pattern: absolute; it may have braces
 * @bytes_left: (inout): the allowed work, as the total length of the paths that are looked at
 *
 * Returns: (transfer full) (nullable): the sorted matches, or %NULL if @pattern is too long or
 *   @bytes_left runs out. Blocks
 */
char **
inf_bounded_glob (const char *pattern, gsize *bytes_left)
{
  if (!fits_stack (pattern))
    return NULL;

  g_autoptr (GStrvBuilder) matches = g_strv_builder_new ();
  gsize pattern_bytes = measure_alternatives (pattern);
  /* Braces without a comma are an array's placeholder, which glob() would remove. */
  int flags = GLOB_ALTDIRFUNC | (pattern_bytes > strlen (pattern) ? GLOB_BRACE : 0);
  glob_t found = { .gl_opendir = open_folder,
                   .gl_readdir = read_entry,
                   .gl_closedir = close_folder,
                   .gl_lstat = lstat,
                   .gl_stat = stat };

  n_bytes_left = *bytes_left;
  if (spend (pattern_bytes) && glob (pattern, flags, is_fatal, &found) == 0)
    g_strv_builder_addv (matches, (const char **)found.gl_pathv);
  globfree (&found);
  *bytes_left = n_bytes_left;
  return n_bytes_left > 0 ? g_strv_builder_end (matches) : NULL;
}
