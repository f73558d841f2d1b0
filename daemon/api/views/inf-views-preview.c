#include "daemon/api/views/inf-views.h"

#include "grid/submit/inputs/inf-file-choice.h"
#include "grid/submit/inputs/inf-held-spec.h"
#include "grid/submit/inputs/inf-job-needs.h"
#include "grid/submit/inputs/inf-look-ahead.h"
#include "grid/submit/inputs/inf-script-dir.h"
#include "libinfinity/spec/inf-job-folder.h"

#include <string.h>
#include <sys/stat.h>

/* The reply of Jobs1.Preview: everything that a job would send to its hosts. */

#define MAX_LISTED 10000

/* Packages come first, so that the user's own files are at the end, next to the inputs. */
static int
compare_parts (gconstpointer a, gconstpointer b)
{
  const InfSoftwarePart *one = *(InfSoftwarePart *const *)a, *other = *(InfSoftwarePart *const *)b;

  return one->kind != other->kind ? (int)one->kind - (int)other->kind
                                  : strcmp (one->name, other->name);
}

static GPtrArray *
list_parts (InfSoftware *software)
{
  GPtrArray *parts = inf_record_list_new ();

  if (software)
    g_ptr_array_sort (software->parts, compare_parts);
  for (guint i = 0; software && i < software->parts->len; i++)
    {
      const InfSoftwarePart *part = software->parts->pdata[i];
      g_autofree char *name = g_utf8_make_valid (part->name, -1);
      g_autofree char *version = g_utf8_make_valid (part->version, -1);
      const InfSoftwarePartView view
          = { part->kind, name, version, part->n_files, part->size_bytes };

      inf_record_list_add (parts, &inf_software_part_view_type, &view);
    }
  return parts;
}

static char **
list_variables (const InfJobSpec *spec, const InfSoftware *software)
{
  GPtrArray *variables = g_ptr_array_new ();

  for (char **entry = software ? software->env : spec->software_env; entry && *entry; entry++)
    {
      g_autofree char *name = g_strndup (*entry, strcspn (*entry, "="));

      /* An image also has variables of its own. */
      if (!g_environ_getenv (spec->env, name)
          && (!spec->image || g_strv_contains ((const char *const *)spec->software_env, *entry)))
        g_ptr_array_add (variables, g_utf8_make_valid (*entry, -1));
    }
  for (char **entry = spec->env; *entry; entry++)
    g_ptr_array_add (variables, g_utf8_make_valid (*entry, -1));
  for (char **entry = software ? software->activated_env : NULL; entry && *entry; entry++)
    {
      g_autofree char *name = g_strndup (*entry, strcspn (*entry, "="));

      if (!g_environ_getenv (software->env, name))
        g_ptr_array_add (variables, g_utf8_make_valid (*entry, -1));
    }
  g_ptr_array_add (variables, NULL);
  return (char **)g_ptr_array_free (variables, FALSE);
}

/* Adds the local file @source to the amount of the nearest input that contains it, or lists it by
 * itself. */
static void
count_file (GTree *amounts, const char *source, guint64 size_bytes)
{
  g_autofree char *parent = g_strdup (source);
  InfInputView *amount;

  while (!(amount = g_tree_lookup (amounts, parent)) && strchr (parent, '/'))
    *strrchr (parent, '/') = '\0';
  if (!amount)
    g_tree_insert (amounts, g_strdup (source), amount = g_new0 (InfInputView, 1));
  amount->n_files++;
  amount->size_bytes += size_bytes;
}

static gboolean
add_input (gpointer path, gpointer value, gpointer inputs)
{
  InfInputView *input = value;
  g_autofree char *text = g_utf8_make_valid (path, -1);

  input->path = text;
  inf_record_list_add (inputs, &inf_input_view_type, input);
  return FALSE;
}

static int
compare_paths (gconstpointer a, gconstpointer b, gpointer user_data)
{
  return strcmp (a, b);
}

