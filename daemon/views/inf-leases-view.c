#include "daemon/views/inf-views.h"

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
    .is_current = TRUE,
  };
  return inf_record_to_variant (&inf_lease_view_type, &view);
}

GVariant *
inf_view_list_leases (InfNode *node)
{
  InfHostService *host = inf_node_get_host_service (node);
  g_autoptr (GPtrArray) leases
      = host ? inf_host_service_list (host) : g_ptr_array_new_with_free_func (g_object_unref);
  GVariantBuilder builder;

  g_variant_builder_init (&builder, G_VARIANT_TYPE ("aa{sv}"));
  for (guint i = 0; i < leases->len; i++)
    g_variant_builder_add_value (&builder, inf_view_describe_lease (node, leases->pdata[i]));
  return g_variant_builder_end (&builder);
}
