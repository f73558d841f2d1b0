#include "libinfinity/views/inf-standby-text.h"

#include "common/inf-credits.h"
#include "common/inf-display.h"
#include "common/inf-quantity.h"

#include <glib/gi18n.h>

/* The jobs that need this node for one reason. */
typedef struct
{
  InfStandbyNeed reason;
  guint n_jobs;
  const char *names[INF_DISPLAY_MAX_NAMES + 1];
} Group;

/* Each group names a job, so there are no more groups than names. */
typedef struct
{
  Group items[INF_DISPLAY_MAX_NAMES];
  guint n_items;
} Groups;

static const char *
explain_need (InfStandbyNeed need, guint n_jobs)
{
  switch (need)
    {
    case INF_NEED_NONE:
      break;
    case INF_NEED_STANDBY_OFF:
      return _ ("you have turned off the standby");
    case INF_NEED_NO_STANDBY:
      return _ ("no host is available as a standby");
    case INF_NEED_ATTACHED:
      return ngettext ("it is attached to a terminal", "they are attached to a terminal", n_jobs);
    case INF_NEED_STDIN:
      return ngettext ("it reads standard input", "they read standard input", n_jobs);
    case INF_NEED_OWN_SLOTS:
      return ngettext ("it uses this node as a host", "they use this node as a host", n_jobs);
    case INF_NEED_EXCLUDED:
      return ngettext ("its choice of hosts excludes the standby",
                       "their choice of hosts excludes the standby", n_jobs);
    case INF_NEED_LATER_FILES:
      return ngettext ("its program or the files for its tasks do not exist yet",
                       "their programs or the files for their tasks do not exist yet", n_jobs);
    case INF_NEED_ANSWER:
      return ngettext ("it waits for your answer", "they wait for your answer", n_jobs);
    case INF_NEED_UNREADABLE:
      return ngettext ("its files or software have changed or cannot be read",
                       "their files or software have changed or cannot be read", n_jobs);
    case INF_NEED_DEPENDENCY:
      return ngettext ("it waits for a job that needs this node",
                       "they wait for a job that needs this node", n_jobs);
    case INF_NEED_SPACE:
      return ngettext ("the standby has no space for it", "the standby has no space for them",
                       n_jobs);
    case INF_NEED_CREDITS:
      return ngettext ("the credits prepaid to the standby do not cover it",
                       "the credits prepaid to the standby do not cover them", n_jobs);
    case INF_NEED_DHT:
      return ngettext ("it uses the distributed hash table", "they use the distributed hash table",
                       n_jobs);
    }
  return _ ("no reason given");
}

/* Leaves the job out if it would need one group too many. */
static void
add_to_group (Groups *groups, const InfStandbyNeedView *need)
{
  guint index = 0;

  while (index < groups->n_items && groups->items[index].reason != need->reason)
    index++;
  if (index == G_N_ELEMENTS (groups->items))
    return;

  Group *group = &groups->items[index];
  groups->n_items = MAX (groups->n_items, index + 1);
  group->reason = need->reason;
  if (group->n_jobs < INF_DISPLAY_MAX_NAMES)
    group->names[group->n_jobs] = need->job;
  group->n_jobs++;
}

/* Jobs that only wait for the others come last, because the user can do nothing about them. */
static Groups
group_needs (const InfStandbyView *view)
{
  const guint n_listed = view->needs ? view->needs->len : 0;
  Groups groups = {};

  for (guint i = 0; i < n_listed; i++)
    {
      const InfStandbyNeedView *need = view->needs->pdata[i];

      if (need->reason != INF_NEED_DEPENDENCY)
        add_to_group (&groups, need);
    }
  for (guint i = 0; i < n_listed; i++)
    {
      const InfStandbyNeedView *need = view->needs->pdata[i];

      if (need->reason == INF_NEED_DEPENDENCY)
        add_to_group (&groups, need);
    }

  /* The lack of a standby also explains the jobs that are not listed. */
  Group *first = &groups.items[0];
  bool lacks_standby
      = first->reason == INF_NEED_STANDBY_OFF || first->reason == INF_NEED_NO_STANDBY;
  if (groups.n_items == 1 && lacks_standby)
    first->n_jobs = MAX (first->n_jobs, view->n_needs);
  return groups;
}

static char *
format_group (Group group, guint max_names)
{
  const char *reason = explain_need (group.reason, group.n_jobs);

  group.names[max_names] = NULL;
  g_autofree char *names = inf_display_names (group.names, group.n_jobs);
  if (group.n_jobs == 1)
    /* Translators: a job's name, and a reason such as “it reads standard input” */
    return g_strdup_printf (_ ("%s needs this node: %s."), names, reason);
  /* Translators: a count, some names, and a reason such as “they read standard input” */
  return g_strdup_printf (ngettext ("%u job needs this node (%s): %s.",
                                    "%u jobs need this node (%s): %s.", group.n_jobs),
                          group.n_jobs, names, reason);
}

