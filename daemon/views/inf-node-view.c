#include "daemon/views/inf-views.h"

#include "common/inf-damaged-file.h"
#include "config.h"

GVariant *
inf_view_describe_capabilities (InfNode *node)
{
  InfSandboxReport *report = inf_node_get_machine (node)->report;
  GVariantBuilder builder;

  g_variant_builder_init (&builder, G_VARIANT_TYPE ("a(sbsss)"));
  for (guint i = 0; report && i < report->capabilities->len; i++)
    {
      const InfSandboxCapability *each = report->capabilities->pdata[i];
      g_variant_builder_add (&builder, "(sbsss)", each->name, each->works, each->found,
                             each->purpose, each->remedy);
    }
  return g_variant_builder_end (&builder);
}

/* Returns the number of live peers, not counting this node. */
guint
inf_view_count_peers (InfNode *node)
{
  InfGossip *gossip = inf_node_get_gossip (node);

  return gossip ? inf_gossip_count_others (gossip) : 0;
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

/**
 * inf_view_describe_node:
 *
 * Returns: (transfer floating): the node's status as `a{sv}`: the keys of `infinity status --json`,
 *   plus `connection-detail` (Node1.StateDetail) and `sharing` (Host1.State)
 */
GVariant *
inf_view_describe_node (InfNode *node)
{
  g_auto (GVariantDict) dict = G_VARIANT_DICT_INIT (NULL);
  InfMembership *membership = inf_node_get_account (node)->membership;
  InfGrid *grid = membership ? inf_membership_get_grid (membership) : NULL;
  g_autofree char *id = inf_identity_dup_peer_id_text (inf_node_get_account (node)->identity);
  g_autofree char *grid_id = grid ? inf_grid_id_to_text (inf_grid_get_id (grid)) : g_strdup ("");
  const char *blocked_reason = inf_node_get_machine (node)->blocked_reason;
  InfHostService *host = inf_node_get_host_service (node);
  g_autoptr (GPtrArray) leases = host ? inf_host_service_list (host) : g_ptr_array_new ();
  InfLedgerTotals credits = inf_view_get_credits (node);

  g_variant_dict_insert (&dict, "name", "s", inf_node_get_name (node));
  g_variant_dict_insert (&dict, "id", "s", id);
  g_variant_dict_insert (&dict, "connection", "s",
                         inf_connector_get_state (inf_node_get_connector (node)));
  g_variant_dict_insert_value (&dict, "connection-detail",
                               inf_connector_describe_state (inf_node_get_connector (node)));
  g_variant_dict_insert (&dict, "grid", "s", grid ? inf_grid_get_name (grid) : "");
  g_variant_dict_insert (&dict, "grid-id", "s", grid_id);
  g_variant_dict_insert (&dict, "version", "s", INF_VERSION);
  g_variant_dict_insert (&dict, "state-directory", "s", inf_node_get_storage (node)->state_dir);
  g_auto (GStrv) warnings = inf_damaged_file_list_warnings (inf_node_get_storage (node)->state_dir);
  g_variant_dict_insert (&dict, "warnings", "^as", warnings);
  g_variant_dict_insert (&dict, "is-founder", "b",
                         membership && inf_membership_is_founder (membership));
  g_variant_dict_insert (&dict, "peers-alive", "u", inf_view_count_peers (node));
  g_variant_dict_insert (&dict, "port", "u", (guint32)inf_node_get_port (node));
  g_variant_dict_insert_value (&dict, "capabilities", inf_view_describe_capabilities (node));
  g_variant_dict_insert (&dict, "hosting", "b", inf_node_get_settings (node)->hosting);
  g_variant_dict_insert (&dict, "blocked-reason", "s", blocked_reason ? blocked_reason : "");
  g_variant_dict_insert_value (&dict, "sharing",
                               inf_sharing_describe (inf_node_get_sharing (node)));
  g_variant_dict_insert (&dict, "leases", "u", leases->len);
  g_variant_dict_insert (&dict, "jobs-active", "u", count_active_jobs (node));
  g_variant_dict_insert (&dict, "balance", "x", credits.balance);
  g_variant_dict_insert (&dict, "rate", "x", credits.rate);
  return g_variant_dict_end (&dict);
}
