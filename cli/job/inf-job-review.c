#include "cli/job/inf-job-review.h"

#include "cli/inf-terminal.h"
#include "cli/inf-text.h"
#include "common/inf-error.h"
#include "common/inf-job-file.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

/* Reads a job file and lets the user review it. The file may come from someone else, and it can
 * name any of the user's files as an input. Every local path is therefore listed, and a path that
 * cannot be assumed to belong to the job needs confirmation. */

typedef struct
{
  char *folder;        /* the job file's folder, with symbolic links resolved */
  GPtrArray *approved; /* paths that the user named with --input, resolved */
  GHashTable *sent;    /* the resolved paths that were reviewed */
  GString *listing;
  char *problem; /* why confirmation is needed, or NULL */
} Review;

static void
review_clear (Review *review)
{
  g_free (review->folder);
  g_ptr_array_unref (review->approved);
  g_hash_table_unref (review->sent);
  g_string_free (review->listing, TRUE);
  g_free (review->problem);
}

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (Review, review_clear)

static char *
get_folder (const char *path)
{
  g_autofree char *absolute = g_canonicalize_filename (path, NULL);

  return g_path_get_dirname (absolute);
}

/**
 * inf_job_review_read:
 *
 * Returns: (transfer full) (nullable): the specification in the job file @path
 */
GVariant *
inf_job_review_read (const char *path, GError **error)
{
  g_autofree char *folder = get_folder (path);
  /* One extra byte lets the parser detect a file that is too large. */
  g_autofree char *data = g_malloc (INF_JOB_FILE_MAX_BYTES + 1);
  FILE *file = fopen (path, "re");
  gsize size_bytes = file ? fread (data, 1, INF_JOB_FILE_MAX_BYTES + 1, file) : 0;
  int saved = errno;
  GVariant *spec = NULL;

  if (!file || ferror (file))
    g_set_error_literal (error, G_FILE_ERROR, g_file_error_from_errno (saved), g_strerror (saved));
  else if (!g_utf8_validate (folder, -1, NULL))
    g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID,
                         "its folder's path is not valid UTF-8");
  else
    spec = inf_job_file_parse (data, size_bytes, folder, error);
  if (file)
    fclose (file);
  if (!spec)
    g_prefix_error (error, "cannot read job file '%s': ", path);
  return spec;
}

/* Follows the symbolic links in the part of the absolute @path that exists. */
static char *
resolve (const char *path)
{
  g_autofree char *parent = g_strdup (path);
  char *real;

  while (!(real = realpath (*parent ? parent : "/", NULL)) && strchr (parent, '/'))
    *strrchr (parent, '/') = '\0';
  char *resolved = g_build_filename (real ? real : "/", path + strlen (parent), NULL);
  free (real);
  return resolved;
}

static gboolean
is_within (const char *path, const char *folder)
{
  gsize length = g_str_equal (folder, "/") ? 0 : strlen (folder);

  return strncmp (path, folder, length) == 0 && (!path[length] || path[length] == '/');
}

/* Checks whether @folder is a place where unrelated files collect, such as Downloads. */
static gboolean
is_general_folder (const char *folder)
{
  g_autofree char *home = resolve (g_get_home_dir ());
  g_autofree char *downloads = g_build_filename (home, "Downloads", NULL);
  const char *others[G_USER_N_DIRECTORIES + 3] = { downloads, "/tmp", g_get_tmp_dir () };

  for (GUserDirectory i = 0; i < G_USER_N_DIRECTORIES; i++)
    others[3 + i] = g_get_user_special_dir (i);
  for (guint i = 0; i < G_N_ELEMENTS (others); i++)
    {
      g_autofree char *other = others[i] ? resolve (others[i]) : NULL;

      if (g_strcmp0 (other, folder) == 0)
        return TRUE;
    }
  return is_within (home, folder);
}

/* The kernel follows links even if the resolved path is too long for realpath(). */
static gboolean
can_resolve (const char *path)
{
  g_autofree char *real = realpath (path, NULL);

  return real || errno == ENOENT;
}

/* Returns why the user should confirm the use of @path, or NULL if it clearly belongs to the
 * job. Symbolic links in @path must be resolved. */
static const char *
find_doubt (const Review *review, const char *path)
{
  if (!can_resolve (path))
    return "cannot be resolved";
  if (!is_within (path, review->folder))
    return "is outside the job file's folder";
  if (is_general_folder (review->folder))
    return "may be unrelated, because the job file is not in a folder of its own";
  return strstr (path + strlen (review->folder), "/.") ? "is hidden" : NULL;
}

