#include "cli/job/inf-question.h"

#include "cli/inf-copy-call.h"
#include "cli/inf-daemon-connection.h"
#include "cli/inf-list.h"
#include "cli/inf-paged-question.h"
#include "cli/inf-terminal.h"
#include "cli/inf-text.h"
#include "cli/job/inf-local-path.h"
#include "cli/job/inf-report.h"
#include "common/inf-display.h"
#include "common/inf-error.h"
#include "common/inf-sanitize.h"
#include "libinfinity/views/inf-offer-command.h"

#include <string.h>

/* The one question about the paths that a job would get besides its places. No option of a job
 * answers it, because a host can make a path appear in the list. */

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
  g_autofree char *name = *source ? g_path_get_basename (source) : g_strdup ("");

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
      return g_strdup ("software that the job uses");
    case INF_OFFER_REPORTED:
      return g_strdup ("named by a host");
    case INF_OFFER_REPORTED_SOFTWARE:
      return g_strdup ("software named by a host");
    case INF_OFFER_INSTALLATION:
      return g_strdup ("an installation that the job uses");
    case INF_OFFER_PRIVATE:
      return g_strdup ("private, by name or permissions");
    case INF_OFFER_STARTUP:
      return g_strconcat ("a startup file", *offer->source ? " of " : "", name, NULL);
    case INF_OFFER_VARIABLE:
      return g_strconcat ("your variable", *offer->source ? ", named in " : "", name, NULL);
    case INF_OFFER_DESTINATION:
      return g_strdup ("not sent, but the job starts there or its outputs go there");
    case INF_OFFER_GUESS:
      return g_strconcat ("a guess, for a path that ", *name ? name : "the command",
                          " computes or matches", NULL);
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

static InfOfferState
get_state (const InfOfferView *offer)
{
  if (!offer->is_approved)
    return INF_OFFER_STATE_OPEN;
  return offer->is_left_out ? INF_OFFER_STATE_LEFT_OUT : INF_OFFER_STATE_APPROVED;
}

/* Returns: (transfer full): the line about @offer, with its path padded to @n_columns */
static char *
describe_offer (const InfOfferView *offer, gsize n_columns)
{
  g_autofree char *path = show_path (offer->path);
  g_autofree char *reason = describe_reason (offer);
  g_autofree char *short_reason = inf_text_fit (reason, MAX_REASON_COLUMNS);
  g_autofree char *amount = inf_job_report_describe_files (offer->n_files, offer->size_bytes);
  int padding = (int)(n_columns - MIN (n_columns, inf_text_get_width (path)));
  GString *line = g_string_new (NULL);

  g_string_append_printf (line, "  %s%*s  %s", path, padding, "", short_reason);
  if (offer->kind != INF_OFFER_VARIABLE && offer->kind != INF_OFFER_DESTINATION)
    g_string_append_printf (line, ": %s", amount);
  if (offer->is_for_all_projects)
    g_string_append (line, "; for all projects");
  return g_string_free (line, FALSE);
}

/* Returns: (transfer full): a safe, indented line for each of @offers that is in @state */
char **
inf_job_question_list_offers (const GPtrArray *offers, InfOfferState state)
{
  g_autoptr (GStrvBuilder) lines = g_strv_builder_new ();
  gsize n_columns = 0;

  for (guint i = 0; i < offers->len; i++)
    {
      const InfOfferView *offer = offers->pdata[i];
      g_autofree char *path = show_path (offer->path);

      if (get_state (offer) == state && inf_text_get_width (path) <= MAX_PATH_COLUMNS)
        n_columns = MAX (n_columns, inf_text_get_width (path));
    }
  for (guint i = 0; i < offers->len; i++)
    {
      if (get_state (offers->pdata[i]) != state)
        continue;
      g_autofree char *line = describe_offer (offers->pdata[i], n_columns);
      g_strv_builder_add (lines, line);
    }
  return g_strv_builder_end (lines);
}

/* Returns: (nullable): the --project that `infinity places` needs for the answers of @spec */
const char *
inf_job_question_get_other_owner (const InfJobSpec *spec)
{
  const char *owner = inf_job_spec_get_answers_owner (spec);
  g_autofree char *current = inf_local_path_dup_project ();

  return g_str_equal (owner, current) ? NULL : owner;
}

