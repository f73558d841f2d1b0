#include "grid/submit/stage/inf-file-choice.h"

#include "common/inf-dir.h"
#include "common/inf-error.h"
#include "grid/detect/inf-script-scan.h"
#include "grid/submit/stage/inf-approvals.h"
#include "grid/submit/stage/inf-input-filter.h"
#include "grid/submit/stage/inf-offer-rules.h"
#include "grid/submit/stage/inf-software-search.h"
#include "libinfinity/spec/inf-array-tasks.h"
#include "libinfinity/spec/inf-file-arguments.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-project-folder.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>

/* Chooses the user's files for a job, in this order:
 *
 *   1. the named paths that it certainly gets, so that detection can read them;
 *   2. its software, again if the scripts use further inputs;
 *   3. the other named paths, unless the software has them;
 *   4. the files in all those inputs, and the targets of their links.
 *
 * A path that needs approval and lacks it is only listed. Who wrote a name never matters, but a
 * path through a link that a job has returned does not count as naming its target. */

#define MAX_DETECTIONS 8
#define MAX_SCRIPTS 256
/* This many offers in one folder become an offer of the folder. */
#define MIN_MERGED_OFFERS 10
/* Nobody reads a longer question. */
#define MAX_OFFERS 100
#define MAX_NAMED_IN_ERROR 5
#define SEARCH_PATHS "^(|LD_LIBRARY_|MODULE|PYTHON)PATH="

typedef struct
{
  const InfJobSpec *spec;
  InfJobFindings *findings;
  InfInputNames *names;
  InfApprovals *approvals;
  InfProvenance *provenance; /* nullable */
  InfSoftware *software;     /* NULL before detection, or if the job has none */
  GPtrArray *real_inputs;    /* of the spec's own inputs */
  GPtrArray *chosen;         /* ends with NULL; findings->chosen_inputs borrows its items */
  GPtrArray *aliases;        /* the named paths that lead to inputs through links */
  GPtrArray *offers;
  GHashTable *offered; /* the set of their paths */
  guint n_scripts;
} Chooser;

static void
chooser_clear (Chooser *self)
{
  if (self->chosen)
    self->findings->chosen_inputs = g_strdupv ((char **)self->chosen->pdata);
  g_clear_pointer (&self->names, inf_input_names_free);
  g_clear_pointer (&self->approvals, inf_approvals_free);
  inf_record_unref (self->software);
  g_clear_pointer (&self->real_inputs, g_ptr_array_unref);
  g_clear_pointer (&self->chosen, g_ptr_array_unref);
  g_clear_pointer (&self->aliases, g_ptr_array_unref);
  g_clear_pointer (&self->offers, g_ptr_array_unref);
  g_clear_pointer (&self->offered, g_hash_table_unref);
}

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (Chooser, chooser_clear)

void
inf_file_choice_free (InfFileChoice *self)
{
  inf_record_unref (self->software);
  g_clear_pointer (&self->scan, inf_input_scan_free);
  g_ptr_array_unref (self->offers);
  g_free (self->approval_file);
  g_free (self);
}

static void
add_offer (Chooser *self, const char *path, InfOfferKind kind, const char *source,
           gboolean is_approved)
{
  g_autofree char *shown = g_utf8_make_valid (source ?: "", -1);
  const InfOfferView offer = { path, kind, shown, .is_approved = is_approved };

  if (g_hash_table_add (self->offered, g_strdup (path)))
    inf_record_list_add (self->offers, &inf_offer_view_type, &offer);
}

static void
choose (Chooser *self, const char *real)
{
  g_ptr_array_add (self->chosen, g_strdup (real));
  self->findings->chosen_inputs = (char **)self->chosen->pdata;
}

/* Returns: (nullable): the one of @roots that is @real, or that is sent with it */
static const char *
find_root (const Chooser *self, char **roots, const char *real)
{
  for (; *roots; roots++)
    if (inf_path_is_within (real, *roots) && !inf_input_filter_skips (*roots, self->names, real))
      return *roots;
  return NULL;
}

static gboolean
is_input (const Chooser *self, const char *real)
{
  return find_root (self, (char **)self->real_inputs->pdata, real)
         || find_root (self, (char **)self->chosen->pdata, real);
}

/* A script may name itself. The job always gets its program. */
static gboolean
is_program (const Chooser *self, const char *real)
{
  g_autofree char *program = realpath (self->spec->program, NULL);

  return g_strcmp0 (program, real) == 0;
}

