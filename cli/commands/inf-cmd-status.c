#include "libinfinity/inf-client.h"
#include "cli/inf-command.h"
#include "cli/inf-list.h"
#include "common/inf-quantity.h"
#include "cli/inf-terminal.h"
#include "common/inf-damaged-file.h"
#include "libinfinity/inf-warning.h"

#include <string.h>

#define WAIT_MESSAGE_DELAY_MS 1000

/* Describes why hosting is paused and until when. Returns NULL if it is not paused. */
static char *
format_pause (GVariant *row)
{
  g_autoptr (GVariant) sharing = g_variant_lookup_value (row, "sharing", G_VARIANT_TYPE_VARDICT);
  const char *state = "", *reason = "";
  gint64 until_unix_us = 0;

  if (!sharing || !g_variant_lookup (sharing, "state", "&s", &state)
      || !g_str_equal (state, "paused"))
    return NULL;
  g_variant_lookup (sharing, "reason", "&s", &reason);
  g_variant_lookup (sharing, "until-unix", "x", &until_unix_us);
  g_autofree char *until = until_unix_us > 0 ? inf_quantity_format_time (until_unix_us) : NULL;
  return g_strdup_printf ("no: paused (%s)%s%s", reason, until ? " until " : "",
                          until ? until : "");
}

static gboolean
is_removed (GVariant *row)
{
  g_autoptr (GVariant) detail
      = g_variant_lookup_value (row, "connection-detail", G_VARIANT_TYPE_VARDICT);
  gboolean value = FALSE;

  return detail && g_variant_lookup (detail, "removed", "b", &value) && value;
}

static char *
format_hosting (GVariant *row)
{
  gboolean hosting = FALSE;
  const char *blocked_reason = "";
  char *pause;

  g_variant_lookup (row, "hosting", "b", &hosting);
  g_variant_lookup (row, "blocked-reason", "&s", &blocked_reason);
  if (is_removed (row))
    return g_strdup ("no: removed from the grid");
  if (*blocked_reason)
    return g_strdup_printf ("no: %s", blocked_reason);
  pause = hosting ? format_pause (row) : NULL;
  if (pause)
    return pause;
  return g_strdup (hosting ? "yes" : "no; run 'infinity host start' to enable hosting");
}

static char *
format_grid (GVariant *row)
{
  const char *grid = "";
  gboolean is_founder = FALSE;

  g_variant_lookup (row, "grid", "&s", &grid);
  g_variant_lookup (row, "is-founder", "b", &is_founder);
  if (!*grid)
    return g_strdup ("none; run 'infinity grid create' or 'infinity grid join'");
  return g_strdup_printf ("%s%s", grid, is_founder ? " (founder)" : "");
}

/* Formats the connection state, with the command that fixes it if there is one. */
static char *
format_connection (GVariant *row)
{
  static const struct
  {
    const char *state, *remedy;
  } remedies[] = {
    { "locked", "; run 'infinity identity unlock' to sign in" },
    { "moved",
      " to another machine; run 'infinity identity unlock --reclaim' to use the identity here" },
    { "offline", "; run 'infinity connect' to reconnect" },
  };
  g_autoptr (GVariant) detail
      = g_variant_lookup_value (row, "connection-detail", G_VARIANT_TYPE_VARDICT);
  const char *state = "", *reason = "";

  if (detail)
    g_variant_lookup (detail, "reason", "&s", &reason);
  if (is_removed (row))
    return g_strdup ("removed from the grid");
  if (g_str_equal (reason, "no-response"))
    return g_strdup ("no other node responds");
  g_variant_lookup (row, "connection", "&s", &state);
  for (guint i = 0; i < G_N_ELEMENTS (remedies); i++)
    if (g_str_equal (state, remedies[i].state))
      return g_strconcat (state, remedies[i].remedy, NULL);
  return g_strdup (state);
}

