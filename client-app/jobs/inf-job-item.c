#include "client-app/jobs/inf-job-item.h"

#include "client-app/jobs/inf-node-usage.h"
#include "widgets/inf-ui-format.h"

#include <glib/gi18n.h>

G_DEFINE_FINAL_TYPE (InfJobItem, inf_job_item, INF_TYPE_ITEM)

/* How a job looks. A label follows its state. */
typedef struct
{
  const char *icon;
  const char *css_class;
  const char *label;
} Look;

static const Look working = { "infinity-running-symbolic", "accent" };
static const Look states[INF_JOB_N_STATES] = {
  [INF_JOB_DONE] = { "emblem-ok-symbolic", "success" },
  [INF_JOB_FAILED] = { "dialog-error-symbolic", "error" },
  [INF_JOB_CANCELLED] = { "process-stop-symbolic", "dim-label" },
  [INF_JOB_QUEUED] = { "infinity-paused-symbolic", "dim-label" },
};

static const Look incomplete = { "dialog-warning-symbolic", "warning", N_ ("Incomplete") };
static const Look unanswered
    = { "dialog-question-symbolic", "warning", N_ ("Outputs Need Your Answer") };
static const Look deliveries[] = {
  [INF_DELIVERY_WITHHELD] = { "dialog-warning-symbolic", "warning", N_ ("Outputs Withheld") },
  [INF_DELIVERY_INCOMPLETE]
  = { "dialog-warning-symbolic", "warning", N_ ("Outputs Not Delivered") },
};
static const Look conditions[] = {
  [INF_JOB_CONDITION_SUSPENDED] = { "infinity-paused-symbolic", "warning" },
  [INF_JOB_CONDITION_UNREACHABLE] = { "infinity-paused-symbolic", "warning" },
  [INF_JOB_CONDITION_CANCELLING] = { "process-stop-symbolic", "accent" },
};

static const Look *
find_look (InfJobItem *self)
{
  if (self->is_incomplete)
    return &incomplete;
  if (self->view.state == INF_JOB_DONE && self->view.awaits_answer)
    return &unanswered;
  if (self->view.state == INF_JOB_DONE && self->view.delivery != INF_DELIVERY_COMPLETE)
    return &deliveries[self->view.delivery];
  if (self->view.condition != INF_JOB_CONDITION_NONE)
    return &conditions[self->view.condition];
  return states[self->view.state].icon ? &states[self->view.state] : &working;
}

/* Returns (transfer full) "Running" or "Done · Outputs Withheld". */
char *
inf_job_item_format_state (InfJobItem *self)
{
  const char *state = inf_state_get_label (inf_job_view_get_state_name (&self->view));
  const char *label = find_look (self)->label;

  /* Only the result of such a job is left, and no state. */
  if (self->is_incomplete)
    return g_strdup (_ (label));
  return label ? g_strdup_printf ("%s · %s", state, _ (label)) : g_strdup (state);
}

/* "812 of 1,000 done, 3 failed" */
static char *
format_counts (const InfArrayView *array)
{
  g_autofree char *all = inf_ui_format_count (array->n_tasks);
  g_autofree char *done = inf_ui_format_count (array->n_done);
  g_autofree char *failed = inf_ui_format_count (array->n_failed);
  g_autofree char *cancelled = inf_ui_format_count (array->n_cancelled);
  GString *text = g_string_new (NULL);

  /* Translators: this and the next two count the tasks of a job */
  g_string_printf (text, _ ("%s of %s done"), done, all);
  if (array->n_failed > 0)
    g_string_append_printf (g_string_append (text, ", "), C_ ("tasks", "%s failed"), failed);
  if (array->n_cancelled > 0)
    g_string_append_printf (g_string_append (text, ", "), C_ ("tasks", "%s cancelled"), cancelled);
  return g_string_free (text, FALSE);
}

/* Returns (transfer full) "9 of 11 done, 1 failed, 1 restart", or "" unless it is a workflow. */
char *
inf_job_item_format_steps (InfJobItem *self)
{
  const InfJobView *job = &self->view;

  if (job->steps.n_tasks == 0)
    return inf_job_view_describe_workflow (job);
  const InfJobView uncounted
      = { .is_workflow = TRUE, .state = job->state, .attempt = job->attempt };
  g_autofree char *counts = format_counts (&job->steps);
  g_autofree char *restarts = inf_job_view_describe_workflow (&uncounted);
  return g_strjoin (", ", counts, *restarts ? restarts : NULL, NULL);
}

/* Returns (transfer full) why the job waits, failed or was cancelled. For any other job, returns
 * its progress message, or its summary once it has finished. An array has its counts instead. */
