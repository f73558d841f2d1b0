#include "grid/submit/stage/inf-software-repair.h"

#include "common/inf-dir.h"
#include "common/inf-error.h"
#include "grid/cache/inf-cached-inputs.h"
#include "grid/detect/inf-learned-software.h"
#include "grid/detect/inf-prefix.h"
#include "grid/detect/inf-script-scan.h"
#include "grid/submit/inputs/inf-file-gate.h"
#include "grid/submit/inputs/inf-job-snapshot.h"
#include "grid/submit/inputs/inf-job-software.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-workflow-files.h"

#include <string.h>

/* Limits what a lying host can make this node upload in one retry. */
#define MAX_ADDED_BYTES ((guint64)1000 * 1000 * 1000)
#define MAX_LISTED_FILES 20

typedef struct
{
  InfJobContext *context;
  const InfJobSpec *spec;
  const InfJobFindings *findings;
  GBytes *snapshot;
  char **missing; /* what the job's output reports */
  char **missed;  /* what it looked for, if that counts */
  char **added_earlier;
  gboolean is_upgrade;
  InfCauseCode no_retry;
  InfCopy *copy;
} Query;

/* Software that this node has and the job lacked. */
typedef struct
{
  const char *item;
  InfMissing missing;
  char *path;
  char *package; /* NULL if no package owns the path */
} Found;

static void
query_free (gpointer data)
{
  Query *query = data;

  inf_job_context_unref (query->context);
  inf_job_spec_unref (query->spec);
  inf_job_findings_unref (query->findings);
  g_bytes_unref (query->snapshot);
  g_strfreev (query->missing);
  g_strfreev (query->missed);
  g_strfreev (query->added_earlier);
  inf_copy_unref (query->copy);
  g_free (query);
}

static void
found_clear (gpointer data)
{
  Found *found = data;

  g_free (found->path);
  g_free (found->package);
}

void
inf_software_repair_free (InfSoftwareRepair *repair)
{
  if (!repair)
    return;
  g_clear_pointer (&repair->snapshot, g_bytes_unref);
  g_clear_pointer (&repair->pins, inf_store_pins_free);
  g_strfreev (repair->added);
  g_free (repair->description);
  g_free (repair->changes);
  inf_record_unref (repair->cause);
  g_free (repair->unsent_path);
  g_free (repair);
}

static void
set_cause (InfSoftwareRepair *repair, const InfCause *cause)
{
  inf_record_unref (repair->cause);
  repair->cause = inf_cause_copy (cause);
}

/* @program: a host's claim, so the cause names only an environment that the user has installed */
static void
report_environment (const Query *query, const InfManifest *sent, const char *program,
                    InfSoftwareRepair *repair)
{
  g_autofree char *path
      = g_canonicalize_filename (program, inf_job_spec_get_working_dir (query->spec));
  g_autofree char *prefix = inf_prefix_dup_environment (path);

  if (!prefix || inf_manifest_resolve (sent, path) || !g_utf8_validate (prefix, -1, NULL))
    return;
  repair->is_installed = TRUE;
  set_cause (repair, &(InfCause){ INF_CAUSE_ENVIRONMENT_NOT_SENT, .directory = prefix });
  inf_set_string (&repair->unsent_path, g_steal_pointer (&prefix));
}

/* Returns the code for software that this node cannot find. */
static InfCauseCode
explain_not_located (const Query *query, const InfManifest *sent)
{
  g_autofree char *startup_file = g_strconcat (query->spec->home_dir ?: "", "/.bashrc", NULL);

  if (inf_dir_has_marker (inf_job_spec_get_project_dir (query->spec), "poetry.lock"))
    return INF_CAUSE_SOFTWARE_NEEDS_POETRY;
  if (inf_tree_lookup (sent->entries, startup_file))
    return INF_CAUSE_SOFTWARE_NEEDS_BASHRC;
  return INF_CAUSE_SOFTWARE_NOT_LOCATED;
}

