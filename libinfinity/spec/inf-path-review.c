#include "libinfinity/spec/inf-path-review.h"

#include "common/inf-error.h"
#include "libinfinity/spec/inf-activation.h"
#include "libinfinity/spec/inf-array-tasks.h"
#include "libinfinity/spec/inf-job-file.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-project-folder.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* A job file may come from someone else, and it can name any of the user's files as an input or
 * as software. Clients therefore list its local paths, and ask for confirmation if one of them has
 * a risk. */

typedef struct
{
  char *folder;        /* the job file's folder, with symbolic links resolved */
  GPtrArray *approved; /* resolved paths */
  GHashTable *sent;    /* the resolved paths that were reviewed */
  GPtrArray *paths;    /* InfJobPath */
} Review;

static char *
get_folder (const char *path)
{
  g_autofree char *absolute = g_canonicalize_filename (path, NULL);

  return g_path_get_dirname (absolute);
}

static gboolean
set_file_error (int number, GError **error)
{
  g_set_error_literal (error, G_FILE_ERROR, g_file_error_from_errno (number), g_strerror (number));
  return FALSE;
}

/* Reads up to @max_bytes of the file @path into @buffer. */
static gboolean
read_start (const char *path, char *buffer, gsize max_bytes, gsize *ret_size_bytes, GError **error)
{
  FILE *file = fopen (path, "re");

  if (!file)
    return set_file_error (errno, error);
  *ret_size_bytes = fread (buffer, 1, max_bytes, file);
  int saved = errno;
  gboolean has_failed = ferror (file);
  fclose (file);
  if (has_failed)
    return set_file_error (saved, error);
  return TRUE;
}

static gboolean
check_folder (const char *folder, GError **error)
{
  if (!g_utf8_validate (folder, -1, NULL))
    return inf_error_set (error, INF_ERROR_INVALID, "its folder's path is not valid UTF-8");
  return TRUE;
}

/**
 * inf_job_paths_read_file:
 *
 * Returns: (transfer full) (nullable): the specification in the job file @path. Its working
 *   directory is the file's folder, unless the file names another
 */
InfJobSpec *
inf_job_paths_read_file (const char *path, GError **error)
{
  g_autofree char *folder = get_folder (path);
  /* One extra byte lets the parser detect a file that is too large. */
  g_autofree char *data = g_malloc (INF_JOB_FILE_MAX_BYTES + 1);
  gsize size_bytes = 0;
  InfJobSpec *spec = NULL;

  if (read_start (path, data, INF_JOB_FILE_MAX_BYTES + 1, &size_bytes, error)
      && check_folder (folder, error))
    spec = inf_job_file_parse (data, size_bytes, folder, error);
  if (!spec)
    {
      g_prefix_error (error, "cannot read job file '%s': ", path);
      return NULL;
    }
  if (!spec->working_dir)
    spec->working_dir = g_steal_pointer (&folder);
  return spec;
}

/* Follows the symbolic links in the part of the absolute @path that exists. */
static char *
resolve (const char *path)
{
  g_autofree char *existing = g_strdup (path);
  g_autofree char *real = realpath (existing, NULL);

  while (!real && strchr (existing, '/'))
    {
      *strrchr (existing, '/') = '\0';
      real = realpath (existing, NULL);
    }
  return g_build_filename (real ?: "/", path + strlen (existing), NULL);
}

/* The kernel follows links even if the resolved path is too long for realpath(). */
static gboolean
can_resolve (const char *path)
{
  g_autofree char *real = realpath (path, NULL);

  return real || errno == ENOENT;
}

/* Symbolic links in @path must be resolved. */
static InfJobPathRisk
find_risk (const Review *review, const char *path)
{
  if (!can_resolve (path))
    return INF_JOB_PATH_UNRESOLVED;
  if (!inf_path_is_within (path, review->folder))
    return INF_JOB_PATH_OUTSIDE;
  if (inf_project_folder_is_general (review->folder))
    return INF_JOB_PATH_IN_GENERAL_FOLDER;
  return strstr (path + strlen (review->folder), "/.") ? INF_JOB_PATH_HIDDEN : INF_JOB_PATH_SAFE;
}

static void
job_path_free (gpointer data)
{
  InfJobPath *path = data;

  g_free (path->path);
  g_free (path);
}

static InfJobPath *
add_path (Review *review, const char *real)
{
  InfJobPath *path = g_new0 (InfJobPath, 1);

  path->path = g_strdup (real);
  path->risk = find_risk (review, real);
  g_ptr_array_add (review->paths, path);
  return path;
}

static gboolean
is_approved (const Review *review, const char *real, gboolean is_software)
{
  for (guint i = 0; i < review->approved->len; i++)
    {
      const char *approved = review->approved->pdata[i];

      if (g_str_equal (real, approved))
        return TRUE;
      /* An approved environment includes its programs. */
      if (is_software && inf_path_is_within (real, approved))
        return TRUE;
    }
  return is_software && inf_path_is_within (real, "/usr");
}

