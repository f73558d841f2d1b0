#include "daemon/inf-absence.h"

#include "common/inf-error.h"
#include "daemon/inf-sleep-watch.h"

/* The absence announced when the machine suspends, since the real length is unknown in advance.
 * After this long, peers treat the node as dead. */
#define SLEEP_US (G_GINT64_CONSTANT (24) * 3600 * G_USEC_PER_SEC)
#define MAX_ABSENCE_US (G_GINT64_CONSTANT (7) * 24 * 3600 * G_USEC_PER_SEC)
#define CHECK_S 30

struct _InfAbsence
{
  InfAbsenceFunc func;
  gpointer data;
  InfSleepWatch *sleep_watch;
  gint64 requested_unix_us; /* end of the absence that the owner set; 0 if none */
  gint64 announced_unix_us;
  guint timer;
};

static void
report_absence (InfAbsence *absence, gint64 until_unix_us)
{
  if (until_unix_us == absence->announced_unix_us)
    return;
  absence->announced_unix_us = until_unix_us;
  absence->func (until_unix_us, absence->data);
}

static gint64
get_active_request (InfAbsence *absence)
{
  return absence->requested_unix_us > g_get_real_time () ? absence->requested_unix_us : 0;
}

static void
on_sleep (gboolean sleeps, gpointer data)
{
  InfAbsence *absence = data;

  if (sleeps)
    report_absence (absence, MAX (absence->requested_unix_us, g_get_real_time () + SLEEP_US));
  else
    report_absence (absence, get_active_request (absence));
}

/* Polls instead of setting one long timer, because the wall clock can be changed. */
static gboolean
on_timer (gpointer data)
{
  InfAbsence *absence = data;

  if (get_active_request (absence) != 0)
    return G_SOURCE_CONTINUE;
  absence->timer = 0;
  absence->requested_unix_us = 0;
  report_absence (absence, 0);
  return G_SOURCE_REMOVE;
}

/**
 * inf_absence_new:
 * @system_bus: (nullable): the bus that logind is on; %NULL for the system bus
 * @func: must notify the grid before it returns, because the machine may sleep right afterwards
 *
 * Returns: (transfer full): a new tracker, initially not away
 */
InfAbsence *
inf_absence_new (GDBusConnection *system_bus, InfAbsenceFunc func, gpointer data)
{
  InfAbsence *absence = g_new0 (InfAbsence, 1);

  absence->func = func;
  absence->data = data;
  absence->sleep_watch = inf_sleep_watch_new (system_bus, on_sleep, absence);
  return absence;
}

void
inf_absence_free (InfAbsence *absence)
{
  if (!absence)
    return;
  inf_sleep_watch_free (absence->sleep_watch);
  g_clear_handle_id (&absence->timer, g_source_remove);
  g_free (absence);
}

/**
 * inf_absence_get_until_unix_us:
 *
 * Returns: the end of this node's absence, as last announced to the grid; 0 if the node is not away
 */
gint64
inf_absence_get_until_unix_us (const InfAbsence *absence)
{
  return absence->announced_unix_us;
}

/**
 * inf_absence_set:
 * @until_unix_us: when the node will be back, at most 7 days from now (the longest lifetime of a
 *   gossip record); 0 ends the absence
 * @error: #INF_ERROR_INVALID
 */
gboolean
inf_absence_set (InfAbsence *absence, gint64 until_unix_us, GError **error)
{
  gint64 now_unix_us = g_get_real_time ();

  if (until_unix_us != 0
      && (until_unix_us <= now_unix_us || until_unix_us > now_unix_us + MAX_ABSENCE_US))
    return inf_error_set (error, INF_ERROR_INVALID,
                          "the absence must end within the next 7 days; for a longer one, run "
                          "'infinity daemon stop'");
  absence->requested_unix_us = until_unix_us;
  g_clear_handle_id (&absence->timer, g_source_remove);
  if (until_unix_us != 0)
    absence->timer = g_timeout_add_seconds (CHECK_S, on_timer, absence);
  report_absence (absence, until_unix_us);
  return TRUE;
}