/* A folder counts if the job gets any software from it, as with "PATH=~/tools/bin". */
static gboolean
is_software (const Chooser *self, const InfMention *mention, const char *real)
{
  const InfSoftware *software = self->software;

  if (!software || inf_path_is_within (inf_job_spec_get_working_dir (self->spec), real))
    return FALSE;
  /* An image's files are not this machine's. */
  if (self->spec->image)
    return FALSE;
  return inf_manifest_resolve (software->manifest, real)
         || inf_tree_lookup (software->manifest->entries, mention->path);
}

/* Returns: whether @real is, contains or lies in software that awaits approval */
static gboolean
may_become_software (const Chooser *self, const char *real)
{
  char **unapproved = self->software ? self->software->unapproved : NULL;

  if (inf_path_is_within (inf_job_spec_get_working_dir (self->spec), real))
    return FALSE;
  for (; unapproved && *unapproved; unapproved++)
    if (inf_path_is_within (real, *unapproved) || inf_path_is_within (*unapproved, real))
      return TRUE;
  return FALSE;
}

/* Scripts repeat the shell's search paths, with folders that the job doesn't need. */
static gboolean
is_in_search_path (char **env, const char *path)
{
  for (; env && *env; env++)
    {
      if (!g_regex_match_simple (SEARCH_PATHS, *env, G_REGEX_RAW, 0))
        continue;
      g_auto (GStrv) dirs = g_strsplit (strchr (*env, '=') + 1, ":", -1);
      if (g_strv_contains ((const char *const *)dirs, path))
        return TRUE;
    }
  return FALSE;
}

static gboolean
is_searched (const Chooser *self, const InfMention *mention)
{
  return mention->naming != INF_NAMED_BY_LINK
         && (is_in_search_path (self->spec->software_env, mention->path)
             || is_in_search_path (self->spec->tool_env, mention->path));
}

/* Returns: (nullable): the approved path that covers @real. It is listed among the offers */
static const char *
find_approval (Chooser *self, const InfMention *mention, const char *real)
{
  const char *approved = find_root (self, self->approvals->inputs, real);

  if (approved)
    add_offer (self, approved,
               mention->naming == INF_NAMED_BY_LINK ? INF_OFFER_LINKED : INF_OFFER_NAMED,
               mention->source, TRUE);
  return approved;
}

static void
offer (Chooser *self, const InfMention *mention, const char *real)
{
  if (mention->naming == INF_NAMED_BY_LINK)
    add_offer (self, real, INF_OFFER_LINKED, mention->source, FALSE);
  else if (!may_become_software (self, real))
    add_offer (self, real, INF_OFFER_NAMED, mention->source, FALSE);
}

/* Chooses or offers @real, which is not among the inputs.
 *
 * @is_final: whether the software is known. Before that, a path may yet turn out to be part of it
 * Returns: whether the job gets it */
static gboolean
decide (Chooser *self, const InfMention *mention, const char *real, gboolean is_final)
{
  const InfJobSpec *spec = self->spec;

  if (is_searched (self, mention)
      || !inf_mention_may_be_offered (mention, real, spec, self->findings))
    return FALSE;
  gboolean is_nearby = inf_path_is_within (real, inf_job_spec_get_working_dir (spec));
  if (inf_mention_is_sent_unasked (mention, real, spec, self->names))
    {
      if (is_final || is_nearby)
        choose (self, real);
      return is_final || is_nearby;
    }
  if (!inf_job_spec_may_ask (spec))
    return FALSE;

  const char *approved = find_approval (self, mention, real);
  if (approved)
    choose (self, self->chosen->len < INF_JOB_SPEC_MAX_INPUTS ? real : approved);
  else if (is_final)
    offer (self, mention, real);
  return approved != NULL;
}

static void
consider (Chooser *self, const InfMention *mention, gboolean is_final)
{
  g_autofree char *real = realpath (mention->path, NULL);

  /* The scan adds an array's matches. */
  if (!real
      || (self->spec->each && mention->naming == INF_NAMED_IN_LIST
          && inf_input_names_lookup (self->names, mention->path) == INF_NAMED_AS_ARGUMENT))
    return;
  if (!is_input (self, real))
    {
      if (is_program (self, real) || is_software (self, mention, real)
          || !decide (self, mention, real, is_final))
        return;
    }
  if (!g_str_equal (real, mention->path))
    g_ptr_array_add (self->aliases, g_strdup (mention->path));
  if (g_regex_match_simple (INF_SCRIPT_NAME, real, G_REGEX_RAW, 0)
      && self->n_scripts++ < MAX_SCRIPTS)
    inf_input_names_add_script (self->names, real);
}