static const InfColumn columns[] = {
  { "name", "Node", INF_CELL_TEXT },
  { "id", "Node ID", INF_CELL_TEXT },
  { "grid", "Grid", INF_CELL_TEXT, .format = format_grid },
  { "connection", "Connection", INF_CELL_TEXT, .format = format_connection },
  { "peers-alive", "Peers online", INF_CELL_NUMBER },
  { "hosting", "Accepts jobs", INF_CELL_YES_NO, .format = format_hosting },
  { "leases", "Active leases", INF_CELL_NUMBER },
  { "jobs-active", "Active jobs", INF_CELL_NUMBER },
  { "balance", "Credits", INF_CELL_CREDITS },
  { "rate", "Credits per second", INF_CELL_PRICE },
  { "port", "Port", INF_CELL_NUMBER },
  { "state-directory", "State directory", INF_CELL_TEXT },
  { "version", "Version", INF_CELL_TEXT },
  { NULL },
};

static void
insert (GVariantDict *row, const char *key, const char *text)
{
  g_variant_dict_insert (row, key, "s", text ? text : "");
}

static gboolean
collect_node (GVariantDict *row, InfClient *client, GError **error)
{
  InfDBusNode1 *node = inf_client_get_node (client, error);
  GVariant *capabilities;

  if (!node)
    return FALSE;
  insert (row, "name", inf_dbus_node1_get_name (node));
  insert (row, "id", inf_dbus_node1_get_peer_id (node));
  insert (row, "connection", inf_dbus_node1_get_state (node));
  if (inf_dbus_node1_get_state_detail (node))
    g_variant_dict_insert_value (row, "connection-detail", inf_dbus_node1_get_state_detail (node));
  insert (row, "grid", inf_dbus_node1_get_grid_name (node));
  insert (row, "grid-id", inf_dbus_node1_get_grid_id (node));
  insert (row, "version", inf_dbus_node1_get_version (node));
  insert (row, "state-directory", inf_dbus_node1_get_state_directory (node));
  g_variant_dict_insert (row, "is-founder", "b", inf_dbus_node1_get_is_founder (node));
  g_variant_dict_insert (row, "peers-alive", "u", inf_dbus_node1_get_peers_alive (node));
  g_variant_dict_insert (row, "port", "u", (guint32)inf_dbus_node1_get_port (node));
  if (inf_dbus_node1_get_state_directory (node))
    {
      g_auto (GStrv) warnings
          = inf_damaged_file_list_warnings (inf_dbus_node1_get_state_directory (node));
      g_variant_dict_insert (row, "warnings", "^as", warnings);
    }
  capabilities = inf_dbus_node1_get_capabilities (node);
  if (capabilities)
    g_variant_dict_insert_value (row, "capabilities", capabilities);
  return TRUE;
}

static gboolean
collect_host (GVariantDict *row, InfClient *client, GError **error)
{
  InfDBusHost1 *host = inf_client_get_host (client, error);
  g_autoptr (GVariant) leases = NULL;
  GVariant *policy, *sharing;
  gboolean hosting = FALSE;

  if (!host || !inf_dbus_host1_call_list_leases_sync (host, &leases, NULL, error))
    return FALSE;
  policy = inf_dbus_host1_get_policy (host);
  if (policy)
    g_variant_lookup (policy, "hosting", "b", &hosting);
  g_variant_dict_insert (row, "hosting", "b", hosting);
  insert (row, "blocked-reason", inf_dbus_host1_get_blocked_reason (host));
  sharing = inf_dbus_host1_get_state (host);
  if (sharing)
    g_variant_dict_insert_value (row, "sharing", sharing);
  g_variant_dict_insert (row, "leases", "u", (guint32)g_variant_n_children (leases));
  return TRUE;
}

static gboolean
collect_jobs_and_credits (GVariantDict *row, InfClient *client, GError **error)
{
  InfDBusJobs1 *jobs = inf_client_get_jobs (client, error);
  InfDBusCredits1 *credits = jobs ? inf_client_get_credits (client, error) : NULL;
  g_autoptr (GVariant) none = NULL;
  guint n_active;

  if (!credits
      || !inf_dbus_jobs1_call_list_range_sync (jobs, "active", 0, 0, &n_active, &none, NULL, error))
    return FALSE;
  g_variant_dict_insert (row, "jobs-active", "u", n_active);
  g_variant_dict_insert (row, "balance", "x", inf_dbus_credits1_get_balance (credits));
  g_variant_dict_insert (row, "rate", "x", inf_dbus_credits1_get_rate (credits));
  return TRUE;
}

