#include "client-app/jobs/inf-job-item.h"

#include "client-app/jobs/inf-job-cause.h"
#include "client-app/jobs/inf-node-usage.h"
#include "libinfinity/inf-keyed-list.h"
#include "widgets/inf-ui-format.h"

#include <glib/gi18n.h>

/**
 * InfJobItem:
 *
 * A job as Jobs1 describes it, with the derived properties that its row in the list shows. The
 * properties that only its page shows are in #InfJobDetails.
 */
struct _InfJobItem
{
  InfItem parent_instance;

  InfKeyedList *nodes; /* of InfNodeUsage; NULL until first use */
};

G_DEFINE_FINAL_TYPE (InfJobItem, inf_job_item, INF_TYPE_ITEM)

typedef struct
{
  const char *name;
  const char *label;
  const char *icon;
  const char *css_class;
} State;

static const State states[] = {
  { "done", N_ ("Finished"), "emblem-ok-symbolic", "success" },
  { "failed", N_ ("Failed"), "dialog-error-symbolic", "error" },
  { "cancelled", N_ ("Cancelled"), "process-stop-symbolic", "dim-label" },
  { "incomplete", N_ ("Incomplete"), "dialog-warning-symbolic", "warning" }, /* a removed job */
  { "queued", N_ ("Waiting"), "infinity-paused-symbolic", "dim-label" },
  { "planning", N_ ("Reserving Nodes"), "infinity-running-symbolic", "accent" },
  { "leasing", N_ ("Reserving Nodes"), "infinity-running-symbolic", "accent" },
  { "staging", N_ ("Uploading"), "infinity-running-symbolic", "accent" },
  { "checking", N_ ("Starting"), "infinity-running-symbolic", "accent" },
  { "launching", N_ ("Starting"), "infinity-running-symbolic", "accent" },
  { "collecting", N_ ("Downloading"), "infinity-running-symbolic", "accent" },
  { "settling", N_ ("Finishing"), "infinity-running-symbolic", "accent" },
  { "saving", N_ ("Finishing"), "infinity-running-symbolic", "accent" },
  { "running", N_ ("Running"), "infinity-running-symbolic", "accent" },
};

#define N_FINAL_STATES 4

static const State awaiting_approval
    = { "", N_ ("Waiting for Approval"), "infinity-paused-symbolic", "warning" };

static const State *
find_state (gpointer job)
{
  const char *name = inf_item_get_string (job, "state");
  const char *code = "";
  guint i = 0;

  while (i + 1 < G_N_ELEMENTS (states) && !g_str_equal (states[i].name, name))
    i++;
  if (i >= N_FINAL_STATES && inf_item_get_boolean (job, "blocked"))
    g_variant_lookup (inf_item_get (job, "cause"), "code", "&s", &code);
  return g_str_equal (code, "awaiting-approval") ? &awaiting_approval : &states[i];
}

const char *
inf_job_item_get_state_label (InfJobItem *self)
{
  return _ (find_state (self)->label);
}

/* Returns (transfer full) the program's answer or "". An integer has its digits grouped. */
char *
inf_job_item_format_answer (InfJobItem *self)
{
  return inf_ui_format_integer (inf_item_get_string (self, "answer"));
}

/* Returns (transfer full) why the job waits, failed or was cancelled. For any other job, returns
 * its progress message, or its summary once it has finished. */
char *
inf_job_item_format_reason (InfJobItem *self)
{
  gboolean is_active = inf_item_get_boolean (self, "active");
  gboolean has_cause = !is_active || inf_job_item_has_state (self, "queued")
                       || find_state (self) == &awaiting_approval;
  const char *reason = inf_item_get_string (self, "reason");
  char *text;

  if (inf_job_item_has_state (self, "done"))
    return g_strdup (inf_item_get_string (self, "summary"));
  if (has_cause && (text = inf_job_cause_describe (inf_item_get (self, "cause"))))
    return text;
  if (is_active && !(inf_job_item_has_state (self, "queued") && *reason))
    return g_strdup (inf_item_get_string (self, "progress-text"));
  return g_strdup (reason);
}

static GVariant *
derive_active (InfItem *job)
{
  const State *state = find_state (job);

  return g_variant_new_boolean (state == &awaiting_approval || state >= states + N_FINAL_STATES);
}

static GVariant *
derive_title (InfItem *job)
{
  return g_variant_ref (
      inf_item_get (job, *inf_item_get_string (job, "task-title") ? "task-title" : "name"));
}

/* The job's name, unless that is its title already. */
static GVariant *
derive_tag (InfItem *job)
{
  return g_variant_ref (
      inf_item_get (job, *inf_item_get_string (job, "task-title") ? "name" : "task-title"));
}

/* Negative unless the program reports its progress, or files are being transferred. */
static GVariant *
derive_fraction (InfItem *job)
{
  gboolean is_running = inf_job_item_has_state (INF_JOB_ITEM (job), "running");
  double progress = inf_item_get_double (job, is_running ? "progress" : "transfer-progress");

  return g_variant_new_double (progress >= 0 ? MIN (progress, 1) : -1);
}

static GVariant *
derive_working (InfItem *job)
{
  return g_variant_new_boolean (g_str_equal (find_state (job)->css_class, "accent"));
}

