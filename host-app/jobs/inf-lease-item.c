#include "host-app/jobs/inf-lease-item.h"

#include "host-app/inf-host-status.h"
#include "libinfinity/views/host/inf-host-text.h"
#include "libinfinity/views/inf-job-state.h"
#include "widgets/inf-ui-format.h"

#include <glib/gi18n.h>

G_DEFINE_FINAL_TYPE (InfLeaseItem, inf_lease_item, INF_TYPE_ITEM)

/* For example, "Running · 1.9 cores · 120 MiB of 2 GiB". */
static char *
format_status (const InfLeaseView *lease)
{
  gboolean is_running = lease->state == INF_HOST_LEASE_RUNNING;
  const char *state = inf_state_get_label (inf_lease_view_get_state_name (lease));

  if (inf_lease_view_is_suspended (lease))
    return g_strdup_printf ("%s (%s)", state, inf_host_text_get_suspension (lease->suspension));
  GString *text = g_string_new (state);

  if (is_running && *lease->progress_text)
    g_string_append_printf (text, " · %s", lease->progress_text);
  if (is_running && lease->suspended_slots > 0)
    {
      g_string_append (text, " · ");
      g_string_append_printf (
          text, ngettext ("%u core suspended", "%u cores suspended", lease->suspended_slots),
          lease->suspended_slots);
    }
  if (is_running && lease->is_submitter_away)
    g_string_append_printf (text, " · %s", _ ("Submitter away"));
  if (is_running && lease->cpu_milli >= 0)
    /* Translators: number of busy cores */
    g_string_append_printf (text, _ (" · %.1f cores"), lease->cpu_milli / 1000.0);
  if (is_running && lease->memory_used_bytes >= 0)
    {
      g_autofree char *memory
          = inf_host_status_format_share (lease->memory_used_bytes, lease->memory_bytes);

      g_string_append_printf (text, " · %s", memory);
    }
  if (is_running && lease->network_bytes_s >= 0)
    {
      g_autofree char *size = inf_ui_format_size (lease->network_bytes_s);

      g_string_append_printf (g_string_append (text, " · "), _ ("Network %s/s"), size);
    }
  if (lease->state == INF_HOST_LEASE_STOPPED)
    {
      g_autofree char *size = inf_ui_format_size (lease->disk_bytes);

      g_string_append_printf (text, " · %s · %s", _ ("Keeping results for the submitter"), size);
    }
  return g_string_free (text, FALSE);
}

/* An array's record spans the pauses between its batches and retries, so a job that has ended shows
 * the time that it paid for. */
static gint64
get_duration_us (const InfLeaseView *lease)
{
  gint64 end_unix = lease->ended_unix ? lease->ended_unix : g_get_real_time ();
  gint64 span_us = end_unix - lease->since_unix;

  if (!lease->ended_unix || lease->price == 0)
    return span_us;
  return (gint64)MIN ((double)lease->earned * G_USEC_PER_SEC / lease->price, span_us);
}

static void
derive (gpointer item)
{
  InfLeaseItem *self = item;
  const InfLeaseView *lease = &self->view;
  /* infinityd sends the title in English. The titles of built-in tasks are in our catalog. */
  const char *name = *lease->job_name ? lease->job_name
                     : *lease->title  ? _ (lease->title)
                                      : lease->program;

  self->is_active = lease->state != INF_HOST_LEASE_CLOSED;
  self->can_stop = lease->state < INF_HOST_LEASE_STOPPED;
  self->fraction = inf_lease_view_is_suspended (lease) ? MAX (lease->progress, 0) : lease->progress;
  self->name = g_strdup (*name ? name : _ ("Unnamed program"));
  /* Translators: job name, submitter name */
  self->heading = g_strdup_printf (_ ("%s for %s"), self->name, lease->submitter_name);
  self->search_text = g_strjoin (" ", self->name, lease->program, lease->submitter_name, NULL);
  self->status = format_status (lease);
  /* A host has a reason only if it ended the job. It does not learn the job's outcome. */
  self->end_text = inf_cause_explain (lease->end_cause, INF_CAUSE_STYLE_MESSAGE)
                       ?: g_strdup (self->can_stop ? "" : _ ("Job ended"));
  self->end_text[0] = g_ascii_toupper (self->end_text[0]);
  self->duration_text = inf_ui_format_duration (get_duration_us (lease));
  g_autofree char *cores
      = g_strdup_printf (ngettext ("%u core", "%u cores", lease->slots), lease->slots);
  self->summary = g_strjoin (" · ", self->duration_text, cores,
                             lease->end_cause ? self->end_text : NULL, NULL);
  self->time_limit_text = lease->time_limit_us
                              ? inf_ui_format_duration (MIN (lease->time_limit_us, G_MAXINT64))
                              : g_strdup ("");
  self->earned_text = inf_ui_format_change (MIN (lease->earned, G_MAXINT64));
}

static const InfField derived[] = {
  { "active", INF_BOOLEAN (InfLeaseItem, is_active) },
  { "can-stop", INF_BOOLEAN (InfLeaseItem, can_stop) },
  { "fraction", INF_DOUBLE (InfLeaseItem, fraction) },
  { "name", INF_STRING (InfLeaseItem, name) },
  { "heading", INF_STRING (InfLeaseItem, heading) },
  { "summary", INF_STRING (InfLeaseItem, summary) },
  { "search-text", INF_STRING (InfLeaseItem, search_text) },
  { "status", INF_STRING (InfLeaseItem, status) },
  { "end-text", INF_STRING (InfLeaseItem, end_text) },
  { "duration-text", INF_STRING (InfLeaseItem, duration_text) },
  { "time-limit-text", INF_STRING (InfLeaseItem, time_limit_text) },
  { "earned-text", INF_STRING (InfLeaseItem, earned_text) },
};

static void
inf_lease_item_class_init (InfLeaseItemClass *klass)
{
  inf_item_class_set_record (klass, &inf_lease_view_type, offsetof (InfLeaseItem, view));
  inf_item_class_set_derived (klass, derived, G_N_ELEMENTS (derived), derive);
}

static void
inf_lease_item_init (InfLeaseItem *self)
{
}

/* Creates an item from @lease, an `a{sv}` from the D-Bus interface Host1. */
gpointer
inf_lease_item_new (GVariant *lease)
{
  InfLeaseItem *self = g_object_new (INF_TYPE_LEASE_ITEM, NULL);

  inf_item_update (self, lease);
  return self;
}
