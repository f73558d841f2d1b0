#pragma once

#include "libinfinity/views/host/inf-host-views.h"
#include "libinfinity/views/inf-standby-view.h"

/* The property Node1.StateDetail. */
typedef struct
{
  const char *reason;
  const char *message;
  gboolean is_removed;
  gint64 since_unix;
  guint n_peers_found;
  guint n_peers_known;
  guint n_leases_left;
  guint n_jobs_left;
  const char *newer_peer;
  const char *older_peer;
  const char *other_arch;
} InfConnectionView;

typedef struct
{
  const char *name;
  gboolean is_available;
  const char *found;
  const char *reason;
  const char *fix;
} InfCapabilityView;

/* The output of `infinity status --json` and of GET /api/node. */
typedef struct
{
  const char *name;
  const char *id;
  const char *connection;
  InfConnectionView detail;
  const char *grid;
  const char *grid_id;
  const char *version;
  const char *state_dir;
  char **warnings;
  gboolean is_founder;
  guint n_peers_alive;
  guint port;
  GPtrArray *capabilities; /* of InfCapabilityView */
  gboolean is_hosting;
  const char *blocked_reason;
  InfSharingView sharing;
  guint n_leases;
  char **chat_ranks;
  guint n_jobs_active;
  guint n_under_replicated_keys;
  gint64 balance;
  gint64 rate;
  InfStandbyView standby;
  GPtrArray *guests;    /* of InfGuestView */
  gboolean has_standby; /* FALSE while disconnected, and in a reply to another node */
  gboolean has_account; /* FALSE if a locked identity hides the grid, the jobs and the credits */
  gboolean has_balance; /* also FALSE in a reply to another node */
} InfNodeView;

extern const InfRecordType inf_connection_view_type, inf_capability_view_type, inf_node_view_type;

gboolean inf_node_state_is_locked (const char *state);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfConnectionView, inf_record_unref)
