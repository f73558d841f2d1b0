#include "grid/submit/inputs/inf-file-gate.h"

#include "common/inf-display.h"
#include "common/inf-error.h"
#include "common/inf-hint.h"
#include "common/inf-sanitize.h"
#include "grid/detect/inf-place-set.h"
#include "grid/detect/inf-software-finder.h"
#include "libinfinity/spec/inf-array-tasks.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-tools.h"

#include <string.h>
#include <sys/stat.h>

/* Checks the finished lists of a job's files, before any of them is stored or served. Each file is
 * system software, or lies in one of the job's places and passes the filter.
 *
 * The gate reads the saved answers itself, and believes nothing that a scanner has chosen. So a
 * fault in a scanner stops a job, and discloses nothing. Folders and links have no content, and are
 * not checked. */

/* What a system without a package database generates for the C library and for TLS. */
#define SYSTEM_SETTINGS "^/etc/(ld\\.so\\.cache$|localtime$|profile\\.d/|ssl/certs/|pki/)"

typedef struct
{
  const InfJobSpec *spec;
  InfSoftwareFinder *finder;
  InfJobFindings *findings;
  InfInputNames *names;
  InfPlaceSet *places;
  GHashTable *matches;   /* the real paths that the user's pattern matches */
  GHashTable *indexed;   /* those of them and their stems, to which an index adds a suffix */
  GHashTable *real_dirs; /* a folder of inputs → its real path */
} Gate;

static void
gate_clear (Gate *self)
{
  inf_place_set_free (self->places);
  inf_input_names_free (self->names);
  inf_record_unref (self->findings);
  g_hash_table_unref (self->matches);
  g_hash_table_unref (self->indexed);
  g_hash_table_unref (self->real_dirs);
}

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (Gate, gate_clear)

/* Copies the answers that apply to the job @spec, for inf_place_set_new(). */
void
inf_file_gate_put_answers (InfJobFindings *findings, const InfJobSpec *spec,
                           const InfApprovals *approvals)
{
  char *none[] = { NULL };
  /* The inputs of a job file have no other way to become places. */
  gboolean gets_data = inf_job_spec_may_ask (spec) || spec->job_file;

  inf_set_strv (&findings->approved_inputs, g_strdupv (gets_data ? approvals->inputs : none));
  inf_set_strv (&findings->chosen_software, g_strdupv (approvals->software));
  inf_set_strv (&findings->installations, g_strdupv (approvals->installations));
  inf_set_strv (&findings->sent_private, g_strdupv (approvals->sent));
  inf_set_strv (&findings->left_out, g_strdupv (approvals->left_out));
}

/* Returns: (transfer full): @path without symbolic links in its folders */
static char *
resolve_folders (Gate *self, const char *path)
{
  g_autofree char *dir = g_path_get_dirname (path);
  char *real_dir = g_hash_table_lookup (self->real_dirs, dir);

  if (!real_dir)
    {
      real_dir = inf_path_resolve (dir);
      g_hash_table_insert (self->real_dirs, g_steal_pointer (&dir), real_dir);
    }
  return g_build_filename (real_dir, strrchr (path, '/') + 1, NULL);
}

static void
add_matches (Gate *self, const GPtrArray *values)
{
  const InfJobSpec *spec = self->spec;

  if (!spec->each || !values || !inf_job_spec_is_own_path (spec, spec->each))
    return;
  for (guint i = 0; i < values->len; i++)
    {
      g_autofree char *path
          = g_canonicalize_filename (values->pdata[i], inf_job_spec_get_working_dir (spec));

      if (!inf_input_names_is_direct (self->names, path))
        continue;
      char *real = inf_path_resolve (path);
      g_hash_table_add (self->indexed, inf_array_expand ("{.}", real, 0));
      g_hash_table_add (self->indexed, g_strdup (real));
      g_hash_table_add (self->matches, real);
    }
}