/* Appends to @list what this node has and did not send. Sets a cause for the rest. */
static gboolean
search (const Query *query, char **items, const InfManifest *sent, GArray *list,
        InfSoftwareRepair *repair, GError **error)
{
  g_autoptr (InfPackageDb) package_db
      = inf_software_finder_ref_package_db (query->context->software_finder);

  for (char **item = items; *item; item++)
    {
      g_autofree char *path = NULL;
      InfMissing missing;

      if (!inf_missing_from_text (*item, &missing) || missing.kind == INF_MISSING_COPY
          || (query->spec->is_workflow && inf_program_is_from_slurm (missing.name)))
        continue;
      if (missing.kind == INF_MISSING_PATH)
        {
          report_environment (query, sent, missing.name, repair);
          continue;
        }
      g_autoptr (GPtrArray) paths = inf_script_scan_missing (
          query->spec, query->findings, package_db, NULL, &missing, &path, query->copy, error);
      if (!paths)
        return FALSE;

      if (path && !inf_manifest_resolve (sent, path)
          && !inf_job_spec_sends_path (query->spec, query->findings, path))
        {
          char *package = inf_software_finder_dup_owner (query->context->software_finder, path);
          Found found = { *item, missing, g_steal_pointer (&path), package };

          g_array_append_val (list, found);
          continue;
        }
      /* The last message is the most likely cause of the failure. A script can change its search
       * paths in ways that no scan sees, so the cause must not claim that something is absent. */
      g_clear_pointer (&repair->unsent_path, g_free);
      InfCause subject = inf_missing_to_cause (&missing);
      InfCauseCode code = path ? INF_CAUSE_SOFTWARE_INCOMPLETE : explain_not_located (query, sent);
      set_cause (repair, &(InfCause){ code, .first = &subject });
    }
  return TRUE;
}

/* @obstacle: why it is not added automatically */
static void
report_not_added (InfSoftwareRepair *repair, const Found *found, InfCauseCode obstacle)
{
  InfCause subject = inf_missing_to_cause (&found->missing);
  char *path = g_filename_display_name (found->path);

  if (g_str_has_suffix (path, "/__init__.py"))
    *strrchr (path, '/') = '\0';
  inf_set_string (&repair->unsent_path, path);
  set_cause (repair, &(InfCause){ INF_CAUSE_SOFTWARE_NOT_ADDED, .first = &subject,
                                  .then = &(InfCause){ obstacle } });
}

/* Returns: (nullable): the version of the package @name in @software */
static const char *
find_version (const InfSoftware *software, const char *name)
{
  for (guint i = 0; i < software->parts->len; i++)
    {
      const InfSoftwarePart *part = software->parts->pdata[i];

      if (g_str_equal (part->name, name))
        return part->version;
    }
  return NULL;
}

static InfSoftware *
find_software (const Query *query, const InfSoftware *old, GArray *list, GError **error)
{
  g_autoptr (GStrvBuilder) builder = g_strv_builder_new ();

  g_strv_builder_addv (builder, (const char **)query->added_earlier);
  for (guint i = 0; i < list->len; i++)
    g_strv_builder_add (builder, g_array_index (list, Found, i).item);

  g_auto (GStrv) items = g_strv_builder_end (builder);
  g_autoptr (InfSoftware) found
      = inf_job_software_find (query->context->software_finder, query->spec, query->findings,
                               (const char *const *)items, query->copy, error);
  if (!found
      || !inf_software_finder_hash (query->context->software_finder, found, query->copy, error))
    return NULL;

  /* The saved programs may need packages that their current versions don't. */
  guint n_parts = found->parts->len;
  for (guint i = 0; i < old->parts->len; i++)
    {
      const InfSoftwarePart *part = old->parts->pdata[i];

      if (part->kind == INF_SOFTWARE_PART_PACKAGE && !find_version (found, part->name))
        inf_software_add_part (found, part->kind, part->name, part->version);
    }
  if (found->parts->len == n_parts)
    return g_steal_pointer (&found);
  return inf_software_finder_upgrade (query->context->software_finder, query->spec, query->findings,
                                      found, query->copy, error);
}

/* Sets the fields of @repair that say which entries of @list are in @manifest.
 *
 * Returns: whether there is one */
static gboolean
describe_added (InfSoftwareRepair *repair, GArray *list, const InfManifest *manifest)
{
  g_autoptr (GStrvBuilder) added = g_strv_builder_new ();
  GString *text = g_string_new (NULL);

  for (guint i = 0; i < list->len; i++)
    {
      const Found *found = &g_array_index (list, Found, i);
      g_autofree char *path = g_filename_display_name (found->path);
      g_autofree char *label = inf_missing_describe (&found->missing);

      if (!inf_manifest_resolve (manifest, found->path))
        continue;
      g_strv_builder_add (added, found->item);
      g_string_append_printf (text, "%s%s (%s)", text->len > 0 ? ", " : "", label,
                              found->package ? found->package : path);
    }
  repair->added = g_strv_builder_end (added);
  repair->description = g_string_free (text, FALSE);
  return *repair->added != NULL;
}

