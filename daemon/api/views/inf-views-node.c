#include "daemon/api/views/inf-views.h"

#include "common/inf-damaged-file.h"
#include "common/inf-version.h"

/* Returns: (transfer full) (element-type InfCapabilityView): the machine's capabilities */
GPtrArray *
inf_view_list_capabilities (InfNode *node)
{
  InfSandboxSupport *report = inf_node_get_machine (node)->report;
  GPtrArray *list = inf_record_list_new ();

  for (guint i = 0; report && i < report->capabilities->len; i++)
    {
      const InfSandboxCapability *each = report->capabilities->pdata[i];
      InfCapabilityView view
          = { each->name, each->works, each->found, each->purpose, each->remedy };

      inf_record_list_add (list, &inf_capability_view_type, &view);
    }
  return list;
}

/* Returns the number of live peers, not counting this node. */
guint
inf_view_count_peers (InfNode *node)
{
  InfGossip *gossip = inf_node_get_gossip (node);

  return gossip ? inf_gossip_count_others (gossip) : 0;
}

/* Returns the account's current totals; all 0 if the node is not in a grid. */
InfCreditsView
inf_view_get_credits (InfNode *node)
{
  const InfAccount *account = inf_node_get_account (node);
  const InfMember *member
      = account->membership ? inf_membership_get_self (account->membership) : NULL;
  InfCreditsView view = inf_ledger_get_totals (account->ledger, g_get_monotonic_time ());

  if (member && !member->is_removed)
    {
      view.allowance = (gint64)member->allowance_ucredits;
      view.next_allowance_unix = inf_member_get_next_allowance_unix_us (member, g_get_real_time ());
    }
  return view;
}

/* Returns: (transfer full): the other node's name for each chat rank on this node */
char **
inf_view_list_chat_ranks (InfNode *node)
{
  InfChat *chat = inf_node_get_chat (node);
  InfChatPairs *pairs = chat ? inf_chat_get_pairs (chat) : NULL;

  return pairs ? inf_chat_pairs_list_peers (pairs) : g_new0 (char *, 1);
}

static guint
count_active_jobs (InfNode *node)
{
  InfJobQueue *jobs = inf_node_get_jobs (node);
  guint n_jobs = 0;
  g_autoptr (InfJobRows) rows
      = jobs ? inf_job_queue_select (jobs, INF_JOB_FILTER_ACTIVE, 0, 0, &n_jobs, NULL) : NULL;

  return n_jobs;
}

static InfSession *
get_session (InfNode *node)
{
  return inf_connector_get_session (inf_node_get_connector (node));
}

/* Returns: (transfer floating): an #InfStandbyView, which is empty while the node is offline */
GVariant *
inf_view_describe_standby (InfNode *node)
{
  InfSession *session = get_session (node);

  if (!session)
    return g_variant_new ("a{sv}", NULL);
  g_autoptr (InfStandbyView) view = inf_session_describe_standby (session);
  return inf_record_to_variant (&inf_standby_view_type, view);
}

/* Returns: (transfer floating): a list of #InfGuestView */
GVariant *
inf_view_list_guests (InfNode *node)
{
  InfSession *session = get_session (node);
  g_autoptr (GPtrArray) guests
      = session ? inf_session_list_guests (session) : inf_record_list_new ();

  return inf_record_list_to_variant (&inf_guest_view_type, guests);
}

/* Returns: (transfer floating): an #InfNodeView */
GVariant *
inf_view_describe_node (InfNode *node)
{
  InfMembership *membership = inf_node_get_account (node)->membership;
  InfGrid *grid = membership ? inf_membership_get_grid (membership) : NULL;
  g_autofree char *id = inf_identity_dup_peer_id_text (inf_node_get_account (node)->identity);
  g_autofree char *grid_id = grid ? inf_grid_id_to_text (&grid->id) : g_strdup ("");
  InfCreditsView credits = inf_view_get_credits (node);
  InfConnector *connector = inf_node_get_connector (node);
  g_auto (GStrv) warnings = inf_damaged_file_list_warnings (inf_node_get_storage (node)->state_dir);
  g_auto (GStrv) chat_ranks = inf_view_list_chat_ranks (node);
  g_autoptr (GPtrArray) capabilities = inf_view_list_capabilities (node);
  g_autoptr (InfConnectionView) detail = inf_record_from_variant (
      &inf_connection_view_type, inf_connector_describe_state (connector), NULL);
  g_autoptr (InfSharingView) sharing
      = inf_sharing_view_new (inf_sharing_describe (inf_node_get_sharing (node)));
  InfSession *session = get_session (node);
  g_autoptr (InfStandbyView) standby = session ? inf_session_describe_standby (session) : NULL;
  g_autoptr (GPtrArray) guests = session ? inf_session_list_guests (session) : NULL;
  const InfNodeView view = {
    .name = inf_node_get_name (node),
    .id = id,
    .connection = inf_connector_get_state (connector),
    .detail = *detail,
    .grid = grid ? grid->name : "",
    .grid_id = grid_id,
    .version = inf_version_get (),
    .state_dir = inf_node_get_storage (node)->state_dir,
    .warnings = warnings,
    .is_founder = membership && inf_membership_is_founder (membership),
    .n_peers_alive = inf_view_count_peers (node),
    .port = inf_node_get_port (node),
    .capabilities = capabilities,
    .is_hosting = inf_node_get_settings (node)->hosting,
    .blocked_reason = inf_node_get_blocked_reason (node),
    .sharing = *sharing,
    .n_leases = sharing->n_leases,
    .chat_ranks = chat_ranks,
    .n_jobs_active = count_active_jobs (node),
    .n_under_replicated_keys = inf_view_get_dht_stats (node).n_under_replicated_keys,
    .balance = credits.balance,
    .rate = credits.rate,
    .standby = standby ? *standby : (InfStandbyView){},
    .guests = guests,
    .has_standby = standby != NULL,
    .has_account = !inf_node_state_is_locked (inf_connector_get_state (connector)),
    .has_balance = !inf_node_state_is_locked (inf_connector_get_state (connector)),
  };

  return inf_record_to_variant (&inf_node_view_type, &view);
}
