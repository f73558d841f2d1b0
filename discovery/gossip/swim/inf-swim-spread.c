#include "discovery/gossip/swim/inf-swim-private.h"

#include "common/inf-little-endian.h"

#include <string.h>

/* Spreads updates through the grid. A node forwards a new update immediately and then repeats it
 * in rounds, one per period of INF_SWIM_ROUND_US:
 *
 *   first round   2 random peers and 2 chosen by rotation; immediate, unless the last round was
 *                 less than a period ago
 *   later rounds  3 peers chosen by rotation, every period, until the transmit limit is reached
 *
 * The first round reaches all but a few percent of the nodes in a logarithmic number of hops.
 * Random targets would keep missing some of the rest. With rotation, the live nodes form a ring
 * ordered by ID, and all nodes derive the same offsets in that ring from the current time. Each
 * node is then the target of exactly three others. If clocks or peer lists differ, the offsets
 * are effectively random.
 *
 * Updates are also piggybacked on every ping and ack. An ack to a peer whose peer list differs
 * carries the latest changes. inf-swim-sync.c repairs anything that is still missed. */
#define INF_SWIM_ROUND_US (INF_SWIM_SECOND_US / 5)
#define N_RANDOM 2
#define N_ROTATION_FIRST 2
#define N_ROTATION 3

/* For this long after a peer's record changed, the change is included in acks to nodes whose
 * peer list differs. */
#define RECENT_US (10 * INF_SWIM_SECOND_US)

/* The size of a probe message without updates. */
#define PROBE_SIZE_BYTES 64

/* If the number of urgent updates still waiting for their first transmission exceeds this,
 * gossip is sent four times as often. */
#define MANY_UNSENT 12

/* A brief announces the version of a peer's record without its contents. It is little-endian,
 * with these sizes in bytes: short peer ID 8, incarnation 4, sequence 4. */
#define BRIEF_SIZE_BYTES 16

typedef struct
{
  guint64 hint;
  gint64 changed_us;
} Change;

struct _InfSwimSpread
{
  gint64 last_round_us;
  gint64 next_round_us; /* when to gossip next; G_MAXINT64 if nothing is urgent */
  Change recent[6];     /* the most recently changed peers, newest first */
  guint64 differing;    /* the last sender, or 0 if its peer list matched ours */
};

void
inf_swim_init_spread (InfSwim *swim, gint64 now_us)
{
  swim->spread = g_new0 (InfSwimSpread, 1);
  swim->spread->last_round_us = now_us - INF_SWIM_SECOND_US;
  swim->spread->next_round_us = G_MAXINT64;
}

gint64
inf_swim_get_spread_deadline_us (const InfSwim *swim)
{
  return swim->spread->next_round_us;
}

static GBytes *
make_brief (const InfPeer *peer)
{
  guint8 data[BRIEF_SIZE_BYTES];

  inf_le_write (data, 8, peer->hint);
  inf_le_write (data + 8, 4, inf_peer_record_get_incarnation (peer->record));
  inf_le_write (data + 12, 4, inf_peer_record_get_sequence (peer->record));
  return g_bytes_new (data, sizeof data);
}

static void
schedule_round (InfSwim *swim, gint64 now_us)
{
  gboolean is_behind = inf_rumor_queue_count_unsent (swim->rumors) > MANY_UNSENT;
  gint64 period_us = is_behind ? INF_SWIM_ROUND_US / 4 : INF_SWIM_ROUND_US;

  swim->spread->next_round_us = inf_rumor_queue_count_urgent (swim->rumors) == 0
                                    ? G_MAXINT64
                                    : MAX (now_us, swim->spread->last_round_us + period_us);
}

void
inf_swim_queue_rumor (InfSwim *swim, const InfRumor *rumor, gint64 now_us)
{
  inf_rumor_queue_put (swim->rumors, rumor);
  schedule_round (swim, now_us);
}

/* Moves @peer to the front of the list of recently changed peers. */
static void
note_change (InfSwim *swim, const InfPeer *peer, gint64 now_us)
{
  Change *recent = swim->spread->recent;
  guint i = 0;

  /* Replace the earlier entry for this peer, or else the oldest entry. */
  while (i < G_N_ELEMENTS (swim->spread->recent) - 1 && recent[i].hint != peer->hint)
    i++;
  memmove (recent + 1, recent, i * sizeof *recent);
  recent[0] = (Change){ .hint = peer->hint, .changed_us = now_us };
}

