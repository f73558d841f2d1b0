#include "grid/mpi/inf-launch.h"

#include "common/inf-error.h"
#include "grid/sandbox/inf-sandbox-config.h"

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
          g_set_error (error, INF_ERROR, INF_ERROR_INVALID, "participant %u can't take %u ranks",
                       host->index, host->n_slots);
          return FALSE;
        }
      n_slots += host->n_slots;
    }
  if (launch->n_hosts == 0 || count_ranks (launch) > n_slots)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                   "%u ranks don't fit on %u hosts with %u slots", count_ranks (launch),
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
               "%s is neither a path inside the sandbox nor the name of a program",
               program ? program : "nothing");
  return FALSE;
}

static void
add (GPtrArray *argv, const char *first, const char *second)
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

/* To mpiexec a lone ":" begins another program, and nothing escapes it: a shell puts it back among
 * the arguments. Its script has numbers of parameters only, no word of anybody's. */
static void
add_colon_restorer (GPtrArray *argv, const char *const *args)
{
  g_autoptr (GString) script = g_string_new ("exec \"$0\"");

  for (guint n_passed = 0; *args; args++)
    if (g_str_equal (*args, ":"))
      g_string_append (script, " :");
    else
      g_string_append_printf (script, " \"${%u}\"", ++n_passed);
  add (argv, "/bin/sh", NULL);
  add (argv, "-c", script->str);
}

static gboolean
add_command (GPtrArray *argv, const InfLaunchCommand *command, const char *const *env,
             GError **error)
{
  g_autofree char *n_ranks = g_strdup_printf ("%u", command->n_ranks);

  if (!check_program (command->program, error))
    return FALSE;
  add (argv, "-np", n_ranks);
  add (argv, "--wdir", INF_SANDBOX_JOB_DIR);
  for (; env && *env; env++)
    add (argv, "-x", *env);
  if (command->args && g_strv_contains (command->args, ":"))
    add_colon_restorer (argv, command->args);
  add (argv, command->program, NULL);
  for (const char *const *each = command->args; each && *each; each++)
    if (!g_str_equal (*each, ":"))
      add (argv, *each, NULL);
  return TRUE;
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
 * The command line holds what makes the launch, the same for all series of Open MPI; what every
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
  argv = g_ptr_array_new_with_free_func (g_free);
  g_autofree char *hosts = host_list (launch);
  const InfLaunchCommand first
      = { launch->n_ranks ? launch->n_ranks : n_slots, launch->program, launch->args };
  add (argv, "mpiexec", "--leave-session-attached");
  /* Each host sees the whole machine: two participants on it would be bound to the same cores. */
  add (argv, "--bind-to", "none");
  if (is_dealt (launch))
    add (argv, "--map-by", "node");
  add (argv, "--host", hosts);
  if (!add_command (argv, &first, launch->env, error))
    return NULL;
  for (guint i = 0; i < launch->n_further; i++)
    {
      add (argv, ":", NULL);
      if (!add_command (argv, &launch->further[i], launch->env, error))
        return NULL;
    }
  g_ptr_array_add (argv, NULL);
  return (char **)g_ptr_array_free (g_steal_pointer (&argv), FALSE);
}
