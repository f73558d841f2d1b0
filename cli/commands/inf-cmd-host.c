#include "cli/inf-command.h"
#include "cli/inf-daemon-connection.h"
#include "cli/inf-gpu-text.h"
#include "cli/inf-hosted-text.h"
#include "cli/inf-idle-warning.h"
#include "cli/inf-list.h"
#include "cli/inf-remote-call.h"
#include "cli/inf-terminal.h"
#include "cli/job/inf-log-output.h"
#include "common/inf-quantity.h"
#include "libinfinity/client/inf-client.h"
#include "libinfinity/client/inf-reply.h"
#include "libinfinity/views/host/inf-host-views.h"
#include "libinfinity/views/host/inf-hours-text.h"
#include "libinfinity/views/host/inf-settings.h"
#include "libinfinity/views/inf-lease-view.h"
#include "libinfinity/views/inf-standby-text.h"

#include <string.h>
#include <unistd.h>

static InfRecordOptions set_options = { &inf_settings_type, .unchecked = "allow" };

/* Returns: (transfer none) (nullable): the host, or %NULL on failure */
static InfDBusHost1 *
set_hosting (gboolean hosting, GError **error)
{
  g_auto (GVariantDict) policy = G_VARIANT_DICT_INIT (NULL);
  InfDBusHost1 *host = inf_client_get_host (inf_daemon_connection_open (error), error);

  if (!host)
    return NULL;
  g_variant_dict_insert (&policy, "hosting", "b", hosting);
  if (!inf_dbus_host1_call_set_policy_sync (host, g_variant_dict_end (&policy), NULL, error))
    return NULL;
  return host;
}

static int
run_start (char **arguments, GError **error)
{
  /* Open a new D-Bus connection, so that the proxy's cached State property shows that hosting
   * has started. */
  g_autoptr (InfClient) reopened = set_hosting (TRUE, error) ? inf_client_connect (error) : NULL;
  InfDBusHost1 *host = inf_client_get_host (reopened, error);

  if (!host)
    return INF_EXIT_FAILURE;
  g_autoptr (InfSharingView) view = inf_sharing_view_new (inf_dbus_host1_get_state (host));
  if (*view->reason)
    {
      g_autofree char *text = inf_hosted_text_format_sharing (view);
      inf_terminal_message ("Hosting is enabled, but this node cannot accept jobs right now: %s.",
                            text);
      if (g_str_equal (view->reason, "shared-by-other-node"))
        inf_terminal_message ("Run 'infinity host start' again when that node has stopped.");
    }
  else
    inf_terminal_message ("This node now accepts jobs.");
  return INF_EXIT_SUCCESS;
}

static int
run_stop (char **arguments, GError **error)
{
  InfDBusHost1 *host = set_hosting (FALSE, error);

  if (!host)
    return INF_EXIT_FAILURE;
  inf_terminal_message ("This node no longer accepts jobs, and arrays start no more tasks here.");
  inf_hosted_text_print_jobs (host, FALSE);
  return INF_EXIT_SUCCESS;
}

static int
run_set (char **arguments, GError **error)
{
  g_autoptr (GVariant) policy = inf_record_options_parse (&set_options, error);
  const char *gpus = "";
  InfDBusHost1 *host;

  if (!policy)
    return INF_EXIT_USAGE;
  if (g_variant_n_children (policy) == 0)
    {
      g_set_error_literal (error, G_OPTION_ERROR, G_OPTION_ERROR_FAILED,
                           "no settings given; pass at least one option, such as --slots");
      return INF_EXIT_USAGE;
    }
  if (inf_remote_target)
    return inf_remote_call (&(InfRemoteRequest){ INF_REMOTE_SET, policy }, NULL, error);
  host = inf_client_get_host (inf_daemon_connection_open (error), error);
  if (!host || !inf_dbus_host1_call_set_policy_sync (host, policy, NULL, error))
    return INF_EXIT_FAILURE;
  inf_idle_warning_print (host, policy);
  inf_idle_warning_print_if_guest (policy);
  inf_hosted_text_print_jobs (host, FALSE);
  g_variant_lookup (policy, "gpus", "&s", &gpus);
  if (*gpus && !inf_gpu_text_run_test (host, !g_str_equal (gpus, "all"), error))
    return INF_EXIT_FAILURE;
  return INF_EXIT_SUCCESS;
}

