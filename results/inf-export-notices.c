#include "results/inf-export-notices.h"

#include "common/inf-display.h"
#include "common/inf-sanitize.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "results/inf-export-rules.h"

#include <string.h>

/* Turns the summary of an export into notices. */

typedef struct
{
  InfExportNote note;
  InfExportReason reason;
  InfCauseCode code;
} Rule;

static const Rule rules[] = {
  { INF_EXPORT_REPLACED, INF_REASON_USUAL, INF_CAUSE_CHANGED },
  { INF_EXPORT_REPLACED, INF_REASON_ROUTINE, INF_CAUSE_CHANGED },
  { INF_EXPORT_APPENDED, INF_REASON_USUAL, INF_CAUSE_APPENDED },
  { INF_EXPORT_NOT_EXECUTABLE, INF_REASON_USUAL, INF_CAUSE_NOT_EXECUTABLE },
  { INF_EXPORT_REBUILT, INF_REASON_USUAL, INF_CAUSE_REBUILT },
  { INF_EXPORT_OUTSIDE, INF_REASON_USUAL, INF_CAUSE_OUTSIDE },
  { INF_EXPORT_WITHHELD, INF_REASON_UNSENT_FOLDER, INF_CAUSE_WITHHELD_UNSENT },
  { INF_EXPORT_WITHHELD, INF_REASON_NEW_CODE, INF_CAUSE_WITHHELD_CODE },
  { INF_EXPORT_WITHHELD, INF_REASON_HIDDEN, INF_CAUSE_WITHHELD_HIDDEN },
  { INF_EXPORT_WITHHELD, INF_REASON_OPTION_LIKE, INF_CAUSE_WITHHELD_DASH },
  { INF_EXPORT_WITHHELD, INF_REASON_IN_ENVIRONMENT, INF_CAUSE_WITHHELD_ENVIRONMENT },
  { INF_EXPORT_WITHHELD, INF_REASON_FOLDER_MARKER, INF_CAUSE_WITHHELD_MARKER },
  { INF_EXPORT_WITHHELD, INF_REASON_CACHE_STAMP, INF_CAUSE_WITHHELD_CACHE },
  { INF_EXPORT_REFUSED, INF_REASON_USUAL, INF_CAUSE_REFUSED_FILES },
  { INF_EXPORT_CONFLICT, INF_REASON_USUAL, INF_CAUSE_CONFLICTS },
  { INF_EXPORT_CONFLICT, INF_REASON_WORKING_LINK, INF_CAUSE_LINK_CONFLICTS },
  { INF_EXPORT_PROTECTED, INF_REASON_USUAL, INF_CAUSE_PROTECTED },
  { INF_EXPORT_BLOCKED, INF_REASON_USUAL, INF_CAUSE_BLOCKED },
  { INF_EXPORT_FAILED, INF_REASON_USUAL, INF_CAUSE_NOT_WRITTEN },
};

/* The links that a user looks for, such as "latest", are seldom deep in a tool's work folder. */
static int
compare_links (gconstpointer a, gconstpointer b)
{
  const InfLinkView *one = *(const InfLinkView *const *)a;
  const InfLinkView *other = *(const InfLinkView *const *)b;
  int order = (int)strlen (one->name) - (int)strlen (other->name);

  return order != 0 ? order : strcmp (one->name, other->name);
}

/* Adds @notice with @links, unless there are none.
 * @links: (element-type InfLinkView): are sorted by this */
void
inf_export_notices_add_links (GPtrArray *notices, const InfCause *notice, GPtrArray *links)
{
  g_autofree const char **paths = g_new0 (const char *, links->len + 1);
  g_autofree const char **targets = g_new0 (const char *, links->len + 1);
  InfCause complete = *notice;

  g_ptr_array_sort (links, compare_links);
  for (guint i = 0; i < links->len; i++)
    {
      const InfLinkView *link = links->pdata[i];

      paths[i] = link->name;
      targets[i] = link->target;
    }
  complete.targets = (char **)targets;
  inf_notices_add_with_paths (notices, &complete, paths, links->len);
}

/* Returns: a notice that borrows from @report, and lacks its paths */
static InfCause
make_notice (const InfExportSummary *report, InfCauseCode code)
{
  return (InfCause){ code, .job = report->name, .directory = report->directory,
                     .other_directory = report->backup_directory };
}

static void
add (GPtrArray *notices, const InfCause *notice, const GPtrArray *paths)
{
  inf_notices_add_with_paths (notices, notice, (const char *const *)paths->pdata, paths->len);
}

/* Adds a notice whose remedy is a copy to another directory. The outputs for input folders are
 * copied there only with another argument, so they get a notice of their own. */
static void
add_by_folder (GPtrArray *notices, InfCause *notice, const GPtrArray *paths)
{
  g_autoptr (GPtrArray) inside = g_ptr_array_new ();
  g_autoptr (GPtrArray) outside = g_ptr_array_new ();

  for (guint i = 0; i < paths->len; i++)
    g_ptr_array_add (inf_job_path_is_outside (paths->pdata[i]) ? outside : inside, paths->pdata[i]);
  add (notices, notice, inside);
  notice->other = INF_JOB_FOLDER_OUTSIDE;
  add (notices, notice, outside);
}

static void
add_conflicts (GPtrArray *notices, const InfExportSummary *report, InfCauseCode code,
               const GPtrArray *paths)
{
  g_autofree char *beside = inf_display_path (inf_export_get_shown_path (report->first_beside));
  bool is_selection = code == INF_CAUSE_CONFLICTS && report->is_partial;
  InfCause notice = make_notice (report, is_selection ? INF_CAUSE_SELECTED_CONFLICTS : code);

  notice.other = beside;
  add (notices, &notice, paths);
}

