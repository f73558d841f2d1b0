#include "discovery/table/inf-dht-planner.h"

#include <string.h>

#ifndef JOINS_AFTER_US /* the benchmark does not wait */
#define JOINS_AFTER_US (60 * (gint64)G_USEC_PER_SEC)
#endif
/* A new grid should not have its table on one disk for long. */
#define FIRST_JOIN_AFTER_US ((gint64)G_USEC_PER_SEC)
#ifndef LEAVES_AFTER_US /* nor does a test */
#define LEAVES_AFTER_US (600 * (gint64)G_USEC_PER_SEC)
#endif

typedef struct
{
  InfPeerId id;
  gboolean is_there;
  gint64 since_us;
} Sight;

struct _InfDhtPlanner
{
  GHashTable *sights; /* InfPeerId → Sight */
};

InfDhtPlanner *
inf_dht_planner_new (void)
{
  InfDhtPlanner *planner = g_new0 (InfDhtPlanner, 1);

  planner->sights = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, NULL, g_free);
  return planner;
}

void
inf_dht_planner_free (InfDhtPlanner *planner)
{
  if (!planner)
    return;
  g_hash_table_unref (planner->sights);
  g_free (planner);
}

/**
 * inf_dht_planner_see:
 * @id: a peer
 * @is_there: whether it is there
 * @now_us: monotonic time
 */
void
inf_dht_planner_see (InfDhtPlanner *planner, const InfPeerId *id, gboolean is_there, gint64 now_us)
{
  Sight *sight = g_hash_table_lookup (planner->sights, id);

  if (sight && sight->is_there == is_there)
    return;
  if (!sight)
    {
      sight = g_new0 (Sight, 1);
      sight->id = *id;
      g_hash_table_insert (planner->sights, &sight->id, sight);
    }
  sight->is_there = is_there;
  sight->since_us = now_us;
}

static int
compare_sights (gconstpointer a, gconstpointer b)
{
  const Sight *const *x = a, *const *y = b;

  if ((*x)->since_us != (*y)->since_us)
    return (*x)->since_us < (*y)->since_us ? -1 : 1;
  return inf_peer_id_compare (&(*x)->id, &(*y)->id);
}

static GPtrArray *
list_candidates (InfDhtPlanner *planner, const InfDhtEpoch *epoch, gint64 now_us)
{
  gint64 patience_us
      = epoch->n_members < INF_DHT_LEAST_MEMBERS ? FIRST_JOIN_AFTER_US : JOINS_AFTER_US;
  GPtrArray *candidates = g_ptr_array_new ();
  GHashTableIter iter;
  gpointer value;

  g_hash_table_iter_init (&iter, planner->sights);
  while (g_hash_table_iter_next (&iter, NULL, &value))
    {
      const Sight *sight = value;
      if (sight->is_there && now_us - sight->since_us >= patience_us
          && !inf_dht_epoch_has (epoch, &sight->id))
        g_ptr_array_add (candidates, value);
    }
  g_ptr_array_sort (candidates, compare_sights);
  return candidates;
}

/**
 * inf_dht_planner_choose:
 * @planner: a planner that has seen the epoch's members, and others
 * @epoch: who keeps the table now
 * @now_us: monotonic time
 * @ret_members: (out): who should keep it
 *
 * Those who do go on with it, unless they are away for long and others can take their places.
 * One node alone, or three and more: two would need each other for everything.
 *
 * Returns: how many that are
 */
guint
inf_dht_planner_choose (InfDhtPlanner *planner, const InfDhtEpoch *epoch, gint64 now_us,
                        InfPeerId ret_members[INF_DHT_MAX_MEMBERS])
{
  g_autoptr (GPtrArray) candidates = list_candidates (planner, epoch, now_us);
  g_autoptr (GPtrArray) away = g_ptr_array_new ();
  guint n = 0;

  for (guint i = 0; i < epoch->n_members; i++)
    {
      const InfPeerId *id = &epoch->members[i].id;
      const Sight *sight = g_hash_table_lookup (planner->sights, id);
      if (sight && !sight->is_there && now_us - sight->since_us >= LEAVES_AFTER_US)
        g_ptr_array_add (away, (gpointer)id);
      else
        ret_members[n++] = *id;
    }
  for (guint i = 0; i < candidates->len && n < INF_DHT_MAX_MEMBERS; i++)
    {
      const Sight *sight = candidates->pdata[i];
      ret_members[n++] = sight->id;
    }
  for (guint i = 0; i < away->len && n < INF_DHT_LEAST_MEMBERS; i++)
    ret_members[n++] = *(const InfPeerId *)away->pdata[i];
  if (n >= INF_DHT_LEAST_MEMBERS)
    return n;
  for (guint i = 0; i < epoch->n_members; i++)
    ret_members[i] = epoch->members[i].id;
  return epoch->n_members;
}

