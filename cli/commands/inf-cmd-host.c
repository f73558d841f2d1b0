#include "libinfinity/inf-client.h"
#include "cli/inf-command.h"
#include "cli/inf-hours-text.h"
#include "cli/inf-list.h"
#include "cli/job/inf-log-output.h"
#include "common/inf-quantity.h"
#include "cli/inf-terminal.h"
#include "common/inf-error.h"

#include <unistd.h>

static int opt_slots = -1;
static char *opt_memory;
static char *opt_price;
static char *opt_max_time;
static char *opt_grace;
static char *opt_submitter_timeout;
static char *opt_offers;
static char *opt_disk;
static char *opt_upload;
static char *opt_download;
static char *opt_monthly;
static char *opt_hours;
static int opt_idle_minutes = -1;
static char *opt_mains_only;
static int opt_busy_percent = -1;
static char *opt_submitters;
static char *opt_allow;
static char *opt_when_paused;
static char *opt_inhibit_suspend;
static char *opt_internet;
static char *opt_internet_inside;
static char *opt_internet_ports;
static char *opt_internet_rate;
static char *opt_internet_volume;
static char *opt_supernode;

static InfDBusHost1 *
open_host (InfClient **ret_client, GError **error)
{
  *ret_client = inf_client_connect (error);
  return *ret_client ? inf_client_get_host (*ret_client, error) : NULL;
}

static gboolean
set_hosting (gboolean hosting, GError **error)
{
  g_autoptr (InfClient) client = NULL;
  g_auto (GVariantDict) policy = G_VARIANT_DICT_INIT (NULL);
  InfDBusHost1 *host = open_host (&client, error);

  if (!host)
    return FALSE;
  g_variant_dict_insert (&policy, "hosting", "b", hosting);
  return inf_dbus_host1_call_set_policy_sync (host, g_variant_dict_end (&policy), NULL, error);
}

/* Formats the hosting state, such as "paused (in-use) until 2026-01-05 18:00:00". */
static char *
format_state (GVariant *row)
{
  const char *state = "", *reason = "";
  gint64 until_unix_us = 0;
  g_autofree char *until = NULL;

  g_variant_lookup (row, "state", "&s", &state);
  g_variant_lookup (row, "reason", "&s", &reason);
  g_variant_lookup (row, "until-unix", "x", &until_unix_us);
  until = until_unix_us > 0 ? inf_quantity_format_time (until_unix_us) : NULL;
  return g_strdup_printf ("%s%s%s%s%s%s", state, *reason ? " (" : "", reason, *reason ? ")" : "",
                          until ? " until " : "", until ? until : "");
}

static int
run_start (char **arguments, GError **error)
{
  g_autoptr (InfClient) client = NULL;
  /* Open a new D-Bus connection, so that the proxy's cached State property shows that hosting
   * has started. */
  InfDBusHost1 *host = set_hosting (TRUE, error) ? open_host (&client, error) : NULL;
  GVariant *state = host ? inf_dbus_host1_get_state (host) : NULL;
  const char *reason = "";

  if (!host)
    return INF_EXIT_FAILURE;
  if (state && g_variant_lookup (state, "reason", "&s", &reason) && *reason)
    {
      g_autofree char *text = format_state (state);
      inf_terminal_message ("Hosting is enabled, but this node cannot accept jobs right now: %s.",
                            text);
    }
  else
    inf_terminal_message ("This node now accepts jobs.");
  return INF_EXIT_SUCCESS;
}

static int
run_stop (char **arguments, GError **error)
{
  if (!set_hosting (FALSE, error))
    return INF_EXIT_FAILURE;
  inf_terminal_message ("This node no longer accepts jobs. Run 'infinity host leases' to list jobs "
                        "that are still running.");
  return INF_EXIT_SUCCESS;
}

