#include "host-app/inf-host-status.h"

#include "libinfinity/views/host/inf-host-text.h"
#include "widgets/inf-ui-format.h"

#include <glib/gi18n.h>

/* Adds the state of the connection to the words of inf-host-text.c. */

typedef struct
{
  const char *code;
  const char *title;
  const char *description;
} StatusText;

static const StatusText connections[] = {
  { "searching", N_ ("Connecting: Searching for Nodes"), "" },
  { "no-response", N_ ("Connecting: No Response From Other Nodes"),
    N_ ("The other nodes may be turned off or blocked by a firewall.") },
  { "no-network", N_ ("Connecting: No Network"),
    N_ ("Infinity will connect when a network is available.") },
  { NULL, N_ ("Connecting"), "" },
};

static void
describe_connecting (InfHostStatus *status, const InfHostSnapshot *snapshot)
{
  const StatusText *entry = connections;

  while (entry->code && g_strcmp0 (entry->code, snapshot->node_reason) != 0)
    entry++;
  status->title = g_strdup (_ (entry->title));
  status->description = g_strdup (*entry->description ? _ (entry->description) : "");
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

static char *
format_advice (const InfHostSnapshot *snapshot, gint64 now_unix)
{
  const InfSharingView *sharing = &snapshot->sharing;
  g_autofree char *until = inf_ui_format_until (sharing->until_unix_us, now_unix);

  if (*until)
    /* Translators: %s is a time, such as "at 18:30", "tomorrow at 06:00" or "Monday at 08:00" */
    return g_strdup_printf (_ ("Sharing will resume %s."), until);
  if (snapshot->blocked_reason && *snapshot->blocked_reason)
    return g_strdup (snapshot->blocked_reason);
  if (g_strcmp0 (sharing->state, "ready") == 0
      && g_strcmp0 (snapshot->node_reason, "no-response") == 0)
    return g_strdup (_ ("No other nodes are currently reachable."));
  return g_strdup (inf_host_text_get_advice (sharing));
}

static void
describe_sharing (InfHostStatus *status, const InfHostSnapshot *snapshot, gint64 now_unix)
{
  g_autofree char *suspended = inf_host_text_format_suspended (&snapshot->sharing);
  g_autofree char *advice = format_advice (snapshot, now_unix);

  status->title = inf_host_text_format_title (&snapshot->sharing);
  if (suspended)
    status->description = g_strchomp (g_strdup_printf ("%s. %s", suspended, advice));
  else
    status->description = g_steal_pointer (&advice);
}

static char *
describe_offer (const InfHostSnapshot *snapshot, gboolean is_sharing)
{
  guint withheld = MIN (snapshot->sharing.slots_withheld, snapshot->slots);
  g_autofree char *cores
      = inf_host_status_format_cores (snapshot->slots - withheld, snapshot->cores);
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
  const char *host = snapshot->sharing.state ? snapshot->sharing.state : "";

  status->offer = describe_offer (
      snapshot, g_str_equal (node, "connected")
                    && (g_str_equal (host, "hosting") || g_str_equal (host, "ready")));
  if (g_str_equal (node, "offline"))
    describe_offline (status, snapshot);
  else if (g_str_equal (node, "disconnecting"))
    describe_disconnecting (status, snapshot);
  else if (g_str_equal (node, "connecting"))
    describe_connecting (status, snapshot);
  else
    describe_sharing (status, snapshot, now_unix);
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
