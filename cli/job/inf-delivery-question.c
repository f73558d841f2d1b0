#include "cli/job/inf-delivery-question.h"

#include "cli/inf-copy-call.h"
#include "cli/inf-daemon-connection.h"
#include "cli/inf-exit.h"
#include "cli/inf-list.h"
#include "cli/inf-paged-question.h"
#include "cli/inf-terminal.h"
#include "common/inf-display.h"
#include "common/inf-error.h"
#include "common/inf-hint.h"
#include "common/inf-quantity.h"
#include "common/inf-sanitize.h"
#include "libinfinity/views/inf-result-view.h"

#include <unistd.h>

/* The question whether to put the files that a job wrote outside its folders at their paths. A host
 * chose those, so a yes always refers to a list that was printed in full, by that list's code. */

/* A longer list would bury the outcome. */
#define MAX_FILES_IN_OUTCOME 20

#define COMMAND_FORMAT "infinity results %s --deliver"

static InfDBusResults1 *
get_results (GError **error)
{
  return inf_client_get_results (inf_daemon_connection_open (error), error);
}

static InfOutputOfferView *
fetch_offer (const char *name, GError **error)
{
  InfDBusResults1 *results = get_results (error);

  if (!results)
    return NULL;
  GVariant *arguments = g_variant_new ("(ss)", name, INF_COPY_ID);
  g_autoptr (GVariant) reply = inf_copy_call (results, "GetOffer", arguments, FALSE, error);
  if (!reply)
    return NULL;
  g_autoptr (GVariant) value = g_variant_get_child_value (reply, 0);
  return inf_record_from_variant (&inf_output_offer_view_type, value, error);
}

/* The note comes first, where a path cannot imitate it. */
static char *
describe_file (const InfOfferedOutputView *file)
{
  g_autofree char *abbreviated = inf_display_path (file->path);
  g_autofree char *path = inf_sanitize_path (abbreviated);
  g_autofree char *size = inf_quantity_format_size (file->size_bytes);
  g_autofree char *old_size = inf_quantity_format_size (file->old_size_bytes);

  if (file->replaces)
    return g_strdup_printf ("  replace  %s  (%s; yours has %s)", path, size, old_size);
  return g_strdup_printf ("  create   %s  (%s%s)", path, size,
                          file->is_in_new_folder ? ", in a new folder" : "");
}

static char **
describe_files (const InfOutputOfferView *offer)
{
  char **lines = g_new0 (char *, offer->files->len + 1);

  for (guint i = 0; i < offer->files->len; i++)
    lines[i] = describe_file (offer->files->pdata[i]);
  return lines;
}

static char *
format_heading (const InfJobView *job, guint n_files)
{
  return g_strdup_printf ("Job %s %swrote %u file%s outside its folders", job->name,
                          job->state == INF_JOB_DONE ? "" : "did not finish, and ", n_files,
                          n_files == 1 ? "" : "s");
}

static void
print_offer (const InfJobView *job, const InfOutputOfferView *offer)
{
  g_autofree char *heading = format_heading (job, offer->files->len);
  g_auto (GStrv) lines = describe_files (offer);
  g_autofree char *quoted = inf_hint_quote (job->name);

  inf_terminal_message ("%s. Not delivered yet:", heading);
  for (char **line = lines; *line; line++)
    inf_terminal_message ("%s", *line);
  inf_terminal_message (INF_HINT_PREFIX "to deliver %s, run: " COMMAND_FORMAT " %s",
                        lines[1] ? "them" : "it", quoted, offer->code);
}

/* Returns: whether a user is there to answer. A command in the background would be stopped */
gboolean
inf_delivery_question_is_possible (void)
{
  pid_t foreground = tcgetpgrp (STDERR_FILENO);

  return isatty (STDERR_FILENO) && (foreground < 0 || foreground == getpgrp ());
}

/* Delivers the files of the result @name, if they are still those of the list with this @code. */
gboolean
inf_delivery_question_accept (const char *name, const char *code, GError **error)
{
  InfDBusResults1 *results = get_results (error);

  if (!results)
    return FALSE;
  GVariant *arguments = g_variant_new ("(sss)", name, code, INF_COPY_ID);
  g_autoptr (GVariant) reply
      = inf_copy_call (results, "Deliver", arguments, !inf_list_options.is_quiet, error);
  if (!reply)
    return FALSE;
  g_autoptr (GVariant) value = g_variant_get_child_value (reply, 0);
  g_autoptr (InfOutputDeliveryView) report
      = inf_record_from_variant (&inf_output_delivery_view_type, value, error);
  if (!report)
    return FALSE;

  g_autofree char *folders
      = inf_display_paths ((const char *const *)report->folders, g_strv_length (report->folders));
  g_autofree char *backups = inf_display_path (report->backup_directory);
  if (report->n_delivered > 0 && !inf_list_options.is_quiet)
    inf_terminal_message ("Delivered %u file%s to %s.", report->n_delivered,
                          report->n_delivered == 1 ? "" : "s", folders);
  if (report->n_replaced > 0)
    inf_terminal_message ("The old version%s in %s", report->n_replaced == 1 ? " is" : "s are",
                          backups);
  if (report->n_failed == 0)
    return TRUE;
  g_autofree char *quoted = inf_hint_quote (name);
  return inf_error_set (error, INF_ERROR_FAILED,
                        "cannot deliver %u file%s: %s" INF_HINT "to retry, run: " COMMAND_FORMAT,
                        report->n_failed, report->n_failed == 1 ? "" : "s", report->error, quoted);
}