static gboolean
read_yes_no (GVariantDict *policy, const char *key, const char *text, GError **error)
{
  gboolean is_yes = g_strcmp0 (text, "yes") == 0;

  if (text && !is_yes && !g_str_equal (text, "no"))
    {
      g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_BAD_VALUE,
                   "--%s must be 'yes' or 'no', not '%s'", key, text);
      return FALSE;
    }
  if (text)
    g_variant_dict_insert (policy, key, "b", is_yes);
  return TRUE;
}

static gboolean
read_hours (GVariantDict *policy, GError **error)
{
  GVariant *hours = opt_hours ? inf_hours_text_parse (opt_hours, error) : NULL;

  if (hours)
    g_variant_dict_insert_value (policy, "hours", hours);
  return !opt_hours || hours;
}

/* Reads the options that control when the node hosts jobs and for which submitters. */
static gboolean
read_rules (GVariantDict *policy, GError **error)
{
  if (!read_hours (policy, error) || !read_yes_no (policy, "mains-only", opt_mains_only, error)
      || !read_yes_no (policy, "inhibit-suspend", opt_inhibit_suspend, error))
    return FALSE;
  if (opt_idle_minutes >= 0)
    g_variant_dict_insert (policy, "idle-minutes", "u", (guint32)opt_idle_minutes);
  if (opt_busy_percent >= 0)
    g_variant_dict_insert (policy, "busy-percent", "u", (guint32)opt_busy_percent);
  if (opt_submitters)
    g_variant_dict_insert (policy, "submitters", "s", opt_submitters);
  if (opt_when_paused)
    g_variant_dict_insert (policy, "when-paused", "s", opt_when_paused);
  if (opt_allow)
    {
      g_auto (GStrv) ids = *opt_allow ? g_strsplit (opt_allow, ",", -1) : g_new0 (char *, 1);
      g_variant_dict_insert (policy, "allowed", "^as", ids);
    }
  return TRUE;
}

static gboolean
read_size (GVariantDict *policy, const char *key, const char *text, GError **error)
{
  guint64 size_bytes;

  if (text && !inf_quantity_parse_size (text, &size_bytes, error))
    return FALSE;
  if (text)
    g_variant_dict_insert (policy, key, "t", size_bytes);
  return TRUE;
}

/* Reads the options that control internet access for jobs. */
static gboolean
read_internet (GVariantDict *policy, GError **error)
{
  const char *names = opt_internet;

  if (g_strcmp0 (names, "no") == 0)
    names = "";
  else if (g_strcmp0 (names, "yes") == 0)
    names = "*";
  if (names)
    g_variant_dict_insert (policy, "internet", "s", names);
  if (opt_internet_inside)
    g_variant_dict_insert (policy, "internet-inside", "s", opt_internet_inside);
  if (opt_internet_ports)
    g_variant_dict_insert (policy, "internet-ports", "s", opt_internet_ports);
  return read_size (policy, "internet-rate", opt_internet_rate, error)
         && read_size (policy, "internet-volume", opt_internet_volume, error);
}

