#include "grid/submit/inputs/inf-file-choice.h"

#include "common/inf-dir.h"
#include "common/inf-display.h"
#include "common/inf-hint.h"
#include "grid/submit/inputs/inf-approvals.h"
#include "grid/submit/inputs/inf-file-gate.h"
#include "grid/submit/inputs/inf-job-software.h"
#include "grid/submit/inputs/inf-offer-rules.h"
#include "grid/submit/inputs/inf-path-chooser.h"
#include "grid/submit/inputs/inf-seen-outputs.h"
#include "libinfinity/spec/inf-array-tasks.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-project-folder.h"
#include "libinfinity/views/inf-offer-command.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>

/* Nobody reads a longer question. */
#define MAX_OFFERS 100

void
inf_file_choice_free (InfFileChoice *self)
{
  inf_record_unref (self->software);
  g_clear_pointer (&self->scan, inf_input_scan_free);
  g_ptr_array_unref (self->offers);
  g_ptr_array_unref (self->unsent);
  g_clear_pointer (&self->task_values, g_ptr_array_unref);
  g_clear_pointer (&self->partly_read, g_ptr_array_unref);
  g_free (self->approval_file);
  g_free (self);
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
check_project (const InfJobSpec *spec, const InfJobFindings *findings, GError **error)
{
  const char *project = inf_job_spec_get_project_dir (spec);
  g_autofree char *id = spec->working_dir ? inf_dir_identify (AT_FDCWD, project) : NULL;

  if (findings->project_id && g_strcmp0 (id, findings->project_id) != 0)
    return inf_error_set (error, INF_ERROR_INVALID,
                          "its folder '%s' has been moved, removed or replaced; move it back, or "
                          "submit the job again",
                          project);
  return TRUE;
}

static gboolean
list_task_values (const InfJobSpec *spec, GPtrArray **ret_values, GError **error)
{
  if (!inf_job_spec_is_array (spec))
    return TRUE;
  *ret_values = inf_array_list_values (spec, error);
  return *ret_values != NULL;
}

static gboolean
refuse_many_offers (const GPtrArray *offers, GError **error)
{
  const InfOfferView *offer = offers->pdata[MAX_OFFERS];

  if (offer->kind == INF_OFFER_PRIVATE)
    return inf_error_set (
        error, INF_ERROR_TOO_LARGE,
        "more than %d of the job's files look private, such as '%s'; add a pattern for "
        "them to .infinityignore, with '!' before it if the job needs them",
        MAX_OFFERS, offer->path);
  return inf_error_set (
      error, INF_ERROR_TOO_LARGE,
      "the job names or links to more than %d other paths, such as '%s'; send their "
      "folder as an input" INF_HINT "add it with --input, or add --no-project",
      MAX_OFFERS, offer->path);
}

/* Returns: (transfer container): the private files of @choice, with those that a job file names,
 *   and the guesses */
static GPtrArray *
list_doubtful_paths (const InfFileChoice *choice)
{
  GPtrArray *paths = g_ptr_array_new ();

  g_ptr_array_extend (paths, choice->scan->private_files, NULL, NULL);
  for (guint i = 0; i < choice->offers->len; i++)
    {
      const InfOfferView *offer = choice->offers->pdata[i];

      if (!offer->is_approved && (offer->kind == INF_OFFER_NAMED || offer->kind == INF_OFFER_GUESS))
        g_ptr_array_add (paths, (char *)offer->path);
    }
  return paths;
}

/* Like inf_path_chooser_choose(), but asks nothing about the outputs of the job's predecessors. */
static InfFileChoice *
choose_with_outputs (const InfChoiceRequest *request, GError **error)
{
  InfJobFindings *findings = request->findings;
  g_autoptr (InfFileChoice) choice = inf_path_chooser_choose (request, error);

  if (!choice || !findings->predecessors[0] || findings->seen_outputs[0])
    return g_steal_pointer (&choice);

  g_autoptr (GPtrArray) paths = list_doubtful_paths (choice);
  if (paths->len == 0)
    return g_steal_pointer (&choice);
  inf_set_strv (&findings->seen_outputs,
                inf_seen_outputs_find (paths, findings, request->context, request->copy));
  return findings->seen_outputs[0] ? inf_path_chooser_choose (request, error)
                                   : g_steal_pointer (&choice);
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
 *   folder has taken the name of the project of an earlier call, or if a link or an argument needs
 *   a question that is not possible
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

  if (!check_project (spec, findings, error))
    return NULL;
  if (!findings->project_id && spec->working_dir)
    findings->project_id = inf_dir_identify (AT_FDCWD, inf_job_spec_get_project_dir (spec));
  if (old_matches)
    task_values = g_ptr_array_ref (old_matches);
  else if (!list_task_values (spec, &task_values, error))
    return NULL;
  inf_set_strv (&findings->seen_outputs, g_new0 (char *, 1));

  InfChoiceRequest request
      = { spec, findings, context, copy, task_values, old_matches != NULL, added };
  g_autoptr (InfFileChoice) choice = choose_with_outputs (&request, error);
  if (!choice)
    return NULL;
  guint n_open = count_unapproved (choice->offers);
  if (n_open > MAX_OFFERS)
    {
      refuse_many_offers (choice->offers, error);
      return NULL;
    }
  if (n_open > 0)
    return g_steal_pointer (&choice);

  request.reads_image = TRUE;
  if (spec->image)
    return choose_with_outputs (&request, error);
  if (choice->software
      && !inf_software_finder_hash (context->software_finder, choice->software, copy, error))
    return NULL;
  return g_steal_pointer (&choice);
}

/**
 * inf_file_choice_list_offers_after:
 * @assumed: (element-type InfOfferView): offers that count as approved
 * @findings: a copy of those of inf_file_choice_make(), which is useless afterward
 *
 * Reads nothing large. Blocks.
 *
 * Returns: (transfer full) (nullable) (element-type InfOfferView): the offers that would follow;
 *   %NULL if the job would be refused
 */
GPtrArray *
inf_file_choice_list_offers_after (const GPtrArray *assumed, const InfJobSpec *spec,
                                   InfJobFindings *findings, const InfJobContext *context,
                                   InfCopy *copy)
{
  g_autoptr (GPtrArray) task_values = NULL;
  g_autoptr (GError) error = NULL;

  if (!list_task_values (spec, &task_values, &error))
    return NULL;

  const InfChoiceRequest request
      = { spec, findings, context, copy, task_values, .assumed = assumed };
  g_autoptr (InfFileChoice) choice = choose_with_outputs (&request, &error);
  if (!choice || count_unapproved (choice->offers) > MAX_OFFERS)
    return NULL;
  return g_ptr_array_ref (choice->offers);
}

/* Stops once there are too many files. */
static void
measure_software (InfPlaceFilter *filter, const char *path, InfOfferView *offer)
{
  struct stat info;

  if (inf_project_folder_is_large (offer->n_files, 0) || lstat (path, &info) != 0)
    return;
  if (inf_place_filter_check (filter, offer->path, INF_PLACE_KIND_SOFTWARE, path, info.st_mode,
                              NULL)
      != INF_VERDICT_SENT)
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

      measure_software (filter, child, offer);
    }
}