static void
gate_init (Gate *self, const InfJobSpec *spec, const InfJobFindings *findings,
           const InfJobContext *context)
{
  g_autoptr (InfApprovals) approvals
      = inf_approvals_load (context->state_dir, inf_job_spec_get_answers_owner (spec));

  self->spec = spec;
  self->finder = context->software_finder;
  self->findings = inf_job_findings_copy (findings);
  inf_file_gate_put_answers (self->findings, spec, approvals);
  self->names = inf_input_names_new (spec, self->findings, NULL);
  self->places = inf_place_set_new (spec, self->findings, self->names);
  self->matches = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  self->indexed = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  self->real_dirs = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, g_free);
}

static gboolean
is_index_of_match (const Gate *self, const char *real)
{
  const char *dot = strrchr (real, '.');
  g_autofree char *stem = dot ? g_strndup (real, (gsize)(dot - real)) : NULL;

  return stem && inf_tools_match (INF_TOOL_INDEX_SUFFIXES, dot + 1)
         && g_hash_table_contains (self->indexed, stem);
}

/* The user has written the pattern but not seen its matches, so they must not be private. */
static gboolean
is_in_match (Gate *self, const char *real, mode_t mode)
{
  InfPlaceFilter *filter = inf_place_set_get_filter (self->places);
  g_autofree char *top = g_strdup (real);

  if (g_hash_table_contains (self->matches, real) || is_index_of_match (self, real))
    return inf_place_filter_check_private (filter, real, mode) == INF_VERDICT_SENT;
  while (*top && !g_hash_table_contains (self->matches, top))
    *strrchr (top, '/') = '\0';

  struct stat info;
  return *top && stat (top, &info) == 0
         && inf_place_filter_check_private (filter, top, info.st_mode) == INF_VERDICT_SENT
         && inf_place_filter_check (filter, top, INF_PLACE_KIND_DATA, real, mode, NULL)
                == INF_VERDICT_SENT;
}

static gboolean
refuse (const char *real, GError **error)
{
  g_autofree char *abbreviated = inf_display_path (real);
  g_autofree char *shown = inf_sanitize_path (abbreviated);

  return inf_error_set (error, INF_ERROR_DENIED,
                        "the job would get '%s', which is private or outside its places", shown);
}

/* @mode: that of the listed file, which counts if the local one is gone */
static gboolean
check_file (Gate *self, const char *path, mode_t mode, GError **error)
{
  g_autofree char *real = resolve_folders (self, path);
  struct stat info = { .st_mode = S_IFREG | (mode & 0777) };

  if (lstat (real, &info) == 0 && S_ISLNK (info.st_mode))
    {
      inf_set_string (&real, inf_path_resolve (real));
      stat (real, &info);
    }
  if (inf_place_set_check (self->places, INF_PLACE_KINDS_SENT, real, info.st_mode, NULL)
          == INF_VERDICT_SENT
      || inf_place_set_check_usr (self->places, real, info.st_mode, NULL) == INF_VERDICT_SENT
      || is_in_match (self, real, info.st_mode))
    return TRUE;
  return refuse (real, error);
}

static gboolean
is_system_software (Gate *self, const InfTreeEntry *entry, InfOrigin origin)
{
  const char *path = entry->path;
  gboolean is_from_package = origin == INF_ORIGIN_PACKAGE || origin == INF_ORIGIN_GENERATED;

  if (inf_place_set_is_public (self->places, path, S_IFREG | entry->mode))
    {
      if (inf_path_is_in_system (path) || inf_path_is_within (path, "/usr"))
        return TRUE;
      if (is_from_package
          && (inf_path_is_within (path, "/etc") || inf_path_is_within (path, "/var")))
        return TRUE;
      if (g_regex_match_simple (SYSTEM_SETTINGS, path, G_REGEX_RAW, 0))
        return TRUE;
    }

  g_autofree char *package
      = is_from_package ? inf_software_finder_dup_owner (self->finder, path) : NULL;
  return package != NULL;
}