/* Adds the given options to @policy. Returns FALSE and sets @error if one is invalid. */
static gboolean
read_policy (GVariantDict *policy, GError **error)
{
  guint64 number;

  if (opt_slots < -1)
    {
      g_set_error_literal (error, G_OPTION_ERROR, G_OPTION_ERROR_BAD_VALUE,
                           "--slots cannot be negative; use 0 for one slot per core");
      return FALSE;
    }
  if (opt_slots >= 0)
    g_variant_dict_insert (policy, "slots", "u", (guint32)opt_slots);
  if (opt_memory)
    {
      if (!inf_quantity_parse_size (opt_memory, &number, error))
        return FALSE;
      g_variant_dict_insert (policy, "memory-bytes", "t", number);
    }
  if (opt_price)
    {
      if (!inf_quantity_parse_credits (opt_price, &number, error))
        return FALSE;
      g_variant_dict_insert (policy, "price", "t", number);
    }
  if (opt_max_time)
    {
      if (!inf_quantity_parse_duration (opt_max_time, &number, error))
        return FALSE;
      g_variant_dict_insert (policy, "max-seconds", "u", (guint32)MIN (number, G_MAXUINT32));
    }
  if (opt_grace)
    {
      if (!inf_quantity_parse_duration (opt_grace, &number, error))
        return FALSE;
      g_variant_dict_insert (policy, "grace-seconds", "u", (guint32)MIN (number, G_MAXUINT32));
    }
  if (opt_submitter_timeout)
    {
      if (!inf_quantity_parse_duration (opt_submitter_timeout, &number, error))
        return FALSE;
      g_variant_dict_insert (policy, "submitter-timeout-seconds", "u",
                             (guint32)MIN (number, G_MAXUINT32));
    }
  const char *const sizes[][2] = { { "disk-bytes", opt_disk },
                                   { "upload-rate", opt_upload },
                                   { "download-rate", opt_download },
                                   { "monthly-bytes", opt_monthly } };
  for (guint i = 0; i < G_N_ELEMENTS (sizes); i++)
    {
      if (!sizes[i][1])
        continue;
      if (!inf_quantity_parse_size (sizes[i][1], &number, error))
        return FALSE;
      g_variant_dict_insert (policy, sizes[i][0], "t", number);
    }
  if (opt_offers)
    g_variant_dict_insert (policy, "offers", "s", opt_offers);
  if (opt_supernode)
    g_variant_dict_insert (policy, "supernode", "s", opt_supernode);
  return read_rules (policy, error) && read_internet (policy, error);
}

static int
run_set (char **arguments, GError **error)
{
  g_autoptr (InfClient) client = NULL;
  g_auto (GVariantDict) dict = G_VARIANT_DICT_INIT (NULL);
  g_autoptr (GVariant) policy = NULL;
  InfDBusHost1 *host;

  if (!read_policy (&dict, error))
    return INF_EXIT_USAGE;
  policy = g_variant_ref_sink (g_variant_dict_end (&dict));
  if (g_variant_n_children (policy) == 0)
    {
      g_set_error_literal (error, G_OPTION_ERROR, G_OPTION_ERROR_FAILED,
                           "no settings given; pass at least one option, such as --slots");
      return INF_EXIT_USAGE;
    }
  host = open_host (&client, error);
  if (!host || !inf_dbus_host1_call_set_policy_sync (host, policy, NULL, error))
    return INF_EXIT_FAILURE;
  return INF_EXIT_SUCCESS;
}

static char *
format_number_or (GVariant *row, const char *key, const char *zero)
{
  guint32 number = 0;

  g_variant_lookup (row, key, "u", &number);
  return number ? g_strdup_printf ("%u", number) : g_strdup (zero);
}

static char *
format_slots (GVariant *row)
{
  return format_number_or (row, "slots", "one per core");
}

static char *
format_memory (GVariant *row)
{
  guint64 size_bytes = 0;

  g_variant_lookup (row, "memory-bytes", "t", &size_bytes);
  return size_bytes ? inf_quantity_format_size (size_bytes) : g_strdup ("75% of physical memory");
}

static char *
format_max_time (GVariant *row)
{
  guint32 seconds = 0;

  g_variant_lookup (row, "max-seconds", "u", &seconds);
  return seconds ? inf_quantity_format_duration (seconds * (gint64)G_USEC_PER_SEC)
                 : g_strdup ("unlimited");
}

static char *
format_submitter_timeout (GVariant *row)
{
  guint32 seconds = 0;

  g_variant_lookup (row, "submitter-timeout-seconds", "u", &seconds);
  return inf_quantity_format_duration (seconds ? seconds * G_TIME_SPAN_SECOND : G_TIME_SPAN_MINUTE);
}

static char *
format_offers (GVariant *row)
{
  const char *offers = "";

  g_variant_lookup (row, "offers", "&s", &offers);
  return g_strdup (*offers ? offers : "none");
}

