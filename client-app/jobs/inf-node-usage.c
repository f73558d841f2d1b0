#include "client-app/jobs/inf-node-usage.h"

#include "widgets/inf-ui-format.h"

#include <glib/gi18n.h>

#define N_SAMPLES 60
#define MIN_SAMPLE_INTERVAL_US (G_USEC_PER_SEC / 2)

enum
{
  PROP_HISTORY = 1
};

G_DEFINE_FINAL_TYPE (InfNodeUsage, inf_node_usage, INF_TYPE_ITEM)

/* The processor use while the job is active, and afterwards the run time of all paid attempts. */
static char *
format_processor (const InfUsageView *usage, gboolean is_active)
{
  if (!is_active)
    return inf_ui_format_run_time (usage->price > 0 ? usage->paid_us : usage->run_us);
  if (usage->cpu_milli < 0)
    return g_strdup_printf (ngettext ("%u core", "%u cores", usage->cores), usage->cores);
  return g_strdup_printf (ngettext ("%.1f of %u core", "%.1f of %u cores", usage->cores),
                          usage->cpu_milli / 1000.0, usage->cores);
}

static void
derive (gpointer item)
{
  InfNodeUsage *self = item;
  const InfUsageView *usage = &self->view;
  gboolean is_live = self->is_active && usage->cpu_milli >= 0;

  self->capacity = MAX (usage->cores, 1);
  self->processor_label = format_processor (usage, self->is_active);
  /* The memory use while it is measured, and the number of ranks otherwise. */
  self->memory_label
      = self->is_active && usage->memory_used_bytes >= 0
            ? inf_ui_format_size (usage->memory_used_bytes)
            : g_strdup_printf (ngettext ("%u process", "%u processes", usage->slots), usage->slots);
  g_autofree char *traffic = inf_ui_format_size (MAX (usage->network_bytes_s, 0));
  /* Translators: %s is an amount of data */
  self->network_label = g_strdup_printf (_ ("Network %s/s"), traffic);
  self->has_traffic = self->is_active && usage->network_bytes_s >= 0;
  self->price_label = inf_ui_format_paid_price (usage->price, usage->paid_us);
  self->cost_label = inf_ui_format_balance (MIN (usage->spent, G_MAXINT64));
  /* The node's dot is green while the node reports measurements. */
  self->css_classes = g_strsplit (self->is_lost                       ? "error"
                                  : usage->is_idle || self->is_silent ? "warning"
                                  : is_live                           ? "success"
                                                                      : "dim-label",
                                  " ", -1);
}

static const InfField derived[] = {
  { "active", INF_BOOLEAN (InfNodeUsage, is_active) },
  { "lost", INF_BOOLEAN (InfNodeUsage, is_lost) },
  { "capacity", INF_DOUBLE (InfNodeUsage, capacity) },
  { "processor-label", INF_STRING (InfNodeUsage, processor_label) },
  { "memory-label", INF_STRING (InfNodeUsage, memory_label) },
  { "network-label", INF_STRING (InfNodeUsage, network_label) },
  { "has-traffic", INF_BOOLEAN (InfNodeUsage, has_traffic) },
  { "price-label", INF_STRING (InfNodeUsage, price_label) },
  { "cost-label", INF_STRING (InfNodeUsage, cost_label) },
  { "css-classes", INF_STRV (InfNodeUsage, css_classes) },
};

static void
inf_node_usage_get_property (GObject *object, guint id, GValue *value, GParamSpec *pspec)
{
  if (id == PROP_HISTORY)
    g_value_set_object (value, INF_NODE_USAGE (object)->history);
  else
    inf_item_get_property (object, id, value, pspec);
}

static void
inf_node_usage_finalize (GObject *object)
{
  g_object_unref (INF_NODE_USAGE (object)->history);
  G_OBJECT_CLASS (inf_node_usage_parent_class)->finalize (object);
}

static void
inf_node_usage_class_init (InfNodeUsageClass *klass)
{
  GObjectClass *object_class = G_OBJECT_CLASS (klass);

  object_class->get_property = inf_node_usage_get_property;
  object_class->finalize = inf_node_usage_finalize;
  g_object_class_install_property (object_class, PROP_HISTORY,
                                   g_param_spec_object ("history", NULL, NULL, INF_TYPE_SERIES,
                                                        G_PARAM_READABLE | G_PARAM_STATIC_STRINGS));
  inf_item_class_set_record (klass, &inf_usage_view_type, offsetof (InfNodeUsage, view));
  inf_item_class_set_derived (klass, derived, G_N_ELEMENTS (derived), derive);
}

static void
inf_node_usage_init (InfNodeUsage *self)
{
  self->history = inf_series_new (N_SAMPLES);
}

InfNodeUsage *
inf_node_usage_new (GVariant *usage)
{
  InfNodeUsage *self = g_object_new (INF_TYPE_NODE_USAGE, NULL);

  inf_node_usage_update (self, usage);
  return self;
}

void
inf_node_usage_update (InfNodeUsage *self, GVariant *usage)
{
  gint64 now_us = g_get_monotonic_time ();

  inf_item_update (self, usage);
  if (self->view.cpu_milli < 0 || now_us - self->sampled_us < MIN_SAMPLE_INTERVAL_US)
    return;
  self->sampled_us = now_us;
  inf_series_push (self->history, now_us, self->view.cpu_milli / 1000.0);
}