/* Queues the record of @peer to be sent to other nodes. For a new peer, only the record's
 * version is sent. The record is useless without the certificate, so receivers have to request
 * both anyway. */
void
inf_swim_queue_record (InfSwim *swim, const InfPeer *peer, InfSwimUrgency urgency, gint64 now_us)
{
  g_autoptr (GBytes) brief = make_brief (peer);
  const InfRumor rumor = {
    .class = INF_RUMOR_RECORDS,
    .subject = peer->hint,
    .full = urgency == INF_SWIM_URGENT ? inf_peer_record_get_bytes (peer->record) : NULL,
    .brief = brief,
    .is_urgent = urgency != INF_SWIM_PIGGYBACK,
  };

  note_change (swim, peer, now_us);
  inf_swim_queue_rumor (swim, &rumor, now_us);
}

/* Queues a message about whether the peer @subject is alive, to be sent to other nodes. For a
 * failure report (accusation), @key is the short ID of the reporting node. For the peer's denial
 * (heartbeat), @key is 0. */
void
inf_swim_queue_liveness (InfSwim *swim, guint64 subject, guint64 key, GBytes *bytes, gint64 now_us)
{
  const InfRumor rumor = {
    .class = INF_RUMOR_LIVENESS,
    .subject = subject,
    .key = key,
    .full = bytes,
    .is_urgent = TRUE,
  };

  inf_swim_queue_rumor (swim, &rumor, now_us);
}

static GPtrArray *
new_list (void)
{
  return g_ptr_array_new_with_free_func ((GDestroyNotify)g_bytes_unref);
}

static gsize
count_bytes (GPtrArray *list)
{
  gsize n_bytes = 0;

  for (guint i = 0; i < list->len; i++)
    n_bytes += g_bytes_get_size (g_ptr_array_index (list, i)) + 2;
  return n_bytes;
}

/* Adds the most recently changed peer record, and the versions of a few earlier ones, to @probe.
 * This is for a recipient whose peer list differs from this node's. */
static void
add_recent (InfSwim *swim, const InfPeer *recipient, InfProbe *probe)
{
  g_autoptr (GByteArray) briefs = g_byte_array_new ();

  for (guint i = 0; i < G_N_ELEMENTS (swim->spread->recent); i++)
    {
      const InfPeer *peer = inf_roster_find (swim->roster, swim->spread->recent[i].hint);
      if (!peer || peer == recipient
          || swim->now_us - swim->spread->recent[i].changed_us > RECENT_US)
        continue;
      g_autoptr (GBytes) brief = make_brief (peer);
      if (probe->records->len == 0)
        g_ptr_array_add (probe->records, g_bytes_ref (inf_peer_record_get_bytes (peer->record)));
      else if (briefs->len == 0)
        g_byte_array_append (briefs, &(guint8){ INF_RUMOR_BRIEFS }, 1);
      if (briefs->len > 0)
        g_byte_array_append (briefs, g_bytes_get_data (brief, NULL), BRIEF_SIZE_BYTES);
    }
  if (briefs->len > 0)
    g_ptr_array_add (probe->records, g_bytes_new (briefs->data, briefs->len));
}

/* Piggybacks as many updates on @probe as fit, and returns their number. */
guint
inf_swim_piggyback_updates (InfSwim *swim, const InfPeer *recipient, InfProbe *probe)
{
  g_autoptr (GPtrArray) statement = new_list ();

  if (!probe->liveness)
    probe->liveness = new_list ();
  if (!probe->records)
    probe->records = new_list ();
  gsize used_bytes
      = PROBE_SIZE_BYTES + count_bytes (probe->liveness) + count_bytes (probe->records);
  if (used_bytes >= INF_PAYLOAD_MAX_SIZE_BYTES)
    return 0;
  GPtrArray *lists[INF_RUMOR_N_CLASSES] = { probe->liveness, statement, probe->records };
  guint n_items
      = inf_rumor_queue_take (swim->rumors, recipient->hint, inf_roster_count_live (swim->roster),
                              INF_PAYLOAD_MAX_SIZE_BYTES - used_bytes, lists);
  if (statement->len > 0)
    probe->statement = g_bytes_ref (g_ptr_array_index (statement, 0));
  inf_swim_refresh_evidence (swim, probe->liveness);
  if (n_items == 0 && probe->type == INF_PROBE_ACK && recipient->hint == swim->spread->differing)
    add_recent (swim, recipient, probe);
  return n_items;
}