/* Fills in the sizes of the @offers, for the question. Reads no file's content. Blocks. */
void
inf_file_choice_measure_offers (GPtrArray *offers, const InfJobSpec *spec,
                                const InfJobFindings *findings)
{
  g_autoptr (InfPlaceFilter) filter = inf_place_filter_new (spec, findings);
  g_autoptr (GPtrArray) inputs = g_ptr_array_new ();
  g_autofree InfInputAmount *amounts = g_new0 (InfInputAmount, offers->len);

  for (guint i = 0; i < offers->len; i++)
    {
      InfOfferView *offer = offers->pdata[i];

      if (inf_offer_view_is_software (offer))
        measure_software (filter, offer->path, offer);
      else if (!inf_offer_view_is_private (offer) && offer->kind != INF_OFFER_DESTINATION)
        {
          amounts[inputs->len].path = offer->path;
          g_ptr_array_add (inputs, offer);
        }
    }
  inf_input_scan_measure (spec, findings, amounts, inputs->len);
  for (guint i = 0; i < inputs->len; i++)
    {
      InfOfferView *offer = inputs->pdata[i];

      offer->n_files = amounts[i].n_files;
      offer->size_bytes = amounts[i].size_bytes;
    }
}

/**
 * inf_file_choice_offer_missing:
 * @remedy: one that sends more. A host may have chosen its paths
 *
 * Applies the rules for a path that a script names. Blocks.
 *
 * Returns: (transfer full) (nullable) (element-type InfOfferView): the paths that the user may be
 *   asked about; %NULL if the job's project has been replaced
 */
