#include "libinfinity/views/host/inf-host-text.h"

#include <glib/gi18n.h>

typedef struct
{
  const char *state;  /* NULL for any other */
  const char *reason; /* likewise */
  const char *title;
  const char *advice; /* for the owner, or NULL */
} Row;

static const Row rows[] = {
  { "ready", NULL, N_ ("Ready for Jobs") },
  { "hosting", NULL, N_ ("Waiting for Another Node") }, /* if none of its jobs runs */
  { "off", NULL, N_ ("Sharing Is Off"), N_ ("This node is connected but does not accept jobs.") },
  { "paused", "snoozed", N_ ("Paused"), N_ ("Press Resume to start sharing again.") },
  { "paused", "outside-hours", N_ ("Paused: Outside Scheduled Hours") },
  { "paused", "on-battery", N_ ("Paused: On Battery Power"),
    N_ ("Sharing will resume when this node is plugged in.") },
  { "paused", "in-use", N_ ("Paused: Node in Use"),
    N_ ("Sharing will resume when this node is idle.") },
  { "paused", "idle-unknown", N_ ("Paused: Cannot Detect Idle Time"),
    N_ ("To share anyway, turn off “Only When Idle” on the Sharing page.") },
  { "paused", "busy", N_ ("Paused: High Processor Load"),
    N_ ("Sharing will resume when your own programs use less processor time.") },
  { "paused", "shared-by-other-node", N_ ("Paused: Shared by Another User"),
    N_ ("When the other user has stopped sharing, turn sharing off and on again.") },
  { "paused", "traffic-limit", N_ ("Paused: Monthly Data Limit Reached"),
    N_ ("Sharing will resume next month, or when you raise the limit.") },
  { "paused", NULL, N_ ("Paused") },
  { NULL, "no-sandbox", N_ ("Not Sharing: Sandbox Unavailable") },
  { NULL, "unregistered", N_ ("Not Sharing: Not Registered") },
  { NULL, "locked", N_ ("Not Sharing: Signed Out") },
  { NULL, "moved", N_ ("Not Sharing: Identity Moved to Another Node") },
  { NULL, "cloned", N_ ("Not Sharing: Copy of Another Node") },
  { NULL, "no-grid", N_ ("Not Sharing: Not in a Grid") },
  { NULL, "offline", N_ ("Disconnected") },
  { NULL, NULL, N_ ("Not Sharing") },
};

static const Row owner_busy
    = { .title = N_ ("Owner Is Busy"),
        .advice = N_ ("Sharing will resume when your own programs use less processor time.") };

static gboolean
matches (const char *wanted, const char *code)
{
  return !wanted || g_strcmp0 (wanted, code) == 0;
}

static const Row *
find_row (const InfSharingView *view)
{
  const Row *row = rows;

  if (view->is_owner_busy)
    return &owner_busy;
  while (!matches (row->state, view->state) || !matches (row->reason, view->reason))
    row++;
  return row;
}

static guint
count_running (const InfSharingView *view)
{
  if (g_strcmp0 (view->state, "hosting") != 0)
    return 0;
  return view->n_leases - MIN (view->n_suspended, view->n_leases);
}

/* Returns: (transfer full): the state and its reason, such as "Paused: On Battery Power" */
char *
inf_host_text_format_title (const InfSharingView *view)
{
  guint n_running = count_running (view);

  if (n_running > 0)
    return g_strdup_printf (ngettext ("Running %u Job", "Running %u Jobs", n_running), n_running);
  return g_strdup (_ (find_row (view)->title));
}

/* Returns: (transfer full) (nullable): how many jobs are suspended, without a period */
char *
inf_host_text_format_suspended (const InfSharingView *view)
{
  if (view->n_suspended == 0)
    return NULL;
  return g_strdup_printf (
      ngettext ("%u job is suspended", "%u jobs are suspended", view->n_suspended),
      view->n_suspended);
}

/* Returns: a sentence that tells the owner how the state will change, or "" */
const char *
inf_host_text_get_advice (const InfSharingView *view)
{
  const char *advice = find_row (view)->advice;

  return advice ? _ (advice) : "";
}

/* Returns: (nullable): why @peer takes no jobs, in the words of its own screens; %NULL if it does
 */
const char *
inf_host_text_get_peer_title (const InfPeerView *peer)
{
  static const char *const absences[] = {
    [INF_PEER_STATUS_SUSPECT] = N_ ("Not Responding"),
    [INF_PEER_STATUS_AWAY] = N_ ("Away"),
    [INF_PEER_STATUS_DEAD] = N_ ("Offline"),
    [INF_PEER_STATUS_LEFT] = N_ ("Disconnected"),
  };
  gboolean is_paused = peer->is_paused || peer->state == INF_PEER_STATUS_RECLAIMED;
  const InfSharingView view
      = { .state = is_paused ? "paused" : "unable", .is_owner_busy = peer->is_owner_busy };

  if (absences[peer->state])
    return _ (absences[peer->state]);
  if (peer->is_hosting && !is_paused && !peer->is_owner_busy)
    return NULL;
  return _ (find_row (&view)->title);
}

/* Returns: why this host has suspended a job */
const char *
inf_host_text_get_suspension (InfSuspensionReason reason)
{
  static const char *const texts[] = {
    /* Translators: this and the next texts say why a job is suspended */
    [INF_SUSPENSION_NONE] = N_ ("waiting for another node"),
    [INF_SUSPENSION_PAUSED] = N_ ("paused"),
    [INF_SUSPENSION_HOURS] = N_ ("outside scheduled hours"),
    [INF_SUSPENSION_BATTERY] = N_ ("on battery"),
    [INF_SUSPENSION_IN_USE] = N_ ("owner is busy"),
    [INF_SUSPENSION_ASLEEP] = N_ ("asleep"),
  };

  return _ (texts[reason]);
}