char *
inf_job_item_format_reason (InfJobItem *self)
{
  const InfJobView *job = &self->view;
  const InfArrayView *array = &job->array;
  gboolean has_cause = job->state == INF_JOB_FAILED || job->state == INF_JOB_QUEUED
                       || job->condition == INF_JOB_CONDITION_UNREACHABLE
                       || (job->state == INF_JOB_CANCELLED && array->n_tasks == 0);
  gboolean is_running = job->state == INF_JOB_RUNNING && !job->is_blocked;
  gboolean is_starting = is_running && array->n_running + array->n_done + array->n_failed == 0;

  if (job->condition == INF_JOB_CONDITION_SUSPENDED)
    return inf_cause_explain_suspension (job->cause, INF_CAUSE_STYLE_SENTENCE) ?: g_strdup ("");
  if (has_cause && (job->cause || *job->reason))
    return inf_cause_explain (job->cause, INF_CAUSE_STYLE_SENTENCE) ?: g_strdup (job->reason);
  if (array->n_tasks > 0 && !(is_starting && *job->progress_text))
    return format_counts (array);
  if (job->is_workflow && (job->state == INF_JOB_DONE ? !*job->summary : is_running))
    return inf_job_item_format_steps (self);
  if (job->state == INF_JOB_DONE)
    return g_strdup (job->summary);
  return g_strdup (self->is_active ? job->progress_text : "");
}

/* Returns: (nullable): the name of the host that made the job fail by leaving it */
static const char *
get_lost_host (InfJobItem *self)
{
  const InfCause *cause
      = self->view.state == INF_JOB_FAILED ? inf_cause_get_root (self->view.cause) : NULL;
  gboolean is_lost = inf_cause_is (cause, INF_CAUSE_HOST_DIED)
                     || inf_cause_is (cause, INF_CAUSE_LINK_LOST)
                     || inf_cause_is (cause, INF_CAUSE_HOST_STOPPED)
                     /* The loss was noticed only after it had made the program fail. */
                     || (inf_cause_is (cause, INF_CAUSE_COLLECTING_FAILED) && cause->then);

  return is_lost ? cause->host : NULL;
}

/* One line, such as "Running · 42 % · step 4,200" or "6 · Sum of 3 integers". */
static char *
format_status (InfJobItem *self)
{
  const char *label = self->view.answer_label;
  gboolean is_done
      = self->view.state == INF_JOB_DONE && self->view.delivery == INF_DELIVERY_COMPLETE;
  g_autofree char *answer = inf_ui_format_integer (self->view.answer);
  g_autofree char *state = inf_job_item_format_state (self);
  g_autofree char *reason = inf_job_item_format_reason (self);
  g_autofree char *percent = self->fraction >= 0 && !self->view.is_array
                                 ? inf_ui_format_percent (self->fraction * 100)
                                 : NULL;
  GString *text = g_string_new (NULL);

  if (is_done && *answer)
    g_string_printf (text, "%s%s%s", answer, *label ? " · " : "", label);
  else if (is_done && *reason)
    g_string_assign (text, reason);
  else
    g_string_printf (text, "%s%s%s%s%s", state, percent ? " · " : "", percent ? percent : "",
                     *reason ? " · " : "", reason);
  if (self->view.state != INF_JOB_DONE && self->view.delivery != INF_DELIVERY_COMPLETE)
    g_string_append_printf (text, " · %s", _ (deliveries[self->view.delivery].label));
  return g_strdelimit (g_string_free (text, FALSE), "\r\n\t", ' ');
}

static void
derive (gpointer item)
{
  InfJobItem *self = item;
  const InfJobView *job = &self->view;
  const Look *look = find_look (self);
  double progress = job->state == INF_JOB_RUNNING ? job->progress : job->transfer_progress;
  gboolean is_task = self->builtin_title && *self->builtin_title;
  g_autofree char *amount = inf_ui_format_balance (MIN (job->spent, G_MAXINT64));

  self->is_active = job->state < INF_JOB_DONE;
  self->is_working = g_str_equal (look->css_class, "accent");
  self->title = g_strdup (is_task ? self->builtin_title : job->name);
  self->tag = g_strdup (is_task ? job->name : "");
  self->fraction
      = progress >= 0 && job->condition != INF_JOB_CONDITION_CANCELLING ? MIN (progress, 1) : -1;
  /* A bar that pulses would suggest activity. */
  if (job->condition == INF_JOB_CONDITION_SUSPENDED)
    self->fraction = MAX (self->fraction, 0);
  self->status = format_status (self);
  self->cost = job->spent ? g_strdup_printf (_ ("%s credits"), amount) : g_strdup ("");
  self->outcome_notices
      = inf_notices_explain (self->view.notices, INF_TOPIC_OUTCOME, INF_CAUSE_STYLE_SENTENCE);
  self->icon = g_strdup (look->icon);
  self->css_classes = g_strsplit (look->css_class, " ", -1);
}

