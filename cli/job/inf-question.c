#include "cli/job/inf-question.h"

#include "cli/inf-copy-call.h"
#include "cli/inf-daemon-connection.h"
#include "cli/inf-list.h"
#include "cli/inf-paged-question.h"
#include "cli/inf-terminal.h"
#include "cli/inf-text.h"
#include "cli/job/inf-report.h"
#include "common/inf-display.h"
#include "common/inf-error.h"
#include "common/inf-sanitize.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-project-folder.h"

#include <string.h>

/* The one question about the paths that a job would get besides the current directory. There is no
 * option that answers it, because a host can make a path appear in the list. */

#define MAX_PATH_COLUMNS 40
/* A reason may have a name from a host, which must not crowd out the paths. */
#define MAX_REASON_COLUMNS 100

static char *
show_path (const char *path)
{
  g_autofree char *abbreviated = inf_display_path (path);

  return inf_sanitize_path (abbreviated);
}

static char *
describe_reason (const InfOfferView *offer)
{
  g_autofree char *source = show_path (offer->source);
  g_autofree char *name = g_path_get_basename (source);

  switch (offer->kind)
    {
    case INF_OFFER_REPOSITORY:
      return g_strdup ("the repository, also what Git ignores");
    case INF_OFFER_PROJECT:
      return g_strdup ("the project");
    case INF_OFFER_LINKED:
      return g_strconcat ("linked from ", source, NULL);
    case INF_OFFER_FOLDER:
      return g_strdup ("the whole folder, because the job names many paths in it");
    case INF_OFFER_SOFTWARE:
      return g_strdup ("software that the job uses, also private files");
    case INF_OFFER_REPORTED:
      return g_strdup ("named by a host");
    case INF_OFFER_REPORTED_SOFTWARE:
      return g_strdup ("software named by a host, also private files");
    case INF_OFFER_NAMED:
    default:
      if (!*offer->source)
        return g_strdup ("named in the command");
      return g_strconcat ("named in ", strchr (source, '*') ? source : name, NULL);
    }
}

/* Returns: (transfer full) (nullable): the reply of Jobs1.Preview. Shows a progress bar. */
InfPreviewView *
inf_job_preview_fetch (const InfJobSpec *spec, GError **error)
{
  InfDBusJobs1 *jobs = inf_client_get_jobs (inf_daemon_connection_open (error), error);

  if (!jobs)
    return NULL;
  GVariant *arguments = g_variant_new ("(@a{sv}s)", inf_job_spec_to_dictionary (spec), INF_COPY_ID);
  gboolean shows_progress = !inf_list_options.is_quiet && inf_terminal_is_stderr ();
  g_autoptr (GVariant) reply = inf_copy_call (jobs, "Preview", arguments, shows_progress, error);
  if (!reply)
    return NULL;
  g_autoptr (GVariant) preview = g_variant_get_child_value (reply, 0);
  return inf_record_from_variant (&inf_preview_view_type, preview, error);
}

/* Returns: (transfer full): an indented line for each of the approved or the other @offers */
char *
inf_job_question_list_offers (const GPtrArray *offers, gboolean is_approved)
{
  GString *text = g_string_new (NULL);
  gsize n_columns = 0;

  for (guint i = 0; i < offers->len; i++)
    {
      const InfOfferView *offer = offers->pdata[i];
      g_autofree char *path = show_path (offer->path);

      if (offer->is_approved == is_approved && inf_text_get_width (path) <= MAX_PATH_COLUMNS)
        n_columns = MAX (n_columns, inf_text_get_width (path));
    }
  for (guint i = 0; i < offers->len; i++)
    {
      const InfOfferView *offer = offers->pdata[i];

      if (offer->is_approved != is_approved)
        continue;
      g_autofree char *path = show_path (offer->path);
      g_autofree char *reason = describe_reason (offer);
      g_autofree char *short_reason = inf_text_fit (reason, MAX_REASON_COLUMNS);
      g_autofree char *amount = inf_job_report_describe_files (offer->n_files, offer->size_bytes);
      int padding = (int)(n_columns - MIN (n_columns, inf_text_get_width (path)));

      g_string_append_printf (text, "  %s%*s  %s: %s\n", path, padding, "", short_reason, amount);
    }
  return g_string_free (text, FALSE);
}

