#include "host-app/inf-host-status.h"

#include "widgets/inf-ui-format.h"

#include <glib/gi18n.h>

/* Maps the state and reason codes of infinityd to translated text. */

typedef struct
{
  const char *code;
  const char *title;
  const char *description;
} StatusText;

static const StatusText pauses[] = {
  { "snoozed", N_ ("Paused Manually"), "" },
  { "outside-hours", N_ ("Paused: Outside Scheduled Hours"), "" },
  { "on-battery", N_ ("Paused: On Battery Power"),
    N_ ("Sharing will resume when this node is plugged in.") },
  { "in-use", N_ ("Paused: Node in Use"), N_ ("Sharing will resume when this node is idle.") },
  { "idle-unknown", N_ ("Paused: Cannot Detect Idle Time"),
    N_ ("To share anyway, turn off “Only When Idle” on the Sharing page.") },
  { "busy", N_ ("Paused: High Processor Load"),
    N_ ("Sharing will resume when your own programs use less processor time.") },
  { "shared-by-other-node", N_ ("Paused: Shared by Another User"),
    N_ ("When the other user has stopped sharing, turn sharing off and on again.") },
  { "traffic-limit", N_ ("Paused: Monthly Data Limit Reached"),
    N_ ("Sharing will resume next month, or when you raise the limit.") },
  { NULL, N_ ("Paused"), "" },
};

static const StatusText blocked_reasons[] = {
  { "no-sandbox", N_ ("Not Sharing: Sandbox Unavailable"), "" },
  { "unregistered", N_ ("Not Sharing: Not Registered"), "" },
  { "locked", N_ ("Not Sharing: Signed Out"), "" },
  { "moved", N_ ("Not Sharing: Identity Moved to Another Node"), "" },
  { "cloned", N_ ("Not Sharing: Copy of Another Node"), "" },
  { "no-grid", N_ ("Not Sharing: Not in a Grid"), "" },
  { NULL, N_ ("Not Sharing"), "" },
};

static const StatusText connections[] = {
  { "searching", N_ ("Connecting: Searching for Nodes"), "" },
  { "no-response", N_ ("Connecting: No Response From Other Nodes"),
    N_ ("The other nodes may be turned off or blocked by a firewall.") },
  { "no-network", N_ ("Connecting: No Network"),
    N_ ("Infinity will connect when a network is available.") },
  { NULL, N_ ("Connecting"), "" },
};

static const StatusText *
find_text (const StatusText *entries, const char *code)
{
  while (entries->code && g_strcmp0 (entries->code, code) != 0)
    entries++;
  return entries;
}

static char *
translate (const char *text)
{
  return g_strdup (*text ? _ (text) : "");
}

static void
set_text (InfHostStatus *status, const StatusText *entries, const char *code)
{
  const StatusText *entry = find_text (entries, code);

  status->title = translate (entry->title);
  status->description = translate (entry->description);
}

static void
describe_offline (InfHostStatus *status, const InfHostSnapshot *snapshot)
{
  gboolean has_failed = g_strcmp0 (snapshot->node_reason, "failed") == 0;

  status->title = g_strdup (has_failed ? _ ("Connection Failed") : _ ("Disconnected"));
  status->description
      = has_failed ? g_strdup (snapshot->node_message)
                   : g_strdup (_ ("This node is not visible to the grid and cannot receive jobs."));
}

static void
describe_disconnecting (InfHostStatus *status, const InfHostSnapshot *snapshot)
{
  gboolean is_finishing = g_strcmp0 (snapshot->node_reason, "finishing") == 0;

  status->title = g_strdup (is_finishing ? _ ("Disconnecting: Waiting for Jobs to Finish")
                                         : _ ("Disconnecting: Stopping Jobs"));
  status->description
      = snapshot->leases_left
            ? g_strdup_printf (ngettext ("%u job is still running.", "%u jobs are still running.",
                                         snapshot->leases_left),
                               snapshot->leases_left)
            : g_strdup ("");
}

static void
describe_paused (InfHostStatus *status, const InfHostSnapshot *snapshot, gint64 now_unix)
{
  g_autofree char *until = inf_ui_format_until (snapshot->until_unix, now_unix);

  set_text (status, pauses, snapshot->host_reason);
  if (*until)
    {
      g_free (status->description);
      /* Translators: %s is a time, such as "at 18:30", "tomorrow at 06:00" or "Monday at 08:00" */
      status->description = g_strdup_printf (_ ("Sharing will resume %s."), until);
    }
  else if (g_strcmp0 (snapshot->host_reason, "snoozed") == 0)
    {
      g_free (status->description);
      status->description = g_strdup (_ ("Press Resume to start sharing again."));
    }
}