static const InfField derived[] = {
  { "removed", INF_BOOLEAN (InfJobItem, is_removed) },
  { "active", INF_BOOLEAN (InfJobItem, is_active) },
  { "working", INF_BOOLEAN (InfJobItem, is_working) },
  { "title", INF_STRING (InfJobItem, title) },
  { "tag", INF_STRING (InfJobItem, tag) },
  { "fraction", INF_DOUBLE (InfJobItem, fraction) },
  { "status", INF_STRING (InfJobItem, status) },
  { "cost", INF_STRING (InfJobItem, cost) },
  { "outcome-notices", INF_STRING (InfJobItem, outcome_notices) },
  { "icon", INF_STRING (InfJobItem, icon) },
  { "css-classes", INF_STRV (InfJobItem, css_classes) },
};

static void
inf_job_item_finalize (GObject *object)
{
  g_clear_object (&INF_JOB_ITEM (object)->nodes);
  g_free (INF_JOB_ITEM (object)->builtin_title);
  G_OBJECT_CLASS (inf_job_item_parent_class)->finalize (object);
}

static void
inf_job_item_class_init (InfJobItemClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_job_item_finalize;
  inf_item_class_set_record (klass, &inf_job_view_type, offsetof (InfJobItem, view));
  inf_item_class_set_derived (klass, derived, G_N_ELEMENTS (derived), derive);
}

static void
inf_job_item_init (InfJobItem *self)
{
}

InfJobItem *
inf_job_item_new (GVariant *job)
{
  InfJobItem *self = g_object_new (INF_TYPE_JOB_ITEM, NULL);

  inf_item_update (self, job);
  return self;
}

/* Returns whether `usage` lists the nodes of self->nodes, in the same order. */
static gboolean
has_same_nodes (InfJobItem *self)
{
  const GPtrArray *usage = self->view.usage;

  if (usage->len != g_list_model_get_n_items (G_LIST_MODEL (self->nodes)))
    return FALSE;
  for (guint i = 0; i < usage->len; i++)
    {
      g_autoptr (InfNodeUsage) node = g_list_model_get_item (G_LIST_MODEL (self->nodes), i);

      if (!g_str_equal (node->view.id, ((const InfUsageView *)usage->pdata[i])->id))
        return FALSE;
    }
  return TRUE;
}

static void
update_nodes (InfJobItem *self)
{
  g_autoptr (GVariant) usage
      = g_variant_ref_sink (inf_record_list_to_variant (&inf_usage_view_type, self->view.usage));

  if (has_same_nodes (self))
    inf_keyed_list_update_all (self->nodes, usage, INF_LIST_LAST);
  else
    inf_keyed_list_replace (self->nodes, usage);

  for (guint i = 0; i < g_list_model_get_n_items (G_LIST_MODEL (self->nodes)); i++)
    {
      g_autoptr (InfNodeUsage) node = g_list_model_get_item (G_LIST_MODEL (self->nodes), i);

      node->is_active = self->is_active;
      node->is_lost = g_strcmp0 (node->view.name, get_lost_host (self)) == 0;
      node->is_silent = inf_cause_is (self->view.cause, INF_CAUSE_HOST_SILENT)
                        && g_strcmp0 (node->view.name, self->view.cause->host) == 0;
      inf_item_update (node, NULL);
    }
}

void
inf_job_item_update (InfJobItem *self, GVariant *changes)
{
  inf_item_update (self, changes);
  if (self->nodes)
    update_nodes (self);
}

/* Returns (transfer none) a list of #InfNodeUsage. Their history starts with the first call. */
GListModel *
inf_job_item_get_nodes (InfJobItem *self)
{
  if (!self->nodes)
    {
      self->nodes
          = inf_keyed_list_new (INF_TYPE_NODE_USAGE, "id", (InfItemNewFunc)inf_node_usage_new,
                                (InfItemUpdateFunc)inf_node_usage_update);
      update_nodes (self);
    }
  return G_LIST_MODEL (self->nodes);
}

/* @folded: case-folded text to find in the name, task, command or a host, or at the start of the
 *   ID */
gboolean
inf_job_item_matches (InfJobItem *self, const char *folded)
{
  g_autofree char *hosts = g_strjoinv ("\n", self->view.hosts);
  g_autofree char *all = g_strjoin ("\n", self->view.name, self->title, self->view.program,
                                    self->view.command, hosts, NULL);
  g_autofree char *text = g_utf8_casefold (all, -1);

  return strstr (text, folded) || g_str_has_prefix (self->view.id, folded);
}