/* Returns: whether that has added an input */
static gboolean
consider_mentions (Chooser *self, gboolean is_final)
{
  const GPtrArray *mentions = inf_input_names_get_mentions (self->names);
  guint n_before = self->chosen->len;

  self->n_scripts = 0;
  g_ptr_array_set_size (self->aliases, 0);
  for (guint i = 0; i < mentions->len; i++)
    consider (self, mentions->pdata[i], is_final);
  return self->chosen->len > n_before;
}

/* The scanners know the variables and the imports of scripts, which their text does not show. */
static void
mention_findings (Chooser *self)
{
  const InfSoftware *software = self->software;
  g_autofree char *script = inf_script_find (self->spec, self->findings, 0);

  for (char **path = software->named_files; path && *path; path++)
    inf_input_names_mention (self->names, *path, INF_NAMED_IN_SCRIPT, script);
  for (char **path = software->unapproved; path && *path; path++)
    if (find_root (self, self->approvals->inputs, *path))
      inf_input_names_mention (self->names, *path, INF_NAMED_IN_SCRIPT, script);
}

static gboolean
find_software (Chooser *self, InfSoftwareFinder *finder, const char *const *added, InfCopy *copy,
               GError **error)
{
  for (guint i = 0; i < MAX_DETECTIONS; i++)
    {
      inf_record_unref (self->software);
      self->software
          = inf_job_software_find (finder, self->spec, self->findings, added, copy, error);
      if (!self->software)
        return FALSE;
      mention_findings (self);
      if (!consider_mentions (self, FALSE))
        break;
    }
  return TRUE;
}

/* See #InfLinkFunc. */
static gboolean
decide_link (const char *link, const char *real, InfLinkUse use, gpointer user_data)
{
  Chooser *self = user_data;
  const InfMention mention = { (char *)real, INF_NAMED_BY_LINK, (char *)link };

  if (use == INF_LINK_COPIED && inf_input_names_is_direct (self->names, link))
    return TRUE;
  if (is_input (self, real) || is_program (self, real) || is_software (self, &mention, real))
    return TRUE;
  if (use == INF_LINK_KEPT)
    return decide (self, &mention, real, TRUE);
  if (!inf_job_spec_may_ask (self->spec)
      || !inf_mention_may_be_offered (&mention, real, self->spec, self->findings))
    return FALSE;
  if (find_approval (self, &mention, real))
    return TRUE;
  offer (self, &mention, real);
  return FALSE;
}

static void
offer_project (Chooser *self)
{
  const InfJobSpec *spec = self->spec;
  const char *project = inf_job_spec_get_project_dir (spec);
  gboolean is_approved = g_strv_contains ((const char *const *)self->approvals->inputs, project);
  gboolean needs_approval = is_approved || spec->project_dir;

  if (!spec->is_project_implied)
    return;
  if (!needs_approval && !self->approvals->was_sent)
    {
      guint n_files;
      guint64 size_bytes;

      inf_input_scan_measure (spec, self->findings, project, &n_files, &size_bytes);
      needs_approval = inf_project_folder_is_large (n_files, size_bytes);
    }
  if (needs_approval)
    add_offer (self, project,
               inf_dir_has_entry (project, ".git") ? INF_OFFER_REPOSITORY : INF_OFFER_PROJECT, NULL,
               is_approved);
}

static gboolean
is_offered_above (const Chooser *self, const char *path)
{
  g_autofree char *parent = g_path_get_dirname (path);

  while (!g_str_equal (parent, "/"))
    {
      if (g_hash_table_contains (self->offered, parent)
          && !inf_input_filter_skips (parent, self->names, path))
        return TRUE;
      inf_set_string (&parent, g_path_get_dirname (parent));
    }
  return FALSE;
}

