#include "cli/inf-command.h"
#include "cli/inf-daemon-connection.h"
#include "cli/inf-list.h"
#include "cli/inf-terminal.h"
#include "cli/inf-text.h"
#include "common/record/inf-record-json.h"
#include "libinfinity/views/inf-difference-view.h"

#include <unistd.h>

#define BOLD "\033[1m"
#define RED "\033[31m"
#define GREEN "\033[32m"
#define RESET "\033[m"

/* @line: untrusted */
static void
append_line (GString *text, const char *line, const char *color)
{
  bool has_color = *color && isatty (STDOUT_FILENO) && inf_terminal_wants_color ();
  g_auto (GStrv) parts = g_strsplit (line, "\t", -1);

  g_string_append (text, has_color ? color : "");
  for (char **part = parts; *part; part++)
    {
      g_autofree char *safe = inf_text_make_safe (*part);

      g_string_append_printf (text, "%s%s", part > parts ? "\t" : "", safe);
    }
  g_string_append (text, has_color ? RESET "\n" : "\n");
}

static void
print_difference (const InfDifferenceView *difference)
{
  g_autoptr (GString) text = g_string_new ("\n");
  g_autofree char *heading = inf_difference_view_format_heading (difference);
  g_auto (GStrv) lines = g_strsplit (difference->lines, "\n", -1);

  append_line (text, heading, BOLD);
  for (char **line = lines; *line && line[1]; line++)
    append_line (text, *line, **line == '-' ? RED : **line == '+' ? GREEN : "");
  inf_terminal_write (text->str, text->len);
}

static int
run_diff (char **arguments, GError **error)
{
  InfDBusJobs1 *jobs = inf_client_get_jobs (inf_daemon_connection_open (error), error);
  g_autoptr (GVariant) list = NULL;

  if (!jobs
      || !inf_dbus_jobs1_call_diff_sync (jobs, arguments[0], arguments[1], &list, NULL, error))
    return INF_EXIT_FAILURE;
  if (inf_list_options.is_json)
    {
      g_autofree char *json = inf_record_json_write (&inf_difference_view_type, list);

      inf_terminal_print (json);
      return INF_EXIT_SUCCESS;
    }
  g_autoptr (GPtrArray) differences
      = inf_record_list_from_variant (&inf_difference_view_type, list, error);
  if (!differences)
    return INF_EXIT_FAILURE;
  if (differences->len == 0)
    {
      inf_terminal_message ("The jobs have the same command, variables, software and code. "
                            "Data files are not compared.");
      return INF_EXIT_SUCCESS;
    }

  g_autoptr (GString) legend = g_string_new (NULL);
  g_autofree char *first = g_strconcat ("--- ", arguments[0], NULL);
  g_autofree char *second = g_strconcat ("+++ ", arguments[1], NULL);
  append_line (legend, first, RED);
  append_line (legend, second, GREEN);
  inf_terminal_write (legend->str, legend->len);
  for (guint i = 0; i < differences->len; i++)
    print_difference (differences->pdata[i]);
  return INF_EXIT_SUCCESS;
}

static const GOptionEntry options[] = { INF_JSON_ENTRY, G_OPTION_ENTRY_NULL };

const InfCommand inf_commands_job_diff[] = {
  { .name = "job diff",
    .arguments = "JOB JOB",
    .summary = "Show how two jobs differ",
    .details = "Compares the command, the variables, the software, and the scripts and source "
               "files as the jobs got them. Of the data files, only those that the "
               "command names are compared.",
    .examples = "infinity job diff sim-2 night-1",
    .options = options,
    .min_arguments = 2,
    .max_arguments = 2,
    .words = INF_WORDS_JOBS,
    .run = run_diff },
  { NULL },
};
