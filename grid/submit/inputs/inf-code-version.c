#include "grid/submit/inputs/inf-code-version.h"

#include "common/inf-fd.h"
#include "common/inf-parallel.h"
#include "grid/submit/inputs/inf-git-objects.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-tools.h"
#include "libinfinity/spec/inf-work-tree.h"

#include <fcntl.h>
#include <stdint.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Finds out whether the code that a job gets is that of its commit. Only the job's own scripts,
 * sources and configuration files count, because its outputs are often in the work tree too. */

#define MAX_FILES 5000
#define MAX_FILE_BYTES (8 << 20)
#define SAMPLE_BYTES 4096
#define MAX_TOTAL_BYTES (64 << 20)
#define ID_DIGITS 32

typedef struct
{
  char *top;              /* of the work tree, or NULL */
  InfGitObjects *objects; /* or NULL */
  GChecksum *checksum;
  guint n_files;
  gsize size_bytes;
  guint n_same;
  gboolean is_edited;
  gboolean is_unsure;
} Search;

/* Returns: (transfer full) (nullable): the content of a regular file; only its start if it is too
 *   large, which sets @is_sample */
static GBytes *
read_file (const char *path, bool *is_sample)
{
  inf_autofd int fd = open (path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
  struct stat info;

  if (fd < 0 || fstat (fd, &info) != 0 || !S_ISREG (info.st_mode))
    return NULL;
  *is_sample = info.st_size > MAX_FILE_BYTES;
  gsize size_bytes = *is_sample ? SAMPLE_BYTES : (gsize)info.st_size;
  g_autofree char *data = g_malloc (size_bytes + 1);
  if (read (fd, data, size_bytes) != (gssize)size_bytes)
    return NULL;
  return g_bytes_new_take (g_steal_pointer (&data), size_bytes);
}

static gboolean
is_text (GBytes *content)
{
  gsize size_bytes;
  const char *data = g_bytes_get_data (content, &size_bytes);

  return size_bytes == 0 || !memchr (data, '\0', size_bytes);
}

/* Code that is not read must still tell two versions apart. */
static void
add_unread (Search *search, const char *source)
{
  struct stat info;

  search->is_unsure = TRUE;
  if (stat (source, &info) != 0)
    return;
  g_autofree char *stamp
      = g_strdup_printf ("%jd %jd.%ld %s", (intmax_t)info.st_size, (intmax_t)info.st_mtim.tv_sec,
                         info.st_mtim.tv_nsec, source);
  g_checksum_update (search->checksum, (const guchar *)stamp, (gssize)strlen (stamp) + 1);
}

/* @is_code: unless it is, the file counts only if Git tracks it, because it may be an output */
static void
add_file (Search *search, const char *source, gboolean is_code)
{
  gboolean has_space = search->n_files < MAX_FILES && search->size_bytes < MAX_TOTAL_BYTES;
  bool is_sample = false;
  g_autoptr (GBytes) content = has_space ? read_file (source, &is_sample) : NULL;
  const char *path = search->top ? inf_path_get_below (source, search->top) : NULL;

  search->is_unsure |= !has_space;
  if (is_code && (!has_space || (content && is_sample && is_text (content))))
    add_unread (search, source);
  if (!content || is_sample)
    return;
  search->n_files++;
  search->size_bytes += g_bytes_get_size (content);
  InfGitFileState state = path && search->objects
                              ? inf_git_objects_compare (search->objects, path, content)
                              : INF_GIT_FILE_UNKNOWN;
  gboolean is_tracked = state == INF_GIT_FILE_SAME || state == INF_GIT_FILE_CHANGED;
  /* Compiled files follow from the sources, and are rarely committed. */
  if (!is_tracked && (!is_code || !is_text (content)))
    return;

  g_autofree char *hash = g_compute_checksum_for_bytes (G_CHECKSUM_SHA256, content);
  g_checksum_update (search->checksum, (const guchar *)source, (gssize)strlen (source) + 1);
  g_checksum_update (search->checksum, (const guchar *)hash, -1);
  search->is_unsure |= state == INF_GIT_FILE_UNKNOWN;
  search->n_same += state == INF_GIT_FILE_SAME;
  search->is_edited |= state == INF_GIT_FILE_CHANGED || state == INF_GIT_FILE_UNTRACKED;
}

static int
compare_paths (gconstpointer a, gconstpointer b)
{
  return strcmp (*(const char *const *)a, *(const char *const *)b);
}

static gboolean
has_code_name (const char *path)
{
  return inf_tools_match (INF_TOOL_CODE, path) || inf_tools_match (INF_TOOL_SOURCES, path);
}

static gboolean
may_be_code (gconstpointer path)
{
  return has_code_name (path) || inf_tools_match (INF_TOOL_CONFIGURATIONS, path);
}

/* Returns: (transfer container): the sorted local paths of the programs and the inputs in the
 *   project that may be code */
static GPtrArray *
list_candidates (const InfJobSpec *spec, const InfInputScan *scan, GHashTable *programs)
{
  const char *project = inf_job_spec_get_project_dir (spec);
  GPtrArray *paths = g_ptr_array_new ();
  g_autoptr (GPtrArray) inputs = g_ptr_array_new ();
  GHashTableIter iter;
  gpointer source;

  for (guint i = 0; i <= spec->commands->len; i++)
    {
      char *path = (char *)inf_job_spec_get_program (spec, i);

      if (inf_path_get_below (path, project) && g_hash_table_add (programs, path))
        g_ptr_array_add (paths, path);
    }
  g_hash_table_iter_init (&iter, scan->sources);
  while (g_hash_table_iter_next (&iter, NULL, &source))
    if (inf_path_get_below (source, project) && !g_hash_table_contains (programs, source))
      g_ptr_array_add (inputs, source);
  g_ptr_array_extend_and_steal (paths, inf_parallel_filter (inputs, may_be_code));
  g_ptr_array_sort (paths, compare_paths);
  return paths;
}

/* Sets the `code_id` and `code_state` of @findings, whose `git_head` must be set. Blocks. */
void
inf_code_version_find (const InfJobSpec *spec, const InfInputScan *scan, InfJobFindings *findings)
{
  const char *dir = inf_job_spec_get_working_dir (spec);
  g_autofree char *top = findings->git_head ? inf_work_tree_find (dir) : NULL;
  g_autofree char *objects_dir = top ? inf_work_tree_dup_objects_dir (top) : NULL;
  g_autoptr (InfGitObjects) objects
      = top ? inf_git_objects_open (objects_dir, findings->git_head) : NULL;
  g_autoptr (GChecksum) checksum = g_checksum_new (G_CHECKSUM_SHA256);
  g_autoptr (GChecksum) empty = g_checksum_new (G_CHECKSUM_SHA256);
  g_autoptr (GHashTable) programs = g_hash_table_new (g_str_hash, g_str_equal);
  g_autoptr (GPtrArray) paths = list_candidates (spec, scan, programs);
  Search search = { .top = top, .objects = objects, .checksum = checksum };

  for (guint i = 0; i < paths->len; i++)
    {
      const char *path = paths->pdata[i];

      add_file (&search, path, has_code_name (path) || g_hash_table_contains (programs, path));
    }
  const char *id = g_checksum_get_string (checksum);
  gboolean has_code = !g_str_equal (id, g_checksum_get_string (empty));
  inf_set_string (&findings->code_id, has_code ? g_strndup (id, ID_DIGITS) : NULL);
  if (search.is_edited)
    findings->code_state = INF_CODE_EDITED;
  else if (search.n_same > 0 && !search.is_unsure)
    findings->code_state = INF_CODE_COMMITTED;
  else
    findings->code_state = INF_CODE_UNKNOWN;
}