/* Returns: (transfer full): items such as "libc6 2.36-8 -> 2.36-9". If the packages have changed
 *   but their versions have not, the paths of the changed files */
static char **
list_changes (const InfSoftware *old, const InfSoftware *software)
{
  GPtrArray *changes = g_ptr_array_new_null_terminated (1, g_free, TRUE);

  for (guint i = 0; i < old->parts->len; i++)
    {
      const InfSoftwarePart *part = old->parts->pdata[i];
      const char *version = find_version (software, part->name) ?: "removed";
      g_autofree char *text = g_strdup_printf ("%s %s -> %s", part->name, part->version, version);

      if (part->kind == INF_SOFTWARE_PART_PACKAGE && !g_str_equal (version, part->version))
        g_ptr_array_add (changes, g_utf8_make_valid (text, -1));
    }
  guint max_items = changes->len > 0 ? 0 : MAX_LISTED_FILES;
  for (guint i = 0; i < old->manifest->entries->len && changes->len < max_items; i++)
    {
      const InfTreeEntry *before = inf_tree_get (old->manifest->entries, i);
      const InfTreeEntry *after = inf_tree_lookup (software->manifest->entries, before->path);

      if (before->kind == INF_ENTRY_FILE
          && (!after || !inf_object_id_equal (&before->object.id, &after->object.id)))
        g_ptr_array_add (changes, g_filename_display_name (before->path));
    }
  return (char **)g_ptr_array_free (changes, FALSE);
}

static gboolean
replace_software (const Query *query, InfJobSnapshot *snapshot, InfSoftware *software,
                  InfSoftwareRepair *repair, GError **error)
{
  g_auto (GStrv) changes = list_changes (snapshot->software, software);
  g_autoptr (GStrvBuilder) all = g_strv_builder_new ();

  if (!inf_file_gate_check (query->spec, query->findings, query->context, NULL, NULL, software,
                            error))
    return FALSE;
  /* The user has seen only the notices of the submission. */
  for (guint i = 0; repair->description && i < software->notices->len; i++)
    {
      const InfCause *notice = software->notices->pdata[i];
      g_autofree char *text = inf_cause_explain (notice, INF_CAUSE_STYLE_MESSAGE);

      if (!g_ptr_array_find_with_equal_func (snapshot->software->notices, notice,
                                             (GEqualFunc)inf_cause_equal, NULL))
        inf_set_string (&repair->description, g_strjoin ("; ", repair->description, text, NULL));
    }
  g_strv_builder_addv (all, (const char **)snapshot->software_changes);
  g_strv_builder_addv (all, (const char **)changes);
  inf_set_strv (&snapshot->software_changes, g_strv_builder_end (all));
  repair->changes = *changes ? g_strjoinv (", ", changes) : NULL;
  /* The old software stays pinned, in case the new snapshot does not reach the disk. */
  repair->pins = inf_store_pins_new (query->context->store);
  inf_job_snapshot_pin (snapshot, repair->pins);
  if (!inf_job_snapshot_set_software (snapshot, software, query->context, repair->pins, query->copy,
                                      error))
    return FALSE;
  repair->snapshot = inf_job_snapshot_encode (snapshot);
  return TRUE;
}

static gboolean
upgrade_software (const Query *query, InfJobSnapshot *snapshot, InfSoftwareRepair *repair,
                  GError **error)
{
  if (query->no_retry)
    {
      set_cause (repair, &(InfCause){ INF_CAUSE_UPGRADE_FAILED,
                                      .because = &(InfCause){ query->no_retry } });
      return TRUE;
    }
  g_autoptr (InfSoftware) software
      = inf_software_finder_upgrade (query->context->software_finder, query->spec, query->findings,
                                     snapshot->software, query->copy, error);
  return software && replace_software (query, snapshot, software, repair, error);
}