static char *
format_hosting (GVariant *row)
{
  gboolean hosting = FALSE;
  const char *blocked_reason = "";

  g_variant_lookup (row, "hosting", "b", &hosting);
  g_variant_lookup (row, "blocked-reason", "&s", &blocked_reason);
  return g_strdup (hosting && !*blocked_reason ? "yes" : "no");
}

static char *
format_hours (GVariant *row)
{
  g_autoptr (GVariant) hours = g_variant_lookup_value (row, "hours", G_VARIANT_TYPE ("a(uuu)"));

  return hours && g_variant_n_children (hours) > 0 ? inf_hours_text_format (hours)
                                                   : g_strdup ("always");
}

static char *
format_idle (GVariant *row)
{
  return format_number_or (row, "idle-minutes", "not required");
}

static char *
format_busy (GVariant *row)
{
  return format_number_or (row, "busy-percent", "none");
}

static char *
format_limit (GVariant *row, const char *key)
{
  guint64 size_bytes = 0;

  g_variant_lookup (row, key, "t", &size_bytes);
  return size_bytes ? inf_quantity_format_size (size_bytes) : g_strdup ("unlimited");
}

static char *
format_upload (GVariant *row)
{
  return format_limit (row, "upload-rate");
}

static char *
format_download (GVariant *row)
{
  return format_limit (row, "download-rate");
}

static char *
format_monthly (GVariant *row)
{
  return format_limit (row, "monthly-bytes");
}

static char *
format_disk (GVariant *row)
{
  return format_limit (row, "disk-bytes");
}

static const char *
get_text (GVariant *row, const char *key)
{
  const char *text = "";

  g_variant_lookup (row, key, "&s", &text);
  return text;
}

static char *
format_internet (GVariant *row)
{
  const char *names = get_text (row, "internet");

  if (!*names)
    return g_strdup ("none");
  return g_strdup (g_str_equal (names, "*") ? "all domains" : names);
}

/* The internet limits are hidden while internet access is off. */
static char *
format_internet_ports (GVariant *row)
{
  return g_strdup (*get_text (row, "internet") ? get_text (row, "internet-ports") : "");
}

static char *
format_internet_rate (GVariant *row)
{
  return *get_text (row, "internet") ? format_limit (row, "internet-rate") : g_strdup ("");
}

static char *
format_internet_volume (GVariant *row)
{
  return *get_text (row, "internet") ? format_limit (row, "internet-volume") : g_strdup ("");
}

static const InfColumn policy_columns[] = {
  { "state", "State", INF_CELL_TEXT, .format = format_state },
  { "hosting", "Accepts jobs", INF_CELL_YES_NO, .format = format_hosting },
  { "blocked-reason", "Blocked by", INF_CELL_TEXT },
  { "slots", "Slots", INF_CELL_NUMBER, .format = format_slots },
  { "memory-bytes", "Memory", INF_CELL_SIZE, .format = format_memory },
  { "price", "Credits per second", INF_CELL_PRICE },
  { "max-seconds", "Maximum job time", INF_CELL_TEXT, .format = format_max_time },
  { "grace-seconds", "Grace period (s)", INF_CELL_NUMBER },
  { "submitter-timeout-seconds", "Submitter timeout", INF_CELL_TEXT,
    .format = format_submitter_timeout },
  { "offers", "Offered programs", INF_CELL_TEXT, .format = format_offers },
  { "disk-bytes", "Disk", INF_CELL_SIZE, .format = format_disk },
  { "upload-rate", "Upload per second", INF_CELL_SIZE, .format = format_upload },
  { "download-rate", "Download per second", INF_CELL_SIZE, .format = format_download },
  { "monthly-bytes", "Transfer per month", INF_CELL_SIZE, .format = format_monthly },
  { "hours", "Hours", INF_CELL_TEXT, .format = format_hours },
  { "idle-minutes", "Idle minutes", INF_CELL_NUMBER, .format = format_idle },
  { "mains-only", "Only on AC power", INF_CELL_YES_NO },
  { "busy-percent", "CPU threshold (%)", INF_CELL_NUMBER, .format = format_busy },
  { "submitters", "Submitters", INF_CELL_TEXT },
  { "allowed", "Allowed submitters", INF_CELL_TEXT },
  { "when-paused", "Jobs when paused", INF_CELL_TEXT },
  { "inhibit-suspend", "Inhibit suspend", INF_CELL_YES_NO },
  { "internet", "Internet access", INF_CELL_TEXT, .format = format_internet },
  { "internet-inside", "Local domains", INF_CELL_TEXT },
  { "internet-ports", "CONNECT ports", INF_CELL_TEXT, .format = format_internet_ports },
  { "internet-rate", "Internet per second", INF_CELL_SIZE, .format = format_internet_rate },
  { "internet-volume", "Internet per job", INF_CELL_SIZE, .format = format_internet_volume },
  { "supernode", "Supernode", INF_CELL_TEXT },
  { NULL },
};

