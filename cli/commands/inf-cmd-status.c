#include "cli/inf-adoption.h"
#include "cli/inf-command.h"
#include "cli/inf-gpu-text.h"
#include "cli/inf-hosted-text.h"
#include "cli/inf-idle-warning.h"
#include "cli/inf-list.h"
#include "cli/inf-remote-call.h"
#include "cli/inf-terminal.h"
#include "cli/inf-text.h"
#include "common/inf-damaged-file.h"
#include "common/inf-display.h"
#include "common/inf-paths.h"
#include "common/inf-quantity.h"
#include "libinfinity/client/inf-client.h"
#include "libinfinity/client/inf-reply.h"
#include "libinfinity/client/inf-warning.h"
#include "libinfinity/views/host/inf-settings.h"
#include "libinfinity/views/inf-dht-view.h"
#include "libinfinity/views/inf-file-view.h"
#include "libinfinity/views/inf-standby-text.h"

#define WAIT_MESSAGE_DELAY_MS 1000
#define MAX_REMOTE_WARNINGS 10

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfNodeView, inf_record_unref)

static gboolean opt_porcelain;
static gboolean can_adopt;

static char *
format_hosting (gconstpointer record)
{
  const InfNodeView *node = record;

  if (node->detail.is_removed)
    return g_strdup ("no: removed from the grid");
  if (g_str_equal (node->connection, "cloned"))
    return g_strdup ("no: a copy of another node");
  if (*node->blocked_reason)
    return g_strdup_printf ("no: %s", node->blocked_reason);
  if (!node->is_hosting)
    return g_strdup (inf_remote_target ? "no: stopped by its owner"
                                       : "no; run 'infinity host start' to enable hosting");
  if (!node->has_account || g_str_equal (node->connection, "offline"))
    return g_strdup ("no: not connected");
  if (!g_str_equal (node->sharing.state, "paused") && !node->sharing.is_owner_busy)
    return g_strdup ("yes");
  g_autofree char *state = inf_hosted_text_format_sharing (&node->sharing);
  return g_strconcat ("no: ", state, NULL);
}

static char *
format_grid (gconstpointer record)
{
  const InfNodeView *node = record;

  if (!node->has_account)
    return g_strdup ("unknown until you sign in");
  if (!*node->grid && can_adopt)
    return g_strdup ("none");
  if (!*node->grid)
    return g_strdup ("none; run 'infinity grid create' or 'infinity grid join'");
  if (node->detail.is_removed)
    return g_strdup_printf ("%s (removed)", node->grid);
  return g_strdup_printf ("%s%s", node->grid, node->is_founder ? " (founder)" : "");
}

/* Formats the connection state, with the command that fixes it if there is one. */
static char *
format_connection (gconstpointer record)
{
  static const struct
  {
    const char *state, *remedy;
  } remedies[] = {
    { "locked", "; run 'infinity identity unlock' to sign in" },
    { "moved",
      " to another machine; run 'infinity identity unlock --reclaim' to use the identity here" },
    { "cloned", " from another node; run 'infinity grid join' to enroll as a new node" },
    { "offline", "; run 'infinity connect' to reconnect" },
  };
  const InfNodeView *node = record;
  const char *state = node->connection;

  if (node->detail.is_removed)
    return g_strdup ("removed from the grid");
  if (g_str_equal (node->detail.reason, "no-response"))
    return g_strdup ("no other node responds");
  for (guint i = 0; i < G_N_ELEMENTS (remedies); i++)
    if (g_str_equal (state, remedies[i].state))
      return g_strconcat (state, remedies[i].remedy, NULL);
  return g_strdup (state);
}

static char *
format_jobs (gconstpointer record)
{
  const InfNodeView *node = record;
  const InfStandbyView *standby = &node->standby;

  if (!node->has_account)
    return g_strdup ("-");
  g_autofree char *advice = node->has_standby ? inf_standby_text_format (standby) : NULL;
  if (!advice)
    return g_strdup_printf ("%u active", node->n_jobs_active);
  return g_strdup_printf ("%u running, %u waiting. %s", standby->n_running, standby->n_waiting,
                          advice);
}

static char *
format_dht (gconstpointer record)
{
  guint n_keys = ((const InfNodeView *)record)->n_under_replicated_keys;

  if (n_keys == 0)
    return g_strdup ("-");
  return g_strdup_printf ("%u under-replicated key%s; see 'infinity dht stats'", n_keys,
                          n_keys == 1 ? "" : "s");
}