static gboolean
decline (const char *name, GError **error)
{
  InfDBusResults1 *results = get_results (error);

  return results && inf_dbus_results1_call_decline_sync (results, name, NULL, error);
}

/**
 * inf_delivery_question_ask:
 * @error: %INF_ERROR_DENIED if the user cannot be asked. The list has been printed then, with the
 *   command that accepts it
 *
 * Asks about the files of the finished @job, and carries out the answer.
 */
gboolean
inf_delivery_question_ask (const InfJobView *job, GError **error)
{
  g_autoptr (InfOutputOfferView) offer = fetch_offer (job->name, error);

  if (!offer)
    return FALSE;
  if (offer->files->len == 0)
    {
      inf_terminal_message ("Job %s has no files left to deliver outside its folders.", job->name);
      return TRUE;
    }

  const InfOfferedOutputView *first = offer->files->pdata[0];
  g_autofree char *summary = format_heading (job, offer->files->len);
  g_autofree char *heading
      = g_strconcat (summary, first->replaces ? ". Its result keeps the old versions." : ".", NULL);
  g_auto (GStrv) lines = describe_files (offer);
  InfAnswer answer = INF_ANSWER_NO_TERMINAL;

  if (inf_delivery_question_is_possible ())
    answer
        = inf_paged_question_ask (heading, lines, lines[1] ? "Put them there?" : "Put it there?");
  if (answer == INF_ANSWER_YES)
    return inf_delivery_question_accept (job->name, offer->code, error);
  if (answer == INF_ANSWER_NO)
    return decline (job->name, error);
  print_offer (job, offer);
  return inf_error_set (error, INF_ERROR_DENIED, "nothing was delivered, because %s",
                        answer == INF_ANSWER_TOO_LONG ? "a path does not fit on the screen"
                                                      : "there is no terminal to ask on");
}

/* Prints the part of an outcome that says which files @job still offers, and how to get them. */
void
inf_delivery_question_print (const InfJobView *job)
{
  g_autoptr (InfOutputOfferView) offer = NULL;
  guint n_files = job->n_offered;

  if (job->awaits_answer && n_files <= MAX_FILES_IN_OUTCOME)
    offer = fetch_offer (job->name, NULL);
  if (offer)
    n_files = offer->files->len;
  if (n_files == 0)
    return;
  if (offer && n_files <= MAX_FILES_IN_OUTCOME)
    {
      print_offer (job, offer);
      return;
    }
  g_autofree char *heading = format_heading (job, n_files);
  g_autofree char *quoted = inf_hint_quote (job->name);
  inf_terminal_message (
      "%s, which %s not delivered." INF_HINT "to see and deliver %s, run: " COMMAND_FORMAT, heading,
      n_files == 1 ? "was" : "were", n_files == 1 ? "it" : "them", quoted);
}

/**
 * inf_delivery_question_resolve:
 * @job: (inout): a finished job, which is replaced by its state after the answer
 *
 * Asks the question if @job waits for the answer and a user is there. Prints any error.
 *
 * Returns: an exit status, which is a failure only if a yes could not be carried out
 */
int
inf_delivery_question_resolve (InfJobView **job)
{
  g_autoptr (GError) error = NULL;

  if (!(*job)->awaits_answer || !inf_delivery_question_is_possible ())
    return INF_EXIT_SUCCESS;
  if (!inf_delivery_question_ask (*job, &error))
    {
      g_dbus_error_strip_remote_error (error);
      inf_terminal_message ("Error: %s", error->message);
    }

  InfDBusJobs1 *jobs = inf_client_get_jobs (inf_daemon_connection_open (NULL), NULL);
  InfJobView *answered = jobs ? inf_client_fetch_job (jobs, (*job)->id, NULL) : NULL;
  if (answered)
    {
      inf_record_unref (*job);
      *job = answered;
    }
  if (!error || g_error_matches (error, INF_ERROR, INF_ERROR_DENIED))
    return INF_EXIT_SUCCESS;
  return INF_EXIT_INFINITY_FAILED;
}
