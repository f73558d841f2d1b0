#include "cli/inf-peer-columns.h"

#include "common/inf-quantity.h"

#include <math.h>

static InfCoordinateView own_coordinate;

/* Maps peer ids to names, because a peer's list of neighbors contains only ids. */
static GHashTable *names_by_id;

static char *
format_slots (gconstpointer record)
{
  const InfPeerView *peer = record;

  if (peer->owner_cores > 0)
    return g_strdup_printf ("%u/%u (owner uses %u)", peer->slots_free, peer->slots_total,
                            peer->owner_cores);
  return g_strdup_printf ("%u/%u", peer->slots_free, peer->slots_total);
}

static char *
format_state (gconstpointer record)
{
  const InfPeerView *peer = record;

  if (peer->state == INF_PEER_STATUS_RECLAIMED)
    return g_strdup ("paused");
  if (peer->state == INF_PEER_STATUS_SELF && peer->is_paused)
    return g_strdup ("self, paused");
  return g_strdup (inf_peer_status_names[peer->state]);
}

static char *
join_neighbors (const InfPeerView *peer, gboolean has_times)
{
  GString *text = g_string_new (NULL);

  for (guint i = 0; i < peer->neighbors->len; i++)
    {
      const InfNeighborView *neighbor = peer->neighbors->pdata[i];
      const char *name = names_by_id ? g_hash_table_lookup (names_by_id, neighbor->id) : NULL;

      g_string_append (text, i ? ", " : "");
      if (name)
        g_string_append (text, name);
      else
        g_string_append_printf (text, "%.10s", neighbor->id);
      if (!has_times)
        continue;
      g_autofree char *rtt = neighbor->rtt_us < 0 ? g_strdup ("not measured")
                                                  : inf_quantity_format_duration (neighbor->rtt_us);
      g_string_append_printf (text, " (%s", rtt);
      if (neighbor->loss_permille >= 0)
        g_string_append_printf (text, ", %.1f%% lost", neighbor->loss_permille / 10.0);
      g_string_append_c (text, ')');
    }
  return g_string_free (text, FALSE);
}

static char *
format_neighbors (gconstpointer peer)
{
  return join_neighbors (peer, FALSE);
}

static char *
format_neighbors_with_times (gconstpointer peer)
{
  return join_neighbors (peer, TRUE);
}

static char *
format_last_seen (gconstpointer record)
{
  const InfPeerView *peer = record;

  if (peer->last_seen_ms < 0 || peer->state == INF_PEER_STATUS_SELF)
    return NULL;
  return inf_quantity_format_duration (MIN (peer->last_seen_ms, G_MAXINT64 / 1000) * 1000);
}

static char *
format_last_seen_ago (gconstpointer peer)
{
  g_autofree char *duration = format_last_seen (peer);

  return duration ? g_strdup_printf ("%s ago", duration) : NULL;
}

static char *
format_loss (gconstpointer record)
{
  const InfPeerView *peer = record;

  return peer->loss_permille < 0 ? NULL : g_strdup_printf ("%.1f%%", peer->loss_permille / 10.0);
}

static char *
format_coordinate (gconstpointer peer)
{
  const InfCoordinateView *at = &((const InfPeerView *)peer)->coordinate;

  if (at->error <= 0)
    return NULL;
  return g_strdup_printf ("%.2f, %.2f + %.2f ms (±%.0f%%)", at->x_us / 1000, at->y_us / 1000,
                          at->height_us / 1000, at->error * 100);
}

/* Formats the measured round-trip time, or else an estimate from the network coordinates. */
static char *
format_rtt (gconstpointer record)
{
  const InfPeerView *peer = record;
  const InfCoordinateView *own = &own_coordinate, *other = &peer->coordinate;

  if (peer->rtt_us >= 0)
    return inf_quantity_format_duration (peer->rtt_us);
  if (other->error <= 0 || own->error <= 0 || peer->state == INF_PEER_STATUS_SELF)
    return NULL;
  double estimate_us = hypot (other->x_us - own->x_us, other->y_us - own->y_us) + other->height_us
                       + own->height_us;
  if (!(estimate_us >= 0 && estimate_us < G_MAXINT32))
    return NULL;
  g_autofree char *text = inf_quantity_format_duration ((gint64)estimate_us);
  return g_strconcat ("~", text, NULL);
}

static char *
format_route (gconstpointer record)
{
  const InfPeerView *peer = record;

  if (*peer->via)
    return g_strconcat ("via ", peer->via, NULL);
  return *peer->address ? g_strdup (peer->address) : NULL;
}

/* Returns: (transfer full) (nullable): the cards of the #InfPeerView @record, if it shares any */
char *
inf_peer_columns_format_gpus (gconstpointer record)
{
  const InfPeerView *peer = record;
  g_autofree char *memory = inf_quantity_format_size (peer->gpu_memory_bytes);

  if (peer->gpus_total == 0)
    return NULL;
  return g_strdup_printf ("%u × %s, %s, %u free", peer->gpus_total, peer->gpu_model, memory,
                          peer->gpus_free);
}