static char *
format_setting (const InfField *field, const InfSettings *settings)
{
  g_autoptr (GVariant) value = inf_field_get (field, settings);
  gconstpointer member = G_STRUCT_MEMBER_P (settings, field->offset);
  g_autofree gpointer zero = g_malloc0 (field->size);
  const InfInternetPolicy *internet = &settings->internet;
  gboolean is_internet_limit = member == internet->ports || member == &internet->rate_bytes_s
                               || member == &internet->volume_bytes;

  if (is_internet_limit && !*internet->names)
    return NULL;
  if (field->zero_help && memcmp (member, zero, field->size) == 0)
    return g_strdup (field->zero_help);
  if (member == internet->names && g_str_equal (internet->names, INF_NAME_LIST_ALL))
    return g_strdup ("all domains");
  if (member == &settings->rules.hours)
    return inf_hours_text_format (value);
  /* The label of the grace period gives its unit. */
  if (field->unit == INF_UNIT_SECONDS && member != &settings->grace_s)
    return inf_quantity_format_duration (g_variant_get_uint32 (value) * G_TIME_SPAN_SECOND);
  if (field->unit == INF_UNIT_BYTES || field->unit == INF_UNIT_BYTES_PER_SECOND)
    return inf_table_format_value (INF_CELL_SIZE, value);
  if (field->unit == INF_UNIT_MICROCREDITS)
    return inf_table_format_value (INF_CELL_PRICE, value);
  if (field->type == &inf_field_boolean)
    return inf_table_format_value (INF_CELL_YES_NO, value);
  return inf_table_format_value (field->type == &inf_field_uint32 ? INF_CELL_NUMBER : INF_CELL_TEXT,
                                 value);
}

/* Adds a line to the output. It is left out if @text is %NULL or empty. */
static void
add_line (GArray *columns, GVariantDict *row, const char *label, const char *text)
{
  const InfColumn column = { label, label, INF_CELL_TEXT };

  g_array_append_val (columns, column);
  g_variant_dict_insert (row, label, "s", text ? text : "");
}

static void
add_lines (GArray *columns, GVariantDict *row, const InfSharingView *view,
           const InfSettings *settings, const char *blocked_reason)
{
  g_autofree char *state = inf_hosted_text_format_sharing (view);
  gboolean accepts = g_str_equal (view->state, "ready") || g_str_equal (view->state, "hosting");
  g_autofree char *withheld
      = view->slots_withheld > 0 ? g_strdup_printf ("%u", view->slots_withheld) : NULL;

  add_line (columns, row, "State", state);
  add_line (columns, row, "Accepts jobs", accepts && !view->is_owner_busy ? "yes" : "no");
  add_line (columns, row, "Slots used by owner", withheld);
  add_line (columns, row, "Blocked by", blocked_reason);
  for (guint i = 0; i < inf_settings_type.n_fields; i++)
    if (inf_settings_type.fields[i].label)
      {
        g_autofree char *text = format_setting (&inf_settings_type.fields[i], settings);
        add_line (columns, row, inf_settings_type.fields[i].label, text);
      }
}

static void
insert_all (GVariantDict *dict, GVariant *dictionary)
{
  GVariantIter iter;
  const char *key;
  GVariant *value;

  if (!dictionary)
    return;
  g_variant_iter_init (&iter, dictionary);
  while (g_variant_iter_next (&iter, "{&sv}", &key, &value))
    {
      g_variant_dict_insert_value (dict, key, value);
      g_variant_unref (value);
    }
}

/* Prints all settings of one node, or a table of the main settings of all nodes. */
static void
print_remote_settings (GPtrArray *replies)
{
  static const InfColumn table[] = {
    { "Node", "NODE" },
    { "State", "STATE", INF_CELL_NOTE },
    { "Slots", "SLOTS" },
    { "Memory", "MEMORY", .rank = 2 },
    { "Disk", "DISK", .rank = 5 },
    { "Whole-node price", "PRICE", .rank = 1 },
    { "Idle minutes", "IDLE", .rank = 4 },
    { "Hours", "HOURS", .rank = 3 },
    { NULL },
  };
  GVariantBuilder builder = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("aa{sv}"));
  g_autoptr (GArray) columns = g_array_new (TRUE, TRUE, sizeof (InfColumn));

  for (guint i = 0; i < replies->len; i++)
    {
      const InfRemoteReply *reply = replies->pdata[i];
      g_auto (GVariantDict) dict = G_VARIANT_DICT_INIT (NULL);

      add_line (columns, &dict, "Node", reply->node);
      add_lines (columns, &dict, &reply->status.sharing, &reply->settings,
                 reply->status.blocked_reason);
      g_variant_builder_add_value (&builder, g_variant_dict_end (&dict));
    }
  g_autoptr (GVariant) rows = g_variant_ref_sink (g_variant_builder_end (&builder));
  g_autoptr (GVariant) first = g_variant_get_child_value (rows, 0);
  if (g_str_equal (inf_remote_target, INF_REMOTE_ALL))
    inf_list_print (table, "Node", rows, "", NULL);
  else
    inf_list_print_record (&g_array_index (columns, InfColumn, 0), first);
}

static char *
format_guest_state (gconstpointer record)
{
  return g_strdup (inf_standby_text_get_guest_state (record));
}

static const InfColumn guest_columns[] = {
  { "submitter", "STANDBY FOR", INF_CELL_TEXT },
  { "jobs", "JOBS", INF_CELL_NUMBER },
  { "size-bytes", "DISK", INF_CELL_SIZE },
  { "prepaid-ucredits", "PREPAID", INF_CELL_CREDITS },
  { "spent-ucredits", "SPENT", INF_CELL_CREDITS },
  { "acting", "STATE", INF_CELL_TEXT, .format_record = format_guest_state },
  { .row_type = &inf_guest_view_type },
};