static char *
format_state_dir (gconstpointer record)
{
  const char *state_dir = ((const InfNodeView *)record)->state_dir;
  g_autofree char *local_dir = inf_paths_local_dir (state_dir);
  g_autofree char *shown = inf_display_path (state_dir);

  return local_dir ? g_strdup_printf ("%s (cache and job folders: %s)", shown, local_dir)
                   : g_steal_pointer (&shown);
}

static char *
format_chat_ranks (gconstpointer record)
{
  char **names = ((const InfNodeView *)record)->chat_ranks;

  return *names ? g_strjoinv (", ", names) : g_strdup ("-");
}

static const InfColumn columns[] = {
  { "name", "Node", INF_CELL_TEXT },
  { "id", "Node ID", INF_CELL_TEXT },
  { "grid", "Grid", INF_CELL_TEXT, .format_record = format_grid },
  { "connection", "Connection", INF_CELL_TEXT, .format_record = format_connection },
  { "peers-alive", "Peers online", INF_CELL_NUMBER },
  { "hosting", "Accepts jobs", INF_CELL_YES_NO, .format_record = format_hosting },
  { "leases", "Active leases", INF_CELL_NUMBER },
  { "jobs-active", "Jobs", INF_CELL_TEXT, .format_record = format_jobs },
  { "chat-ranks", "Chat ranks", INF_CELL_TEXT, .format_record = format_chat_ranks },
  { "dht-under-replicated-keys", "DHT", INF_CELL_NUMBER, .format_record = format_dht },
  { "balance", "Credits", INF_CELL_CREDITS },
  { "rate", "Credits per second", INF_CELL_PRICE },
  { "port", "Port", INF_CELL_NUMBER },
  { "state-directory", "State directory", INF_CELL_TEXT, .format_record = format_state_dir },
  { "version", "Version", INF_CELL_TEXT },
  { .row_type = &inf_node_view_type },
};

/* Returns 0 while the node is not connected, because it then has no DHT. */
static guint
count_under_replicated_keys (InfClient *client)
{
  InfDBusDht1 *dht = inf_client_get_dht (client, NULL);
  g_autoptr (GVariant) reply = NULL;

  if (!dht || !inf_dbus_dht1_call_stats_sync (dht, &reply, NULL, NULL))
    return 0;
  g_autoptr (InfDhtStats) stats = inf_reply_decode (&inf_dht_stats_view_type, reply);
  return stats ? stats->n_under_replicated_keys : 0;
}

/* Returns: (transfer full) (nullable): an #InfNodeView, from the properties of several interfaces
 */
static GVariant *
collect_status (InfClient *client, GError **error)
{
  InfDBusNode1 *node = inf_client_get_node (client, error);
  InfDBusHost1 *host = node ? inf_client_get_host (client, error) : NULL;
  InfDBusJobs1 *jobs = host ? inf_client_get_jobs (client, error) : NULL;
  InfDBusCredits1 *credits = jobs ? inf_client_get_credits (client, error) : NULL;
  InfDBusChat1 *chat = credits ? inf_client_get_chat (client, error) : NULL;
  g_auto (GStrv) chat_ranks = NULL;
  g_autoptr (GVariant) none = NULL;
  guint n_active;

  if (!chat || !inf_dbus_chat1_call_list_ranks_sync (chat, &chat_ranks, NULL, error)
      || !inf_dbus_jobs1_call_list_range_sync (jobs, "active", 0, 0, &n_active, &none, NULL, error))
    return NULL;

  const char *state_dir = inf_dbus_node1_get_state_directory (node);
  g_auto (GStrv) warnings = state_dir ? inf_damaged_file_list_warnings (state_dir) : NULL;
  g_autoptr (GPtrArray) capabilities = inf_client_read_capabilities (node);
  g_autoptr (InfConnectionView) detail = inf_client_read_connection (node);
  g_autoptr (InfSharingView) sharing = inf_sharing_view_new (inf_dbus_host1_get_state (host));
  g_autoptr (InfStandbyView) standby = inf_client_fetch_standby (jobs);
  g_autoptr (GPtrArray) guests = inf_client_read_guests (host);
  InfSettings policy;

  inf_reply_decode_policy (&policy, inf_dbus_host1_get_policy (host));
  const InfNodeView view = {
    .name = inf_dbus_node1_get_name (node),
    .id = inf_dbus_node1_get_peer_id (node),
    .connection = inf_dbus_node1_get_state (node),
    .detail = *detail,
    .grid = inf_dbus_node1_get_grid_name (node),
    .grid_id = inf_dbus_node1_get_grid_id (node),
    .version = inf_dbus_node1_get_version (node),
    .state_dir = state_dir,
    .warnings = warnings,
    .is_founder = inf_dbus_node1_get_is_founder (node),
    .n_peers_alive = inf_dbus_node1_get_peers_alive (node),
    .port = inf_dbus_node1_get_port (node),
    .capabilities = capabilities,
    .is_hosting = policy.hosting,
    .blocked_reason = inf_dbus_host1_get_blocked_reason (host),
    .sharing = *sharing,
    .n_leases = sharing->n_leases,
    .chat_ranks = chat_ranks,
    .n_jobs_active = n_active,
    .n_under_replicated_keys = count_under_replicated_keys (client),
    .balance = inf_dbus_credits1_get_balance (credits),
    .rate = inf_dbus_credits1_get_rate (credits),
    .standby = standby ? *standby : (InfStandbyView){},
    .guests = guests,
    .has_standby = standby != NULL,
    .has_account = !inf_node_state_is_locked (inf_dbus_node1_get_state (node)),
    .has_balance = !inf_node_state_is_locked (inf_dbus_node1_get_state (node)),
  };

  inf_record_clear (&inf_settings_type, &policy);
  return g_variant_ref_sink (inf_record_to_variant (&inf_node_view_type, &view));
}

