#include "client-app/submit/inf-plan-summary.h"

#include "client-app/submit/inf-draft-field.h"
#include "client-app/submit/inf-remedy-text.h"
#include "common/inf-display.h"
#include "common/inf-hint.h"
#include "libinfinity/spec/inf-array-range.h"
#include "libinfinity/spec/inf-array-tasks.h"
#include "libinfinity/spec/inf-decimal-range.h"
#include "libinfinity/spec/inf-sweep.h"
#include "widgets/inf-ui-format.h"

#include <glib/gi18n.h>

G_DEFINE_FINAL_TYPE (InfPlanSummary, inf_plan_summary, INF_TYPE_ITEM)

static const InfField fields[] = {
  { "title", INF_STRING (InfPlanText, title) },
  { "detail", INF_STRING (InfPlanText, detail) },
  { "unusable", INF_STRING (InfPlanText, unusable) },
  { "warning", INF_STRING (InfPlanText, warning) },
  { "button", INF_STRING (InfPlanText, button) },
  { "button-settings", INF_DICTIONARY (InfPlanText, button_settings) },
  { "invites", INF_BOOLEAN (InfPlanText, invites) },
  { "queues", INF_BOOLEAN (InfPlanText, queues) },
  { "can-run", INF_BOOLEAN (InfPlanText, can_run) },
  { "nodes", INF_UINT32 (InfPlanText, n_nodes), .initial = 1 },
  { "is-outdated", INF_BOOLEAN (InfPlanText, is_outdated) },
  { "available", INF_STRING (InfPlanText, available) },
  { "matches", INF_STRING (InfPlanText, matches) },
  { "tasks-later", INF_BOOLEAN (InfPlanText, lists_tasks_later) },
  { "max-cost", INF_UINT64 (InfPlanText, max_cost_ucredits) },
};
static const InfRecordType text_type = { "plan text", INF_FIELDS (InfPlanText, fields) };

static void
inf_plan_summary_class_init (InfPlanSummaryClass *klass)
{
  inf_item_class_set_record (klass, &text_type, offsetof (InfPlanSummary, text));
}

static void
inf_plan_summary_init (InfPlanSummary *self)
{
}

/* Shows why there is no plan. @detail and @button may be empty. */
void
inf_plan_summary_set_message (InfPlanSummary *self, const char *title, const char *detail,
                              const char *button)
{
  const InfPlanText text = { title, detail, .button = button, .n_nodes = self->text.n_nodes,
                             .available = self->text.available };

  inf_item_set_record (self, &text);
}

static char *
describe_hosts (const GPtrArray *hosts)
{
  const char *first[INF_DISPLAY_MAX_NAMES] = { 0 };

  for (guint i = 0; i < MIN (hosts->len, G_N_ELEMENTS (first)); i++)
    first[i] = ((const InfPlanHostView *)hosts->pdata[i])->name;
  g_autofree char *names = inf_display_names (first, hosts->len);
  /* Translators: %s is a list of node names */
  return g_strdup_printf (_ ("Runs on %s"), names);
}

static char *
describe_tasks (const InfPlanView *plan)
{
  g_autofree char *count = inf_ui_format_count (plan->n_tasks);

  if (plan->lists_tasks_later)
    return g_strdup (_ ("The job will start when other jobs end"));
  return g_strdup_printf (plan->is_busy
                              ? ngettext ("Runs %s task when other jobs end",
                                          "Runs %s tasks when other jobs end", plan->n_tasks)
                              : ngettext ("Runs %s task", "Runs %s tasks", plan->n_tasks),
                          count);
}

static char *
describe_cost (const InfPlanView *plan)
{
  guint64 price_ucredits = 0;
  guint n_slots = 0;

  for (guint i = 0; i < plan->hosts->len; i++)
    {
      const InfPlanHostView *host = plan->hosts->pdata[i];

      if (!g_uint64_checked_add (&price_ucredits, price_ucredits, host->price))
        price_ucredits = G_MAXUINT64;
      n_slots += host->slots;
    }
  g_autofree char *price = inf_ui_format_price (price_ucredits);
  g_autofree char *slots = g_strdup_printf (ngettext ("%u core", "%u cores", n_slots), n_slots);
  /* The plan of an array has the first task's host, which may be this node. */
  if (plan->n_tasks > 0 && price_ucredits == 0 && plan->worst_case > 0)
    /* Translators: %s is a number of cores */
    return g_strdup_printf (_ ("At the nodes’ prices · %s for each running task"), slots);
  if (plan->n_tasks > 0)
    /* Translators: price per second, number of cores */
    return g_strdup_printf (_ ("%s · %s for each running task"), price, slots);
  if (price_ucredits == 0 && plan->worst_case > 0)
    /* Translators: %s is a number of cores */
    return g_strdup_printf (_ ("Free on these nodes · %s"), slots);
  return g_strdup_printf ("%s · %s", price, slots);
}