static void
insert_state (GVariantDict *dict, GVariant *state)
{
  GVariantIter iter;
  const char *key;
  GVariant *value;

  if (!state)
    return;
  g_variant_iter_init (&iter, state);
  while (g_variant_iter_next (&iter, "{&sv}", &key, &value))
    {
      g_variant_dict_insert_value (dict, key, value);
      g_variant_unref (value);
    }
}

static int
run_show (char **arguments, GError **error)
{
  g_autoptr (InfClient) client = NULL;
  g_autoptr (GVariant) row = NULL;
  InfDBusHost1 *host = open_host (&client, error);
  GVariantDict dict;

  if (!host)
    return INF_EXIT_FAILURE;
  g_variant_dict_init (&dict, inf_dbus_host1_get_policy (host));
  insert_state (&dict, inf_dbus_host1_get_state (host));
  g_variant_dict_insert (
      &dict, "blocked-reason", "s",
      inf_dbus_host1_get_blocked_reason (host) ? inf_dbus_host1_get_blocked_reason (host) : "");
  row = g_variant_ref_sink (g_variant_dict_end (&dict));
  return inf_list_print_record (policy_columns, row);
}

static char *
format_submitter (GVariant *row)
{
  const char *name = "", *id = "";

  g_variant_lookup (row, "submitter-name", "&s", &name);
  g_variant_lookup (row, "submitter", "&s", &id);
  return g_strdup (*name ? name : id);
}

static const InfColumn lease_columns[] = {
  { "id", "ID", INF_CELL_ID },
  { "submitter", "SUBMITTER", INF_CELL_TEXT, .format = format_submitter },
  { "program", "PROGRAM", INF_CELL_TEXT },
  { "slots", "SLOTS", INF_CELL_NUMBER },
  { "memory-bytes", "MEMORY", INF_CELL_SIZE },
  { "state", "STATE", INF_CELL_TEXT },
  { "since-unix", "SINCE", INF_CELL_TIME },
  { "price", "PRICE", INF_CELL_PRICE },
  { "earned", "EARNED", INF_CELL_CREDITS },
  { "job", "JOB", INF_CELL_ID, .is_extra = TRUE },
  { NULL },
};

static int
run_leases (char **arguments, GError **error)
{
  g_autoptr (InfClient) client = NULL;
  g_autoptr (GVariant) leases = NULL;
  InfDBusHost1 *host;
  int status;

  if (!inf_list_begin (lease_columns, &status, error))
    return status;
  host = open_host (&client, error);
  if (!host || !inf_dbus_host1_call_list_leases_sync (host, &leases, NULL, error))
    return INF_EXIT_FAILURE;
  return inf_list_print (lease_columns, "id", leases, "No jobs are running on this host.", error);
}

static int
run_stop_lease (char **arguments, GError **error)
{
  g_autoptr (InfClient) client = NULL;
  InfDBusHost1 *host = open_host (&client, error);

  if (!host || !inf_dbus_host1_call_stop_lease_sync (host, arguments[0], NULL, error))
    return INF_EXIT_FAILURE;
  inf_terminal_message ("Stopped lease %s.", arguments[0]);
  return INF_EXIT_SUCCESS;
}

