#include "libinfinity/spec/inf-job-folder.h"

#include <stdlib.h>
#include <string.h>

/* Leaves space within PATH_MAX for the files below a shared directory. */
#define MAX_SHARED_PATH_BYTES 1000

/* A component that is empty, "." or "..". */
#define IRREGULAR_COMPONENT "/\\.{0,2}(/|$)"
/* The folders that the sandbox itself provides. */
#define SANDBOX_PATHS "^/(proc|dev(?!/shm/)|sys|infinity)(/|$)"
/* The folders that programs cannot do without. */
#define PROGRAM_FOLDERS "^(/usr(/local)?)?/(s?bin|lib(x?32|64|exec)?|etc)(/|$)"
#define PARENTS_OF_SOFTWARE "^/usr(/local)?(/share|/include)?$|^/(opt|run|var|var/lib|var/tmp)$"

static gpointer
compile_pattern (gpointer pattern)
{
  return g_regex_new (pattern, 0, 0, NULL);
}

/* Each decoded job is checked, and compiling takes much longer than matching.
 * @regex: belongs to @pattern */
static gboolean
matches (GOnce *regex, const char *pattern, const char *path)
{
  return g_regex_match (g_once (regex, compile_pattern, (gpointer)pattern), path, 0, NULL);
}

/**
 * inf_path_get_below:
 *
 * Returns: (transfer none) (nullable): @path relative to @dir, "" if they are equal, or %NULL if
 *   @path is not inside @dir
 */
const char *
inf_path_get_below (const char *path, const char *dir)
{
  gsize length = g_str_equal (dir, "/") ? 0 : strlen (dir);

  if (strncmp (path, dir, length) != 0)
    return NULL;

  const char *rest = path + length;
  if (*rest == '/')
    return rest + 1;
  return *rest == '\0' ? rest : NULL;
}

/* Returns: whether @path is @dir or inside it */
gboolean
inf_path_is_within (const char *path, const char *dir)
{
  return inf_path_get_below (path, dir) != NULL;
}

/* Returns: whether @path is in the directories that the system's package manager installs into */
gboolean
inf_path_is_in_system (const char *path)
{
  if (inf_path_is_within (path, "/usr"))
    return !inf_path_is_within (path, "/usr/local");
  return inf_path_is_within (path, "/bin") || inf_path_is_within (path, "/sbin")
         || inf_path_is_within (path, "/lib");
}

/* Returns: whether @path describes one machine or process. Never look up such a path for a host: in
 *   /net, autofs would contact any server */
gboolean
inf_path_is_system_state (const char *path)
{
  static const char *const dirs[]
      = { "/proc", "/sys", "/dev", "/net", "/var/cache", "/var/lib", NULL };

  for (const char *const *dir = dirs; *dir; dir++)
    if (inf_path_is_within (path, *dir))
      return TRUE;
  return FALSE;
}

/* Returns: (transfer full): @path without symbolic links, or unchanged if it doesn't exist */
char *
inf_path_resolve (const char *path)
{
  char *real = realpath (path, NULL);

  return real ? real : g_strdup (path);
}

/**
 * inf_path_make_relative:
 * @link_path: relative to the same directory as @path
 *
 * Returns: (transfer full): the shortest target for a link at @link_path that points to @path
 */
char *
inf_path_make_relative (const char *link_path, const char *path)
{
  g_auto (GStrv) from = g_strsplit (link_path, "/", -1);
  g_auto (GStrv) to = g_strsplit (path, "/", -1);
  GString *target = g_string_new (NULL);
  guint n_common = 0;

  /* The last name of @link_path is the link itself, and the others are its folders. */
  while (from[0] && from[n_common + 1] && g_strcmp0 (from[n_common], to[n_common]) == 0)
    n_common++;
  for (guint i = n_common; from[i] && from[i + 1]; i++)
    g_string_append (target, "../");
  for (guint i = n_common; to[i]; i++)
    g_string_append_printf (target, "%s/", to[i]);
  if (target->len == 0)
    g_string_append (target, ".");
  else
    g_string_truncate (target, target->len - strlen ("/"));
  return g_string_free (target, FALSE);
}

gboolean
inf_job_path_is_outside (const char *job_path)
{
  return inf_path_is_within (job_path, INF_JOB_FOLDER_OUTSIDE);
}

/* Returns: (transfer full): the job path of @path; "" for the working directory itself */
char *
inf_job_path_from_absolute (const char *working_dir, const char *path)
{
  const char *below = inf_path_get_below (path, working_dir);

  if (below && !inf_job_path_is_outside (below))
    return g_strdup (below);
  return g_strconcat (INF_JOB_FOLDER_OUTSIDE, g_str_equal (path, "/") ? "" : path, NULL);
}

/* Returns: (transfer full): the path of @job_path in the sandbox */
char *
inf_job_path_to_absolute (const char *working_dir, const char *job_path)
{
  const char *outside = inf_path_get_below (job_path, INF_JOB_FOLDER_OUTSIDE);

  return outside ? g_strconcat ("/", outside, NULL)
                 : g_build_filename (working_dir, job_path, NULL);
}

/**
 * inf_job_folder_can_hold:
 * @path: untrusted
 *
 * Returns: whether a file or directory of the job folder may be mounted at @path. The path must be
 *   absolute, canonical and printable, and must not belong to the sandbox itself
 */
gboolean
inf_job_folder_can_hold (const char *path)
{
  static GOnce regex = G_ONCE_INIT;

  if (strlen (path) > MAX_SHARED_PATH_BYTES || !g_utf8_validate (path, -1, NULL))
    return FALSE;
  for (const char *c = path; *c; c = g_utf8_next_char (c))
    if (!g_unichar_isprint (g_utf8_get_char (c)))
      return FALSE;
  return *path == '/' && !matches (&regex, IRREGULAR_COMPONENT "|" SANDBOX_PATHS, path);
}

/**
 * inf_job_folder_can_cover:
 * @dir: untrusted
 *
 * A writable directory hides the software at its path. That is harmless for a directory of examples
 * in /usr/share, but no program would start without /usr/lib.
 *
 * Returns: whether @dir may be a job's working directory or home directory
 */
gboolean
inf_job_folder_can_cover (const char *dir)
{
  static GOnce regex = G_ONCE_INIT;

  return inf_job_folder_can_hold (dir)
         && !matches (&regex, PROGRAM_FOLDERS "|" PARENTS_OF_SOFTWARE, dir);
}

/**
 * inf_job_folder_name_input:
 * @path: the absolute path of an input on the submitter
 *
 * Returns: (transfer full): the name under which the input appears at its own path: relative if it
 *   is in @working_dir, and otherwise absolute. An input that can't appear at its own path, such as
 *   one in /proc, gets its base name
 */
char *
inf_job_folder_name_input (const char *working_dir, const char *path)
{
  const char *below = inf_path_get_below (path, working_dir);

  if (below)
    return g_strdup (*below ? below : ".");
  return inf_job_folder_can_hold (path) ? g_strdup (path) : g_path_get_basename (path);
}
