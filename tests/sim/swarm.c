/* Usage: swarm HOSTS SEED. Simulates distributing 256 MiB from one origin to HOSTS hosts in
 * virtual time, using the real chunk planner and swarm layout.
 *
 * Every link carries 200 Mbit/s in each direction, shared fairly between its streams. A request
 * takes one 5 ms step. As on a real channel, a peer's chunk announcements queue behind the chunk
 * that it is sending.
 *
 * The program prints when 99% and 100% of the hosts finished, as multiples of the transfer time
 * over one link, and how many copies the origin sent. It fails if these exceed 1.3, 1.5 and 2. */
#include "discovery/files/inf-chunk-list.h"
#include "discovery/files/swarm/inf-swarm-plan.h"
#include "discovery/files/swarm/inf-tracker.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define N_CHUNKS 256
#define STEP_US 5000
#define STEP_BYTES (200 * STEP_US / 8)
#define SHARING_ROUNDS 4

typedef struct
{
  guint left_bytes; /* remaining in this step */
  guint n_streams;
  guint share_bytes;
} Wire;

typedef struct
{
  InfSwarmPlan *plan;
  guint arrived[N_CHUNKS];
  guint n_arrived;
  Wire up, down;
} Host;

typedef struct
{
  Host *from, *to;
  InfSwarmSource *source;
  GQueue requested;
  guint got_bytes;
  guint n_announced; /* chunks that the sender has announced */
} Stream;

static gboolean
can_flow (const Stream *stream)
{
  return stream->got_bytes < stream->requested.length * INF_CHUNK_BYTES
         && stream->from->up.left_bytes > 100 && stream->to->down.left_bytes > 100;
}

/* Bandwidth that a stream cannot use is divided among the others in the next round. */
static void
move_bytes (Host *hosts, guint n_hosts, Stream *streams, guint n_streams)
{
  for (Host *host = hosts; host < hosts + n_hosts; host++)
    host->up.left_bytes = host->down.left_bytes = STEP_BYTES;
  for (guint round = 0; round < SHARING_ROUNDS; round++)
    {
      for (Stream *stream = streams; stream < streams + n_streams; stream++)
        {
          stream->from->up.n_streams += can_flow (stream);
          stream->to->down.n_streams += can_flow (stream);
        }
      for (Host *host = hosts; host < hosts + n_hosts; host++)
        {
          host->up.share_bytes = host->up.left_bytes / MAX (host->up.n_streams, 1);
          host->down.share_bytes = host->down.left_bytes / MAX (host->down.n_streams, 1);
          host->up.n_streams = host->down.n_streams = 0;
        }
      for (Stream *stream = streams; stream < streams + n_streams; stream++)
        {
          if (!can_flow (stream))
            continue;
          guint n = MIN (stream->from->up.share_bytes, stream->to->down.share_bytes);
          n = MIN (n, stream->requested.length * INF_CHUNK_BYTES - stream->got_bytes);
          stream->got_bytes += n;
          stream->from->up.left_bytes -= n;
          stream->to->down.left_bytes -= n;
        }
    }
}

static void
deliver (Stream *stream, gint64 now_us)
{
  Host *to = stream->to;
  gboolean is_whole = stream->got_bytes >= INF_CHUNK_BYTES;

  if (is_whole)
    {
      guint index = GPOINTER_TO_UINT (g_queue_pop_head (&stream->requested));
      stream->got_bytes -= INF_CHUNK_BYTES;
      if (inf_swarm_plan_arrived (to->plan, stream->source, now_us))
        to->arrived[to->n_arrived++] = index;
    }
  inf_swarm_source_set_progress (stream->source, stream->got_bytes);
  while ((is_whole || stream->requested.length == 0)
         && stream->n_announced < stream->from->n_arrived)
    inf_swarm_plan_have (to->plan, stream->source, stream->from->arrived[stream->n_announced++]);
}

/* Connects the hosts and returns the number of streams. The origin is hosts[n_hosts]. */
static guint
assign_hosts (Host *hosts, guint n_hosts, guint32 seed, Stream *streams)
{
  g_autoptr (GRand) random = g_rand_new_with_seed (seed);
  g_autofree InfPeerId *ids = g_new0 (InfPeerId, n_hosts);
  Stream *stream = streams;

  for (guint i = 0; i < n_hosts; i++)
    memcpy (ids[i].bytes, (guint32[]){ i, g_rand_int (random) }, 2 * sizeof (guint32));
  g_autofree InfSwarmAssignment *assignments = inf_tracker_assign (ids, n_hosts);
  for (guint i = 0; i < n_hosts; i++)
    {
      hosts[i].plan = inf_swarm_plan_new (N_CHUNKS * INF_CHUNK_BYTES, NULL, g_rand_int (random), 0);
      for (guint k = 0; k <= assignments[i].n_neighbors; k++, stream++)
        {
          guint32 from = n_hosts;
          if (k > 0)
            memcpy (&from, assignments[i].neighbors[k - 1].bytes, sizeof from);
          stream->from = &hosts[from];
          stream->to = &hosts[i];
          stream->source = inf_swarm_plan_add_source (hosts[i].plan, k == 0, stream);
          if (k == 0)
            inf_swarm_source_set_position (stream->source, assignments[i].number);
        }
    }
  return (guint)(stream - streams);
}

int
main (int argc, char **argv)
{
  guint n_hosts = argc == 3 ? (guint)atoi (argv[1]) : 0;
  const double size_bytes = N_CHUNKS * INF_CHUNK_BYTES;
  double most = 0, last = 0, copies = 0;

  if (n_hosts == 0)
    {
      fputs ("usage: swarm HOSTS SEED\n", stderr);
      return 2;
    }
  g_autofree Host *hosts = g_new0 (Host, n_hosts + 1);
  g_autofree Stream *streams = g_new0 (Stream, n_hosts * (INF_MAX_NEIGHBORS + 1));
  guint n_streams = assign_hosts (hosts, n_hosts, (guint32)atoi (argv[2]), streams);
  for (guint step = 1, n_done = 0; n_done < n_hosts; step++)
    {
      Stream *requested;
      guint index;

      move_bytes (hosts, n_hosts + 1, streams, n_streams);
      copies += (STEP_BYTES - hosts[n_hosts].up.left_bytes) / size_bytes;
      n_done = 0;
      for (guint i = 0; i < n_hosts; i++)
        {
          while ((requested = inf_swarm_plan_next (hosts[i].plan, (gint64)step * STEP_US, &index)))
            g_queue_push_tail (&requested->requested, GUINT_TO_POINTER (index));
          n_done += inf_swarm_plan_is_complete (hosts[i].plan);
        }
      for (guint i = 0; i < n_streams; i++)
        deliver (&streams[i], (gint64)step * STEP_US);
      last = (double)step * STEP_BYTES / size_bytes;
      if (most == 0 && n_done * 100 >= n_hosts * 99)
        most = last;
    }
  printf ("%.3f %.3f %.3f\n", most, last, copies);
  for (guint i = 0; i < n_streams; i++)
    g_queue_clear (&streams[i].requested);
  for (guint i = 0; i < n_hosts; i++)
    inf_swarm_plan_free (hosts[i].plan);
  return most > 1.3 || last > 1.5 || copies > 2;
}