static void
describe_ready (InfHostStatus *status, const InfHostSnapshot *snapshot)
{
  status->title = g_strdup (_ ("Ready for Jobs"));
  if (g_strcmp0 (snapshot->node_reason, "no-response") == 0)
    status->description = g_strdup (_ ("No other nodes are currently reachable."));
  else
    status->description = g_strdup ("");
}

static void
describe_hosting (InfHostStatus *status, const InfHostSnapshot *snapshot)
{
  status->title = g_strdup_printf (ngettext ("Running %u Job", "Running %u Jobs", snapshot->leases),
                                   snapshot->leases);
  status->description = g_strdup ("");
}

static void
describe_off (InfHostStatus *status)
{
  status->title = g_strdup (_ ("Sharing Is Off"));
  status->description = g_strdup (_ ("This node is connected but does not accept jobs."));
}

static void
describe_unable (InfHostStatus *status, const InfHostSnapshot *snapshot)
{
  set_text (status, blocked_reasons, snapshot->host_reason);
  if (snapshot->blocked_reason && *snapshot->blocked_reason)
    {
      g_free (status->description);
      status->description = g_strdup (snapshot->blocked_reason);
    }
}

static char *
describe_offer (const InfHostSnapshot *snapshot, gboolean is_sharing)
{
  g_autofree char *cores = inf_host_status_format_cores (snapshot->slots, snapshot->cores);
  g_autofree char *memory = inf_ui_format_size (snapshot->memory_bytes);
  g_autofree char *price = inf_ui_format_price (snapshot->price);

  if (snapshot->price == 0)
    /* Translators: "2 of 4 cores", an amount of memory */
    return g_strdup_printf (is_sharing ? _ ("Sharing %s and %s for free")
                                       : _ ("Set to share %s and %s for free"),
                            cores, memory);
  /* Translators: "2 of 4 cores", an amount of memory, "1 credit per second" */
  return g_strdup_printf (is_sharing ? _ ("Sharing %s and %s at %s")
                                     : _ ("Set to share %s and %s at %s"),
                          cores, memory, price);
}

/**
 * inf_host_status_describe:
 * @status: (out caller-allocates): the result, which the caller must clear
 * @now_unix: the current time in microseconds
 *
 * Describes the host's state for the Overview page. Connection problems take precedence.
 */
void
inf_host_status_describe (InfHostStatus *status, const InfHostSnapshot *snapshot, gint64 now_unix)
{
  const char *node = snapshot->node_state ? snapshot->node_state : "";
  const char *host = snapshot->host_state ? snapshot->host_state : "";

  status->offer = describe_offer (
      snapshot, g_str_equal (node, "connected")
                    && (g_str_equal (host, "hosting") || g_str_equal (host, "ready")));
  if (g_str_equal (node, "offline"))
    describe_offline (status, snapshot);
  else if (g_str_equal (node, "disconnecting"))
    describe_disconnecting (status, snapshot);
  else if (g_str_equal (node, "connecting"))
    set_text (status, connections, snapshot->node_reason);
  else if (g_str_equal (host, "hosting"))
    describe_hosting (status, snapshot);
  else if (g_str_equal (host, "ready"))
    describe_ready (status, snapshot);
  else if (g_str_equal (host, "paused"))
    describe_paused (status, snapshot, now_unix);
  else if (g_str_equal (host, "off"))
    describe_off (status);
  else
    describe_unable (status, snapshot);
}

void
inf_host_status_clear (InfHostStatus *status)
{
  g_clear_pointer (&status->title, g_free);
  g_clear_pointer (&status->description, g_free);
  g_clear_pointer (&status->offer, g_free);
}

/* Returns (transfer full) a text such as "2 of 4 cores". */
char *
inf_host_status_format_cores (guint slots, guint cores)
{
  if (slots > cores)
    return g_strdup_printf (ngettext ("%u processes on %u core", "%u processes on %u cores", cores),
                            slots, cores);
  return g_strdup_printf (ngettext ("%u of %u core", "%u of %u cores", cores), slots, cores);
}

/* Returns (transfer full) a text such as "2.0 GiB of 16.0 GiB". */
char *
inf_host_status_format_share (guint64 part_bytes, guint64 total_bytes)
{
  g_autofree char *part = inf_ui_format_size (part_bytes);
  g_autofree char *total = inf_ui_format_size (total_bytes);

  /* Translators: two amounts of memory or disk space */
  return g_strdup_printf (_ ("%s of %s"), part, total);
}