static void
print_warning (const InfWarning *warning)
{
  inf_terminal_message ("%s%s%s", warning->text, *warning->fix ? " To fix this: " : "",
                        warning->fix);
}

/* The status names only what stops a node from doing what it is set up for. */
static void
drop_needless_warnings (GPtrArray *warnings, gboolean is_hosting)
{
  for (guint i = warnings->len; i > 0; i--)
    {
      const InfWarning *warning = warnings->pdata[i - 1];

      if (warning->is_for_hosting && !is_hosting)
        g_ptr_array_remove_index (warnings, i - 1);
    }
}

static void
explain_wait (gpointer timer)
{
  *(guint *)timer = 0;
  inf_terminal_message ("Checking whether other nodes can reach this node…");
}

static void
print_warnings (InfDBusNode1 *node, InfDBusHost1 *host)
{
  g_autoptr (GPtrArray) warnings = inf_warning_list (node);
  g_autoptr (GAsyncResult) result = NULL;
  InfSettings policy;
  guint timer;

  inf_reply_decode_policy (&policy, inf_dbus_host1_get_policy (host));
  drop_needless_warnings (warnings, policy.hosting);
  inf_record_clear (&inf_settings_type, &policy);
  for (guint i = 0; i < warnings->len; i++)
    print_warning (warnings->pdata[i]);

  inf_dbus_node1_call_check_disk (node, NULL, inf_client_store_result, &result);
  while (!result)
    g_main_context_iteration (NULL, TRUE);
  g_autoptr (InfWarning) disk_warning = inf_warning_check_disk_finish (node, result);
  if (disk_warning)
    print_warning (disk_warning);
  g_clear_object (&result);

  timer = g_timeout_add_once (WAIT_MESSAGE_DELAY_MS, explain_wait, &timer);
  inf_dbus_node1_call_check_port (node, NULL, inf_client_store_result, &result);
  while (!result)
    g_main_context_iteration (NULL, TRUE);
  g_clear_handle_id (&timer, g_source_remove);
  g_autoptr (InfWarning) port_warning = inf_warning_check_port_finish (node, result);
  if (port_warning)
    print_warning (port_warning);
}

static void
print_inhibit_warning (InfDBusHost1 *host)
{
  g_autoptr (InfSharingView) sharing = inf_sharing_view_new (inf_dbus_host1_get_state (host));

  if (sharing->is_inhibit_refused)
    inf_terminal_message (
        "This machine may suspend during a job, because logind refused to keep it awake. To fix "
        "this: allow this user the polkit actions org.freedesktop.login1.inhibit-block-sleep and "
        "inhibit-block-idle, or turn off automatic suspend.");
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
      g_autoptr (GVariant) value = g_variant_get_child_value (transfers, i);
      g_autoptr (InfTransferView) offer = inf_reply_decode (&inf_transfer_view_type, value);

      if (offer && offer->state == INF_TRANSFER_OFFERED)
        inf_terminal_message ("%s wants to send you '%s'. Run 'infinity files accept %s' to "
                              "accept, or 'infinity files cancel %s' to decline.",
                              offer->from, offer->name, offer->id, offer->id);
    }
}

