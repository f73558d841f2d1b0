#include "cli/job/inf-dry-run.h"

#include "cli/inf-list.h"
#include "cli/inf-terminal.h"
#include "cli/inf-text.h"
#include "cli/job/inf-question.h"
#include "cli/job/inf-report.h"
#include "common/inf-display.h"
#include "common/record/inf-record-json.h"
#include "libinfinity/views/inf-offer-command.h"

#include <stdlib.h>

/* --dry-run: lists everything that a job would send to its hosts. */

static const InfColumn part_columns[] = {
  { "name", "SOFTWARE", INF_CELL_TEXT },   { "kind", "KIND", INF_CELL_TEXT },
  { "version", "VERSION", INF_CELL_TEXT }, { "files", "FILES", INF_CELL_NUMBER },
  { "size-bytes", "SIZE", INF_CELL_SIZE }, { .row_type = &inf_software_part_view_type },
};

static const InfColumn input_columns[] = {
  { "path", "INPUT", INF_CELL_TEXT },
  { "files", "FILES", INF_CELL_NUMBER },
  { "size-bytes", "SIZE", INF_CELL_SIZE },
  { .row_type = &inf_input_view_type },
};

/* Paths are never truncated, because the user reads them to decide whether to send them. */
static void
append_table (GString *text, const InfColumn *columns, const GPtrArray *rows)
{
  if (rows->len == 0)
    return;
  g_autofree char *table = inf_table_render (
      columns, inf_record_list_to_variant (inf_table_get_row_type (columns), rows), NULL, 0, NULL);
  g_string_append_printf (text, "%s%s", text->len > 0 ? "\n" : "", table);
}

static void
append_list (GString *text, const char *title, char **lines)
{
  if (!lines[0])
    return;
  g_string_append_printf (text, "%s%s\n", text->len > 0 ? "\n" : "", title);
  for (char **line = lines; *line; line++)
    {
      g_autofree char *safe = inf_text_make_safe (*line);

      g_string_append_printf (text, "%s\n", safe);
    }
}

/* Adds the lists of which a warning names only a part. */
static void
append_notice_lists (GString *text, const GPtrArray *lists)
{
  for (guint i = 0; i < lists->len; i++)
    {
      const InfNoticeListView *list = lists->pdata[i];
      g_autofree char *title = g_strdelimit (g_ascii_strup (list->kind, -1), "-", ' ');

      if (g_strv_length (list->names) > INF_DISPLAY_MAX_NAMES)
        append_list (text, title, list->names);
    }
}

static void
append_offers (GString *text, const InfJobSpec *spec, const GPtrArray *offers)
{
  g_auto (GStrv) open = inf_job_question_list_offers (offers, INF_OFFER_STATE_OPEN);
  g_auto (GStrv) approved = inf_job_question_list_offers (offers, INF_OFFER_STATE_APPROVED);
  g_auto (GStrv) left_out = inf_job_question_list_offers (offers, INF_OFFER_STATE_LEFT_OUT);
  g_autofree char *left_out_title = g_strdup_printf ("LEFT OUT (%u)", g_strv_length (left_out));
  g_autofree char *command = inf_offers_format_removal (inf_job_question_get_other_owner (spec));
  g_autofree char *safe_command = inf_text_make_safe (command);

  append_list (text, "NEEDS APPROVAL", open);
  append_list (text, "APPROVED", approved);
  append_list (text, left_out_title, left_out);
  if (approved[0] || left_out[0])
    g_string_append_printf (text, "To withdraw an answer, run: %s PATH\n", safe_command);
}

/* infinityd does not see all of these variables. */
static char **
list_withheld (char **passed)
{
  g_auto (GStrv) names = g_listenv ();
  g_autoptr (GStrvBuilder) withheld = g_strv_builder_new ();

  qsort (names, g_strv_length (names), sizeof *names, inf_compare_strings);
  for (char **name = names; *name; name++)
    if (g_utf8_validate (*name, -1, NULL) && !g_environ_getenv (passed, *name))
      g_strv_builder_add (withheld, *name);
  return g_strv_builder_end (withheld);
}

/* Prints the inputs, software and variables of the job @spec, as tables or as JSON. Then prints
 * its @plan, from Jobs1.Plan. */
gboolean
inf_job_preview_print (const InfJobSpec *spec, const InfPlanView *plan, GError **error)
{
  g_autoptr (InfPreviewView) preview = inf_job_preview_fetch (spec, error);

  if (!preview)
    return FALSE;
  inf_set_strv (&preview->withheld, list_withheld (preview->variables));
  g_autofree char *withheld = g_strjoinv (" ", preview->withheld);
  g_autoptr (GString) text = g_string_new (NULL);
  if (inf_list_options.is_json)
    {
      g_autofree char *json = inf_record_json_write (
          &inf_preview_view_type, inf_record_to_variant (&inf_preview_view_type, preview));
      inf_terminal_print (json);
      if (!inf_list_options.is_quiet)
        inf_job_report_dry_run (plan, NULL);
      return TRUE;
    }
  append_table (text, input_columns, preview->inputs);
  append_offers (text, spec, preview->offers);
  append_list (text, "FILES", preview->files);
  append_list (text, "SKIPPED", preview->skipped);
  append_table (text, part_columns, preview->parts);
  append_notice_lists (text, preview->notice_lists);
  append_list (text, "VARIABLES", preview->variables);
  append_list (text, "WITHHELD VARIABLES", (char *[]){ *withheld ? withheld : NULL, NULL });
  inf_terminal_print (text->str);
  inf_terminal_flush ();
  if (!inf_list_options.is_quiet)
    inf_job_report_dry_run (plan, preview->has_software ? &preview->software : NULL);
  inf_job_report_unsent_variables (preview->unsent_variables);
  if (preview->has_software)
    inf_job_report_software_warnings (&preview->software);
  return TRUE;
}
