#include "daemon/views/inf-views.h"

#include "common/inf-clock.h"
#include "common/inf-base32.h"

char *
inf_view_get_lease_id (InfHostLease *lease)
{
  const InfLeaseTerms *terms = inf_lease_get_terms (inf_host_lease_get_lease (lease));

  return inf_base32_encode (terms->lease_id, sizeof terms->lease_id);
}

static char **
list_hosts (InfHostLease *lease)
{
  g_autoptr (GPtrArray) hosts = inf_host_lease_list_hosts (lease);
  char **ids = g_new0 (char *, hosts->len + 1);

  for (guint i = 0; i < hosts->len; i++)
    ids[i] = inf_peer_id_to_text (hosts->pdata[i]);
  return ids;
}

static gboolean
is_away (InfNode *node, const InfPeerId *peer_id)
{
  InfGossip *gossip = inf_node_get_gossip (node);
  g_autoptr (InfPeerInfo) info = gossip ? inf_gossip_lookup (gossip, peer_id) : NULL;

  return !info || (info->state != INF_PEER_ALIVE && info->state != INF_PEER_SUSPECT);
}

GVariant *
inf_view_describe_lease (InfNode *node, InfHostLease *lease)
{
  const InfLeaseTerms *terms = inf_lease_get_terms (inf_host_lease_get_lease (lease));
  g_autofree char *id = inf_view_get_lease_id (lease);
  g_autofree char *job = inf_base32_encode (terms->job_id, sizeof terms->job_id);
  g_autofree char *title
      = inf_task_catalog_dup_title (inf_node_get_tasks (node), inf_host_lease_get_program (lease));
  g_auto (GStrv) hosts = list_hosts (lease);
  gint64 cpu_milli, memory_bytes;
  InfPeerId submitter;

  inf_peer_id_of_key (&terms->submitter, &submitter);
  g_autofree char *submitter_id = inf_peer_id_to_text (&submitter);
  inf_usage_monitor_measure_lease (inf_node_get_resources (node), lease, &cpu_milli, &memory_bytes);
  const InfLeaseView view = {
    .id = id,
    .job = job,
    .submitter = submitter_id,
    .submitter_name = inf_host_lease_get_submitter_name (lease),
    .is_submitter_away = is_away (node, &submitter),
    .program = inf_host_lease_get_program (lease),
    .title = title,
    .progress = inf_host_lease_get_progress (lease),
    .progress_text = inf_host_lease_get_progress_text (lease),
    .hosts = hosts,
    .slots = terms->slots,
    .state = inf_host_lease_get_state (lease),
    .since_unix = inf_host_lease_get_since_unix_us (lease),
    .ended_unix = inf_host_lease_get_ended_unix_us (lease),
    .end_reason = inf_host_lease_get_end_reason (lease),
    .price = terms->price_ucredits,
    .earned = inf_host_lease_get_earned_ucredits (lease),
    .cpu_milli = cpu_milli,
    .memory_used_bytes = memory_bytes,
    .memory_bytes = terms->memory_bytes,
    .time_limit_us = (guint64)inf_lease_get_time_limit_us (inf_host_lease_get_lease (lease)),
    .disk_bytes = inf_host_lease_get_disk_bytes (lease),
    .kept_until_unix = inf_host_lease_get_kept_until_unix_us (lease),
    .is_current = TRUE,
  };
  return inf_record_to_variant (&inf_lease_view_type, &view);
}

GVariant *
inf_view_list_leases (InfNode *node)
{
  InfHostService *host = inf_node_get_host_service (node);
  g_autoptr (GPtrArray) leases = host ? inf_lease_table_list (host->leases)
                                      : g_ptr_array_new_with_free_func (g_object_unref);
  GVariantBuilder builder;

  g_variant_builder_init (&builder, G_VARIANT_TYPE ("aa{sv}"));
  for (guint i = 0; i < leases->len; i++)
    g_variant_builder_add_value (&builder, inf_view_describe_lease (node, leases->pdata[i]));
  return g_variant_builder_end (&builder);
}

static GVariant *
describe_past_lease (InfNode *node, const InfPastLease *lease)
{
  g_autofree char *title = inf_task_catalog_dup_title (inf_node_get_tasks (node), lease->program);
  const InfLeaseView view = {
    .id = lease->id,
    .job = lease->job,
    .submitter = lease->submitter,
    .submitter_name = lease->submitter_name,
    .program = lease->program,
    .title = title,
    .progress = -1.0,
    .slots = lease->slots,
    .state = INF_HOST_LEASE_CLOSED,
    .since_unix = lease->since_unix_us,
    .ended_unix = lease->ended_unix_us,
    .end_reason = lease->end_reason,
    .price = lease->price_ucredits,
    .earned = lease->earned_ucredits,
    .cpu_milli = -1,
    .memory_used_bytes = -1,
  };

  return inf_record_to_variant (&inf_lease_view_type, &view);
}

GVariant *
inf_view_list_past_leases (InfNode *node, guint offset, guint limit, GError **error)
{
  g_autoptr (GPtrArray) leases = inf_history_list_leases (
      inf_usage_monitor_get_history (inf_node_get_resources (node)), offset, limit, error);
  GVariantBuilder builder = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("aa{sv}"));

  if (!leases)
    return NULL;
  for (guint i = 0; i < leases->len; i++)
    g_variant_builder_add_value (&builder, describe_past_lease (node, leases->pdata[i]));
  return g_variant_builder_end (&builder);
}

GVariant *
inf_view_describe_request (InfNode *node, const InfRequest *request)
{
  g_autofree char *id = g_strdup_printf ("%" G_GUINT64_FORMAT, request->id);
  g_autofree char *submitter = inf_peer_id_to_text (&request->submitter);
  g_autofree char *title = inf_task_catalog_dup_title (inf_node_get_tasks (node), request->program);
  guint64 seconds = (guint64)((request->duration_us + G_USEC_PER_SEC - 1) / G_USEC_PER_SEC);
  gint64 boot_unix_us = inf_clock_get_boot_unix_us ();
  const InfRequestView view = {
    .id = id,
    .submitter = submitter,
    .submitter_name = request->submitter_name,
    .program = request->program,
    .title = title,
    .slots = request->slots,
    .memory_bytes = request->memory_bytes,
    .duration_s = MIN (seconds, G_MAXUINT32),
    .is_extension = request->is_extension,
    .price_ucredits = request->price_ucredits,
    .max_earnings_ucredits = request->price_ucredits * seconds,
    .requested_unix_us = boot_unix_us + request->requested_us,
    .expires_unix_us = boot_unix_us + request->expires_us,
  };

  return inf_record_to_variant (&inf_request_view_type, &view);
}

GVariant *
inf_view_list_requests (InfNode *node)
{
  GPtrArray *requests = inf_approval_list (inf_node_get_requests (node));
  GVariantBuilder builder = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("aa{sv}"));

  for (guint i = 0; i < requests->len; i++)
    g_variant_builder_add_value (&builder, inf_view_describe_request (node, requests->pdata[i]));
  return g_variant_builder_end (&builder);
}