static void
print_remote_status (GPtrArray *replies)
{
  static const InfColumn table[] = {
    { "name", "NODE", INF_CELL_TEXT },
    { "version", "VERSION", INF_CELL_TEXT },
    { "peers-alive", "PEERS", INF_CELL_NUMBER, .rank = 2 },
    { "leases", "LEASES", INF_CELL_NUMBER, .rank = 1 },
    { "hosting", "ACCEPTS JOBS", INF_CELL_NOTE, .format_record = format_hosting },
    { .row_type = &inf_node_view_type },
  };
  g_autoptr (GPtrArray) nodes = g_ptr_array_new ();

  for (guint i = 0; i < replies->len; i++)
    g_ptr_array_add (nodes, &((InfRemoteReply *)replies->pdata[i])->status);
  g_autoptr (GVariant) rows
      = g_variant_ref_sink (inf_record_list_to_variant (&inf_node_view_type, nodes));
  inf_list_print (table, "name", rows, "", NULL);
  inf_terminal_flush ();
  for (guint i = 0; i < replies->len; i++)
    {
      const InfRemoteReply *reply = replies->pdata[i];
      g_autoptr (GPtrArray) warnings = inf_warning_list_remote (reply);

      drop_needless_warnings (warnings, reply->status.is_hosting);
      for (guint j = 0; j < MIN (warnings->len, MAX_REMOTE_WARNINGS); j++)
        {
          const InfWarning *warning = warnings->pdata[j];

          inf_terminal_message ("%s: %s%s%s", reply->node, warning->text,
                                *warning->fix ? " To fix this on that node: " : "", warning->fix);
        }
      if (warnings->len > MAX_REMOTE_WARNINGS)
        inf_terminal_message ("%s: %u more; run 'infinity status' on that node.", reply->node,
                              warnings->len - MAX_REMOTE_WARNINGS);
    }
}

static void
print_fact (const char *key, const char *value)
{
  g_autofree char *safe = inf_text_make_safe (value);
  g_autofree char *line = g_strdup_printf ("%s %s\n", key, safe);

  inf_terminal_print (line);
}

/* Prints the facts that only a node in a grid has. */
static gboolean
print_membership_facts (InfDBusNode1 *node, const InfNodeView *view, GError **error)
{
  g_autoptr (GVariant) members = NULL;
  g_autoptr (GVariant) self = NULL;
  guint n_cores;

  if (!inf_dbus_node1_call_list_members_sync (node, &members, NULL, error))
    return FALSE;
  gsize n_members = g_variant_n_children (members);
  gboolean is_solo = n_members == 1 && !inf_dbus_node1_get_has_recovery_key (node);

  print_fact ("grid-id", view->grid_id);
  print_fact ("name", view->name);
  for (gsize i = 0; i < n_members; i++)
    {
      g_autoptr (GVariant) member = g_variant_get_child_value (members, i);
      const char *id = "", *role = "";

      g_variant_lookup (member, "id", "&s", &id);
      g_variant_lookup (member, "role", "&s", &role);
      if (g_str_equal (id, view->id))
        print_fact ("role", is_solo ? "solo" : role);
    }
  /* This fails while the node is disconnected. */
  inf_dbus_node1_call_get_peer_sync (node, view->id, &self, NULL, NULL);
  if (self && g_variant_lookup (self, "cores", "u", &n_cores))
    {
      g_autofree char *cores = g_strdup_printf ("%u", n_cores);
      print_fact ("cores", cores);
    }
  return TRUE;
}

static void
print_problem_facts (InfDBusNode1 *node)
{
  g_autoptr (GPtrArray) warnings = inf_warning_list (node);
  g_autofree char *tester = NULL;
  gboolean is_reached = FALSE;

  inf_dbus_node1_call_check_port_sync (node, &tester, &is_reached, NULL, NULL);
  if (tester && *tester)
    {
      print_fact ("port-tested-by", tester);
      if (!is_reached)
        g_ptr_array_add (warnings, inf_warning_new_for_port (node, tester));
    }
  for (guint i = 0; i < warnings->len; i++)
    {
      const InfWarning *warning = warnings->pdata[i];
      g_autofree char *text
          = g_strconcat (warning->text, *warning->fix ? " To fix this: " : "", warning->fix, NULL);

      if (warning->is_serious)
        print_fact ("problem", text);
    }
}