static gboolean
check_software (Gate *self, const InfSoftware *software, GError **error)
{
  const InfTree *entries = software->manifest->entries;

  /* An image's files are not this machine's. */
  if (software->content_dir)
    return TRUE;
  for (guint i = 0; i < software->parts->len; i++)
    {
      const InfSoftwarePart *part = software->parts->pdata[i];

      if (part->kind == INF_SOFTWARE_PART_VENV || part->kind == INF_SOFTWARE_PART_CONDA)
        inf_place_set_add_project_environment (self->places, part->name);
    }
  for (guint i = 0; i < entries->len; i++)
    {
      const InfTreeEntry *entry = inf_tree_get (entries, i);

      if (entry->kind != INF_ENTRY_FILE
          || is_system_software (self, entry, inf_software_get_origin (software, i)))
        continue;
      if (!check_file (self, entry->path, entry->mode, error))
        return FALSE;
    }
  return TRUE;
}

/**
 * inf_file_gate_check:
 * @inputs: (nullable) (element-type filename): the local paths of the regular files of the job's
 *   folder, with its programs. %NULL checks only the software
 * @task_values: (nullable): from inf_array_list_values()
 * @software: (nullable)
 * @error: #INF_ERROR_DENIED, with the first file that the job may not get
 *
 * Blocks, and is thread-safe.
 */
gboolean
inf_file_gate_check (const InfJobSpec *spec, const InfJobFindings *findings,
                     const InfJobContext *context, const GPtrArray *inputs,
                     const GPtrArray *task_values, const InfSoftware *software, GError **error)
{
  const char *const read_files[] = { spec->image, inf_job_spec_get_list_file (spec) };
  g_auto (Gate) self;

  gate_init (&self, spec, findings, context);
  add_matches (&self, task_values);
  if (software && !check_software (&self, software, error))
    return FALSE;
  for (guint i = 0; inputs && i < inputs->len; i++)
    if (!check_file (&self, inputs->pdata[i], 0644, error))
      return FALSE;
  /* The hosts get what is in these. */
  for (guint i = 0; inputs && i < G_N_ELEMENTS (read_files); i++)
    if (read_files[i] && !check_file (&self, read_files[i], 0644, error))
      return FALSE;
  return TRUE;
}

/**
 * inf_file_gate_check_snapshot:
 * @snapshot: with its software loaded
 * @error: #INF_ERROR_NEEDS_APPROVAL
 *
 * Checks a stored job whose files have not passed the gate. Blocks, and is thread-safe.
 */
gboolean
inf_file_gate_check_snapshot (const InfJobSpec *spec, const InfJobFindings *findings,
                              const InfJobContext *context, const InfJobSnapshot *snapshot,
                              GError **error)
{
  /* Outputs that have carried over are not the user's files. */
  g_autoptr (InfFileList) files = snapshot->project_files
                                      ? inf_file_list_decode (snapshot->project_files, error)
                                      : inf_file_list_ref (snapshot->files);
  g_autoptr (GPtrArray) inputs = g_ptr_array_new_with_free_func (g_free);
  g_autoptr (GPtrArray) values = spec->each ? inf_array_list_values (spec, NULL) : NULL;
  g_autoptr (GError) refusal = NULL;

  if (!files)
    return FALSE;
  /* Without a working directory, the user has named or uploaded each input. */
  for (guint i = 0; spec->working_dir && i < files->files->len; i++)
    {
      const InfTreeEntry *file = inf_tree_get (files->files, i);
      g_autofree char *place
          = inf_job_path_to_absolute (inf_job_spec_get_project_dir (spec), file->path);

      if (file->kind == INF_ENTRY_FILE && !strstr (place, "/.git/"))
        g_ptr_array_add (inputs,
                         inf_job_spec_find_local_path (spec, findings, place) ?: g_strdup (place));
    }

  if (inf_file_gate_check (spec, findings, context, inputs, values, snapshot->software, &refusal))
    return TRUE;
  /* A retry reads only a working directory again. */
  return inf_error_set (error, INF_ERROR_NEEDS_APPROVAL, "%s; %s to be asked about its files",
                        refusal->message, spec->working_dir ? "retry the job" : "submit it again");
}