static void
add_line (Review *review, const char *action, const char *text)
{
  g_autofree char *safe = inf_text_make_safe (text);

  g_string_append_printf (review->listing, "\n  %s %s", action, safe);
}

static void review_sent_file (Review *review, const char *path, gboolean is_program);

/* Reviews the links in @folder that lead out of the input @root, because infinityd sends their
 * targets. */
static void
review_links (Review *review, const char *root, const char *folder)
{
  g_autoptr (GDir) dir = g_dir_open (folder, 0, NULL);
  const char *name;

  while (dir && (name = g_dir_read_name (dir)))
    {
      g_autofree char *child = g_build_filename (folder, name, NULL);
      struct stat info;

      if (lstat (child, &info) != 0 || S_ISLNK (info.st_mode))
        {
          g_autofree char *real = resolve (child);

          if (!can_resolve (child) || !is_within (real, root))
            review_sent_file (review, child, FALSE);
        }
      else if (S_ISDIR (info.st_mode))
        review_links (review, root, child);
    }
}

static void
review_sent_file (Review *review, const char *path, gboolean is_program)
{
  g_autofree char *real = resolve (path);
  const char *doubt = find_doubt (review, real);

  if (!g_hash_table_add (review->sent, g_strdup (real)))
    return;
  add_line (review, "sends", real);
  if ((is_program && is_within (real, "/usr"))
      || g_ptr_array_find_with_equal_func (review->approved, real, g_str_equal, NULL))
    return;
  if (!doubt)
    review_links (review, real, real);
  else if (!review->problem)
    review->problem = g_strdup_printf (
        "the job file sends '%s', which %s; to allow this, name it with --input", real, doubt);
}

static void
review_destination (Review *review, const char *path)
{
  g_autofree char *real = resolve (path);
  const char *doubt = find_doubt (review, real);

  add_line (review, "copies output files to", real);
  if (doubt && !review->problem)
    review->problem = g_strdup_printf (
        "the job file writes to '%s', which %s; to allow this, name it with --to", real, doubt);
}

static void
review_spec (Review *review, GVariant *spec, const InfJobOptions *options)
{
  g_autoptr (GVariantIter) commands = NULL, inputs = NULL, puts = NULL;
  const char *text;

  if (g_variant_lookup (spec, "program", "&s", &text) && strchr (text, '/'))
    review_sent_file (review, text, TRUE);
  g_variant_lookup (spec, "commands", "a(usas)", &commands);
  while (commands && g_variant_iter_next (commands, "(u&sas)", NULL, &text, NULL))
    if (strchr (text, '/'))
      review_sent_file (review, text, TRUE);
  g_variant_lookup (spec, "inputs", "a(ss)", &inputs);
  while (inputs && g_variant_iter_next (inputs, "(&s&s)", NULL, &text))
    review_sent_file (review, text, FALSE);
  if (!options->to && g_variant_lookup (spec, "to", "&s", &text))
    review_destination (review, text);
  g_variant_lookup (spec, "put", "as", &puts);
  while (puts && g_variant_iter_next (puts, "&s", &text))
    add_line (review, "stores in the hash table:", text);
  if (g_variant_lookup (spec, "internet", "&s", &text))
    add_line (review, "requests internet access to", g_str_equal (text, "*") ? "any domain" : text);
}

/**
 * inf_job_review_confirm:
 * @path: the job file
 * @spec: its specification, with @options applied
 * @is_quiet: whether to list the local paths only if confirmation is needed
 * @error: %INF_ERROR_DENIED if the user did not confirm, or there is no terminal to ask on
 */
gboolean
inf_job_review_confirm (const char *path, GVariant *spec, const InfJobOptions *options,
                        gboolean is_quiet, GError **error)
{
  g_autofree char *folder = get_folder (path);
  g_auto (Review) review = { resolve (folder), g_ptr_array_new_with_free_func (g_free),
                             g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL),
                             g_string_new (NULL), NULL };

  for (char **input = options->inputs; input && *input; input++)
    {
      g_autofree char *absolute = inf_job_request_split_input (*input, NULL);

      g_ptr_array_add (review.approved, resolve (absolute));
    }
  review_spec (&review, spec, options);
  if (review.listing->len > 0 && (!is_quiet || review.problem))
    inf_terminal_message ("The job in %s:%s", path, review.listing->str);
  if (!review.problem
      || inf_terminal_confirm ("These paths may include your private files. Run the job anyway?"))
    return TRUE;
  g_set_error_literal (error, INF_ERROR, INF_ERROR_DENIED, review.problem);
  return FALSE;
}