GPtrArray *
inf_file_choice_offer_missing (const InfRemedy *remedy, const InfJobSpec *spec,
                               const InfJobFindings *findings, GError **error)
{
  /* The answer would be saved for another project. */
  if (!check_project (spec, findings, error))
    return NULL;

  GPtrArray *offers = inf_record_list_new ();
  gboolean is_software = remedy->code == INF_REMEDY_SEND_SOFTWARE;

  for (char **path = remedy->names; *path; path++)
    {
      const InfMention mention = { *path, INF_NAMED_BY_HOST };
      g_autofree char *real = realpath (*path, NULL);
      const InfOfferView offer
          = { real, is_software ? INF_OFFER_REPORTED_SOFTWARE : INF_OFFER_REPORTED, *path };

      if (!real || !inf_job_folder_can_hold (real)
          || !inf_reported_path_may_be_offered (real, spec, findings))
        continue;
      if (is_software ? inf_software_may_be_offered (real, spec)
                      : inf_mention_may_be_offered (&mention, real, spec, findings))
        inf_record_list_add (offers, &inf_offer_view_type, &offer);
    }
  inf_file_choice_measure_offers (offers, spec, findings);
  return offers;
}

static gboolean
refuse_unapproved (const GPtrArray *offers, const InfJobSpec *spec, GError **error)
{
  g_autoptr (GString) names = g_string_new (NULL);
  guint n = 0;

  for (guint i = 0; i < offers->len; i++)
    {
      const InfOfferView *offer = offers->pdata[i];

      if (offer->is_approved)
        continue;
      if (n < INF_DISPLAY_MAX_NAMES)
        g_string_append_printf (names, "%s'%s'", n > 0 ? ", " : "", offer->path);
      n++;
    }
  if (n > INF_DISPLAY_MAX_NAMES)
    g_string_append_printf (names, " and %u more", n - INF_DISPLAY_MAX_NAMES);
  if (!spec->never_asks)
    return inf_error_set (error, INF_ERROR_NEEDS_APPROVAL,
                          "the job would also get %s, which you have not approved", names->str);

  g_autofree char *command
      = inf_offers_format_command (offers, inf_job_spec_get_answers_owner (spec));
  /* HTTP responses have no hints. */
  return inf_error_set (
      error, INF_ERROR_NEEDS_APPROVAL,
      "the job would also get %s, which you have not approved; %srun this on the node: %s",
      names->str,
      inf_offers_may_be_left_out (offers) ? "if you wish, " INF_OFFERS_SEND_ADVICE "; " : "",
      command);
}

static gboolean
pass_gate (const InfFileChoice *self, const InfJobSpec *spec, InfJobFindings *findings,
           const InfJobContext *context, GError **error)
{
  g_autoptr (GPtrArray) inputs = g_ptr_array_new ();
  GHashTableIter iter;
  gpointer source;

  for (g_hash_table_iter_init (&iter, self->scan->sources);
       g_hash_table_iter_next (&iter, NULL, &source);)
    g_ptr_array_add (inputs, source);
  findings->has_passed_gate = inf_file_gate_check (spec, findings, context, inputs,
                                                   self->task_values, self->software, error);
  /* There may be too many to store, and the next choice compares the files again. */
  inf_set_strv (&findings->seen_outputs, g_new0 (char *, 1));
  return findings->has_passed_gate;
}

/**
 * inf_file_choice_commit:
 * @error: #INF_ERROR_NEEDS_APPROVAL if an offer is not approved; #INF_ERROR_DENIED from the gate;
 *   #INF_ERROR_INVALID; a #GFileError
 *
 * Checks that the files may be sent, and records that the project was. Blocks.
 */
gboolean
inf_file_choice_commit (const InfFileChoice *self, const InfJobSpec *spec, InfJobFindings *findings,
                        const InfJobContext *context, GError **error)
{
  const char *project = inf_job_spec_get_project_dir (spec);

  if (count_unapproved (self->offers) > 0)
    return refuse_unapproved (self->offers, spec, error);
  if (self->scan->refused_match)
    {
      g_autofree char *real = inf_path_resolve (self->scan->refused_match);

      return inf_link_refuse (self->scan->refused_match, real, "--input", error);
    }
  if (!pass_gate (self, spec, findings, context, error))
    return FALSE;
  if (!spec->working_dir || spec->job_file || !inf_job_spec_has_input (spec, project))
    return TRUE;
  return inf_approvals_mark_sent (context->state_dir, project, error);
}

/* Counts the input files for a plan, without the cost of detecting the software. @error must not
 * be %NULL. Blocks. */
gboolean
inf_file_choice_count (const InfJobSpec *spec, InfJobFindings *findings,
                       const InfJobContext *context, InfInputCheck *check, GError **error)
{
  g_autoptr (GPtrArray) task_values = NULL;

  if (!list_task_values (spec, &task_values, error))
    return FALSE;
  return inf_path_chooser_count (&(InfChoiceRequest){ spec, findings, context, NULL, task_values },
                                 check, error);
}
