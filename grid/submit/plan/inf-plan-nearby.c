/* Keeps the ranks of a job on hosts that are near each other. Load only ever lengthens a run
 * trip, so the lowest measurement counts, and two hosts are near until there is good evidence
 * against it. */
#include "grid/submit/plan/inf-plan-nearby.h"

#include "libinfinity/spec/inf-job-spec.h"

#include <string.h>

#define MAX_RTT_US 5000
/* Within a subnet, a few milliseconds mean busy processors or Wi-Fi power saving. More than this
 * means that the subnet is a VPN. */
#define MAX_SUBNET_RTT_US 15000

/* Returns: (nullable): what @info has measured about the node @id */
static const InfNeighbor *
find_neighbor (const InfPeerInfo *info, const InfPeerId *id)
{
  for (guint i = 0; i < info->neighbors->len; i++)
    if (inf_peer_id_equal (&g_array_index (info->neighbors, InfNeighbor, i).id, id))
      return &g_array_index (info->neighbors, InfNeighbor, i);
  return NULL;
}

/* The loss is known only after several pings. */
static gboolean
has_enough_samples (const InfNeighbor *neighbor)
{
  return neighbor && neighbor->loss_permille != INF_LOSS_UNKNOWN;
}

/* Returns: a low estimate of the round-trip time, or 0 if it is unknown */
static guint
estimate_rtt_us (const InfPeerInfo *a, const InfPeerInfo *b)
{
  const InfNeighbor *there = find_neighbor (a, &b->id), *back = find_neighbor (b, &a->id);
  guint rtt_us = 0;

  if (has_enough_samples (there) || has_enough_samples (back))
    rtt_us = MIN ((there ?: back)->rtt_us, (back ?: there)->rtt_us);
  else if (!there && !back)
    rtt_us = (guint)((float)inf_coordinate_get_distance_us (&a->coordinate, &b->coordinate)
                     * (1 - MAX (a->coordinate.error, b->coordinate.error)));
  /* Two hosts that are near a third one are near each other. */
  for (guint i = 0; rtt_us > MAX_RTT_US && i < a->neighbors->len; i++)
    {
      const InfNeighbor *first = &g_array_index (a->neighbors, InfNeighbor, i);
      const InfNeighbor *second = find_neighbor (b, &first->id);

      if (second)
        rtt_us = MIN (rtt_us, first->rtt_us + second->rtt_us);
    }
  return rtt_us;
}

/* Returns: whether two addresses are equal up to the last @separator */
static gboolean
have_same_prefix (const char *a, const char *b, char separator)
{
  const char *end = strrchr (a, separator);

  return end && strncmp (a, b, (gsize)(end - a) + 1) == 0;
}

/* Peers don't publish their netmasks, so this assumes an IPv4 /24. */
static gboolean
share_subnet (const InfPeerInfo *a, const InfPeerInfo *b)
{
  /* Many homes use the same private addresses. */
  if (*a->observed_address && *b->observed_address
      && !have_same_prefix (a->observed_address, b->observed_address, ':'))
    return FALSE;
  for (char **one = a->addresses; *one; one++)
    for (char **other = b->addresses; *other; other++)
      if (have_same_prefix (*one, *other, '.'))
        return TRUE;
  return FALSE;
}

/* Returns: (nullable): the address of the router that keeps other networks from dialing @info */
static const char *
find_closed_router (const InfPeerInfo *info)
{
  if (*info->public_address || info->is_relay)
    return NULL;
  if (*info->observed_address)
    return info->observed_address;
  return info->is_behind_nat ? info->addresses[0] : NULL;
}

/* This node knows the routes of only its own links. */
static gboolean
need_relay (const InfPlanCandidate *a, const InfPlanCandidate *b)
{
  const char *one = find_closed_router (a->info), *other = find_closed_router (b->info);

  return (a->is_self && b->is_relayed) || (b->is_self && a->is_relayed)
         || (one && other && !have_same_prefix (one, other, ':'));
}

static gboolean
are_near (const InfPlanCandidate *a, const InfPlanCandidate *b)
{
  if (!a->info || !b->info)
    return TRUE;
  guint rtt_us = estimate_rtt_us (a->info, b->info);
  return !need_relay (a, b)
         && (rtt_us <= MAX_RTT_US
             || (rtt_us <= MAX_SUBNET_RTT_US && share_subnet (a->info, b->info)));
}

/* Records the two hosts of @plan that are farthest apart, unless all are near each other. */
void
inf_plan_find_far_hosts (InfPlan *plan, GPtrArray *usable)
{
  g_autoptr (GPtrArray) hosts = g_ptr_array_new ();

  for (guint i = 0; i < plan->hosts->len; i++)
    for (guint k = 0; k < usable->len; k++)
      if (inf_peer_id_equal (&((InfPlanHost *)plan->hosts->pdata[i])->id,
                             &((InfPlanCandidate *)usable->pdata[k])->id))
        g_ptr_array_add (hosts, usable->pdata[k]);
  for (guint i = 0; i < hosts->len; i++)
    for (guint k = i + 1; k < hosts->len; k++)
      {
        const InfPlanCandidate *a = hosts->pdata[i], *b = hosts->pdata[k];

        if (are_near (a, b) || estimate_rtt_us (a->info, b->info) < plan->far_rtt_us)
          continue;
        plan->far_rtt_us = estimate_rtt_us (a->info, b->info);
        inf_set_strv (&plan->far_hosts,
                      g_strdupv ((char *[]){ (char *)a->name, (char *)b->name, NULL }));
      }
}

/* Returns: (transfer full) (element-type InfPlanCandidate): the host at index @seed of @usable, and
 *   the best others that are near it and each other. They are marked in @is_grouped */
GArray *
inf_plan_gather_group (GPtrArray *usable, guint seed, gboolean *is_grouped)
{
  GArray *group = g_array_new (FALSE, FALSE, sizeof (InfPlanCandidate));

  g_array_append_vals (group, usable->pdata[seed], 1);
  for (guint i = 0; i < usable->len && group->len < INF_JOB_SPEC_MAX_NODES; i++)
    {
      gboolean fits = i != seed;

      for (guint k = 0; fits && k < group->len; k++)
        fits = are_near (usable->pdata[i], &g_array_index (group, InfPlanCandidate, k));
      if (fits)
        g_array_append_vals (group, usable->pdata[i], 1);
      is_grouped[i] |= fits;
    }
  return group;
}