/* Offers a folder instead of many of its files. */
static void
merge_offers (Chooser *self)
{
  g_autoptr (GHashTable) counts = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);

  for (guint i = 0; i < self->offers->len; i++)
    {
      const InfOfferView *offer = self->offers->pdata[i];
      g_autofree char *parent = g_path_get_dirname (offer->path);
      guint count = GPOINTER_TO_UINT (g_hash_table_lookup (counts, parent)) + 1;
      const InfMention mention = { parent, INF_NAMED_BY_LINK };

      if (offer->is_approved)
        continue;
      g_hash_table_insert (counts, g_strdup (parent), GUINT_TO_POINTER (count));
      if (count == MIN_MERGED_OFFERS && !is_input (self, parent)
          && inf_mention_may_be_offered (&mention, parent, self->spec, self->findings))
        add_offer (self, parent, offer->kind, offer->source, FALSE);
    }
  for (guint i = self->offers->len; i-- > 0;)
    {
      const InfOfferView *offer = self->offers->pdata[i];
      gboolean is_project = offer->kind == INF_OFFER_REPOSITORY || offer->kind == INF_OFFER_PROJECT;

      if (!offer->is_approved && !is_project && is_offered_above (self, offer->path))
        g_ptr_array_remove_index (self->offers, i);
    }
}

static gboolean
offer_software (Chooser *self, GError **error)
{
  if (!self->software || !inf_job_spec_may_ask (self->spec))
    return TRUE;
  for (char **path = self->software->unapproved; path && *path; path++)
    {
      g_autofree char *shown = g_filename_display_name (*path);

      if (!inf_job_folder_can_hold (*path))
        return inf_error_set (error, INF_ERROR_INVALID,
                              "cannot send the software in '%s': its name is not printable UTF-8",
                              shown);
      if (!is_offered_above (self, *path))
        add_offer (self, *path, INF_OFFER_SOFTWARE, NULL, FALSE);
    }
  for (char **path = self->approvals->software; *path; path++)
    add_offer (self, *path, INF_OFFER_SOFTWARE, NULL, TRUE);
  return TRUE;
}

static guint
count_unapproved (const GPtrArray *offers)
{
  guint n = 0;

  for (guint i = 0; i < offers->len; i++)
    n += !((const InfOfferView *)offers->pdata[i])->is_approved;
  return n;
}

/* Outputs would otherwise go to the wrong folder, and that folder's files to the hosts. */
static gboolean
check_project (const InfJobSpec *spec, InfJobFindings *findings, GError **error)
{
  const char *project = inf_job_spec_get_project_dir (spec);
  g_autofree char *id = spec->working_dir ? inf_dir_identify (AT_FDCWD, project) : NULL;

  if (findings->project_id && g_strcmp0 (id, findings->project_id) != 0)
    return inf_error_set (error, INF_ERROR_INVALID,
                          "its folder '%s' has been moved, removed or replaced; move it back, or "
                          "submit the job again",
                          project);
  inf_set_string (&findings->project_id, g_steal_pointer (&id));
  return TRUE;
}

/* Returns: whether @real is outside the folder of @link, or that folder would be sent without it */
static gboolean
leaves_its_folder (const Chooser *self, const char *link, const char *real)
{
  g_autofree char *folder = g_path_get_dirname (link);
  g_autofree char *real_folder = inf_path_resolve (folder);

  return !find_root (self, (char *[]){ real_folder, NULL }, real) && !inf_path_is_in_system (real);
}

/* Any relative link counts, because the job of another node may have returned it.
 *
 * Returns: whether @path or a parent of it is a relative link that leaves_its_folder() */
static gboolean
leaves_by_relative_link (const Chooser *self, const char *path)
{
  g_autofree char *link = g_strdup (path);

  while (!inf_input_names_leads_to_own_folder (self->names, link))
    {
      g_autofree char *target = g_file_read_link (link, NULL);
      g_autofree char *real = inf_path_resolve (link);

      if (target && !g_path_is_absolute (target) && leaves_its_folder (self, link, real))
        return TRUE;
      inf_set_string (&link, g_path_get_dirname (link));
    }
  return FALSE;
}

/* Returns: whether @path leads through a returned link, and leaves that link's folder. An unedited
 *   output file is no secret, so it does not count */
static gboolean
leaves_by_returned_link (const Chooser *self, const char *path)
{
  g_autofree char *link = inf_input_names_find_returned_link (self->names, path);
  g_autofree char *real = inf_path_resolve (path);

  if (!link || !leaves_its_folder (self, link, real))
    return FALSE;
  return g_file_test (real, G_FILE_TEST_IS_DIR)
         || !inf_provenance_is_delivered (self->provenance, real);
}