const InfColumn inf_peer_list_columns[] = {
  { "name", "NAME", INF_CELL_TEXT },
  { "address", "ADDRESS", INF_CELL_TEXT, .format_record = format_route },
  { "cores", "CORES", INF_CELL_NUMBER, .rank = 1 },
  { "memory-bytes", "MEMORY", INF_CELL_SIZE },
  { "slots-free", "FREE", INF_CELL_NUMBER, .format_record = format_slots },
  { "load-milli", "LOAD", INF_CELL_MILLI, .is_extra = TRUE },
  { "price", "PRICE", INF_CELL_PRICE, .rank = 2 },
  { "state", "STATE", INF_CELL_TEXT, .format_record = format_state },
  { "rtt-us", "RTT", INF_CELL_RTT, .format_record = format_rtt, .rank = 3 },
  { "loss-permille", "LOSS", INF_CELL_NUMBER, .format_record = format_loss, .is_extra = TRUE },
  { "last-seen-ms", "LAST SEEN", INF_CELL_NUMBER, .format_record = format_last_seen,
    .is_extra = TRUE },
  { "version", "VERSION", INF_CELL_TEXT, .is_extra = TRUE },
  { "neighbors", "NEIGHBORS", INF_CELL_NODES, .format_record = format_neighbors },
  { "id", "ID", INF_CELL_ID, .is_extra = TRUE },
  { "hosting", "HOSTING", INF_CELL_YES_NO, .is_extra = TRUE },
  { "supernode", "SUPERNODE", INF_CELL_YES_NO, .is_extra = TRUE },
  { "away-until-unix", "AWAY UNTIL", INF_CELL_TIME, .is_extra = TRUE },
  { "observed-address", "OBSERVED ADDRESS", INF_CELL_TEXT, .is_extra = TRUE },
  { "coordinate", "COORDINATE", INF_CELL_TEXT, .is_extra = TRUE,
    .format_record = format_coordinate },
  { "expires-unix", "EXPIRES", INF_CELL_TIME, .is_extra = TRUE },
  { "open-mpi", "OPEN MPI", INF_CELL_TEXT, .is_extra = TRUE },
  { "arch", "ARCH", INF_CELL_TEXT, .is_extra = TRUE },
  { "level", "LEVEL", INF_CELL_TEXT, .is_extra = TRUE },
  { "physical-cores", "PHYSICAL CORES", INF_CELL_NUMBER, .is_extra = TRUE },
  { "gpus-total", "GPUS", INF_CELL_TEXT, .format_record = inf_peer_columns_format_gpus,
    .is_extra = TRUE },
  { "speed", "SPEED", INF_CELL_NUMBER, .is_extra = TRUE },
  { "os", "OS", INF_CELL_NOTE, .is_extra = TRUE },
  { "offers", "OFFERS", INF_CELL_NOTE, .is_extra = TRUE },
  { .row_type = &inf_peer_view_type },
};

const InfColumn inf_peer_record_columns[] = {
  { "name", "Name", INF_CELL_TEXT },
  { "id", "Node ID", INF_CELL_TEXT },
  { "state", "State", INF_CELL_TEXT, .format_record = format_state },
  { "away-until-unix", "Away until", INF_CELL_TIME },
  { "address", "Address", INF_CELL_TEXT },
  { "observed-address", "External address", INF_CELL_TEXT },
  { "via", "Connected via", INF_CELL_TEXT },
  { "cores", "Cores", INF_CELL_NUMBER },
  { "memory-bytes", "Memory", INF_CELL_SIZE },
  { "gpus-total", "GPUs", INF_CELL_TEXT, .format_record = inf_peer_columns_format_gpus },
  { "slots-free", "Free slots", INF_CELL_NUMBER, .format_record = format_slots },
  { "load-milli", "Load", INF_CELL_MILLI },
  { "hosting", "Accepts jobs", INF_CELL_YES_NO },
  { "supernode", "Supernode", INF_CELL_YES_NO },
  { "price", "Whole-node price", INF_CELL_PRICE },
  { "rtt-us", "Round-trip time", INF_CELL_RTT, .format_record = format_rtt },
  { "loss-permille", "Packet loss", INF_CELL_NUMBER, .format_record = format_loss },
  { "last-seen-ms", "Last seen", INF_CELL_TEXT, .format_record = format_last_seen_ago },
  { "expires-unix", "Record expires", INF_CELL_TIME },
  { "coordinate", "Coordinate", INF_CELL_TEXT, .format_record = format_coordinate },
  { "arch", "Architecture", INF_CELL_TEXT },
  { "level", "Processor level", INF_CELL_TEXT },
  { "physical-cores", "Physical cores", INF_CELL_NUMBER },
  { "speed", "Core speed", INF_CELL_NUMBER },
  { "os", "System", INF_CELL_TEXT },
  { "version", "Version", INF_CELL_TEXT },
  { "open-mpi", "Open MPI", INF_CELL_TEXT },
  { "offers", "Offers", INF_CELL_TEXT },
  { "neighbors", "Neighbors", INF_CELL_TEXT, .format_record = format_neighbors_with_times },
  { .row_type = &inf_peer_view_type },
};

/* Caches the names and this node's coordinate from a list of #InfPeerView, for the formatters. */
void
inf_peer_columns_set_peers (const GPtrArray *peers)
{
  names_by_id = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, g_free);
  for (guint i = 0; i < peers->len; i++)
    {
      const InfPeerView *peer = peers->pdata[i];

      if (*peer->name)
        g_hash_table_insert (names_by_id, g_strdup (peer->id), g_strdup (peer->name));
      if (peer->state == INF_PEER_STATUS_SELF)
        own_coordinate = peer->coordinate;
    }
}

void
inf_peer_columns_clear (void)
{
  g_clear_pointer (&names_by_id, g_hash_table_unref);
}