static char *
format_needs (const InfStandbyView *view)
{
  const Groups groups = group_needs (view);
  guint n_left = view->n_needs;

  if (groups.n_items == 0)
    return g_strdup (_ ("Some jobs need this node."));

  GString *text = g_string_new (NULL);
  for (guint i = 0; i < groups.n_items; i++)
    {
      g_autofree char *sentence
          = format_group (groups.items[i], INF_DISPLAY_MAX_NAMES / groups.n_items);

      g_string_append_printf (text, "%s%s", i > 0 ? " " : "", sentence);
      n_left -= MIN (n_left, groups.items[i].n_jobs);
    }
  if (n_left > 0)
    {
      g_string_append_c (text, ' ');
      g_string_append_printf (
          text, ngettext ("%u more job needs this node.", "%u more jobs need this node.", n_left),
          n_left);
    }
  return g_string_free (text, FALSE);
}

static char *
format_copying (const InfStandbyView *view, bool has_name)
{
  const guint n_jobs = view->n_running + view->n_waiting;
  g_autofree char *size = inf_localize_number (inf_quantity_format_size (view->left_bytes));
  g_autofree char *jobs
      = n_jobs == 1
            /* Translators: this and the next follow “a copy of” */
            ? g_strdup (_ ("your job"))
            : g_strdup_printf (ngettext ("your %u job", "your %u jobs", n_jobs), n_jobs);

  if (!has_name)
    /* Translators: %s is “your job” or “your 11 jobs” */
    return g_strdup_printf (_ ("Keep this node on until a standby has a copy of %s."), jobs);
  if (view->left_bytes == 0)
    /* Translators: a node's name, and “your job” or “your 11 jobs” */
    return g_strdup_printf (_ ("%s is getting a copy of %s."), view->name, jobs);
  /* Translators: a node's name, “your job” or “your 11 jobs”, and a size */
  return g_strdup_printf (_ ("%s is getting a copy of %s (%s left)."), view->name, jobs, size);
}

/**
 * inf_standby_text_format:
 *
 * Says whether the user can switch off this node, or else why not. The text names at most three
 * jobs.
 *
 * Returns: (transfer full) (nullable): sentences on one line; %NULL if no job is unfinished
 */
char *
inf_standby_text_format (const InfStandbyView *view)
{
  const bool has_name = view->name && *view->name;

  switch (view->state)
    {
    case INF_STANDBY_IDLE:
      break;
    case INF_STANDBY_READY:
      if (!has_name)
        return g_strdup (_ ("You can switch off."));
      /* Translators: %s is a node's name */
      return g_strdup_printf (_ ("You can switch off: %s takes over."), view->name);
    case INF_STANDBY_COPYING:
      return format_copying (view, has_name);
    case INF_STANDBY_NEEDED:
      return format_needs (view);
    case INF_STANDBY_RETURNING:
      if (!has_name)
        return g_strdup (_ ("This node is waiting for results from its standby."));
      /* Translators: %s is a node's name */
      return g_strdup_printf (_ ("This node is waiting for results from its standby, %s."),
                              view->name);
    }
  return NULL;
}

/**
 * inf_standby_text_format_absence:
 *
 * Returns: (transfer full) (nullable): a sentence about the jobs that ended during this node's
 *   last absence; %NULL if there are none
 */
char *
inf_standby_text_format_absence (const InfStandbyView *view)
{
  const guint n_done = view->n_away_done, n_failed = view->n_away_failed;
  const bool has_names = view->away_failed && view->away_failed[0];

  if (n_done == 0 && n_failed == 0)
    return NULL;

  g_autoptr (GString) outcome = g_string_new (NULL);
  if (n_done > 0)
    /* Translators: this and the next two follow “While you were away,” */
    g_string_printf (outcome, ngettext ("%u job finished", "%u jobs finished", n_done), n_done);
  if (n_done > 0 && n_failed > 0)
    g_string_append_printf (outcome, ngettext (" and %u failed", " and %u failed", n_failed),
                            n_failed);
  else if (n_failed > 0)
    g_string_printf (outcome, ngettext ("%u job failed", "%u jobs failed", n_failed), n_failed);
  if (n_failed > 0 && has_names)
    {
      g_autofree char *names = inf_display_names ((const char *const *)view->away_failed, n_failed);

      g_string_append_printf (outcome, " (%s)", names);
    }
  return g_strdup_printf (_ ("While you were away, %s."), outcome->str);
}

/* Returns: what this node does with the jobs of @guest, as a phrase in lower case */
const char *
inf_standby_text_get_guest_state (const InfGuestView *guest)
{
  return guest->is_acting ? _ ("running its queue") : _ ("standing by");
}