/* Prints the part of a lease's log that the host still has. The host discards old output, so the
 * log's start offset can advance between calls. */
static int
run_log (char **arguments, GError **error)
{
  g_autoptr (InfLogOutput) output = inf_log_output_new (STDOUT_FILENO);
  g_autoptr (InfClient) client = NULL;
  InfDBusHost1 *host = open_host (&client, error);
  guint64 offset = 0, start;
  gsize size_bytes = 0;

  do
    {
      g_autoptr (GVariant) data = NULL;
      g_autoptr (GBytes) bytes = NULL;

      if (!host
          || !inf_dbus_host1_call_read_lease_log_sync (host, arguments[0], offset, &start, &data,
                                                       NULL, error))
        return INF_EXIT_FAILURE;
      bytes = g_variant_get_data_as_bytes (data);
      if (!inf_log_output_write (output, bytes, error))
        return INF_EXIT_FAILURE;
      size_bytes = g_bytes_get_size (bytes);
      offset = MAX (offset, start) + size_bytes;
    }
  while (size_bytes > 0);
  return inf_log_output_finish (output, error) ? INF_EXIT_SUCCESS : INF_EXIT_FAILURE;
}

static const GOptionEntry set_options[] = {
  { "slots", 0, 0, G_OPTION_ARG_INT, &opt_slots,
    "Run up to N ranks at once (default: 0, which means one per core)", "N" },
  { "memory", 0, 0, G_OPTION_ARG_STRING, &opt_memory,
    "Limit the memory of all jobs to SIZE (default: 0, which means 75% of physical memory)",
    "SIZE" },
  { "price", 0, 0, G_OPTION_ARG_STRING, &opt_price,
    "Charge each job CREDITS per second (default: 1)", "CREDITS" },
  { "grace-period", 0, 0, G_OPTION_ARG_STRING, &opt_grace,
    "Give a stopped program DURATION to exit, 5s to 90s (default: 30s)", "DURATION" },
  { "submitter-timeout", 0, 0, G_OPTION_ARG_STRING, &opt_submitter_timeout,
    "Stop a job whose submitter is unreachable for DURATION, up to 10m (default: 1m)", "DURATION" },
  { "max-time", 0, 0, G_OPTION_ARG_STRING, &opt_max_time,
    "Limit each lease to DURATION (default: 0, which means unlimited)", "DURATION" },
  { "offers", 0, 0, G_OPTION_ARG_STRING, &opt_offers,
    "Let jobs run these installed programs, comma-separated (default: none)", "PROGRAMS" },
  { "disk", 0, 0, G_OPTION_ARG_STRING, &opt_disk,
    "Limit the disk space of all jobs to SIZE (default: 0, which means unlimited)", "SIZE" },
  { "upload-rate", 0, 0, G_OPTION_ARG_STRING, &opt_upload,
    "Limit file uploads to SIZE per second (default: 0, which means unlimited)", "SIZE" },
  { "download-rate", 0, 0, G_OPTION_ARG_STRING, &opt_download,
    "Limit file downloads to SIZE per second (default: 0, which means unlimited)", "SIZE" },
  { "monthly-limit", 0, 0, G_OPTION_ARG_STRING, &opt_monthly,
    "Limit uploads plus downloads to SIZE per month (default: 0, which means unlimited)", "SIZE" },
  { "hours", 0, 0, G_OPTION_ARG_STRING, &opt_hours,
    "Host only during HOURS, such as 'mon-fri 18:00-8:00, sat sun' (default: always)", "HOURS" },
  { "idle-minutes", 0, 0, G_OPTION_ARG_INT, &opt_idle_minutes,
    "Host only after N minutes without user activity (default: 0, which means off)", "N" },
  { "mains-only", 0, 0, G_OPTION_ARG_STRING, &opt_mains_only, "Host only on AC power (default: no)",
    "yes|no" },
  { "busy-percent", 0, 0, G_OPTION_ARG_INT, &opt_busy_percent,
    "Pause while other programs use over N percent of the CPU (default: 0, which means off)", "N" },
  { "submitters", 0, 0, G_OPTION_ARG_STRING, &opt_submitters,
    "Accept all submitters, only those in --allow, or ask about others (default: all)",
    "all|listed|ask" },
  { "allow", 0, 0, G_OPTION_ARG_STRING, &opt_allow,
    "Allowed submitters as full node ids, comma-separated (default: none)", "IDS" },
  { "when-paused", 0, 0, G_OPTION_ARG_STRING, &opt_when_paused,
    "Let running jobs finish or stop them when hosting pauses (default: finish)", "finish|stop" },
  { "inhibit-suspend", 0, 0, G_OPTION_ARG_STRING, &opt_inhibit_suspend,
    "Prevent suspend while jobs are running (default: no)", "yes|no" },
  { "internet", 0, 0, G_OPTION_ARG_STRING, &opt_internet,
    "Let jobs access the internet, or only these comma-separated domains (default: no)",
    "no|yes|NAMES" },
  { "internet-inside", 0, 0, G_OPTION_ARG_STRING, &opt_internet_inside,
    "Allow these domains even if they resolve to a local network (default: none)", "NAMES" },
  { "internet-ports", 0, 0, G_OPTION_ARG_STRING, &opt_internet_ports,
    "Allow HTTP CONNECT to these ports, comma-separated (default: 443)", "PORTS" },
  { "internet-rate", 0, 0, G_OPTION_ARG_STRING, &opt_internet_rate,
    "Limit a job's internet traffic to SIZE per second; 0 is unlimited (default: 10M)", "SIZE" },
  { "internet-volume", 0, 0, G_OPTION_ARG_STRING, &opt_internet_volume,
    "Limit a job's total internet traffic to SIZE; 0 is unlimited (default: 10G)", "SIZE" },
  { "supernode", 0, 0, G_OPTION_ARG_STRING, &opt_supernode,
    "Serve the registry of shared files; auto serves it when needed (default: auto)",
    "yes|no|auto" },
  G_OPTION_ENTRY_NULL,
};
static const GOptionEntry show_options[] = { INF_JSON_ENTRY, G_OPTION_ENTRY_NULL };
static const GOptionEntry leases_options[] = { INF_LIST_ENTRIES, G_OPTION_ENTRY_NULL };