/* Makes hosts copy the inputs for a retry, or else for the program's later jobs. */
static gboolean
require_copy (const Query *query, InfJobSnapshot *snapshot, InfSoftwareRepair *repair,
              GError **error)
{
  static const char *const items[] = { INF_MISSING_COPY_ITEM, NULL };

  repair->is_installed = TRUE;
  if (query->no_retry)
    {
      set_cause (repair,
                 &(InfCause){ INF_CAUSE_INPUTS_MOUNTED, .then = &(InfCause){ query->no_retry } });
      return inf_learned_software_add (
          inf_software_finder_get_cache_dir (query->context->software_finder), query->spec,
          query->findings, items, error);
    }
  snapshot->needs_copy = TRUE;
  repair->snapshot = inf_job_snapshot_encode (snapshot);
  repair->pins = inf_store_pins_new (query->context->store);
  inf_job_snapshot_pin (snapshot, repair->pins);
  repair->added = g_strdupv ((char **)items);
  repair->description = inf_missing_describe (&(InfMissing){ INF_MISSING_COPY });
  return TRUE;
}

/* Adds @list, which is not empty, or else sets a cause. */
static gboolean
add_found (const Query *query, InfJobSnapshot *snapshot, GArray *list, InfSoftwareRepair *repair,
           GError **error)
{
  const Found *last = &g_array_index (list, Found, list->len - 1);

  repair->is_installed = TRUE;
  if (query->no_retry)
    {
      report_not_added (repair, last, query->no_retry);
      return TRUE;
    }

  g_autoptr (InfSoftware) software = find_software (query, snapshot->software, list, error);
  if (!software || !inf_software_restore_user_files (software, snapshot->software, error))
    return FALSE;
  if (!describe_added (repair, list, software->manifest))
    report_not_added (repair, last, INF_CAUSE_ONLY_PACKAGES_ADDED);
  else if (software->manifest->content_bytes
           > snapshot->software->manifest->content_bytes + MAX_ADDED_BYTES)
    report_not_added (repair, last, INF_CAUSE_TOO_MUCH_TO_ADD);
  else
    return replace_software (query, snapshot, software, repair, error);
  return TRUE;
}

/* Tries what the job looked for. It may not have needed any of that, so the cause of its failure
 * does not mention it. */
static gboolean
add_missed (const Query *query, InfJobSnapshot *snapshot, GArray *list, InfSoftwareRepair *repair,
            GError **error)
{
  g_autoptr (InfCause) cause = g_steal_pointer (&repair->cause);
  g_autofree char *unsent_path = g_steal_pointer (&repair->unsent_path);
  gboolean is_installed = repair->is_installed;

  if (!search (query, query->missed, snapshot->software->manifest, list, repair, error))
    return FALSE;
  if (list->len > 0 && !add_found (query, snapshot, list, repair, error))
    return FALSE;
  set_cause (repair, cause);
  inf_set_string (&repair->unsent_path, g_steal_pointer (&unsent_path));
  repair->is_installed = is_installed;
  return TRUE;
}

static gboolean
repair_software (const Query *query, InfSoftwareRepair *repair, GError **error)
{
  InfStore *store = query->context->store;
  g_autoptr (InfJobSnapshot) snapshot = inf_job_snapshot_decode (query->snapshot, error);
  g_autoptr (GArray) list = g_array_new (FALSE, FALSE, sizeof (Found));

  g_array_set_clear_func (list, found_clear);
  if (!snapshot || !inf_job_snapshot_load_software (snapshot, store, error))
    return FALSE;
  if (snapshot->software && query->is_upgrade)
    return upgrade_software (query, snapshot, repair, error);
  if (g_strv_contains ((const char *const *)query->missing, INF_MISSING_COPY_ITEM)
      && !snapshot->needs_copy && inf_inputs_are_worth_mounting (snapshot->files->files))
    return require_copy (query, snapshot, repair, error);
  if (!snapshot->software)
    return TRUE;
  if (!search (query, query->missing, snapshot->software->manifest, list, repair, error))
    return FALSE;
  if (list->len > 0)
    return add_found (query, snapshot, list, repair, error);
  if (query->missed)
    return add_missed (query, snapshot, list, repair, error);
  return TRUE;
}

static void
repair_in_thread (GTask *task, gpointer source, gpointer task_data, GCancellable *cancellable)
{
  g_autoptr (InfSoftwareRepair) repair = g_new0 (InfSoftwareRepair, 1);
  const Query *query = task_data;
  g_autoptr (InfPackageDb) package_db
      = inf_software_finder_ref_package_db (query->context->software_finder);
  g_autoptr (GError) error = NULL;
  gboolean is_busy = query->is_upgrade && inf_package_db_is_busy (package_db);
  gboolean is_done = !is_busy && repair_software (query, repair, &error);

  /* During an installation, a search can find half of each version. */
  if (is_busy || (query->is_upgrade && inf_package_db_is_busy (package_db)))
    g_task_return_new_error (task, INF_ERROR, INF_ERROR_BUSY,
                             "waiting for a package installation to finish");
  else if (is_done)
    g_task_return_pointer (task, g_steal_pointer (&repair),
                           (GDestroyNotify)inf_software_repair_free);
  else
    g_task_return_error (task, g_steal_pointer (&error));
}