static void
suggest_command (const InfJobSpec *spec, const GPtrArray *offers)
{
  g_autofree char *command
      = inf_offers_format_command (offers, inf_job_question_get_other_owner (spec));
  g_autofree char *safe = inf_text_make_safe (command);

  inf_terminal_message ("To answer without the question, run: %s", safe);
  if (inf_offers_may_be_left_out (offers))
    inf_terminal_message ("In that command, " INF_OFFERS_SEND_ADVICE ".");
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

/* Returns: (transfer container): those of @offers that have no answer yet */
static GPtrArray *
select_open (const GPtrArray *offers)
{
  GPtrArray *open = g_ptr_array_new ();

  for (guint i = 0; i < offers->len; i++)
    if (get_state (offers->pdata[i]) == INF_OFFER_STATE_OPEN)
      g_ptr_array_add (open, offers->pdata[i]);
  return open;
}

/* @offers: without answers. Those that the user leaves out are marked so */
static InfAnswer
ask_together (const InfJobSpec *spec, GPtrArray *offers)
{
  g_autofree char *name = inf_job_spec_base_name (spec);
  g_autofree char *heading = g_strdup_printf (
      "%s would also get these. Its hosts can read them, and change their data.", name);
  const char *question = spec->job_file ? "Send them, now and for later jobs of this job file?"
                                        : "Send them, now and for later jobs of this project?";
  g_auto (GStrv) items = inf_job_question_list_offers (offers, INF_OFFER_STATE_OPEN);
  g_autofree InfItemChoice *choices = g_new0 (InfItemChoice, offers->len);

  for (guint i = 0; i < offers->len; i++)
    if (inf_offer_view_may_be_left_out (offers->pdata[i]))
      {
        choices[i] = INF_ITEM_OPTIONAL;
        items[i][0] = INF_PAGED_QUESTION_MARK[0];
      }
  InfAnswer answer = inf_paged_question_choose (heading, items, question, choices);
  for (guint i = 0; i < offers->len; i++)
    ((InfOfferView *)offers->pdata[i])->is_left_out = choices[i] == INF_ITEM_LEFT_OUT;
  return answer;
}

/* One reply covers all optional items of a page. A yes for a guess must not send a private file. */
static InfAnswer
ask (const InfJobSpec *spec, GPtrArray *offers)
{
  g_autoptr (GPtrArray) guesses = g_ptr_array_new ();
  g_autoptr (GPtrArray) others = g_ptr_array_new ();

  for (guint i = 0; i < offers->len; i++)
    {
      InfOfferView *offer = offers->pdata[i];

      g_ptr_array_add (offer->kind == INF_OFFER_GUESS ? guesses : others, offer);
    }
  if (guesses->len == 0 || !inf_offers_may_be_left_out (others))
    return ask_together (spec, offers);

  InfAnswer answer = ask_together (spec, others);
  if (answer == INF_ANSWER_NO || answer == INF_ANSWER_TOO_LONG)
    return answer;
  return ask_together (spec, guesses);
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

  g_autoptr (GPtrArray) offers = select_open (preview->offers);
  if (offers->len == 0)
    {
      g_propagate_error (error, g_steal_pointer (&failure));
      return FALSE;
    }

  InfAnswer answer = ask (spec, offers);
  if (answer == INF_ANSWER_YES)
    return save_approval (spec, offers, error);
  if (answer != INF_ANSWER_TOO_LONG)
    suggest_command (spec, offers);
  return refuse (answer, error);
}

/**
 * inf_job_question_approve_missing:
 * @job: the name of the job of @spec
 * @error: %INF_ERROR_DENIED if the user says no, or cannot be asked; or that of Jobs1.ListMissing
 *
 * Asks about the paths that a host has named for @job, and saves a yes. A refusal names no command,
 * because pasting that would send those paths without the question.
 */
gboolean
inf_job_question_approve_missing (const InfJobSpec *spec, const char *job, GError **error)
{
  InfDBusJobs1 *jobs = inf_client_get_jobs (inf_daemon_connection_open (error), error);
  g_autoptr (GVariant) list = NULL;

  if (!jobs || !inf_dbus_jobs1_call_list_missing_sync (jobs, job, &list, NULL, error))
    return FALSE;
  g_autoptr (GPtrArray) missing = inf_record_list_from_variant (&inf_offer_view_type, list, error);
  if (!missing)
    return FALSE;
  g_autoptr (GPtrArray) offers = select_open (missing);
  if (offers->len == 0)
    return TRUE;
  InfAnswer answer = ask (spec, offers);
  return answer == INF_ANSWER_YES ? save_approval (spec, offers, error) : refuse (answer, error);
}