const InfCommand inf_commands_host[] = {
  { .name = "host start",
    .summary = "Start accepting jobs from other nodes",
    .examples = "infinity host start",
    .run = run_start },
  { .name = "host stop",
    .summary = "Stop accepting new jobs",
    .examples = "infinity host stop",
    .run = run_stop },
  { .name = "host set",
    .summary = "Change the price, resource limits and schedule of this host",
    .examples = "infinity host set --slots 4 --memory 8G --price 2\n"
                "infinity host set --hours 'mon-fri 18:00-8:00, sat sun'",
    .options = set_options,
    .run = run_set },
  { .name = "host show",
    .summary = "Show the state and settings of this host",
    .examples = "infinity host show",
    .options = show_options,
    .run = run_show },
  { .name = "host leases",
    .summary = "List the active leases on this host",
    .examples = "infinity host leases",
    .options = leases_options,
    .run = run_leases },
  { .name = "host log",
    .arguments = "ID",
    .summary = "Print the last 1 MiB of a lease's output on this host",
    .examples = "infinity host log 3f2a",
    .min_arguments = 1,
    .max_arguments = 1,
    .words = INF_WORDS_LEASES,
    .run = run_log },
  { .name = "host stop-lease",
    .arguments = "ID",
    .summary = "Stop a lease and its programs",
    .examples = "infinity host stop-lease 3f2a",
    .min_arguments = 1,
    .max_arguments = 1,
    .words = INF_WORDS_LEASES,
    .run = run_stop_lease },
  { NULL },
};