/**
 * inf_software_repair_async:
 * @no_retry: why nothing may be added, or %INF_CAUSE_NONE
 * @copy: counts the bytes that are hashed, and can cancel the search
 *
 * Searches this node for #InfRun.missing, then for #InfMisses.software, or for the job's
 * upgraded packages, in a thread. Does not change the job.
 */
void
inf_software_repair_async (InfRunDriver *driver, InfCauseCode no_retry, InfCopy *copy,
                           GAsyncReadyCallback callback, gpointer user_data)
{
  g_autoptr (GTask) task = g_task_new (NULL, NULL, callback, user_data);
  GError *error = NULL;
  InfJobContext *context = driver->context;
  InfRun *run = driver->run;
  GBytes *snapshot = inf_job_store_get_inputs (driver->job_store, run->id_text, &error);

  if (!snapshot)
    {
      g_task_return_error (task, error);
      return;
    }

  const Query query = {
    .context = inf_job_context_ref (context),
    .spec = inf_job_spec_ref (run->job->spec),
    .findings = inf_job_findings_ref (run->job->findings),
    .snapshot = snapshot,
    .missing = g_strdupv ((char **)run->missing),
    .missed = inf_run_may_lack_missed (run) ? g_strdupv (run->misses.software) : NULL,
    .added_earlier = g_strdupv ((char **)run->added),
    .is_upgrade = run->has_outdated_packages,
    .no_retry = no_retry,
    .copy = inf_copy_ref (copy),
  };
  g_task_set_task_data (task, g_memdup2 (&query, sizeof query), query_free);
  g_task_run_in_thread (task, repair_in_thread);
}

/**
 * inf_software_repair_finish:
 * @error: #INF_ERROR_BUSY while packages are being installed; an error from the job store,
 *   the object store or inf_software_finder_find()
 *
 * Returns: (transfer full) (nullable): the result
 */
InfSoftwareRepair *
inf_software_repair_finish (GAsyncResult *result, GError **error)
{
  return g_task_propagate_pointer (G_TASK (result), error);
}

typedef struct
{
  char *cache_dir;
  const InfJobSpec *spec;
  const InfJobFindings *findings;
  char **items;
} Learning;

static void
learning_free (gpointer data)
{
  Learning *learning = data;

  g_free (learning->cache_dir);
  inf_job_spec_unref (learning->spec);
  inf_job_findings_unref (learning->findings);
  g_strfreev (learning->items);
  g_free (learning);
}

static void
learn_in_thread (GTask *task, gpointer source, gpointer task_data, GCancellable *cancellable)
{
  const Learning *learning = task_data;
  g_autoptr (GError) error = NULL;

  if (!inf_learned_software_add (learning->cache_dir, learning->spec, learning->findings,
                                 (const char *const *)learning->items, &error))
    g_warning ("cannot save the list of a program's software: %s", error->message);
  g_task_return_boolean (task, TRUE);
}

/* Remembers the added software that helped: the program got past it, and no longer reports it. */
void
inf_software_repair_learn (InfJobContext *context, InfRun *run, const char *const *still_missing)
{
  g_autoptr (GStrvBuilder) builder = g_strv_builder_new ();

  for (char **item = run->added; *item; item++)
    if (!g_strv_contains (still_missing, *item))
      g_strv_builder_add (builder, *item);

  g_auto (GStrv) items = g_strv_builder_end (builder);
  if (!*items)
    return;
  g_autoptr (GTask) task = g_task_new (NULL, NULL, NULL, NULL);
  Learning learning = { g_strdup (inf_software_finder_get_cache_dir (context->software_finder)),
                        inf_job_spec_ref (run->job->spec),
                        inf_job_findings_ref (run->job->findings), g_steal_pointer (&items) };
  g_task_set_task_data (task, g_memdup2 (&learning, sizeof learning), learning_free);
  g_task_run_in_thread (task, learn_in_thread);
}