static gboolean
has_leaving_link (const Chooser *self, const char *path)
{
  return leaves_by_relative_link (self, path) || leaves_by_returned_link (self, path);
}

/* Returns: whether an input without such a link has @real */
static gboolean
is_direct_input (const Chooser *self, const char *real)
{
  for (guint i = 0; i < self->spec->inputs->len; i++)
    {
      const InfJobInput *input = self->spec->inputs->pdata[i];
      char *roots[] = { self->real_inputs->pdata[i], NULL };

      if (find_root (self, roots, real) && !has_leaving_link (self, input->path))
        return TRUE;
    }
  return FALSE;
}

static gboolean
refuse_link (const char *path, const char *real, const char *option, GError **error)
{
  g_autofree char *shown = g_filename_display_name (real);

  return inf_error_set (error, INF_ERROR_INVALID,
                        "'%s' links to '%s'; if you expect that, add that path with %s too", path,
                        shown, option);
}

/* A host can return a link through which @path leads to a private file, at once or after the user
 * has moved something. A missing path is reported when it is read. */
static gboolean
check_link (const Chooser *self, const char *path, const char *option, GError **error)
{
  g_autofree char *real = realpath (path, NULL);

  if (!real || !has_leaving_link (self, path) || is_direct_input (self, real)
      || g_strv_contains ((const char *const *)self->spec->with, real))
    return TRUE;
  return refuse_link (path, real, option, error);
}

/* Installed programs are often links to other folders, so only a private file is refused. */
static gboolean
check_program_link (const Chooser *self, const char *program, GError **error)
{
  struct stat info;

  if (!inf_job_spec_is_local_program (self->spec, program) || stat (program, &info) != 0)
    return TRUE;
  if (!inf_input_names_has_secret_mode (self->names, &info)
      || !leaves_by_returned_link (self, program))
    return TRUE;
  return check_link (self, program, "--input", error);
}

static gboolean
is_in_job_folders (const Chooser *self, const char *real)
{
  g_autofree char *project = inf_path_resolve (inf_job_spec_get_project_dir (self->spec));

  for (guint i = 0; i < self->real_inputs->len; i++)
    if (inf_path_is_within (real, self->real_inputs->pdata[i]))
      return TRUE;
  return inf_path_is_within (real, project);
}

/* Software is sent with its hidden and ignored files, so a link that stays in its folder matters
 * too. Among the inputs, it may also be from another node's job. */
static gboolean
check_software_link (const Chooser *self, char *path, GError **error)
{
  g_autofree char *real = inf_path_resolve (path);
  g_autofree char *parent = g_path_get_dirname (path);
  g_autofree char *real_parent = inf_path_resolve (parent);
  gboolean is_among_inputs
      = is_in_job_folders (self, real) && is_in_job_folders (self, real_parent);
  g_autofree char *returned = inf_input_names_find_returned_link (self->names, path);
  gboolean may_be_output
      = returned || (is_among_inputs && !inf_input_names_is_direct (self->names, path));

  if (!check_link (self, path, "--with", error))
    return FALSE;
  if (!may_be_output || !g_file_test (real, G_FILE_TEST_IS_DIR)
      || g_strv_contains ((const char *const *)self->spec->with, real))
    return TRUE;
  return refuse_link (path, real, "--with", error);
}

static gboolean
check_links (const Chooser *self, GError **error)
{
  for (guint i = 0; i < self->spec->inputs->len; i++)
    {
      const InfJobInput *input = self->spec->inputs->pdata[i];

      if (!check_link (self, input->path, "--input", error))
        return FALSE;
    }
  for (guint i = 0; i <= self->spec->commands->len; i++)
    if (!check_program_link (self, inf_job_spec_get_program (self->spec, i), error))
      return FALSE;
  for (char **path = self->spec->with; *path; path++)
    if (g_path_is_absolute (*path) && !check_software_link (self, *path, error))
      return FALSE;
  return TRUE;
}

