#include "cli/inf-command.h"
#include "cli/inf-daemon-connection.h"
#include "cli/inf-list.h"
#include "cli/inf-terminal.h"
#include "cli/job/inf-local-path.h"
#include "common/inf-display.h"
#include "common/inf-error.h"
#include "common/inf-sanitize.h"
#include "libinfinity/client/inf-client.h"
#include "libinfinity/spec/inf-activation.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/views/inf-place-view.h"

#include <stdlib.h>

static char *opt_project;
static gboolean opt_all;
static char **opt_with, **opt_private, **opt_left_out, **opt_variables, **opt_destinations;

static char *
show_path (const char *path)
{
  g_autofree char *abbreviated = inf_display_path (path);

  return inf_sanitize_path (abbreviated);
}

/* Scripts read the whole path with --quiet. */
static char *
format_path (gconstpointer record)
{
  const InfPlaceView *place = record;

  return inf_list_options.is_quiet ? g_strdup (place->path) : show_path (place->path);
}

static char *
format_project (gconstpointer record)
{
  const InfPlaceView *place = record;

  return *place->project ? show_path (place->project) : g_strdup ("all");
}

static const InfColumn columns[] = {
  { "path", "PLACE", INF_CELL_TEXT, .format_record = format_path },
  { "kind", "KIND", INF_CELL_TEXT },
  { "project", "PROJECT", INF_CELL_TEXT, .format_record = format_project },
  { .row_type = &inf_place_view_type },
};

/* Returns: (transfer full) (nullable): the project or the job file that the command is about */
static char *
find_project (GError **error)
{
  if (!opt_project)
    return inf_local_path_dup_project ();
  /* Jobs without a working directory have this project. */
  if (g_str_equal (opt_project, INF_JOB_FOLDER_DEFAULT_DIR))
    return g_strdup (opt_project);

  g_autofree char *real = realpath (opt_project, NULL);
  if (!real)
    {
      inf_error_set_errno (error, INF_ERROR_NOT_FOUND, "cannot find the project '%s'", opt_project);
      return NULL;
    }
  return inf_local_path_check_encoding (real, error) ? g_steal_pointer (&real) : NULL;
}

static InfDBusJobs1 *
get_jobs (GError **error)
{
  return inf_client_get_jobs (inf_daemon_connection_open (error), error);
}

static int
run_places (char **arguments, GError **error)
{
  g_autoptr (GVariant) places = NULL;

  if (opt_all && opt_project)
    {
      g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_FAILED, "use either --all or --project");
      return INF_EXIT_USAGE;
    }
  g_autofree char *project = opt_all ? g_strdup ("") : find_project (error);
  InfDBusJobs1 *jobs = project ? get_jobs (error) : NULL;
  if (!jobs || !inf_dbus_jobs1_call_list_places_sync (jobs, project, &places, NULL, error))
    return INF_EXIT_FAILURE;
  return inf_list_print (
      columns, "path", places,
      opt_all ? "You have no saved answers." : "This project has no saved answers.", error);
}

/* Returns: whether @word, which may also be a path, is meant as the name of a variable */
static gboolean
names_variable (const char *word)
{
  return inf_place_view_is_variable_name (word)
         && (g_getenv (word) || !g_file_test (word, G_FILE_TEST_EXISTS));
}

/* Returns: (transfer full) (nullable): the absolute path for @word, or else the name @word */
static char *
complete_word (const char *word, gboolean is_name, GError **error)
{
  if (!*word)
    {
      g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_BAD_VALUE, "an argument is empty");
      return NULL;
    }
  g_autofree char *text = is_name ? g_strdup (word) : inf_local_path_make_absolute (word);
  return inf_local_path_check_encoding (text, error) ? g_steal_pointer (&text) : NULL;
}