static void
print_warning (const InfWarning *warning)
{
  inf_terminal_message ("%s%s%s", warning->text, *warning->fix ? " To fix this: " : "",
                        warning->fix);
}

static void
store_result (GObject *source, GAsyncResult *result, gpointer user_data)
{
  *(GAsyncResult **)user_data = g_object_ref (result);
}

static void
explain_wait (gpointer timer)
{
  *(guint *)timer = 0;
  inf_terminal_message ("Checking whether other nodes can reach this node…");
}

static void
print_warnings (InfDBusNode1 *node)
{
  g_autoptr (GPtrArray) warnings = inf_warning_list (node);
  g_autoptr (GAsyncResult) result = NULL;
  guint timer;

  for (guint i = 0; i < warnings->len; i++)
    print_warning (warnings->pdata[i]);

  timer = g_timeout_add_once (WAIT_MESSAGE_DELAY_MS, explain_wait, &timer);
  inf_dbus_node1_call_check_port (node, NULL, store_result, &result);
  while (!result)
    g_main_context_iteration (NULL, TRUE);
  g_clear_handle_id (&timer, g_source_remove);
  g_autoptr (InfWarning) port_warning = inf_warning_check_port_finish (node, result);
  if (port_warning)
    print_warning (port_warning);
}

/* Prints pending file offers, because their senders are waiting for a response. */
static void
print_offers (InfClient *client)
{
  InfDBusFiles1 *files = inf_client_get_files (client, NULL);
  g_autoptr (GVariant) transfers = NULL;

  if (!files || !inf_dbus_files1_call_list_transfers_sync (files, &transfers, NULL, NULL))
    return;
  for (gsize i = 0; i < g_variant_n_children (transfers); i++)
    {
      g_autoptr (GVariant) transfer = g_variant_get_child_value (transfers, i);
      const char *id = "", *state = "", *name = "", *from = "";

      g_variant_lookup (transfer, "id", "&s", &id);
      g_variant_lookup (transfer, "state", "&s", &state);
      g_variant_lookup (transfer, "name", "&s", &name);
      g_variant_lookup (transfer, "from", "&s", &from);
      if (g_str_equal (state, "offered"))
        inf_terminal_message ("%s wants to send you '%s'. Run 'infinity files accept %s' to "
                              "accept, or 'infinity files cancel %s' to decline.",
                              from, name, id, id);
    }
}

static int
run_status (char **arguments, GError **error)
{
  g_autoptr (InfClient) client = inf_client_connect_running (error);
  g_auto (GVariantDict) dict = G_VARIANT_DICT_INIT (NULL);
  g_autoptr (GVariant) row = NULL;

  if (!client)
    return INF_EXIT_UNREACHABLE;
  if (!collect_node (&dict, client, error) || !collect_host (&dict, client, error)
      || !collect_jobs_and_credits (&dict, client, error))
    return INF_EXIT_FAILURE;
  row = g_variant_ref_sink (g_variant_dict_end (&dict));
  inf_list_print_record (columns, row);
  if (!inf_list_options.is_json)
    {
      print_offers (client);
      print_warnings (inf_client_get_node (client, NULL));
    }
  return INF_EXIT_SUCCESS;
}

static const GOptionEntry options[] = { INF_JSON_ENTRY, G_OPTION_ENTRY_NULL };

const InfCommand inf_commands_status[] = {
  { .name = "status",
    .summary = "Show the status of this node, its grid, jobs and credits",
    .details = "This is the default command. The exit status is 3 if infinityd is not running.",
    .examples = "infinity status\n"
                "infinity status --json",
    .options = options,
    .run = run_status },
  { NULL },
};
