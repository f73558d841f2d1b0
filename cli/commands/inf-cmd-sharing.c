#include "cli/inf-command.h"
#include "cli/inf-daemon-connection.h"
#include "cli/inf-hosted-text.h"
#include "cli/inf-list.h"
#include "cli/inf-remote-call.h"
#include "cli/inf-terminal.h"
#include "common/inf-quantity.h"
#include "libinfinity/client/inf-client.h"
#include "libinfinity/views/host/inf-host-views.h"
#include "libinfinity/views/inf-lease-view.h"

static gboolean opt_stop;
static int opt_days;
static gboolean opt_changes;
static int opt_limit = 50;

/* Parses the end of a pause: "tomorrow" or a duration. If @text is NULL, the pause lasts until
 * `infinity host resume`. */
static gboolean
read_until (const char *text, const char **ret_until, guint *ret_seconds, GError **error)
{
  guint64 seconds = 0;

  *ret_until = !text ? "resumed" : g_str_equal (text, "tomorrow") ? "tomorrow" : "time";
  if (g_str_equal (*ret_until, "time") && !inf_quantity_parse_duration (text, &seconds, error))
    return FALSE;
  *ret_seconds = (guint)MIN (seconds, G_MAXUINT32);
  return TRUE;
}

static int
run_pause (char **arguments, GError **error)
{
  InfDBusHost1 *host;
  const char *until;
  const char *running = opt_stop ? "stop" : "";
  guint seconds;

  if (!read_until (arguments[0], &until, &seconds, error))
    return INF_EXIT_USAGE;
  if (inf_remote_target)
    return inf_remote_call (&(InfRemoteRequest){ INF_REMOTE_PAUSE, .until = until,
                                                 .seconds = seconds, .running = running },
                            NULL, error);
  host = inf_client_get_host (inf_daemon_connection_open (error), error);
  if (!host || !inf_dbus_host1_call_pause_sync (host, until, seconds, running, NULL, error))
    return INF_EXIT_FAILURE;
  if (arguments[0])
    inf_terminal_message ("Hosting is paused, and resumes by itself. To resume it sooner, run "
                          "'infinity host resume'.");
  else
    inf_terminal_message ("Hosting is paused. Run 'infinity host resume' to resume it.");
  inf_hosted_text_print_jobs (host, FALSE);
  return INF_EXIT_SUCCESS;
}

static int
run_resume (char **arguments, GError **error)
{
  if (inf_remote_target)
    return inf_remote_call (&(InfRemoteRequest){ INF_REMOTE_RESUME }, NULL, error);

  InfDBusHost1 *host = inf_client_get_host (inf_daemon_connection_open (error), error);

  if (!host || !inf_dbus_host1_call_resume_sync (host, NULL, error))
    return INF_EXIT_FAILURE;
  inf_terminal_message (
      "The pause has ended. Run 'infinity host show' to check whether this node accepts jobs.");
  inf_hosted_text_print_jobs (host, TRUE);
  return INF_EXIT_SUCCESS;
}

static const InfColumn past_columns[] = {
  { "id", "ID", INF_CELL_ID, .rank = 2 },
  { "submitter-name", "SUBMITTER", INF_CELL_TEXT },
  { "program", "PROGRAM", INF_CELL_TEXT },
  { "slots", "SLOTS", INF_CELL_NUMBER, .rank = 3 },
  { "since-unix", "SINCE", INF_CELL_TIME, .rank = 1 },
  { "ended-unix", "ENDED", INF_CELL_TIME, .rank = 4 },
  { "earned", "EARNED", INF_CELL_CREDITS },
  { "end-reason", "STOP REASON", INF_CELL_NOTE },
  { "job", "JOB", INF_CELL_ID, .is_extra = TRUE },
  { .row_type = &inf_lease_view_type },
};

static int
print_leases (GError **error)
{
  g_autoptr (GVariant) leases = NULL;
  InfDBusHost1 *host = inf_client_get_host (inf_daemon_connection_open (error), error);

  if (!host
      || !inf_dbus_host1_call_list_past_leases_sync (host, 0, (guint)MAX (opt_limit, 0), &leases,
                                                     NULL, error))
    return INF_EXIT_FAILURE;
  return inf_list_print (past_columns, "id", leases, "No jobs have run on this host yet.", error);
}

static const InfColumn change_columns[] = {
  { "time-unix", "TIME", INF_CELL_TIME },
  { "administrator", "ADMINISTRATOR", INF_CELL_TEXT },
  { "administrator-id", "NODE ID", INF_CELL_ID, .rank = 1 },
  { "command", "CHANGE", INF_CELL_NOTE },
  { .row_type = &inf_remote_change_type },
};