static void
append_option (GString *options, const char *option, const char *path)
{
  gboolean is_plain = g_regex_match_simple ("^[-+./\\w]+$", path, G_REGEX_RAW, 0);
  g_autofree char *word = is_plain ? g_strdup (path) : g_shell_quote (path);

  g_string_append_printf (options, " %s %s", option, word);
}

static char *
format_options (const InfJobSpec *spec, const GPtrArray *offers)
{
  const char *project = inf_job_spec_get_project_dir (spec);
  GString *options = g_string_new (NULL);
  gboolean names_project = FALSE, needs_project = FALSE;

  for (guint i = 0; i < offers->len; i++)
    {
      const InfOfferView *offer = offers->pdata[i];
      gboolean is_software = inf_offer_view_is_software (offer);

      append_option (options, is_software ? "--with" : "--input", offer->path);
      names_project |= g_str_equal (offer->path, project);
      needs_project |= !is_software && !inf_project_folder_check_input (spec, offer->path, NULL);
    }
  if (needs_project && !names_project)
    append_option (options, "--input", project);
  return g_string_free (options, FALSE);
}

/* Returns: whether a program or the path of an option leads to @real through a link */
static gboolean
links_to (const InfJobSpec *spec, const char *real)
{
  g_autoptr (GStrvBuilder) builder = g_strv_builder_new ();

  g_strv_builder_addv (builder, (const char **)spec->with);
  g_strv_builder_add_many (builder, spec->image ?: "", spec->each_line ?: "", NULL);
  for (guint i = 0; i < spec->inputs->len; i++)
    g_strv_builder_add (builder, ((InfJobInput *)spec->inputs->pdata[i])->path);
  for (guint i = 0; i <= spec->commands->len; i++)
    g_strv_builder_add (builder, inf_job_spec_get_program (spec, i));

  g_auto (GStrv) paths = g_strv_builder_end (builder);
  for (char **path = paths; *path; path++)
    {
      g_autofree char *target = inf_path_resolve (*path);

      if (g_str_equal (target, real) && !g_str_equal (target, *path))
        return TRUE;
    }
  return FALSE;
}

/* Returns: whether the job needs one of @offers even with --no-project */
static gboolean
needs_offer (const InfJobSpec *spec, const GPtrArray *offers)
{
  for (guint i = 0; i < offers->len; i++)
    {
      const InfOfferView *offer = offers->pdata[i];
      gboolean is_from_list = g_strcmp0 (offer->source, spec->each ?: spec->each_line) == 0;
      gboolean is_named = offer->kind == INF_OFFER_NAMED || offer->kind == INF_OFFER_FOLDER;
      gboolean is_argument = is_named && (!*offer->source || is_from_list);
      gboolean may_be_match = offer->kind == INF_OFFER_LINKED && spec->each;

      if (offer->kind == INF_OFFER_SOFTWARE || is_argument || may_be_match
          || links_to (spec, offer->path))
        return TRUE;
    }
  return FALSE;
}

/* @offers: those that are not approved */
static void
suggest_options (const InfJobSpec *spec, const GPtrArray *offers)
{
  g_autofree char *options = format_options (spec, offers);
  g_autofree char *safe_options = inf_text_make_safe (options);
  g_autoptr (GString) others = g_string_new (" --no-project");
  const char *project = inf_job_spec_get_project_dir (spec);
  gboolean is_project_offered = g_str_equal (((InfOfferView *)offers->pdata[0])->path, project);

  /* The project comes first among the offers. */
  if (spec->is_project_implied && !is_project_offered)
    append_option (others, "--input", spec->project_dir ?: ".");
  else if (spec->is_project_implied && spec->project_dir)
    append_option (others, "--input", ".");
  g_autofree char *safe_others = inf_text_make_safe (others->str);

  inf_terminal_message ("To send them, submit with:%s", safe_options);
  if (!needs_offer (spec, offers))
    inf_terminal_message ("To do without them, submit with:%s", safe_others);
}

