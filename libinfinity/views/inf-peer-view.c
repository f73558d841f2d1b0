#include "libinfinity/views/inf-peer-view.h"

const char *const inf_peer_status_names[]
    = { "alive", "self", "reclaimed", "suspect", "away", "dead", "left", NULL };

static GVariant *
pack_coordinate (const InfField *field, gconstpointer member)
{
  const InfCoordinateView *coordinate = member;

  return g_variant_new_fixed_array (G_VARIANT_TYPE_DOUBLE, member,
                                    coordinate->error > 0 ? field->size / sizeof (double) : 0,
                                    sizeof (double));
}

static gboolean
unpack_coordinate (const InfField *field, gpointer member, GVariant *value, GError **error)
{
  if (g_variant_get_size (value) == field->size)
    g_variant_store (value, member);
  return TRUE;
}

static const InfFieldType coordinate_type = { "ad", pack_coordinate, unpack_coordinate };

static const InfField neighbor_fields[] = {
  { "peer", INF_STRING (InfNeighborView, id), .help = "The full peer id" },
  { "rtt-us", INF_INT64 (InfNeighborView, rtt_us), .unit = INF_UNIT_MICROSECONDS,
    .help = "The round-trip time; -1 if unknown" },
  { "loss-permille", INF_INT32 (InfNeighborView, loss_permille),
    .help = "Unanswered probes per thousand; -1 if unknown" },
};
const InfRecordType inf_neighbor_view_type
    = { "neighbor", INF_FIELDS (InfNeighborView, neighbor_fields) };

static const InfField peer_fields[] = {
  { "id", INF_STRING (InfPeerView, id), .help = "The full peer id (52 characters)" },
  { "name", INF_STRING (InfPeerView, name), .help = "Its name in the grid" },
  { "state", INF_ENUM (InfPeerView, state, inf_peer_status_names),
    .help = "A reclaimed peer is alive, but paused. A suspect one missed a probe, one "
            "that is away announced its absence, and one that left disconnected normally" },
  { "away-until-unix", INF_INT64 (InfPeerView, away_until_unix), .unit = INF_UNIT_UNIX_MICROSECONDS,
    .help = "The end of its absence, or 0" },
  { "expires-unix", INF_INT64 (InfPeerView, expires_unix), .unit = INF_UNIT_UNIX_MICROSECONDS,
    .help = "When this record expires unless it is renewed" },
  { "address", INF_STRING (InfPeerView, address), .help = "IP:PORT, or empty if unknown" },
  { "observed-address", INF_STRING (InfPeerView, observed_address),
    .help = "The address at which others see it, if that is not one of its own" },
  { "via", INF_STRING (InfPeerView, via),
    .help = "The name of the relay that carries this node's link to it, or empty" },
  { "cores", INF_UINT32 (InfPeerView, cores), .help = "The number of cores" },
  { "physical-cores", INF_UINT32 (InfPeerView, physical_cores),
    .help = "The cores without hyperthreads; 0 if unknown" },
  { "speed", INF_UINT32 (InfPeerView, speed), .help = "One core's benchmark score; 0 if unknown" },
  { "level", INF_STRING (InfPeerView, level), .help = "Such as x86-64-v3, or empty" },
  { "memory-bytes", INF_UINT64 (InfPeerView, memory_bytes), .unit = INF_UNIT_BYTES,
    .help = "The memory available to jobs" },
  { "gpus-total", INF_UINT32 (InfPeerView, gpus_total), .flags = INF_FIELD_OPTIONAL,
    .help = "The cards that it shares; missing if none, like the next three" },
  { "gpus-free", INF_UINT32 (InfPeerView, gpus_free), .flags = INF_FIELD_OPTIONAL,
    .help = "The cards that a job could get now" },
  { "gpu-model", INF_STRING (InfPeerView, gpu_model), .flags = INF_FIELD_OPTIONAL,
    .help = "The model of its largest card" },
  { "gpu-memory-bytes", INF_UINT64 (InfPeerView, gpu_memory_bytes), .unit = INF_UNIT_BYTES,
    .flags = INF_FIELD_OPTIONAL, .help = "The video memory of that card" },
  { "slots-total", INF_UINT32 (InfPeerView, slots_total), .help = "The slots that it offers" },
  { "slots-free", INF_UINT32 (InfPeerView, slots_free), .help = "The slots that are not in use" },
  { "owner-cores", INF_UINT32 (InfPeerView, owner_cores), .flags = INF_FIELD_OPTIONAL,
    .help = "The cores that its owner is using; missing if none" },
  { "load-milli", INF_UINT32 (InfPeerView, load_milli), .help = "The load average times 1000" },
  { "price", INF_UINT64 (InfPeerView, price), .unit = INF_UNIT_MICROCREDITS,
    .help = "The price per second of the whole node" },
  { "hosting", INF_BOOLEAN (InfPeerView, is_hosting), .help = "Whether it accepts jobs now" },
  { "paused", INF_BOOLEAN (InfPeerView, is_paused), .flags = INF_FIELD_OPTIONAL,
    .help = "Whether it is paused; missing if not" },
  { "owner-busy", INF_BOOLEAN (InfPeerView, is_owner_busy), .flags = INF_FIELD_OPTIONAL,
    .help = "Whether its owner's programs leave no slot free; missing if not" },
  { "title", INF_STRING (InfPeerView, title), .flags = INF_FIELD_OPTIONAL,
    .help = "Why it takes no jobs, in English; missing if it does" },
  { "open-mpi", INF_STRING (InfPeerView, open_mpi),
    .help = "The Open MPI version; empty if not installed" },
  { "arch", INF_STRING (InfPeerView, arch), .help = "Such as x86_64" },
  { "os", INF_STRING (InfPeerView, os), .help = "Such as Debian GNU/Linux 12" },
  { "version", INF_STRING (InfPeerView, version),
    .help = "The release and commit, as in 0.9.0+1a2b3c4d; empty if unknown" },
  { "offers", INF_STRV (InfPeerView, offers), .help = "The installed programs that jobs may run" },
  { "supernode", INF_BOOLEAN (InfPeerView, is_supernode),
    .help = "Whether it holds a registry of shared files" },
  { "rtt-us", INF_INT64 (InfPeerView, rtt_us), .unit = INF_UNIT_MICROSECONDS, .initial = -1,
    .help = "The round-trip time from this node; -1 if unknown" },
  { "loss-permille", INF_INT32 (InfPeerView, loss_permille), .initial = -1,
    .help = "Unanswered probes from this node, per thousand; -1 if unknown" },
  { "last-seen-ms", INF_INT64 (InfPeerView, last_seen_ms), .initial = -1,
    .help = "Milliseconds since its last message to this node; -1 if never" },
  { "neighbors", INF_LIST (InfPeerView, neighbors, inf_neighbor_view_type),
    .help = "The peers that it probes" },
  { "coordinate", INF_MEMBER (InfPeerView, coordinate, coordinate_type, TRUE),
    .help = "Its network coordinate: x, y and height in microseconds, and the relative error; "
            "empty if unknown" },
};
const InfRecordType inf_peer_view_type
    = { "peer", INF_FIELDS (InfPeerView, peer_fields), INF_RECORD_DICTIONARY };