static void
add_failures (GPtrArray *notices, const InfExportSummary *report, const GPtrArray *paths)
{
  InfCause notice = make_notice (report, INF_CAUSE_NOT_WRITTEN);

  notice.detail = report->error->message;
  if (report->lacks_folder)
    {
      notice.code = INF_CAUSE_FOLDER_GONE;
      add_by_folder (notices, &notice, paths);
      return;
    }
  if (report->is_partial)
    notice.code = INF_CAUSE_SELECTED_NOT_WRITTEN;
  add (notices, &notice, paths);
}

static bool
matches_rule (const InfExportSummary *report, const Rule *rule, const char *path)
{
  if (rule->note == INF_EXPORT_REPLACED && inf_export_is_bookkeeping (path))
    return false;
  return inf_export_summary_get_reason (report, path) == rule->reason;
}

static void
apply_rule (GPtrArray *notices, const InfExportSummary *report, const Rule *rule)
{
  const GPtrArray *noted = report->paths[rule->note];
  g_autoptr (GPtrArray) paths = g_ptr_array_new ();
  InfCause notice = make_notice (report, rule->code);

  for (guint i = 0; i < noted->len; i++)
    if (matches_rule (report, rule, noted->pdata[i]))
      g_ptr_array_add (paths, noted->pdata[i]);
  if (paths->len == 0)
    return;
  if (rule->reason == INF_REASON_ROUTINE)
    notice.topic = INF_TOPIC_ROUTINE;

  if (rule->note == INF_EXPORT_CONFLICT)
    add_conflicts (notices, report, rule->code, paths);
  else if (rule->note == INF_EXPORT_FAILED)
    add_failures (notices, report, paths);
  else if (rule->note == INF_EXPORT_BLOCKED)
    add_by_folder (notices, &notice, paths);
  else
    add (notices, &notice, paths);
}

/* Adds either the records of workflow tools among @all, or the other files. */
static void
add_removals (GPtrArray *notices, const InfExportSummary *report, InfCauseCode code,
              const GPtrArray *all, bool is_bookkeeping)
{
  g_autoptr (GPtrArray) paths = g_ptr_array_new ();
  InfCause notice = make_notice (report, code);

  for (guint i = 0; i < all->len; i++)
    if ((bool)inf_export_is_bookkeeping (all->pdata[i]) == is_bookkeeping)
      g_ptr_array_add (paths, all->pdata[i]);
  if (is_bookkeeping)
    notice.topic = INF_TOPIC_ROUTINE;
  add (notices, &notice, paths);
}

/* Adds the notices about an export. Those that make it incomplete are errors, and come last. */
void
inf_export_notices_add (GPtrArray *notices, const InfExportSummary *report)
{
  const InfCause enabled = make_notice (report, INF_CAUSE_ENABLED_LINKS);
  const InfCause disabled = make_notice (report, INF_CAUSE_DISABLED_LINKS);

  add_removals (notices, report, INF_CAUSE_DELETED, report->deleted, false);
  add_removals (notices, report, INF_CAUSE_NOT_DELETED, report->not_deleted, false);
  inf_export_notices_add_links (notices, &enabled, report->enabled_links);
  inf_export_notices_add_links (notices, &disabled, report->disabled_links);
  for (guint i = 0; i < G_N_ELEMENTS (rules); i++)
    apply_rule (notices, report, &rules[i]);
}

static bool
matches_any_rule (const InfExportSummary *report, InfExportNote note, const char *path)
{
  for (guint i = 0; i < G_N_ELEMENTS (rules); i++)
    if (rules[i].note == note && matches_rule (report, &rules[i], path))
      return true;
  return false;
}

/* Adds the files that inf_export_notices_add() leaves out, such as the state of a tool. Only the
 * path lists of an export report have them. */
static void
add_byproducts (GPtrArray *notices, const InfExportSummary *report)
{
  add_removals (notices, report, INF_CAUSE_DELETED, report->deleted, true);
  add_removals (notices, report, INF_CAUSE_NOT_DELETED, report->not_deleted, true);
  for (guint i = 0; i < G_N_ELEMENTS (rules); i++)
    {
      InfExportNote note = rules[i].note;

      if (i > 0 && rules[i - 1].note == note)
        continue;
      const GPtrArray *noted = report->paths[note];
      g_autoptr (GPtrArray) paths = g_ptr_array_new ();
      InfCause notice = make_notice (report, rules[i].code);

      for (guint k = 0; k < noted->len; k++)
        if (!matches_any_rule (report, note, noted->pdata[k]))
          g_ptr_array_add (paths, noted->pdata[k]);
      notice.topic = INF_TOPIC_ROUTINE;
      add (notices, &notice, paths);
    }
}

/* Returns: (transfer floating): an #InfExportView */
GVariant *
inf_export_summary_to_variant (const InfExportSummary *report)
{
  g_autoptr (GPtrArray) whole = inf_record_list_new ();
  g_autoptr (GPtrArray) abridged = inf_record_list_new ();

  inf_export_notices_add (whole, report);
  inf_notices_add_abridged (abridged, whole);
  g_autoptr (GPtrArray) lists = inf_notice_list_views_new (whole);
  g_autofree char *text = inf_notices_explain (whole, INF_TOPIC_OUTCOME, INF_CAUSE_STYLE_TERMINAL);

  add_byproducts (whole, report);
  const InfExportView view = {
    .is_complete = inf_export_summary_is_complete (report),
    .notices = abridged,
    .notice = text,
    .notice_lists = lists,
    .whole_notices = whole,
  };
  return inf_record_to_variant (&inf_export_view_type, &view);
}