static gboolean
refuse (InfAnswer answer, GError **error)
{
  static const char *const reasons[] = {
    [INF_ANSWER_NO] = "you did not approve these paths",
    [INF_ANSWER_TOO_LONG] = "a path that needs your approval does not fit on the screen; enlarge "
                            "the terminal, or see it with --dry-run",
    [INF_ANSWER_NO_TERMINAL] = "there is no terminal to ask on",
  };

  return inf_error_set (error, INF_ERROR_DENIED, "nothing was submitted, because %s",
                        reasons[answer]);
}

static InfAnswer
ask (const InfJobSpec *spec, const GPtrArray *offers)
{
  g_autofree char *name = inf_job_spec_base_name (spec);
  g_autofree char *heading = g_strdup_printf (
      "%s would also get these. Its hosts can read them, and change their data.", name);
  g_autofree char *list = inf_job_question_list_offers (offers, FALSE);
  g_auto (GStrv) items = g_strsplit (g_strchomp (list), "\n", -1);

  return inf_paged_question_ask (heading, items,
                                 "Send them, now and for later jobs of this project?");
}

static gboolean
save_approval (const InfJobSpec *spec, const GPtrArray *offers, GError **error)
{
  InfDBusJobs1 *jobs = inf_client_get_jobs (inf_daemon_connection_open (error), error);

  return jobs
         && inf_dbus_jobs1_call_approve_sync (
             jobs, inf_job_spec_to_dictionary (spec),
             inf_record_list_to_variant (&inf_offer_view_type, offers), NULL, error);
}

/**
 * inf_job_question_resolve:
 * @error: (inout): the failure of a submission or a retry of @spec. It is replaced by
 *   %INF_ERROR_DENIED if the user says no, or cannot be asked
 *
 * Asks the question if the failure was for lack of an approval, and saves a yes.
 *
 * Returns: whether @error was cleared, so that the caller should try again
 */
gboolean
inf_job_question_resolve (const InfJobSpec *spec, GError **error)
{
  if (!g_error_matches (*error, INF_ERROR, INF_ERROR_NEEDS_APPROVAL))
    return FALSE;
  g_autoptr (GError) failure = g_steal_pointer (error);
  g_autoptr (InfPreviewView) preview = inf_job_preview_fetch (spec, error);
  if (!preview)
    return FALSE;

  g_autoptr (GPtrArray) offers = g_ptr_array_new ();
  for (guint i = 0; i < preview->offers->len; i++)
    if (!((InfOfferView *)preview->offers->pdata[i])->is_approved)
      g_ptr_array_add (offers, preview->offers->pdata[i]);
  if (offers->len == 0)
    {
      g_propagate_error (error, g_steal_pointer (&failure));
      return FALSE;
    }

  InfAnswer answer = ask (spec, offers);
  if (answer == INF_ANSWER_YES)
    return save_approval (spec, offers, error);
  if (answer != INF_ANSWER_TOO_LONG)
    suggest_options (spec, offers);
  return refuse (answer, error);
}

/**
 * inf_job_question_approve_missing:
 * @job: the name of the job of @spec
 * @error: %INF_ERROR_DENIED if the user says no, or cannot be asked; or that of Jobs1.ListMissing
 *
 * Asks about the paths that a host has named for @job, and saves a yes. A refusal names no option,
 * because pasting that would send those paths without the question.
 */
gboolean
inf_job_question_approve_missing (const InfJobSpec *spec, const char *job, GError **error)
{
  InfDBusJobs1 *jobs = inf_client_get_jobs (inf_daemon_connection_open (error), error);
  g_autoptr (GVariant) list = NULL;

  if (!jobs || !inf_dbus_jobs1_call_list_missing_sync (jobs, job, &list, NULL, error))
    return FALSE;
  g_autoptr (GPtrArray) offers = inf_record_list_from_variant (&inf_offer_view_type, list, error);
  if (!offers)
    return FALSE;
  InfAnswer answer = ask (spec, offers);
  return answer == INF_ANSWER_YES ? save_approval (spec, offers, error) : refuse (answer, error);
}