static gboolean
append_places (GPtrArray *places, char **words, InfPlaceViewKind kind, GError **error)
{
  for (; words && *words; words++)
    {
      gboolean is_name = kind == INF_PLACE_VIEW_VARIABLE
                         || (kind == INF_PLACE_VIEW_LEFT_OUT && names_variable (*words));
      g_autofree char *path = complete_word (*words, is_name, error);

      if (!path)
        return FALSE;
      inf_record_list_add (places, &inf_place_view_type, &(InfPlaceView){ path, kind, "" });
    }
  return TRUE;
}

/* Returns: (transfer full) (nullable): the variables that show where the user's installations are.
 *   They are read in the home directory, because a host may have written a project's .Renviron */
static char **
select_variables (GError **error)
{
  g_autoptr (InfJobSpec) spec = inf_record_new (&inf_job_spec_type);
  g_auto (GStrv) environment = g_get_environ ();
  g_autoptr (GStrvBuilder) selected = g_strv_builder_new ();

  spec->working_dir = g_strdup (g_get_home_dir ());
  if (!inf_local_path_check_encoding (spec->working_dir, error)
      || !inf_activation_put (spec, (const char *const *)environment, error))
    return NULL;
  g_strv_builder_addv (selected, (const char **)spec->software_env);
  g_strv_builder_addv (selected, (const char **)spec->tool_env);
  return g_environ_setenv (g_strv_builder_end (selected), "HOME", spec->working_dir, TRUE);
}

static int
run_add (char **arguments, GError **error)
{
  g_autoptr (GPtrArray) places = inf_record_list_new ();

  if (!append_places (places, arguments, INF_PLACE_VIEW_DATA, error)
      || !append_places (places, opt_with, INF_PLACE_VIEW_SOFTWARE, error)
      || !append_places (places, opt_private, INF_PLACE_VIEW_PRIVATE, error)
      || !append_places (places, opt_variables, INF_PLACE_VIEW_VARIABLE, error)
      || !append_places (places, opt_left_out, INF_PLACE_VIEW_LEFT_OUT, error)
      || !append_places (places, opt_destinations, INF_PLACE_VIEW_DESTINATION, error))
    return INF_EXIT_FAILURE;
  if (places->len == 0)
    {
      g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_FAILED,
                   "name a path or a variable to add");
      return INF_EXIT_USAGE;
    }
  g_autofree char *project = find_project (error);
  g_auto (GStrv) env = project ? select_variables (error) : NULL;
  InfDBusJobs1 *jobs = env ? get_jobs (error) : NULL;
  if (!jobs
      || !inf_dbus_jobs1_call_add_places_sync (
          jobs, project, inf_record_list_to_variant (&inf_place_view_type, places),
          (const char *const *)env, NULL, error))
    return INF_EXIT_FAILURE;
  return INF_EXIT_SUCCESS;
}

static gboolean
has_answer (const GPtrArray *places, const char *path)
{
  for (guint i = 0; i < places->len; i++)
    if (g_str_equal (((const InfPlaceView *)places->pdata[i])->path, path))
      return TRUE;
  return FALSE;
}

static int
run_remove (char **arguments, GError **error)
{
  g_autoptr (GStrvBuilder) builder = g_strv_builder_new ();
  g_autoptr (GVariant) list = NULL;
  g_autofree char *project = find_project (error);
  InfDBusJobs1 *jobs = project ? get_jobs (error) : NULL;

  if (!jobs || !inf_dbus_jobs1_call_list_places_sync (jobs, project, &list, NULL, error))
    return INF_EXIT_FAILURE;
  g_autoptr (GPtrArray) places = inf_record_list_from_variant (&inf_place_view_type, list, error);
  if (!places)
    return INF_EXIT_FAILURE;
  for (char **word = arguments; *word; word++)
    {
      /* A saved path may be gone, or may have become a link. */
      g_autofree char *path = complete_word (*word, has_answer (places, *word), error);

      if (!path)
        return INF_EXIT_FAILURE;
      g_autofree char *real = inf_path_resolve (path);
      gboolean is_link = !has_answer (places, path) && has_answer (places, real);
      g_strv_builder_add (builder, is_link ? real : path);
    }
  g_auto (GStrv) paths = g_strv_builder_end (builder);
  if (!inf_dbus_jobs1_call_remove_places_sync (jobs, project, (const char *const *)paths, NULL,
                                               error))
    return INF_EXIT_FAILURE;
  return INF_EXIT_SUCCESS;
}

