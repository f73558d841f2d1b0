#include "client-app/submit/inf-plan-summary.h"

#include "client-app/jobs/inf-job-cause.h"
#include "client-app/submit/inf-job-field.h"
#include "widgets/inf-ui-format.h"

#include <glib/gi18n.h>

#define MAX_NAMED 5

/**
 * InfPlanSummary:
 *
 * The text of the bar below the form: where the job would run and what it costs, or why it cannot
 * run.
 */
struct _InfPlanSummary
{
  InfItem parent_instance;
};

G_DEFINE_FINAL_TYPE (InfPlanSummary, inf_plan_summary, INF_TYPE_ITEM)

static const InfItemField fields[] = {
  { "title", "s" },        { "detail", "s" },
  { "warning", "s" },      { "button", "s" }, /* the label of a button that helps, or "" */
  { "button-field", "s" },                    /* the field of the draft that it sets, or "" */
  { "button-value", "s" }, { "can-run", "b" },
  { "nodes", "u", "1" },  /* how many the job asks for or gets */
  { "is-outdated", "b" }, /* the job was edited, and is being planned again */
  { "available", "s" },   /* what the grid has free */
};

static void
inf_plan_summary_class_init (InfPlanSummaryClass *klass)
{
  inf_item_class_set_fields (INF_ITEM_CLASS (klass), fields, G_N_ELEMENTS (fields));
}

static void
inf_plan_summary_init (InfPlanSummary *self)
{
}

static GVariantDict *
create_message (const char *title, const char *detail, const char *button)
{
  g_autoptr (GVariant) message = g_variant_ref_sink (
      g_variant_new_parsed ("{'title': <%s>, 'detail': <%s>, 'warning': <''>, 'button': <%s>,"
                            " 'button-field': <''>, 'can-run': <false>, 'is-outdated': <false>}",
                            title, detail, button));

  return g_variant_dict_new (message);
}

/* Shows why there is no plan. @detail and @button may be empty. */
void
inf_plan_summary_set_message (InfPlanSummary *self, const char *title, const char *detail,
                              const char *button)
{
  g_autoptr (GVariantDict) changes = create_message (title, detail, button);

  inf_item_update (self, g_variant_dict_end (changes));
}

static char *
describe_hosts (GVariant *hosts)
{
  guint n_hosts = g_variant_n_children (hosts);
  guint n_listed = MIN (n_hosts, MAX_NAMED) - 1;
  g_autoptr (GString) list = g_string_new (NULL);
  const char *name;

  for (guint i = 0; i < n_listed; i++)
    {
      g_variant_get_child (hosts, i, "(&sut)", &name, NULL, NULL);
      g_string_append_printf (list, "%s%s", i > 0 ? ", " : "", name);
    }
  g_variant_get_child (hosts, n_hosts - 1, "(&sut)", &name, NULL, NULL);
  if (n_hosts == 1)
    /* Translators: %s is a node name */
    return g_strdup_printf (_ ("Runs on %s"), name);
  if (n_hosts <= MAX_NAMED)
    /* Translators: list of node names, last node name */
    return g_strdup_printf (_ ("Runs on %s and %s"), list->str, name);
  /* Translators: list of node names, number of remaining nodes */
  return g_strdup_printf (_ ("Runs on %s and %u more"), list->str, n_hosts - n_listed);
}

static char *
describe_cost (GVariant *plan, GVariant *hosts)
{
  guint64 price_ucredits = 0, worst_ucredits = 0;
  guint n_slots = 0;

  for (gsize i = 0; i < g_variant_n_children (hosts); i++)
    {
      guint64 host_ucredits;
      guint32 host_slots;

      g_variant_get_child (hosts, i, "(&sut)", NULL, &host_slots, &host_ucredits);
      if (!g_uint64_checked_add (&price_ucredits, price_ucredits, host_ucredits))
        price_ucredits = G_MAXUINT64;
      n_slots += host_slots;
    }
  g_variant_lookup (plan, "worst-case", "t", &worst_ucredits);
  g_autofree char *price = inf_ui_format_price (price_ucredits);
  g_autofree char *most = inf_ui_format_credits (MIN (worst_ucredits, G_MAXINT64));
  g_autofree char *slots = g_strdup_printf (ngettext ("%u slot", "%u slots", n_slots), n_slots);
  if (price_ucredits == 0)
    return g_strdup_printf ("%s · %s", price, slots);
  /* Translators: price per second, maximum cost in credits, number of slots */
  return g_strdup_printf (_ ("%s · at most %s · %s"), price, most, slots);
}

static char *
describe_warnings (GVariant *plan)
{
  GString *text = g_string_new (NULL);
  gboolean has_separate_folders = FALSE;
  gint64 funded_us;

  if (g_variant_lookup (plan, "funded-us", "x", &funded_us))
    {
      g_autofree char *duration = inf_ui_format_duration (funded_us);

      /* Translators: %s is a duration */
      g_string_printf (text, _ ("Your credits will run out after %s, which stops the job."),
                       duration);
    }
  g_variant_lookup (plan, "separate-folders", "b", &has_separate_folders);
  if (has_separate_folders)
    g_string_append_printf (text, "%s%s", text->len ? " " : "",
                            _ ("The hosts have separate folders: ranks cannot read files written"
                               " on other hosts or share a file with MPI-IO."));
  return g_string_free (text, FALSE);
}