void
inf_swim_send_updates (InfSwim *swim, InfPeer *recipient)
{
  g_autoptr (GBytes) payload = inf_swim_make_probe (swim, recipient, INF_PROBE_GOSSIP, 0, 0);

  inf_swim_send (swim, recipient, payload);
}

/* Appends up to @n_wanted peers to @peers and returns the new length. The peers are at fixed
 * offsets from this node in ID order. The offsets depend on the current time and are the same on
 * all nodes, which spreads gossip evenly. */
static guint
choose_by_rotation (InfSwim *swim, guint n_wanted, InfPeer **peers, guint n_peers, gint64 now_us)
{
  guint n_live = inf_roster_count_live (swim->roster);
  guint own = inf_roster_rank_live (swim->roster, swim->self.hint);
  guint64 period = (guint64)((now_us + swim->unix_offset_us) / INF_SWIM_ROUND_US);

  for (guint i = 0; n_live > 1 && i < n_wanted; i++)
    {
      guint distance = 1 + (guint)(inf_swim_mix (period * N_ROTATION + i) % (n_live - 1));
      InfPeer *peer = inf_roster_get_live (swim->roster, (own + distance) % n_live);
      if (!peer->is_self && !inf_peer_is_among (peers, n_peers, peer))
        peers[n_peers++] = peer;
    }
  return n_peers;
}

/* Sends the queued updates to @recipient, if there are any for it. */
static void
send_round_to (InfSwim *swim, const InfPeer *recipient)
{
  g_auto (InfProbe) probe = { .type = INF_PROBE_GOSSIP, .summary = inf_swim_get_summary (swim) };

  if (inf_swim_piggyback_updates (swim, recipient, &probe) == 0)
    return;
  g_autoptr (GBytes) payload = inf_probe_encode (&probe);
  inf_swim_send (swim, recipient, payload);
}

void
inf_swim_tick_spread (InfSwim *swim, gint64 now_us)
{
  InfPeer *peers[MAX (N_RANDOM + N_ROTATION_FIRST, N_ROTATION)];
  guint n_peers = 0, n_rotation = N_ROTATION;

  if (now_us < swim->spread->next_round_us)
    return;
  swim->spread->last_round_us = now_us;
  if (inf_rumor_queue_count_unsent (swim->rumors) > 0)
    {
      n_peers = inf_swim_choose_live (swim, 0, N_RANDOM, peers);
      n_rotation = N_ROTATION_FIRST;
    }
  n_peers = choose_by_rotation (swim, n_rotation, peers, n_peers, now_us);
  for (guint i = 0; i < n_peers; i++)
    send_round_to (swim, peers[i]);
  /* If there are no peers, the updates stay queued. Sending resumes when a peer joins. */
  if (n_peers == 0)
    swim->spread->next_round_us = G_MAXINT64;
  else
    schedule_round (swim, now_us);
}

static void
receive_briefs (InfSwim *swim, const InfPeer *sender, const guint8 *data, gsize size, gint64 now_us)
{
  for (; size >= BRIEF_SIZE_BYTES; data += BRIEF_SIZE_BYTES, size -= BRIEF_SIZE_BYTES)
    inf_swim_receive_version (swim, sender, inf_le_read (data, 8), inf_le_read (data + 8, 4),
                              inf_le_read (data + 12, 4), now_us);
}

/* Handles the records and the statement that are piggybacked on @probe. */
void
inf_swim_receive_updates (InfSwim *swim, const InfPeer *sender, const InfProbe *probe,
                          gint64 now_us)
{
  swim->spread->differing = probe->summary != inf_swim_get_summary (swim) ? sender->hint : 0;
  for (guint i = 0; i < probe->records->len; i++)
    {
      GBytes *item = g_ptr_array_index (probe->records, i);
      gsize size;
      const guint8 *data = g_bytes_get_data (item, &size);
      if (size > 0 && data[0] == INF_RUMOR_BRIEFS)
        receive_briefs (swim, sender, data + 1, size - 1, now_us);
      else
        inf_swim_admit_record (swim, sender, item, now_us);
    }
  if (probe->statement)
    inf_swim_receive_statement (swim, probe->statement, now_us);
}