static void
chooser_init (Chooser *self, const InfJobSpec *spec, InfJobFindings *findings,
              const InfJobContext *context, const GPtrArray *task_values)
{
  self->spec = spec;
  self->findings = findings;
  self->approvals = inf_approvals_load (context->state_dir, inf_job_spec_get_project_dir (spec));
  self->provenance = context->results ? inf_results_get_provenance (context->results) : NULL;
  self->real_inputs = g_ptr_array_new_null_terminated (1, g_free, TRUE);
  self->chosen = g_ptr_array_new_null_terminated (1, g_free, TRUE);
  self->aliases = g_ptr_array_new_with_free_func (g_free);
  self->offers = inf_record_list_new ();
  self->offered = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);

  for (guint i = 0; i < spec->inputs->len; i++)
    g_ptr_array_add (self->real_inputs,
                     inf_path_resolve (((InfJobInput *)spec->inputs->pdata[i])->path));
  g_strfreev (findings->chosen_inputs);
  findings->chosen_inputs = (char **)self->chosen->pdata;
  inf_set_strv (&findings->chosen_software, inf_job_spec_may_ask (spec)
                                                ? g_strdupv (self->approvals->software)
                                                : g_new0 (char *, 1));
  self->names = inf_input_names_new (spec, findings, self->provenance, task_values);
}

static gboolean
list_task_values (const InfJobSpec *spec, GPtrArray **ret_values, GError **error)
{
  if (!inf_job_spec_is_array (spec))
    return TRUE;
  *ret_values = inf_array_list_values (spec, error);
  return *ret_values != NULL;
}

static InfScanRequest
describe_scan (Chooser *self, GPtrArray *task_values)
{
  return (InfScanRequest){
    .spec = self->spec,
    .findings = self->findings,
    .manifest = self->software ? self->software->manifest : NULL,
    .names = self->names,
    .task_values = task_values,
    .aliases = self->aliases,
    .decide_link = decide_link,
    .user_data = self,
  };
}

/**
 * inf_file_choice_make:
 * @spec: a valid job description
 * @findings: receives its `project_id` and the chosen paths
 * @old_matches: (nullable): for a retry, the files that `each` matched at submission
 * @context: only its state directory and software finder are used
 * @added: (nullable): the items of #InfJob.added
 * @copy: (nullable): reports the progress of hashing, and can cancel it
 * @error: from inf_job_software_find() or inf_input_scan_run(); #INF_ERROR_INVALID if another
 *   folder has taken the name of the project of an earlier call, or an input links elsewhere
 *
 * Applies the rules of "What a job gets" in docs/concepts/jobs.md. Nothing may be sent until
 * inf_file_choice_commit() has succeeded. Blocks.
 *
 * Returns: (transfer full) (nullable): the choice
 */
InfFileChoice *
inf_file_choice_make (const InfJobSpec *spec, InfJobFindings *findings, GPtrArray *old_matches,
                      const InfJobContext *context, const char *const *added, InfCopy *copy,
                      GError **error)
{
  g_autoptr (GPtrArray) task_values = NULL;
  g_auto (Chooser) self = { 0 };

  if (!check_project (spec, findings, error))
    return NULL;
  if (old_matches)
    task_values = g_ptr_array_ref (old_matches);
  else if (!list_task_values (spec, &task_values, error))
    return NULL;
  chooser_init (&self, spec, findings, context, task_values);
  if (!check_links (&self, error))
    return NULL;
  offer_project (&self);
  consider_mentions (&self, FALSE);
  if (!inf_job_spec_uses_host_software (spec)
      && !find_software (&self, context->software_finder, added, copy, error))
    return NULL;
  consider_mentions (&self, TRUE);

  InfScanRequest request = describe_scan (&self, task_values);
  request.has_old_matches = old_matches != NULL;
  g_autoptr (InfInputScan) scan = inf_input_scan_run (&request, copy, error);
  if (!scan)
    return NULL;
  merge_offers (&self);
  if (!offer_software (&self, error))
    return NULL;
  if (count_unapproved (self.offers) > MAX_OFFERS)
    {
      inf_error_set (error, INF_ERROR_TOO_LARGE,
                     "the job names or links to more than %d other paths, such as '%s'; send their "
                     "folder with --input, or add --no-project",
                     MAX_OFFERS, ((InfOfferView *)self.offers->pdata[MAX_OFFERS])->path);
      return NULL;
    }

  InfFileChoice *choice = g_new (InfFileChoice, 1);
  choice->software = g_steal_pointer (&self.software);
  choice->scan = g_steal_pointer (&scan);
  choice->offers = g_steal_pointer (&self.offers);
  choice->approval_file = g_strdup (self.approvals->file);
  choice->ignores_number = inf_input_names_ignore_number (self.names);
  return choice;
}

