#include "client-app/jobs/inf-node-usage.h"

#include "widgets/inf-ui-format.h"
#include "widgets/plot/inf-series.h"

#include <glib/gi18n.h>

#define N_SAMPLES 60
#define MIN_SAMPLE_INTERVAL_US (G_USEC_PER_SEC / 2)

/**
 * InfNodeUsage:
 *
 * A job's use of one node: an entry of the job's `usage`. The property `history` is an #InfSeries
 * of the number of busy cores.
 */
struct _InfNodeUsage
{
  InfItem parent_instance;

  InfSeries *history;
  gint64 sampled_us;
};

enum
{
  PROP_HISTORY = 1
};

G_DEFINE_FINAL_TYPE (InfNodeUsage, inf_node_usage, INF_TYPE_ITEM)

static GVariant *
derive_capacity (InfItem *node)
{
  return g_variant_new_double (MAX (inf_item_get_integer (node, "cores"), 1));
}

/* The processor use while the job is active, and the run time afterwards. */
static GVariant *
derive_processor_label (InfItem *node)
{
  gint64 cpu_milli = inf_item_get_integer (node, "cpu-milli");
  guint n_cores = inf_item_get_integer (node, "cores");

  if (!inf_item_get_boolean (node, "active"))
    return g_variant_new_take_string (
        inf_ui_format_run_time (inf_item_get_integer (node, "run-us")));
  if (cpu_milli < 0)
    return g_variant_new_printf (ngettext ("%u core", "%u cores", n_cores), n_cores);
  return g_variant_new_printf (ngettext ("%.1f of %u core", "%.1f of %u cores", n_cores),
                               cpu_milli / 1000.0, n_cores);
}

/* The memory use while it is measured, and the number of ranks otherwise. */
static GVariant *
derive_memory_label (InfItem *node)
{
  gint64 used_bytes = inf_item_get_integer (node, "memory-used");
  guint n_ranks = inf_item_get_integer (node, "slots");

  if (used_bytes >= 0 && inf_item_get_boolean (node, "active"))
    return g_variant_new_take_string (inf_ui_format_size (used_bytes));
  return g_variant_new_printf (ngettext ("%u rank", "%u ranks", n_ranks), n_ranks);
}

static GVariant *
derive_price_label (InfItem *node)
{
  return g_variant_new_take_string (inf_ui_format_price (inf_item_get_integer (node, "price")));
}

static GVariant *
derive_cost_label (InfItem *node)
{
  return g_variant_new_take_string (inf_ui_format_balance (inf_item_get_integer (node, "spent")));
}

/* The node's dot is green while the node reports measurements. */
static GVariant *
derive_css_classes (InfItem *node)
{
  gboolean is_live
      = inf_item_get_boolean (node, "active") && inf_item_get_integer (node, "cpu-milli") >= 0;

  return g_variant_new_strv (&(const char *){ is_live ? "success" : "dim-label" }, 1);
}

static const InfItemField fields[] = {
  { "id", "s" },
  { "name", "s" },
  { "address", "s" },
  { "slots", "u" },
  { "cores", "u" },
  { "price", "t" },
  { "spent", "t" },
  { "cpu-milli", "x", "-1" },
  { "memory-used", "x", "-1" },
  { "run-us", "x" },
  { "active", "b" }, /* copied from the job */
  { "capacity", "d", NULL, derive_capacity },
  { "processor-label", "s", NULL, derive_processor_label },
  { "memory-label", "s", NULL, derive_memory_label },
  { "price-label", "s", NULL, derive_price_label },
  { "cost-label", "s", NULL, derive_cost_label },
  { "css-classes", "as", NULL, derive_css_classes },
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
  inf_item_class_set_fields (INF_ITEM_CLASS (klass), fields, G_N_ELEMENTS (fields));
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
  gint64 cpu_milli;

  inf_item_update (self, usage);
  cpu_milli = inf_item_get_integer (self, "cpu-milli");
  if (cpu_milli < 0 || now_us - self->sampled_us < MIN_SAMPLE_INTERVAL_US)
    return;
  self->sampled_us = now_us;
  inf_series_push (self->history, now_us, cpu_milli / 1000.0);
}