/* Prints whether the node is managed, and the jobs that hold slots on it. */
static void
print_host_facts (InfDBusHost1 *host)
{
  g_autoptr (GVariant) leases = NULL;
  InfSettings policy;

  inf_reply_decode_policy (&policy, inf_dbus_host1_get_policy (host));
  print_fact ("managed", policy.is_managed ? "yes" : "no");
  inf_record_clear (&inf_settings_type, &policy);
  if (!inf_dbus_host1_call_list_leases_sync (host, &leases, NULL, NULL))
    return;
  for (gsize i = 0; i < g_variant_n_children (leases); i++)
    {
      g_autoptr (GVariant) value = g_variant_get_child_value (leases, i);
      g_autoptr (InfLeaseView) lease = inf_reply_decode (&inf_lease_view_type, value);

      if (!lease || lease->state >= INF_HOST_LEASE_STOPPED)
        continue;
      const char *name = *lease->job_name ? lease->job_name : lease->program;
      g_autofree char *text
          = g_strdup_printf ("%.10s %s %s", lease->id, lease->submitter_name, name);
      print_fact ("lease", text);
    }
}

/* Serves shell scripts such as infinity-deploy, which have no JSON parser. */
static int
run_porcelain (GError **error)
{
  g_autofree char *state_dir = inf_paths_state_dir ();

  if (inf_remote_target || inf_list_options.is_json)
    {
      g_set_error_literal (error, G_OPTION_ERROR, G_OPTION_ERROR_BAD_VALUE,
                           "--porcelain cannot be combined with --json or --on");
      return INF_EXIT_USAGE;
    }
  print_fact ("state-directory", state_dir);
  g_autoptr (InfClient) client = inf_client_connect_running (INF_CLIENT_CONNECT_TIMEOUT_MS, error);
  g_auto (GStrv) adoptable = inf_adoption_list (client);
  for (guint i = 0; adoptable[i]; i++)
    print_fact ("adoptable", adoptable[i]);
  if (!client)
    return INF_EXIT_UNREACHABLE;
  g_autoptr (GVariant) row = collect_status (client, error);
  g_autoptr (InfNodeView) view
      = row ? inf_record_from_variant (&inf_node_view_type, row, error) : NULL;
  if (!view)
    return INF_EXIT_FAILURE;
  InfDBusNode1 *node = inf_client_get_node (client, NULL);
  g_autofree char *hosting = format_hosting (view);
  gboolean has_grid = view->has_account && *view->grid;

  print_fact ("connection", view->connection);
  if (!has_grid)
    print_fact ("role", "none");
  else if (!print_membership_facts (node, view, error))
    return INF_EXIT_FAILURE;
  print_fact ("hosting", hosting);
  InfDBusHost1 *host = inf_client_get_host (client, NULL);
  if (host)
    print_host_facts (host);
  print_problem_facts (node);
  return INF_EXIT_SUCCESS;
}

static int
run_status (char **arguments, GError **error)
{
  if (opt_porcelain)
    return run_porcelain (error);
  g_autoptr (InfClient) client = inf_client_connect_running (INF_CLIENT_CONNECT_TIMEOUT_MS, error);
  g_autofree char *adoption = inf_adoption_format_advice (client);

  can_adopt = adoption != NULL;
  if (adoption)
    inf_terminal_message ("Warning: %s", adoption);
  if (!client)
    return INF_EXIT_UNREACHABLE;
  if (inf_remote_target)
    return inf_remote_call (&(InfRemoteRequest){ INF_REMOTE_STATUS }, print_remote_status, error);
  g_autoptr (GVariant) row = collect_status (client, error);
  if (!row)
    return INF_EXIT_FAILURE;
  inf_list_print_record (columns, row);
  if (!inf_list_options.is_json)
    {
      InfDBusHost1 *host = inf_client_get_host (client, NULL);

      inf_hosted_text_print_jobs (host, TRUE);
      inf_gpu_text_print_status (host);
      print_offers (client);
      print_inhibit_warning (host);
      inf_idle_warning_print (host, inf_dbus_host1_get_policy (host));
      print_warnings (inf_client_get_node (client, NULL), host);
    }
  return INF_EXIT_SUCCESS;
}

static const GOptionEntry status_options[] = {
  INF_JSON_ENTRY,
  { "porcelain", 0, 0, G_OPTION_ARG_NONE, &opt_porcelain,
    "Print a key and a value on each line, for shell scripts", NULL },
  G_OPTION_ENTRY_NULL,
};

const InfCommand inf_commands_status[] = {
  { .name = "status",
    .summary = "Show the status of this node, its grid, jobs and credits",
    .details = "This is the default command. It warns only of what stops this node from doing its "
               "work; --json also lists the optional features. The exit status is 3 if infinityd "
               "is not running.",
    .examples = "infinity status\n"
                "infinity status --on all\n"
                "infinity status --json",
    .options = status_options,
    .shared_options = inf_remote_options,
    .run = run_status },
  { NULL },
};