/* @value, @number: as for inf_array_expand() */
static char *
format_first_command (const InfJobSpec *spec, const char *value, guint number)
{
  g_autoptr (InfJobSpec) first = inf_record_copy (&inf_job_spec_type, spec);
  const InfField *field = inf_record_find_field (&inf_job_spec_type, "args");

  inf_array_complete_args (first);
  for (char **arg = first->args; *arg; arg++)
    inf_set_string (arg, inf_array_expand_task (first, *arg, value, number));
  g_autoptr (GVariant) list = inf_field_get (field, first);
  g_autofree char *args = inf_job_field_format (field, list);
  return inf_job_field_join_command (basename (spec->program), args);
}

/* "12 files match. First command: blast data/a.fa" */
static char *
describe_matches (const InfPlanView *plan, const InfJobSpec *spec)
{
  g_autofree char *count = inf_ui_format_count (plan->n_tasks);
  g_autofree char *command = format_first_command (spec, plan->first_file, 1);

  return g_strdup_printf (
      ngettext ("%s file matches. Command: %s", "%s files match. First command: %s", plan->n_tasks),
      count, command);
}

static char *
describe_decimals (const InfJobSpec *spec)
{
  g_autoptr (GPtrArray) first = g_ptr_array_new_with_free_func (g_free);

  if (inf_decimal_range_expand (spec->array, first, 1, NULL) == 0)
    return NULL;
  g_autofree char *command = format_first_command (spec, first->pdata[0], 1);
  return g_strdup_printf (_ ("First command: %s"), command);
}

/* @task_value: (nullable): that of the first task */
static char *
describe_parameters (const InfJobSpec *spec, const char *task_value)
{
  /* The numbers of `array` select another first task. */
  if (!task_value || spec->array)
    return NULL;
  g_autofree char *command = format_first_command (spec, task_value, 1);
  return g_strdup_printf (_ ("First command: %s"), command);
}

/* "First command: python3 sim.py 1", or %NULL unless @spec runs a command for each number */
static char *
describe_numbers (const InfJobSpec *spec)
{
  g_auto (InfArrayRange) range = { 0 };

  if (!spec->array || spec->each || spec->each_line)
    return NULL;
  if (inf_decimal_range_is_meant (spec->array))
    return describe_decimals (spec);
  if (spec->is_script || !inf_array_range_parse (&range, spec->array, NULL))
    return NULL;
  g_autofree char *first = g_strdup_printf ("%u", g_array_index (range.indices, guint32, 0));
  g_autofree char *command = format_first_command (spec, first, 0);
  g_autofree char *args = g_strjoinv (" ", spec->args);

  if (range.indices->len == 1 || inf_job_field_uses_number (args))
    return g_strdup_printf (_ ("First command: %s"), command);
  /* Translators: %s is a command */
  return g_strdup_printf (_ ("Every task runs the same command: %s\nAdd {} for the number, unless "
                             "the program reads SLURM_ARRAY_TASK_ID."),
                          command);
}

static char *
describe_first_task (const InfPlanView *plan, const InfJobSpec *spec)
{
  const char *first_file = *plan->first_file ? plan->first_file : NULL;

  if (spec->each_row)
    return describe_parameters (spec, first_file);
  if (inf_job_spec_has_parameters (spec))
    {
      g_autofree char *first = inf_sweep_dup_value (spec->sweep, 0);

      return describe_parameters (spec, first);
    }
  return first_file ? describe_matches (plan, spec) : describe_numbers (spec);
}