/* Software is sent with its private and ignored files. Stops once there are too many. */
static void
measure_software (const char *path, InfOfferView *offer)
{
  struct stat info;

  if (inf_project_folder_is_large (offer->n_files, 0) || lstat (path, &info) != 0)
    return;
  if (S_ISREG (info.st_mode))
    {
      offer->n_files++;
      offer->size_bytes += (guint64)info.st_size;
    }
  g_autoptr (GDir) dir = S_ISDIR (info.st_mode) ? g_dir_open (path, 0, NULL) : NULL;
  for (const char *name; dir && (name = g_dir_read_name (dir));)
    {
      g_autofree char *child = g_build_filename (path, name, NULL);

      measure_software (child, offer);
    }
}

/* Fills in the sizes of the offers, for the question. Reads no file's content. Blocks. */
void
inf_file_choice_measure_offers (InfFileChoice *self, const InfJobSpec *spec,
                                const InfJobFindings *findings)
{
  for (guint i = 0; i < self->offers->len; i++)
    {
      InfOfferView *offer = self->offers->pdata[i];

      if (offer->kind == INF_OFFER_SOFTWARE)
        measure_software (offer->path, offer);
      else
        inf_input_scan_measure (spec, findings, offer->path, &offer->n_files, &offer->size_bytes);
    }
}

static gboolean
refuse_unapproved (const GPtrArray *offers, GError **error)
{
  g_autoptr (GString) names = g_string_new (NULL);
  guint n = 0;

  for (guint i = 0; i < offers->len; i++)
    {
      const InfOfferView *offer = offers->pdata[i];

      if (offer->is_approved)
        continue;
      if (n < MAX_NAMED_IN_ERROR)
        g_string_append_printf (names, "%s'%s'", n > 0 ? ", " : "", offer->path);
      n++;
    }
  if (n > MAX_NAMED_IN_ERROR)
    g_string_append_printf (names, " and %u more", n - MAX_NAMED_IN_ERROR);
  return inf_error_set (error, INF_ERROR_NEEDS_APPROVAL,
                        "the job would also get %s, which you have not approved", names->str);
}

/**
 * inf_file_choice_commit:
 * @error: #INF_ERROR_NEEDS_APPROVAL if an offer is not approved; #INF_ERROR_INVALID; a #GFileError
 *
 * Checks that the files may be sent, and records that the project was. Blocks.
 */
gboolean
inf_file_choice_commit (const InfFileChoice *self, const InfJobSpec *spec,
                        const InfJobContext *context, GError **error)
{
  const char *project = inf_job_spec_get_project_dir (spec);

  if (count_unapproved (self->offers) > 0)
    return refuse_unapproved (self->offers, error);
  if (self->scan->refused_match)
    return inf_error_set (error, INF_ERROR_INVALID,
                          "cannot send '%s', because it links to a path that is not sent; leave "
                          "it out, or name the link's target with --input",
                          self->scan->refused_match);
  if (!spec->working_dir || !inf_job_spec_has_input (spec, project))
    return TRUE;
  return inf_approvals_mark_sent (context->state_dir, project, error);
}

static gboolean
has_outside_inputs (const InfJobSpec *spec, const InfJobFindings *findings)
{
  const char *project = inf_job_spec_get_project_dir (spec);

  for (guint i = 0; i < spec->inputs->len; i++)
    {
      const InfJobInput *input = spec->inputs->pdata[i];

      if (input->path && !inf_path_is_within (input->path, project))
        return TRUE;
    }
  for (char **path = findings->chosen_inputs; path && *path; path++)
    if (!inf_path_is_within (*path, project))
      return TRUE;
  return FALSE;
}

/* Counts the input files for a plan, without the cost of detecting the software. @error must not
 * be %NULL. Blocks. */
gboolean
inf_file_choice_count (const InfJobSpec *spec, InfJobFindings *findings,
                       const InfJobContext *context, InfInputCheck *check, GError **error)
{
  g_autoptr (GPtrArray) task_values = NULL;
  g_auto (Chooser) self = { 0 };

  if (!list_task_values (spec, &task_values, error))
    return FALSE;
  chooser_init (&self, spec, findings, context, task_values);
  consider_mentions (&self, TRUE);

  const InfScanRequest request = describe_scan (&self, task_values);
  gboolean is_counted = inf_input_scan_count (&request, &check->n_files, &check->size_bytes, error);
  check->has_outside_inputs = has_outside_inputs (spec, findings);
  return is_counted;
}