/* One line, such as "Running · 42 % · step 4,200" or "Sum of 3 integers: 6". */
static GVariant *
derive_status (InfItem *job)
{
  InfJobItem *self = INF_JOB_ITEM (job);
  const char *label = inf_item_get_string (job, "answer-label");
  double fraction = inf_item_get_double (job, "fraction");
  gboolean is_done = inf_job_item_has_state (self, "done");
  g_autofree char *answer = inf_job_item_format_answer (self);
  g_autofree char *reason = inf_job_item_format_reason (self);
  g_autofree char *percent = fraction >= 0 ? inf_ui_format_percent (fraction * 100) : NULL;
  GString *text = g_string_new (NULL);

  if (is_done && *answer)
    g_string_printf (text, "%s%s%s", answer, *label ? " · " : "", label);
  else if (is_done && *reason)
    g_string_assign (text, reason);
  else
    g_string_printf (text, "%s%s%s%s%s", inf_job_item_get_state_label (self), percent ? " · " : "",
                     percent ? percent : "", *reason ? " · " : "", reason);
  return g_variant_new_take_string (g_strdelimit (g_string_free (text, FALSE), "\r\n\t", ' '));
}

static GVariant *
derive_cost (InfItem *job)
{
  gint64 spent = inf_item_get_integer (job, "spent");
  g_autofree char *amount = inf_ui_format_balance (spent);

  return spent ? g_variant_new_printf (_ ("%s credits"), amount) : g_variant_new_string ("");
}

static GVariant *
derive_icon (InfItem *job)
{
  return g_variant_new_string (find_state (job)->icon);
}

static GVariant *
derive_css_classes (InfItem *job)
{
  return g_variant_new_strv (&find_state (job)->css_class, 1);
}

static const InfItemField fields[] = {
  { "id", "s" },
  { "state", "s" },
  { "name", "s" },
  { "program", "s" },
  { "reason", "s" },
  { "cause", "a{sv}" },
  { "failure", "s" },
  { "blocked", "b" },
  { "progress", "d", "-1" },
  { "progress-text", "s" },
  { "transfer-progress", "d", "-1" },
  { "summary", "s" },
  { "answer", "s" },
  { "answer-label", "s" },
  { "hosts", "as" },
  { "usage", "aa{sv}" },
  { "spent", "t" },
  { "worst-case", "t" },
  { "submitted-unix", "x" },
  { "started-unix", "x" },
  { "finished-unix", "x" },
  { "attempt", "u", "1" },
  { "result", "s" },
  { "save-error", "s" },
  { "notice", "s" },
  { "log-bytes", "t" },

  /* Set by InfJobList. */
  { "task-title", "s" },
  { "removed", "b" }, /* only the job's result still exists */

  { "active", "b", NULL, derive_active },
  { "working", "b", NULL, derive_working },
  { "title", "s", NULL, derive_title },
  { "tag", "s", NULL, derive_tag },
  { "fraction", "d", NULL, derive_fraction },
  { "status", "s", NULL, derive_status },
  { "cost", "s", NULL, derive_cost },
  { "icon", "s", NULL, derive_icon },
  { "css-classes", "as", NULL, derive_css_classes },
};

static void
inf_job_item_finalize (GObject *object)
{
  g_clear_object (&INF_JOB_ITEM (object)->nodes);
  G_OBJECT_CLASS (inf_job_item_parent_class)->finalize (object);
}

static void
inf_job_item_class_init (InfJobItemClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_job_item_finalize;
  inf_item_class_set_fields (INF_ITEM_CLASS (klass), fields, G_N_ELEMENTS (fields));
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
has_same_nodes (InfJobItem *self, GVariant *usage)
{
  if (g_variant_n_children (usage) != g_list_model_get_n_items (G_LIST_MODEL (self->nodes)))
    return FALSE;
  for (gsize i = 0; i < g_variant_n_children (usage); i++)
    {
      g_autoptr (GVariant) entry = g_variant_get_child_value (usage, i);
      g_autoptr (InfNodeUsage) node = g_list_model_get_item (G_LIST_MODEL (self->nodes), i);
      const char *id = "";

      g_variant_lookup (entry, "id", "&s", &id);
      if (!g_str_equal (id, inf_item_get_string (node, "id")))
        return FALSE;
    }
  return TRUE;
}

static void
update_nodes (InfJobItem *self)
{
  GVariant *usage = inf_item_get (self, "usage");

  if (has_same_nodes (self, usage))
    inf_keyed_list_update_all (self->nodes, usage, INF_LIST_LAST);
  else
    inf_keyed_list_replace (self->nodes, usage);

  for (guint i = 0; i < g_list_model_get_n_items (G_LIST_MODEL (self->nodes)); i++)
    {
      g_autoptr (InfNodeUsage) node = g_list_model_get_item (G_LIST_MODEL (self->nodes), i);

      if (inf_item_get_boolean (node, "active") != inf_item_get_boolean (self, "active"))
        inf_item_set (node, "active", inf_item_get (self, "active"));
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

const char *
inf_job_item_get_id (InfJobItem *self)
{
  return inf_item_get_string (self, "id");
}

gboolean
inf_job_item_has_state (InfJobItem *self, const char *state)
{
  return g_str_equal (inf_item_get_string (self, "state"), state);
}

/* @folded: case-folded text to find in the name, task, program, a host, or at the start of the ID
 */
gboolean
inf_job_item_matches (InfJobItem *self, const char *folded)
{
  g_autofree const char **names = g_variant_get_strv (inf_item_get (self, "hosts"), NULL);
  g_autofree char *hosts = g_strjoinv ("\n", (char **)names);
  g_autofree char *all = g_strjoin ("\n", inf_item_get_string (self, "name"),
                                    inf_item_get_string (self, "task-title"),
                                    inf_item_get_string (self, "program"), hosts, NULL);
  g_autofree char *text = g_utf8_casefold (all, -1);

  return strstr (text, folded) || g_str_has_prefix (inf_job_item_get_id (self), folded);
}
