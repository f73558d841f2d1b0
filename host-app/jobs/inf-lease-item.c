#include "host-app/jobs/inf-lease-item.h"

#include "host-app/inf-host-status.h"
#include "widgets/inf-ui-format.h"

#include <glib/gi18n.h>

/* A current or past job on this node. */
struct _InfLeaseItem
{
  InfItem parent_instance;
};

G_DEFINE_FINAL_TYPE (InfLeaseItem, inf_lease_item, INF_TYPE_ITEM)

static gboolean
has_state (InfItem *self, const char *state)
{
  return g_str_equal (inf_item_get_string (self, "state"), state);
}

static GVariant *
derive_active (InfItem *self)
{
  return g_variant_new_boolean (!has_state (self, "closed"));
}

static GVariant *
derive_can_stop (InfItem *self)
{
  return g_variant_new_boolean (!has_state (self, "closed") && !has_state (self, "stopping"));
}

static GVariant *
derive_name (InfItem *self)
{
  const char *title = inf_item_get_string (self, "title");
  /* infinityd sends the title in English. The titles of built-in tasks are in our catalog. */
  const char *name = *title ? _ (title) : inf_item_get_string (self, "program");

  return g_variant_new_string (*name ? name : _ ("Unnamed program"));
}

static GVariant *
derive_search_text (InfItem *self)
{
  return g_variant_new_printf ("%s %s %s", inf_item_get_string (self, "name"),
                               inf_item_get_string (self, "program"),
                               inf_item_get_string (self, "submitter-name"));
}

/* For example, "Running · 1.9 cores · 120 MiB of 2 GiB". */
static GVariant *
derive_status (InfItem *self)
{
  g_autofree char *state = inf_host_status_lease_state (inf_item_get_string (self, "state"));
  const char *progress = inf_item_get_string (self, "progress-text");
  gint64 cpu_milli = inf_item_get_integer (self, "cpu-milli");
  gint64 memory_bytes = inf_item_get_integer (self, "memory-used");
  gboolean is_running = has_state (self, "running");
  GString *text = g_string_new (is_running && *progress ? progress : state);

  if (is_running && cpu_milli >= 0)
    /* Translators: number of busy cores */
    g_string_append_printf (text, _ (" · %.1f cores"), cpu_milli / 1000.0);
  if (is_running && memory_bytes >= 0)
    {
      g_autofree char *memory = inf_host_status_format_share (
          memory_bytes, inf_item_get_integer (self, "memory-bytes"));

      g_string_append_printf (text, " · %s", memory);
    }
  return g_variant_new_take_string (g_string_free (text, FALSE));
}

static GVariant *
derive_duration_text (InfItem *self)
{
  gint64 ended_unix = inf_item_get_integer (self, "ended-unix");

  return g_variant_new_take_string (inf_ui_format_duration (
      (ended_unix ? ended_unix : g_get_real_time ()) - inf_item_get_integer (self, "since-unix")));
}

static GVariant *
derive_earned_text (InfItem *self)
{
  return g_variant_new_take_string (inf_ui_format_change (inf_item_get_integer (self, "earned")));
}

static const InfItemField fields[] = {
  { "id", "s" },
  { "submitter-name", "s" },
  { "program", "s" },
  { "title", "s" },
  { "state", "s" },
  { "end-reason", "s" },
  { "slots", "u" },
  { "since-unix", "x" },
  { "ended-unix", "x" },
  { "progress", "d", "-1" },
  { "progress-text", "s" },
  { "cpu-milli", "x", "-1" },
  { "memory-used", "x", "-1" },
  { "memory-bytes", "t" },
  { "earned", "t" },
  { "price", "t" },
  { "active", "b", .derive = derive_active },
  { "can-stop", "b", .derive = derive_can_stop },
  { "name", "s", .derive = derive_name },
  { "search-text", "s", .derive = derive_search_text },
  { "status", "s", .derive = derive_status },
  { "duration-text", "s", .derive = derive_duration_text },
  { "earned-text", "s", .derive = derive_earned_text },
};

static void
inf_lease_item_class_init (InfLeaseItemClass *klass)
{
  inf_item_class_set_fields (INF_ITEM_CLASS (klass), fields, G_N_ELEMENTS (fields));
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