/* Takes @label. */
static void
set_button (GVariantDict *changes, char *label, const char *field, InfJobFieldType type,
            GVariant *value)
{
  g_autoptr (GVariant) owned = g_variant_ref_sink (value);

  g_variant_dict_insert_value (changes, "button", g_variant_new_take_string (label));
  g_variant_dict_insert (changes, "button-field", "s", field);
  g_variant_dict_insert_value (changes, "button-value",
                               g_variant_new_take_string (inf_job_field_format (type, owned)));
}

/* Turns the advice of infinityd into a button. */
static void
suggest_change (GVariantDict *changes, GVariant *cause)
{
  g_autofree char *amount = NULL;
  const char *option = "";
  guint64 value = 0;

  g_variant_lookup (cause, "try", "&s", &option);
  g_variant_lookup (cause, "value", "t", &value);
  guint count = MIN (value, G_MAXINT);
  if (value == 0)
    return;
  if (g_str_equal (option, "slots"))
    set_button (changes, g_strdup_printf (ngettext ("Use %u Slot", "Use %u Slots", count), count),
                "slots", INF_JOB_FIELD_NUMBER, g_variant_new_uint32 (count));
  else if (g_str_equal (option, "nodes"))
    set_button (changes, g_strdup_printf (ngettext ("Use %u Node", "Use %u Nodes", count), count),
                "nodes", INF_JOB_FIELD_NUMBER, g_variant_new_uint32 (count));
  else if (g_str_equal (option, "max-price"))
    /* Translators: a button; %s is a price such as “2 credits per second” */
    set_button (changes, g_strdup_printf (_ ("Allow %s"), amount = inf_ui_format_price (value)),
                "max-price-ucredits", INF_JOB_FIELD_PRICE, g_variant_new_uint64 (value));
  else if (g_str_equal (option, "memory"))
    /* Translators: a button; %s is an amount of memory */
    set_button (changes, g_strdup_printf (_ ("Request %s"), amount = inf_ui_format_size (value)),
                "memory-bytes", INF_JOB_FIELD_SIZE, g_variant_new_uint64 (value));
  else if (g_str_equal (option, "separate-folders"))
    set_button (changes, g_strdup (_ ("Use Separate Folders")), "separate-folders",
                INF_JOB_FIELD_SWITCH, g_variant_new_boolean (TRUE));
}

static GVariantDict *
describe_impossible (GVariant *plan, GVariant *spec)
{
  g_autoptr (GVariant) cause = g_variant_lookup_value (plan, "cause", G_VARIANT_TYPE_VARDICT);
  g_autofree char *translated = inf_job_cause_describe (cause);
  const char *reason = "";
  gboolean waits = FALSE;
  guint32 n_nodes = 0;

  g_variant_lookup (plan, "reason", "&s", &reason);
  g_variant_lookup (spec, "wait-for-hosts", "b", &waits);
  g_variant_lookup (spec, "nodes", "u", &n_nodes);
  GVariantDict *changes = create_message (waits ? _ ("The job will be queued until it can run")
                                                : _ ("The job cannot run now"),
                                          translated ? translated : reason, "");
  g_variant_dict_insert (changes, "can-run", "b", waits);
  g_variant_dict_insert_value (changes, "warning",
                               g_variant_new_take_string (describe_warnings (plan)));
  g_variant_dict_insert (changes, "nodes", "u", MAX (n_nodes, 1));
  if (!waits)
    set_button (changes, g_strdup (_ ("Queue Job")), "wait-for-hosts", INF_JOB_FIELD_SWITCH,
                g_variant_new_boolean (TRUE));
  if (cause)
    suggest_change (changes, cause);
  return changes;
}

/* @plan is the reply of Jobs1.Plan for @spec. */
void
inf_plan_summary_set_plan (InfPlanSummary *self, GVariant *plan, GVariant *spec)
{
  g_autoptr (GVariant) hosts = g_variant_lookup_value (plan, "hosts", G_VARIANT_TYPE ("a(sut)"));
  g_autoptr (GVariant) cause = g_variant_lookup_value (plan, "cause", G_VARIANT_TYPE_VARDICT);
  g_autoptr (GVariantDict) changes = NULL;
  gboolean is_blocked = cause && g_variant_n_children (cause) > 0;
  gboolean is_possible = FALSE;

  g_variant_lookup (plan, "possible", "b", &is_possible);
  if (is_possible && !is_blocked && hosts && g_variant_n_children (hosts) > 0)
    {
      g_autofree char *title = describe_hosts (hosts);
      g_autofree char *cost = describe_cost (plan, hosts);
      g_autofree char *warning = describe_warnings (plan);

      changes = create_message (title, cost, "");
      g_variant_dict_insert (changes, "warning", "s", warning);
      g_variant_dict_insert (changes, "can-run", "b", TRUE);
      g_variant_dict_insert (changes, "nodes", "u", (guint32)g_variant_n_children (hosts));
    }
  else
    changes = describe_impossible (plan, spec);
  inf_item_update (self, g_variant_dict_end (changes));
}