static char *
describe_warnings (const InfPlanView *plan)
{
  GString *text = g_string_new (NULL);

  if (plan->is_underfunded)
    {
      g_autofree char *duration = inf_ui_format_duration (plan->funded_us);

      /* Translators: %s is a duration */
      g_string_printf (text, _ ("Your credits will run out after %s, which stops the job."),
                       duration);
    }
  if (plan->prepaid_us > 0)
    {
      g_autofree char *duration = inf_ui_format_duration (plan->prepaid_us);

      g_string_append (text, text->len ? " " : "");
      /* Translators: %s is a duration */
      g_string_append_printf (
          text, _ ("It is paid for %s, and topped up while this node is online."), duration);
    }
  if (plan->far_hosts && g_strv_length (plan->far_hosts) == 2)
    {
      g_autofree char *rtt = inf_ui_format_round_trip (plan->far_rtt_us);

      g_string_append (text, text->len ? " " : "");
      /* Translators: two node names and a time */
      g_string_append_printf (text,
                              _ ("%s and %s are far apart or connected through a relay (round "
                                 "trip: %s), so MPI will be slow."),
                              plan->far_hosts[0], plan->far_hosts[1],
                              plan->far_rtt_us ? rtt : _ ("unknown"));
    }
  if (plan->has_slow_folder)
    g_string_append_printf (text, " %s",
                            _ ("If the processes share no files, separate folders are faster."));
  if (plan->has_separate_folders)
    g_string_append_printf (
        text, "%s%s", text->len ? " " : "",
        _ ("The nodes have separate folders: processes cannot read files written"
           " on other nodes or share a file with MPI-IO."));
  if (plan->is_on_submitter)
    g_string_append_printf (
        text, "%s%s", text->len ? " " : "",
        plan->is_possible
            ? _ ("This node is one of the hosts. Keep it on until the job ends.")
            : _ ("This node may be one of the hosts. Keep it on until the job ends."));
  if (plan->is_possible && plan->overpriced && plan->overpriced[0])
    {
      g_autofree char *names = inf_display_strv (plan->overpriced);

      g_string_append (text, text->len ? " " : "");
      /* Translators: %s is a list of node names */
      g_string_append_printf (text, _ ("Skipping %s: over ten times the usual price."), names);
    }
  if (plan->large_result_bytes > 0)
    {
      g_autofree char *size = inf_ui_format_size (plan->large_result_bytes);

      g_string_append (text, text->len ? " " : "");
      g_string_append_printf (text, _ ("The result will need about %s of disk space."), size);
    }
  return g_string_free (text, FALSE);
}

static void
show_impossible (InfPlanSummary *self, const InfPlanView *plan, const InfJobSpec *spec,
                 InfPlanText *text)
{
  g_autofree char *translated = inf_cause_explain (plan->cause, INF_CAUSE_STYLE_SENTENCE);
  g_autoptr (InfRemedy) remedy = inf_cause_dup_remedy (plan->cause);
  g_autoptr (GVariant) settings = inf_remedy_dup_settings (remedy);
  bool has_settings = g_variant_n_children (settings) > 0;
  g_autofree char *label = has_settings ? inf_remedy_text_format_label (remedy) : NULL;
  g_autofree char *advice = has_settings ? inf_remedy_text_describe (remedy) : NULL;
  g_autofree char *detail = g_strjoin (" ", translated ?: plan->reason, advice, NULL);
  gboolean lacks_nodes = inf_cause_is (plan->cause, INF_CAUSE_TOO_FEW_HOSTS)
                         || inf_cause_is (plan->cause, INF_CAUSE_TOO_MANY_RANKS);

  text->invites = lacks_nodes && !has_settings && self->is_alone;
  /* Nodes may come online later. */
  text->queues = spec->wait_for_hosts || (lacks_nodes && !has_settings && !text->invites);
  text->can_run = text->queues;
  text->n_nodes = MAX (spec->nodes, 1);
  text->title
      = text->invites ? _ ("This grid has no other nodes yet") : _ ("The job cannot run now");
  text->detail = detail;
  text->button = text->invites ? _ ("Invite") : label;
  text->button_settings = settings;
  inf_item_set_record (self, text);
}

/* @plan is the reply of Jobs1.Plan for @spec. */
void
inf_plan_summary_set_plan (InfPlanSummary *self, const InfPlanView *plan, const InfJobSpec *spec)
{
  g_autofree char *warning = describe_warnings (plan);
  g_autofree char *unusable = inf_cause_list_unusable (plan->cause, "\n");
  g_autofree char *matches = describe_first_task (plan, spec);
  InfPlanText text = { .unusable = unusable,
                       .matches = matches,
                       .warning = warning,
                       .available = self->text.available,
                       .lists_tasks_later = plan->lists_tasks_later,
                       .max_cost_ucredits = plan->worst_case };

  if (inf_cause_is (plan->cause, INF_CAUSE_UNSUITABLE_INPUT))
    {
      g_autofree char *reason = inf_cause_explain (plan->cause, INF_CAUSE_STYLE_SUMMARY);

      inf_plan_summary_set_message (self, _ ("The job cannot run"), reason, "");
      return;
    }
  if (!plan->is_possible || plan->hosts->len == 0)
    {
      show_impossible (self, plan, spec, &text);
      return;
    }
  g_autofree char *title = plan->n_tasks > 0 ? describe_tasks (plan) : describe_hosts (plan->hosts);
  g_autofree char *cost = describe_cost (plan);
  text.title
      = plan->is_busy && plan->n_tasks == 0 ? _ ("The job will start when other jobs end") : title;
  text.queues = plan->is_busy;
  text.detail = cost;
  text.can_run = TRUE;
  text.n_nodes = plan->hosts->len;
  inf_item_set_record (self, &text);
}