static void
review_sent_file (Review *review, const char *path, gboolean is_software)
{
  g_autofree char *real = resolve (path);

  if (!g_hash_table_add (review->sent, g_strdup (real)))
    return;
  InfJobPath *added = add_path (review, real);
  added->is_software = is_software;
  if (is_approved (review, real, is_software))
    added->risk = INF_JOB_PATH_SAFE;
}

/* Software is also found through variables such as PYTHONPATH, which a job file can set. */
static void
review_variable (Review *review, const char *entry, const char *working_dir)
{
  gboolean is_preload = g_str_has_prefix (entry, "LD_PRELOAD=");
  const char *equals = strchr (entry, '=');

  if (!equals)
    return;
  if (!is_preload && !inf_activation_is_known_variable (entry))
    return;
  g_auto (GStrv) paths = g_strsplit_set (equals + 1, is_preload ? ": " : ":", -1);
  for (char **path = paths; *path; path++)
    {
      g_autofree char *absolute = g_canonicalize_filename (*path, working_dir);
      g_autofree char *real = resolve (absolute);

      if (g_file_test (absolute, G_FILE_TEST_EXISTS) && !inf_path_is_within (real, "/usr"))
        review_sent_file (review, absolute, TRUE);
    }
}

static void
review_software (Review *review, const InfJobSpec *spec)
{
  gboolean is_own = spec->has_kind && spec->kind == INF_PROGRAM_OWN;
  gboolean is_in_image = spec->image && !is_own && inf_activation_is_image_path (spec->program);

  if (spec->activate)
    review_sent_file (review, spec->activate, TRUE);
  if (spec->image)
    review_sent_file (review, spec->image, TRUE);
  for (char **item = spec->with; *item; item++)
    if (strchr (*item, '/'))
      review_sent_file (review, *item, TRUE);
  for (char **entry = spec->env; *entry; entry++)
    review_variable (review, *entry, spec->working_dir);
  for (guint i = is_in_image ? 1 : 0; i <= spec->commands->len; i++)
    if (strchr (inf_job_spec_get_program (spec, i), '/'))
      review_sent_file (review, inf_job_spec_get_program (spec, i), TRUE);
}

/* There may be thousands of matches, so only those with a risk are listed. */
static void
review_matches (Review *review, const InfJobSpec *spec)
{
  g_autoptr (GPtrArray) matches = inf_array_list_values (spec, NULL);
  guint n_others = review->paths->len;

  /* A dependent job also gets the files that match later. */
  if (spec->after[0])
    {
      g_autofree char *pattern
          = g_canonicalize_filename (spec->each, inf_job_spec_get_working_dir (spec));

      review_sent_file (review, pattern, FALSE);
    }
  for (guint i = 0; matches && i < matches->len; i++)
    {
      g_autofree char *path
          = g_canonicalize_filename (matches->pdata[i], inf_job_spec_get_working_dir (spec));

      review_sent_file (review, path, FALSE);
    }
  for (guint i = review->paths->len; i-- > n_others;)
    if (((InfJobPath *)review->paths->pdata[i])->risk == INF_JOB_PATH_SAFE)
      g_ptr_array_remove_index (review->paths, i);
}

/**
 * inf_job_paths_list:
 * @job_file: the path of the file that @spec came from
 * @approved: (nullable): absolute paths that the user chose to send
 *
 * Blocks. infinityd asks about the links in input folders, as for any job.
 *
 * Returns: (transfer full) (element-type InfJobPath): the local paths that the job uses
 */
GPtrArray *
inf_job_paths_list (const char *job_file, const InfJobSpec *spec, const char *const *approved)
{
  g_autofree char *folder = get_folder (job_file);
  g_autofree char *real_folder = resolve (folder);
  g_autoptr (GPtrArray) real_approved = g_ptr_array_new_with_free_func (g_free);
  g_autoptr (GHashTable) sent = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  Review review = { .folder = real_folder,
                    .approved = real_approved,
                    .sent = sent,
                    .paths = g_ptr_array_new_with_free_func (job_path_free) };

  for (; approved && *approved; approved++)
    g_ptr_array_add (real_approved, resolve (*approved));
  review_software (&review, spec);
  for (guint i = 0; i < spec->inputs->len; i++)
    review_sent_file (&review, ((InfJobInput *)spec->inputs->pdata[i])->path, FALSE);
  if (spec->each_line)
    review_sent_file (&review, spec->each_line, FALSE);
  if (spec->each)
    review_matches (&review, spec);
  if (spec->to)
    {
      g_autofree char *real = resolve (spec->to);

      add_path (&review, real)->is_destination = TRUE;
    }
  return review.paths;
}