static int
run_show (char **arguments, GError **error)
{
  if (inf_remote_target)
    return inf_remote_call (&(InfRemoteRequest){ INF_REMOTE_SHOW }, print_remote_settings, error);

  g_autoptr (GArray) columns = g_array_new (TRUE, TRUE, sizeof (InfColumn));
  g_auto (GVariantDict) dict = G_VARIANT_DICT_INIT (NULL);
  InfDBusHost1 *host = inf_client_get_host (inf_daemon_connection_open (error), error);

  if (!host)
    return INF_EXIT_FAILURE;
  const char *blocked_reason = inf_dbus_host1_get_blocked_reason (host) ?: "";
  if (inf_list_options.is_json)
    {
      insert_all (&dict, inf_dbus_host1_get_policy (host));
      insert_all (&dict, inf_dbus_host1_get_state (host));
      g_variant_dict_insert (&dict, "blocked-reason", "s", blocked_reason);
      if (inf_dbus_host1_get_gpus (host))
        g_variant_dict_insert_value (&dict, "cards", inf_dbus_host1_get_gpus (host));
      if (inf_dbus_host1_get_held_jobs (host))
        g_variant_dict_insert_value (&dict, "held-jobs", inf_dbus_host1_get_held_jobs (host));
    }
  else
    {
      g_autoptr (InfSharingView) view = inf_sharing_view_new (inf_dbus_host1_get_state (host));
      g_autofree char *cards = inf_gpu_text_format_cards (host);
      InfSettings settings;

      inf_reply_decode_policy (&settings, inf_dbus_host1_get_policy (host));
      add_lines (columns, &dict, view, &settings, blocked_reason);
      add_line (columns, &dict, "Cards", cards);
    }
  g_autoptr (GVariant) row = g_variant_ref_sink (g_variant_dict_end (&dict));
  g_autoptr (GPtrArray) guests = inf_client_read_guests (host);
  inf_list_print_record (&g_array_index (columns, InfColumn, 0), row);
  if (!inf_list_options.is_json)
    inf_list_print_section (guest_columns, guests);
  return INF_EXIT_SUCCESS;
}

static char *
format_submitter (gconstpointer record)
{
  const InfLeaseView *lease = record;

  return g_strdup (*lease->submitter_name ? lease->submitter_name : lease->submitter);
}

static const InfColumn lease_columns[] = {
  { "id", "ID", INF_CELL_ID },
  { "submitter", "SUBMITTER", INF_CELL_TEXT, .format_record = format_submitter },
  { "program", "PROGRAM", INF_CELL_TEXT },
  { "slots", "SLOTS", INF_CELL_NUMBER, .rank = 1 },
  { "memory-bytes", "MEMORY", INF_CELL_SIZE, .rank = 4 },
  { "disk-bytes", "DISK", INF_CELL_SIZE, .rank = 5 },
  { "state", "STATE", INF_CELL_TEXT, .format_record = inf_hosted_text_format_state },
  { "since-unix", "SINCE", INF_CELL_TIME, .rank = 3 },
  { "price", "PRICE", INF_CELL_PRICE, .rank = 6 },
  { "earned", "EARNED", INF_CELL_CREDITS, .rank = 2 },
  { "job", "JOB", INF_CELL_ID, .is_extra = TRUE },
  { "kept-until-unix", "KEPT UNTIL", INF_CELL_TIME, .is_extra = TRUE },
  { .row_type = &inf_lease_view_type },
};

static int
run_leases (char **arguments, GError **error)
{
  int status;

  if (inf_remote_target)
    return inf_remote_call_list (INF_REMOTE_LEASES, error);
  if (!inf_list_begin (lease_columns, &status, error))
    return status;

  g_autoptr (GVariant) leases = NULL;
  InfDBusHost1 *host = inf_client_get_host (inf_daemon_connection_open (error), error);

  if (!host || !inf_dbus_host1_call_list_leases_sync (host, &leases, NULL, error))
    return INF_EXIT_FAILURE;
  return inf_list_print (lease_columns, "id", leases, "No jobs are running on this host.", error);
}

static int
run_stop_lease (char **arguments, GError **error)
{
  if (inf_remote_target)
    return inf_remote_call (&(InfRemoteRequest){ INF_REMOTE_STOP_LEASE, .lease = arguments[0] },
                            NULL, error);

  InfDBusHost1 *host = inf_client_get_host (inf_daemon_connection_open (error), error);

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
  InfDBusHost1 *host = inf_client_get_host (inf_daemon_connection_open (error), error);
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
                "infinity host set --on all --idle-minutes 10\n"
                "infinity host set --hours 'mon-fri 18:00-8:00, sat sun'",
    .record_options = &set_options,
    .shared_options = inf_remote_options,
    .run = run_set },
  { .name = "host show",
    .summary = "Show the state and settings of this host",
    .examples = "infinity host show",
    .options = inf_json_entries,
    .shared_options = inf_remote_options,
    .run = run_show },
  { .name = "host leases",
    .summary = "List the active leases on this host",
    .examples = "infinity host leases",
    .options = inf_list_entries,
    .shared_options = inf_remote_options,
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
    .shared_options = inf_remote_options,
    .run = run_stop_lease },
  { NULL },
};
