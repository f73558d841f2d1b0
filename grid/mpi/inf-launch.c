#include "grid/mpi/inf-launch.h"

#include "common/inf-error.h"
#include "grid/sandbox/inf-sandbox-config.h"
#include "grid/mpi/inf-open-mpi-private.h"

#include <string.h>

static guint
count_ranks (const InfLaunch *launch)
{
  guint n_ranks = launch->n_ranks;

  for (guint i = 0; i < launch->n_further; i++)
    n_ranks += launch->further[i].n_ranks;
  return n_ranks;
}

static gboolean
check_hosts (const InfLaunch *launch, guint *ret_n_slots, GError **error)
{
  guint n_slots = 0;

  for (guint i = 0; i < launch->n_hosts; i++)
    {
      const InfLaunchHost *host = &launch->hosts[i];

      if (!inf_sandbox_index_is_valid (host->index) || host->index == INF_SANDBOX_LAUNCHER_INDEX
          || host->n_slots == 0)
        {
          g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                       "invalid launch host: index %u with %u slots", host->index, host->n_slots);
          return FALSE;
        }
      n_slots += host->n_slots;
    }
  if (launch->n_hosts == 0 || count_ranks (launch) > n_slots)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                   "%u ranks do not fit on %u hosts with %u slots", count_ranks (launch),
                   launch->n_hosts, n_slots);
      return FALSE;
    }
  *ret_n_slots = n_slots;
  return TRUE;
}

static gboolean
check_program (const char *program, GError **error)
{
  if (program && *program && *program != '-'
      && (g_path_is_absolute (program) || !strchr (program, '/')))
    return TRUE;
  g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
               "invalid program '%s': expected an absolute path in the sandbox or a program name",
               program ? program : "");
  return FALSE;
}

static void
add_words (GPtrArray *argv, const char *first, const char *second)
{
  g_ptr_array_add (argv, g_strdup (first));
  if (second)
    g_ptr_array_add (argv, g_strdup (second));
}

static char *
host_list (const InfLaunch *launch)
{
  GString *list = g_string_new (NULL);

  for (guint i = 0; i < launch->n_hosts; i++)
    {
      g_autofree char *address = inf_sandbox_address_text (launch->hosts[i].index);
      g_string_append_printf (list, "%s%s:%u", i ? "," : "", address, launch->hosts[i].n_slots);
    }
  return g_string_free (list, FALSE);
}

/* A shell chooses the command by its rank, and puts back each ":", which nothing hides from
 * mpiexec. Its script has numbers only, no word of anybody's: these are its parameters. */
static void
add_shell (GPtrArray *argv, const InfLaunchCommand *commands, guint n_commands)
{
  g_autoptr (GString) script = g_string_new (NULL);
  guint n_words = 0, n_ranks = 0;

  for (guint i = 0; i < n_commands; i++)
    {
      n_ranks += commands[i].n_ranks;
      if (i + 1 < n_commands)
        g_string_append_printf (script, "[ $OMPI_COMM_WORLD_RANK -lt %u ] && ", n_ranks);
      g_string_append_printf (script, "exec \"${%u}\"", n_words++);
      for (const char *const *word = commands[i].args; word && *word; word++)
        if (g_str_equal (*word, ":"))
          g_string_append (script, " :");
        else
          g_string_append_printf (script, " \"${%u}\"", n_words++);
      g_string_append (script, "; ");
    }
  add_words (argv, "/bin/sh", NULL);
  add_words (argv, "-c", script->str);
}

/* Adds what is one program to mpiexec. */
static void
add_commands (GPtrArray *argv, const InfLaunchCommand *commands, guint n_commands,
              const char *working_dir, const char *const *env)
{
  guint n_ranks = 0;

  for (guint i = 0; i < n_commands; i++)
    n_ranks += commands[i].n_ranks;
  g_autofree char *number = g_strdup_printf ("%u", n_ranks);
  add_words (argv, "-np", number);
  add_words (argv, "--wdir", working_dir ? working_dir : INF_SANDBOX_JOB_DIR);
  for (; env && *env; env++)
    add_words (argv, "-x", *env);
  if (n_commands > 1 || (commands[0].args && g_strv_contains (commands[0].args, ":")))
    add_shell (argv, commands, n_commands);
  for (guint i = 0; i < n_commands; i++)
    {
      add_words (argv, commands[i].program, NULL);
      for (const char *const *word = commands[i].args; word && *word; word++)
        if (!g_str_equal (*word, ":"))
          add_words (argv, *word, NULL);
    }
}

/* Ranks fill one host after the other, unless the last would get none: then they are dealt out. */
static gboolean
is_dealt (const InfLaunch *launch)
{
  guint n_ranks = count_ranks (launch), n_slots = 0;

  for (guint i = 0; i + 1 < launch->n_hosts; i++)
    n_slots += launch->hosts[i].n_slots;
  return n_ranks > 0 && n_ranks <= n_slots;
}

/**
 * inf_launch_argv:
 * @launch: what to run where
 * @error: #INF_ERROR_INVALID
 *
 * The command line holds what makes the launch; what every
 * participant must agree about is in its sandbox, by inf_open_mpi_configure().
 *
 * Returns: (transfer full) (nullable): the mpiexec command to run in the launcher's sandbox
 */
char **
inf_launch_argv (const InfLaunch *launch, GError **error)
{
  g_autoptr (GPtrArray) argv = NULL;
  guint n_slots = 0;

  if (!check_hosts (launch, &n_slots, error))
    return NULL;
  guint n_commands = 1 + launch->n_further;
  g_autofree InfLaunchCommand *commands = g_new (InfLaunchCommand, n_commands);
  commands[0] = (InfLaunchCommand){ launch->n_ranks ? launch->n_ranks : n_slots, launch->program,
                                    launch->args };
  for (guint i = 1; i < n_commands; i++)
    commands[i] = launch->further[i - 1];
  for (guint i = 0; i < n_commands; i++)
    if (!check_program (commands[i].program, error))
      return NULL;

  argv = g_ptr_array_new_with_free_func (g_free);
  g_autofree char *hosts = host_list (launch);
  add_words (argv, "mpiexec", "--leave-session-attached");
  /* Each host sees the whole machine: two participants on it would be bound to the same cores. */
  add_words (argv, "--bind-to", "none");
  if (is_dealt (launch))
    add_words (argv, "--map-by", "node");
  add_words (argv, "--host", hosts);
  guint n_together = launch->mpi && launch->mpi->has_one_program ? n_commands : 1;
  for (guint i = 0; i < n_commands; i += n_together)
    {
      if (i > 0)
        add_words (argv, ":", NULL);
      add_commands (argv, commands + i, n_together, launch->working_dir, launch->env);
    }
  g_ptr_array_add (argv, NULL);
  return (char **)g_ptr_array_free (g_steal_pointer (&argv), FALSE);
}