static int
print_changes (GError **error)
{
  g_autoptr (GVariant) changes = NULL;
  InfDBusHost1 *host = inf_client_get_host (inf_daemon_connection_open (error), error);

  if (!host || !inf_dbus_host1_call_list_changes_sync (host, &changes, NULL, error))
    return INF_EXIT_FAILURE;
  return inf_list_print (change_columns, "time-unix", changes,
                         "No administrator has changed this host.", error);
}

static char *
format_day (GVariant *row)
{
  gint64 begin_unix_us = 0;

  g_variant_lookup (row, "day-unix", "x", &begin_unix_us);
  g_autoptr (GDateTime) day = g_date_time_new_from_unix_local (begin_unix_us / G_USEC_PER_SEC);
  return g_date_time_format (day, "%F");
}

static const InfColumn earning_columns[] = {
  { "day-unix", "DAY", INF_CELL_TIME, .format = format_day },
  { "leases", "LEASES", INF_CELL_NUMBER },
  { "earned", "EARNED", INF_CELL_CREDITS },
  { NULL },
};

/* Converts the tuples in @days to dictionaries. */
static GVariant *
make_earning_rows (GVariant *days, GError **error)
{
  g_autoptr (GPtrArray) list = inf_record_list_from_variant (&inf_earning_day_type, days, error);
  InfRecordType row_type = inf_earning_day_type;

  row_type.form = INF_RECORD_DICTIONARY;
  return list ? g_variant_ref_sink (inf_record_list_to_variant (&row_type, list)) : NULL;
}

static int
print_earnings (GError **error)
{
  g_autoptr (GVariant) days = NULL, rows = NULL;
  InfDBusResources1 *resources
      = inf_client_get_resources (inf_daemon_connection_open (error), error);

  if (!resources
      || !inf_dbus_resources1_call_get_earnings_sync (resources, (guint)MAX (opt_days, 0), &days,
                                                      NULL, error))
    return INF_EXIT_FAILURE;
  rows = make_earning_rows (days, error);
  if (!rows)
    return INF_EXIT_FAILURE;
  return inf_list_print (earning_columns, "day-unix", rows, "No earnings in this period.", error);
}

static int
run_history (char **arguments, GError **error)
{
  const InfColumn *columns = opt_changes ? change_columns
                             : opt_days  ? earning_columns
                                         : past_columns;
  int status;

  if (opt_changes && opt_days)
    {
      g_set_error_literal (error, G_OPTION_ERROR, G_OPTION_ERROR_BAD_VALUE,
                           "use either --days or --changes");
      return INF_EXIT_USAGE;
    }
  if (!inf_list_begin (columns, &status, error))
    return status;
  return opt_changes ? print_changes (error)
         : opt_days  ? print_earnings (error)
                     : print_leases (error);
}

static const GOptionEntry pause_options[] = {
  { "stop", 0, 0, G_OPTION_ARG_NONE, &opt_stop, "Stop running jobs instead of suspending them",
    NULL },
  G_OPTION_ENTRY_NULL,
};
static const GOptionEntry history_options[] = {
  INF_LIST_ENTRIES,
  { "limit", 0, 0, G_OPTION_ARG_INT, &opt_limit, "Show at most N leases, up to 1000 (default: 50)",
    "N" },
  { "days", 0, 0, G_OPTION_ARG_INT, &opt_days,
    "Sum the earnings of each of the last N days, up to 366 (default: list leases)", "N" },
  { "changes", 0, 0, G_OPTION_ARG_NONE, &opt_changes,
    "List the changes that administrators made to this host instead", NULL },
  G_OPTION_ENTRY_NULL,
};

const InfCommand inf_commands_sharing[] = {
  { .name = "host pause",
    .arguments = "[DURATION|tomorrow]",
    .summary = "Pause hosting for a time, or until 'host resume'",
    .examples = "infinity host pause 2h\n"
                "infinity host pause tomorrow --stop",
    .options = pause_options,
    .max_arguments = 1,
    .shared_options = inf_remote_options,
    .run = run_pause },
  { .name = "host resume",
    .summary = "Resume hosting after a pause",
    .examples = "infinity host resume",
    .shared_options = inf_remote_options,
    .run = run_resume },
  { .name = "host history",
    .summary = "List this host's past leases and what they earned",
    .examples = "infinity host history --limit 10\n"
                "infinity host history --days 30",
    .options = history_options,
    .run = run_history },
  { NULL },
};