static GPtrArray *
list_inputs (const InfJobSpec *spec, const InfJobFindings *findings, const InfInputScan *scan)
{
  GPtrArray *inputs = inf_record_list_new ();
  g_autoptr (GTree) amounts = g_tree_new_full (compare_paths, NULL, g_free, g_free);
  struct stat info;

  for (guint i = 0; i < spec->inputs->len; i++)
    g_tree_insert (amounts, g_strdup (((InfJobInput *)spec->inputs->pdata[i])->path),
                   g_new0 (InfInputView, 1));
  for (char **path = findings->chosen_inputs; *path; path++)
    g_tree_insert (amounts, g_strdup (*path), g_new0 (InfInputView, 1));
  for (guint i = 0; i < scan->files->files->len; i++)
    {
      const InfTreeEntry *file = scan->files->files->pdata[i];

      if (file->kind == INF_ENTRY_FILE)
        count_file (amounts, g_hash_table_lookup (scan->sources, file->path),
                    file->object.size_bytes);
    }
  if (spec->kind == INF_PROGRAM_OWN && *(char *)scan->program_paths->pdata[0]
      && stat (spec->program, &info) == 0)
    count_file (amounts, spec->program, (guint64)info.st_size);
  g_tree_foreach (amounts, add_input, inputs);
  return inputs;
}

static char **
list_files (const InfInputScan *scan)
{
  g_autoptr (GList) paths
      = g_list_sort_with_data (g_hash_table_get_keys (scan->sources), compare_paths, NULL);
  char **files = g_new0 (char *, MAX_LISTED + 1), **next = files;

  for (GList *path = paths; path && next < files + MAX_LISTED; path = path->next)
    *next++ = g_strdup (path->data);
  return files;
}

static char **
list_unsent (const InfJobSpec *spec, const InfFileChoice *choice)
{
  g_autoptr (GStrvBuilder) names = g_strv_builder_new ();

  for (guint i = 0; i < MIN (choice->unsent->len, MAX_LISTED); i++)
    {
      const char *path = choice->unsent->pdata[i];
      const char *below = inf_path_get_below (path, inf_job_spec_get_working_dir (spec));
      g_autofree char *name = g_utf8_make_valid (below ?: path, -1);

      g_strv_builder_add (names, name);
    }
  return g_strv_builder_end (names);
}

/* The folder of --chdir may still come with an approval, or from an earlier job. */
static gboolean
check_script_dir (const InfJobSpec *spec, const InfFileChoice *choice, GError **error)
{
  if (inf_held_spec_reads_later (spec))
    return TRUE;
  for (guint i = 0; i < choice->offers->len; i++)
    {
      const InfOfferView *offer = choice->offers->pdata[i];

      if (!offer->is_approved)
        return TRUE;
    }
  return inf_script_dir_check (spec, choice->scan->files, error);
}

/**
 * inf_view_describe_preview:
 * @copy: reports the progress of hashing, and can cancel it
 * @error: from inf_file_choice_make(), inf_script_dir_check() or inf_job_needs_check()
 *
 * Blocks, and may be called from any thread.
 *
 * Returns: (transfer full) (nullable): the preview, without its plan
 */
InfPreviewView *
inf_view_describe_preview (const InfJobSpec *spec, InfJobFindings *findings,
                           const InfJobContext *context, InfCopy *copy, GError **error)
{
  g_autoptr (InfFileChoice) choice
      = inf_file_choice_make (spec, findings, NULL, context, NULL, copy, error);

  if (!choice || !inf_job_needs_check (spec, choice->software, error)
      || !check_script_dir (spec, choice, error))
    return NULL;
  inf_look_ahead_complete_offers (choice, spec, findings, context, copy);
  inf_file_choice_measure_offers (choice->offers, spec, findings);

  InfSoftware *software = choice->software;
  const InfInputScan *scan = choice->scan;
  g_autoptr (GPtrArray) parts = list_parts (software), inputs = list_inputs (spec, findings, scan);
  g_auto (GStrv) variables = list_variables (spec, software), unsent = list_unsent (spec, choice);
  g_auto (GStrv) files = list_files (scan), skipped = inf_input_scan_dup_skipped (scan, MAX_LISTED);
  g_autoptr (GPtrArray) lists = software ? inf_notice_list_views_new (software->notices) : NULL;
  const InfPreviewView view = { .parts = parts,
                                .variables = variables,
                                .withheld = (char *[]){ NULL },
                                .unsent_variables = findings->unsent_variables,
                                .inputs = inputs,
                                .files = files,
                                .skipped = skipped,
                                .unsent = unsent,
                                .notice_lists = lists,
                                .offers = choice->offers,
                                .approval_file = choice->approval_file,
                                .uses_mpi = software && software->uses_mpi };
  InfPreviewView *preview = inf_record_copy (&inf_preview_view_type, &view);

  preview->has_software = software
                          && inf_record_update (&inf_software_view_type, &preview->software,
                                                inf_software_summarize (software), NULL);
  return preview;
}