static const InfDhtReport *
find_report (const GArray *reports, const InfPeerId *id)
{
  for (guint i = 0; i < reports->len; i++)
    {
      const InfDhtReport *report = &g_array_index (reports, InfDhtReport, i);
      if (inf_peer_id_equal (&report->id, id))
        return report;
    }
  return NULL;
}

static gboolean
has_ready_majority (const InfDhtEpoch *epoch, const GArray *reports, guint shard,
                    guint *ret_n_ready)
{
  InfDhtMember owners[INF_DHT_MAX_OWNERS];
  guint n = inf_dht_owners_of (epoch->members, epoch->n_members, shard, owners);

  *ret_n_ready = 0;
  for (guint i = 0; i < n; i++)
    {
      const InfDhtReport *report = find_report (reports, &owners[i].id);
      *ret_n_ready += report && report->epoch == epoch->number
                      && (report->ready[shard / 8] >> shard % 8 & 1);
    }
  return *ret_n_ready >= n / 2 + 1;
}

/**
 * inf_dht_reports_show_settled:
 * @reports: (element-type InfDhtReport): what its members say
 *
 * Only then may another epoch follow: its owners take over from a majority of these.
 *
 * Returns: whether a majority of the owners of each shard has taken it over
 */
gboolean
inf_dht_reports_show_settled (const InfDhtEpoch *epoch, const GArray *reports)
{
  guint n_ready;

  for (guint shard = 0; shard < INF_DHT_N_SHARDS; shard++)
    if (!has_ready_majority (epoch, reports, shard, &n_ready))
      return FALSE;
  return TRUE;
}

/**
 * inf_dht_reports_find_members:
 * @reports: (element-type InfDhtReport): what its members and others say
 * @ids: (array length=n_ids): who should keep the table
 * @n_ids: their number
 * @ret_members: (out): the same with their stores, without those that are new and say nothing
 *
 * Returns: how many that are
 */
guint
inf_dht_reports_find_members (const InfDhtEpoch *epoch, const GArray *reports, const InfPeerId *ids,
                              guint n_ids, InfDhtMember ret_members[INF_DHT_MAX_MEMBERS])
{
  guint n = 0;

  for (guint i = 0; i < n_ids; i++)
    {
      const InfDhtReport *report = find_report (reports, &ids[i]);
      const InfDhtMember *member = NULL;

      for (guint j = 0; j < epoch->n_members && !member; j++)
        if (inf_peer_id_equal (&epoch->members[j].id, &ids[i]))
          member = &epoch->members[j];
      if (report)
        ret_members[n++] = (InfDhtMember){ .id = ids[i], .store = report->store };
      else if (member)
        ret_members[n++] = *member;
    }
  return n;
}

/* Returns: whether @id has reported from @epoch, and so is among the former members of @forced */
static gboolean
add_survivor (InfDhtEpoch *forced, const InfDhtEpoch *epoch, const GArray *reports,
              const InfPeerId *id)
{
  const InfDhtReport *report = find_report (reports, id);

  if (report && report->epoch == epoch->number && !inf_dht_epoch_had (forced, id)
      && forced->n_former < INF_DHT_MAX_MEMBERS)
    forced->former[forced->n_former++] = (InfDhtMember){ .id = *id, .store = report->store };
  return inf_dht_epoch_had (forced, id);
}

/**
 * inf_dht_reports_plan_recovery:
 * @reports: (element-type InfDhtReport): of those who are there now, the founder among them
 * @founder: the grid's founder
 * @ret: (out): how the table can go on with them, and at what cost
 *
 * Returns: whether it needs that
 */
gboolean
inf_dht_reports_plan_recovery (const InfDhtEpoch *epoch, const GArray *reports,
                               const InfPeerId *founder, InfDhtRecovery *ret)
{
  InfDhtRecovery recovery = { 0 };
  InfDhtEpoch *forced = &recovery.epoch;
  guint n_ready;

  /* A founder that is in the first epoch without the table has not heard of the others' yet. */
  if (epoch->number == 1 || inf_dht_reports_show_settled (epoch, reports))
    return FALSE;
  for (guint shard = 0; shard < INF_DHT_N_SHARDS; shard++)
    if (!has_ready_majority (epoch, reports, shard, &n_ready))
      {
        recovery.n_behind += n_ready > 0;
        recovery.n_lost += n_ready == 0;
      }
  add_survivor (forced, epoch, reports, founder);
  for (guint i = 0; i < epoch->n_members; i++)
    if (!add_survivor (forced, epoch, reports, &epoch->members[i].id))
      recovery.missing[recovery.n_missing++] = epoch->members[i].id;
  for (guint i = 0; i < epoch->n_former; i++)
    add_survivor (forced, epoch, reports, &epoch->former[i].id);

  forced->number = (epoch->number / INF_DHT_FORCED_EPOCH_STEP + 1) * INF_DHT_FORCED_EPOCH_STEP;
  forced->n_members = forced->n_former < INF_DHT_LEAST_MEMBERS ? 1 : forced->n_former;
  memcpy (forced->members, forced->former, forced->n_members * sizeof *forced->members);
  *ret = recovery;
  return TRUE;
}
