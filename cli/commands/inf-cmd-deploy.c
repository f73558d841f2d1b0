#include "cli/inf-command.h"
#include "common/inf-error.h"
#include "common/inf-hint.h"
#include "common/inf-paths.h"

#include <errno.h>
#include <unistd.h>

static gboolean opt_remove;

/* The work is done by a script, which only the portable archive has. Returns only on failure. */
static int
run_deploy (char **arguments, GError **error)
{
  g_autofree char *program = inf_paths_helper ("infinity-deploy");
  g_autoptr (GStrvBuilder) builder = g_strv_builder_new ();

  g_strv_builder_add (builder, program);
  if (opt_remove)
    g_strv_builder_add (builder, "--remove");
  g_strv_builder_addv (builder, (const char **)arguments);
  g_auto (GStrv) argv = g_strv_builder_end (builder);

  execv (program, argv);
  if (errno == ENOENT)
    inf_error_set (error, INF_ERROR_UNSUPPORTED,
                   "only the portable installation can be copied to other machines" INF_HINT
                   "run './dev install' in Infinity's source, and use ~/.local/bin/infinity");
  else
    inf_error_set_errno (error, INF_ERROR_FAILED, "cannot run '%s'", program);
  return INF_EXIT_FAILURE;
}

static const GOptionEntry deploy_options[] = {
  { "remove", 0, 0, G_OPTION_ARG_NONE, &opt_remove,
    "Make the machines leave the grid, and stop their nodes for good", NULL },
  G_OPTION_ENTRY_NULL,
};

const InfCommand inf_commands_deploy[] = {
  { .name = "deploy",
    .arguments = "[USER@]HOST…",
    .summary = "Install Infinity on machines over SSH and add them",
    .details = "Each machine gets a copy of this installation, or an upgrade, and joins this "
               "node's grid. If there is no grid, the command creates one. New nodes get the "
               "starting credits, and are managed. You must be able to log in with an SSH key.",
    .examples = "infinity deploy elm ada@ash\n"
                "infinity deploy --remove elm",
    .options = deploy_options,
    .min_arguments = 1,
    .max_arguments = INF_ANY_NUMBER,
    .words = INF_WORDS_PEERS,
    .run = run_deploy },
  { NULL },
};
