#include "libinfinity/inf-client.h"
#include "cli/inf-command.h"
#include "cli/inf-connection.h"
#include "cli/inf-list.h"

static const InfColumn columns[] = {
  { "name", "NAME", INF_CELL_TEXT },
  { "description", "DESCRIPTION", INF_CELL_TEXT },
  { "title", "TITLE", INF_CELL_TEXT, .is_extra = TRUE },
  { NULL },
};

static int
run_tasks (char **arguments, GError **error)
{
  g_autoptr (GVariant) list = NULL;
  InfDBusJobs1 *jobs = inf_client_get_jobs (inf_connection_open (error), error);

  if (!jobs || !inf_dbus_jobs1_call_list_tasks_sync (jobs, "", &list, NULL, error))
    return INF_EXIT_FAILURE;
  return inf_list_print (columns, "name", list, "No built-in tasks are installed.", error);
}

static const GOptionEntry options[] = { INF_LIST_ENTRIES, G_OPTION_ENTRY_NULL };

const InfCommand inf_commands_tasks[] = {
  { .name = "tasks",
    .summary = "List the built-in tasks for 'run' and 'submit'",
    .examples = "infinity tasks\n"
                "infinity tasks --columns name,description",
    .options = options,
    .columns = columns,
    .run = run_tasks },
  { NULL },
};