#define PROJECT_ENTRY                                                                              \
  {                                                                                                \
    "project", 0, 0, G_OPTION_ARG_FILENAME, &opt_project,                                          \
        "Use the answers of this project or job file (default: the current project)", "PATH"       \
  }

static const GOptionEntry list_options[] = {
  PROJECT_ENTRY,
  { "all", 'a', 0, G_OPTION_ARG_NONE, &opt_all, "List the answers of every project", NULL },
  INF_LIST_ENTRIES,
  G_OPTION_ENTRY_NULL,
};

static const GOptionEntry add_options[] = {
  PROJECT_ENTRY,
  { "with", 0, 0, G_OPTION_ARG_FILENAME_ARRAY, &opt_with,
    "Let jobs read this software; an installation is saved for all projects (default: ask)",
    "PATH" },
  { "private", 0, 0, G_OPTION_ARG_FILENAME_ARRAY, &opt_private,
    "Send this private file or startup file (default: ask)", "PATH" },
  { "env", 'x', 0, G_OPTION_ARG_FILENAME_ARRAY, &opt_variables, "Send this variable (default: ask)",
    "NAME" },
  { "leave-out", 0, 0, G_OPTION_ARG_FILENAME_ARRAY, &opt_left_out,
    "Run jobs without this file, folder or variable (default: ask)", "PATH|NAME" },
  { "to", 0, 0, G_OPTION_ARG_FILENAME_ARRAY, &opt_destinations,
    "Let the job file start in DIR, and copy output files there (default: ask)", "DIR" },
  G_OPTION_ENTRY_NULL,
};

static const GOptionEntry remove_options[] = { PROJECT_ENTRY, G_OPTION_ENTRY_NULL };

const InfCommand inf_commands_places[] = {
  { .name = "places",
    .summary = "List your saved answers about what jobs may get",
    .details = "Lists the answers for the current project, and those for all projects. KIND is one "
               "of:\n"
               "\n"
               "  data         jobs may read and change it\n"
               "  software     jobs may read it\n"
               "  private      a private file or a startup file that jobs get\n"
               "  variable     a variable that jobs get\n"
               "  left-out     such a file or variable that jobs run without\n"
               "  destination  a job file may start there, and copy output files there",
    .examples = "infinity places\n"
                "infinity places --all --json",
    .options = list_options,
    .columns = columns,
    .run = run_places },
  { .name = "places add",
    .arguments = "[PATH…]",
    .summary = "Answer the question about a job's files in advance",
    .details = "Each PATH is data of the project. A job gets the files there that its command or "
               "its scripts name, and its hosts can read and change them. All options but "
               "--project may be repeated.",
    .examples = "infinity places add /scratch/me/genomes\n"
                "infinity places add --with ~/miniforge3/envs/lab --leave-out secrets.yaml\n"
                "infinity places add --project melt.infinity-job ~/meshes --to ~/runs",
    .options = add_options,
    .max_arguments = INF_ANY_NUMBER,
    .run = run_add },
  { .name = "places remove",
    .arguments = "PATH|NAME…",
    .summary = "Remove saved answers, so that the next job asks again",
    .details = "Removes the project's answer, and the one for all projects. Jobs that were already "
               "submitted keep their files.",
    .examples = "infinity places remove /scratch/me/genomes",
    .options = remove_options,
    .min_arguments = 1,
    .max_arguments = INF_ANY_NUMBER,
    .run = run_remove },
  { NULL },
};
