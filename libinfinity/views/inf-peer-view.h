#pragma once

#include "common/record/inf-record.h"

/* The states from "away" on are offline. */
typedef enum
{
  INF_PEER_STATUS_ALIVE,
  INF_PEER_STATUS_SELF,
  INF_PEER_STATUS_RECLAIMED,
  INF_PEER_STATUS_SUSPECT,
  INF_PEER_STATUS_AWAY,
  INF_PEER_STATUS_DEAD,
  INF_PEER_STATUS_LEFT,
} InfPeerStatus;

extern const char *const inf_peer_status_names[];

/* A Vivaldi network coordinate. @error is relative, and 0 if the coordinate is unknown. */
typedef struct
{
  double x_us, y_us, height_us, error;
} InfCoordinateView;

typedef struct
{
  const char *id;
  gint64 rtt_us;
  int loss_permille;
} InfNeighborView;

/* A node of the grid, as this node sees it. */
typedef struct
{
  const char *id;
  const char *name;
  InfPeerStatus state;
  gint64 away_until_unix;
  gint64 expires_unix;
  const char *address;
  const char *observed_address;
  const char *via;
  guint cores;
  guint physical_cores;
  guint speed;
  const char *level;
  guint64 memory_bytes;
  guint gpus_total;
  guint gpus_free;
  const char *gpu_model;
  guint64 gpu_memory_bytes;
  guint slots_total;
  guint slots_free;
  guint owner_cores;
  guint load_milli;
  guint64 price;
  gboolean is_hosting;
  gboolean is_paused;
  gboolean is_owner_busy;
  const char *title;
  const char *open_mpi;
  const char *arch;
  const char *os;
  const char *version;
  char **offers;
  gboolean is_supernode;
  gint64 rtt_us;
  int loss_permille;
  gint64 last_seen_ms;
  GPtrArray *neighbors; /* of InfNeighborView */
  InfCoordinateView coordinate;
} InfPeerView;

extern const InfRecordType inf_neighbor_view_type, inf_peer_view_type;

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfPeerView, inf_record_unref)
