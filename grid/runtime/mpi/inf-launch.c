#include "grid/runtime/mpi/inf-launch.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "common/inf-paths.h"
#include "grid/runtime/mpi/inf-batch-protocol.h"
#include "grid/runtime/mpi/inf-step-protocol.h"
#include "grid/runtime/preload/inf-write-mark.h"

#include <errno.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

/**
 * inf_launch_configure_sandbox:
 * @config: a host's sandbox
 * @log: (nullable): the absolute path of a FIFO on this machine, for a copy of the ranks' output
 *
 * Adds the helper programs that start a job.
 */
void
inf_launch_configure_sandbox (InfSandboxConfig *config, const char *log)
{
  g_autofree char *step = inf_paths_helper ("infinity-step");
  g_autofree char *tee = inf_paths_helper ("infinity-tee");
  g_autofree char *mpi = inf_paths_helper ("infinity-mpi.so");
  g_autofree char *opens = inf_paths_helper ("infinity-opens.so");

  inf_sandbox_config_add_bind (config, step, INF_STEP_PATH);
  inf_sandbox_config_add_bind (config, tee, INF_TEE_PATH);
  inf_sandbox_config_add_bind (config, mpi, INF_MPI_LIBRARY_PATH);
  inf_sandbox_config_add_bind (config, opens, INF_OPENS_LIBRARY_PATH);
  if (log)
    inf_sandbox_config_add_bind (config, log, INF_TEE_LOG_PATH);
}

static guint
count_ranks (const InfLaunchCommand *commands, guint n_commands)
{
  guint n_ranks = 0;

  for (guint i = 0; i < n_commands; i++)
    n_ranks += commands[i].n_ranks;
  return n_ranks;
}

static guint
count_capacity (const InfLaunchHost *hosts, guint n_hosts)
{
  guint n_ranks = 0;

  for (guint i = 0; i < n_hosts; i++)
    n_ranks += hosts[i].n_ranks;
  return n_ranks;
}

/* Accepts an absolute path, or a name that mpiexec would not take for an option. */
static gboolean
is_valid_program (const char *program)
{
  if (*program == '/')
    return TRUE;
  return *program != '\0' && *program != '-' && !strchr (program, '/');
}

static gboolean
check_launch (const InfLaunch *launch, GError **error)
{
  guint n_ranks = count_ranks (launch->commands, launch->n_commands);

  if (n_ranks == 0 || n_ranks > count_capacity (launch->hosts, launch->n_hosts))
    return inf_error_set (error, INF_ERROR_INVALID, "cannot place %u ranks on %u hosts", n_ranks,
                          launch->n_hosts);
  if (n_ranks > 1 && !launch->launcher && !launch->output_file)
    return inf_error_set (error, INF_ERROR_INVALID, "cannot start %u ranks without Open MPI",
                          n_ranks);
  for (guint i = 0; i < launch->n_commands; i++)
    {
      const char *program = launch->commands[i].program;

      if (is_valid_program (program))
        continue;
      return inf_error_set (error, INF_ERROR_INVALID,
                            "invalid program '%s': expected an absolute path or a program name",
                            program);
    }
  return TRUE;
}

static void
add_word (GString *setup, const char *word)
{
  g_string_append_len (setup, word, (gssize)strlen (word) + 1);
}

static void
add_prefixed_word (GString *setup, const char *prefix, const char *word)
{
  g_string_append (setup, prefix);
  add_word (setup, word);
}

static void
add_words (GString *setup, const char *const *words)
{
  for (; words && *words; words++)
    add_word (setup, *words);
}

static void
add_number (GString *setup, gint64 number)
{
  g_string_append_printf (setup, "%" G_GINT64_FORMAT "%c", number, '\0');
}

/* Adds what comes between the variables and the first host's command. */
static void
end_environment (GString *setup, const InfLaunchBatch *batch)
{
  gsize list_bytes;
  gsize controls_bytes;
  guint n_strings = 0;

  add_word (setup, "");
  if (!batch)
    return;
  const char *list = g_bytes_get_data (batch->list, &list_bytes);
  const char *controls = g_bytes_get_data (batch->controls, &controls_bytes);
  for (gsize i = 0; i < list_bytes; i++)
    if (list[i] == '\0')
      n_strings++;

  /* These are in the order of #InfBatchWord. */
  add_word (setup, INF_BATCH_MARK);
  add_word (setup, batch->array_id);
  add_number (setup, batch->limit_us);
  add_number (setup, batch->task_limit_us);
  add_number (setup, batch->grace_us);
  if (batch->has_parameters)
    add_number (setup, INF_BATCH_VALUES_PARAMETERS);
  else
    add_number (setup, batch->has_lines ? INF_BATCH_VALUES_LINES : INF_BATCH_VALUES_PLAIN);
  g_string_append_len (setup, controls, (gssize)controls_bytes);
  g_string_append_c (setup, '\0');
  add_number (setup, n_strings / 2);
  g_string_append_len (setup, list, (gssize)list_bytes);
}

/* Writes a host file with exactly the job's ranks, spread evenly. */
static void
add_exact_host_file (GString *setup, const InfLaunch *launch)
{
  g_autofree guint *counts = g_new0 (guint, launch->n_hosts);
  guint n_left = count_ranks (launch->commands, launch->n_commands);

  /* check_launch() has made sure that this loop ends. */
  g_assert (n_left <= count_capacity (launch->hosts, launch->n_hosts));
  for (guint i = 0; n_left > 0; i = (i + 1) % launch->n_hosts)
    if (counts[i] < launch->hosts[i].n_ranks)
      {
        counts[i]++;
        n_left--;
      }
  for (guint i = 0; i < launch->n_hosts; i++)
    {
      g_autofree char *address = inf_sandbox_address_text (launch->hosts[i].index);
      g_string_append_printf (setup, "%s slots=%u # cpus=%u mem=%u\n", address, counts[i],
                              launch->hosts[i].n_slots, launch->hosts[i].memory_mib);
    }
  g_string_append_c (setup, '\0');
}

static void
add_host_file (GString *setup, const InfLaunch *launch)
{
  gboolean uses_hydra = launch->launcher && !launch->mpi;
  gboolean has_free_slots = count_ranks (launch->commands, launch->n_commands)
                            < count_capacity (launch->hosts, launch->n_hosts);

  if (launch->output_file || uses_hydra)
    {
      add_exact_host_file (setup, launch);
      return;
    }
  /* MPI_Comm_spawn() across hosts fails in Open MPI 4.1.4 and 5.0.7 if mpiexec has ranks of its
   * own. A job with free slots may spawn, so its first host gets a separate daemon. */
  if (launch->launcher && launch->n_hosts > 1 && has_free_slots)
    g_string_append_printf (setup, INF_STEP_FIRST_HOST_ALIAS " slots=%u\n#",
                            launch->hosts[0].n_ranks);
  for (guint i = 0; i < launch->n_hosts; i++)
    {
      g_autofree char *address = inf_sandbox_address_text (launch->hosts[i].index);
      g_string_append_printf (setup, "%s slots=%u\n", address, launch->hosts[i].n_ranks);
    }
  g_string_append_c (setup, '\0');
}

static const char *const hydra_env[] = {
  "HYDRA_LAUNCHER=rsh",
  "HYDRA_LAUNCHER_EXEC=" INF_STEP_PATH,
  /* A job script has Slurm's variables, but no Slurm. */
  "HYDRA_RMK=user",
  /* The remote shell forwards the variables, except those that describe the first host. */
  "HYDRA_ENV=none",
  "HWLOC_PLUGINS_PATH=/nonexistent",
  /* MPICH uses UCX or libfabric between hosts. Their other transports fail in the sandbox. */
  "UCX_TLS=self,tcp",
  "FI_PROVIDER=tcp",
  /* Encrypted direct sockets need this; see inf-seal-transport.c. */
  "UCX_TCP_PUT_ENABLE=n",
  NULL,
};

/* Adds the variables with which any call of mpiexec on the first host uses the job's hosts. */
static void
add_mpi_env (GString *setup, const InfLaunch *launch)
{
  g_auto (GStrv) env = inf_open_mpi_build_env (launch->mpi);

  add_words (setup, (const char *const *)env);
  add_words (setup, launch->mpi->job_parameters);
  /* Frequent polling for sockets only delays messages in shared memory. */
  if (launch->n_hosts == 1)
    add_word (setup, "OMPI_MCA_mpi_event_tick_rate=-1");
  /* Open MPI 4 would take the first orted in PATH. Open MPI 5 finds its own daemon. */
  if (launch->mpi->major == 4 && g_path_is_absolute (launch->launcher))
    {
      g_autofree char *dir = g_path_get_dirname (launch->launcher);
      g_string_append_printf (setup, "OMPI_MCA_orte_launch_agent=%s/orted%c", dir, '\0');
    }
  /* mpiexec forwards its own parameters to the ranks, and they may override those from -x. */
  for (const char *const *entry = launch->rank_env; entry && *entry; entry++)
    if (g_str_has_prefix (*entry, "OMPI_MCA_"))
      add_word (setup, *entry);
}

/* Adds a command that chooses among @commands by its rank; see infinity-tee.c. */
static void
add_selector (GString *setup, const InfLaunchCommand *commands, guint n_commands)
{
  add_words (setup, (const char *[]){ INF_TEE_PATH, "--select", NULL });
  for (guint i = 0; i < n_commands; i++)
    {
      add_number (setup, commands[i].n_ranks);
      add_prefixed_word (setup, "=", commands[i].program);
      for (const char *const *word = commands[i].args; word && *word; word++)
        add_prefixed_word (setup, "=", *word);
    }
}

/* Open MPI 5 puts its own directories first in LD_LIBRARY_PATH, but only on the other hosts. Ranks
 * must load the same libraries everywhere. */
static void
add_library_path (GString *setup, const InfLaunch *launch)
{
  const char *path = g_environ_getenv ((char **)launch->software_env, "LD_LIBRARY_PATH");

  if (launch->mpi->major == 4 || g_environ_getenv ((char **)launch->rank_env, "LD_LIBRARY_PATH"))
    return;
  add_word (setup, "-x");
  add_prefixed_word (setup, "LD_LIBRARY_PATH=", path ? path : "");
}

/* Adds @commands as a single application context of mpiexec. */
static void
add_context (GString *setup, const InfLaunch *launch, const InfLaunchCommand *commands,
             guint n_commands)
{
  add_words (setup, (const char *[]){ launch->mpi ? "--wdir" : "-wdir", launch->working_dir, "-np",
                                      NULL });
  add_number (setup, count_ranks (commands, n_commands));
  if (launch->mpi)
    {
      for (const char *const *entry = launch->rank_env; entry && *entry; entry++)
        add_words (setup, (const char *[]){ "-x", *entry, NULL });
      add_library_path (setup, launch);
    }

  /* mpiexec has no way to quote a ":", which may also be the value of a placeholder. */
  gboolean has_colon = commands->args && g_strv_contains (commands->args, ":");
  if (has_colon || launch->batch || n_commands > 1)
    add_selector (setup, commands, n_commands);
  else
    {
      add_word (setup, commands->program);
      add_words (setup, commands->args);
    }
}

/* Debian's and Ubuntu's builds of Open MPI 5 crash on "a : b"
 * (github.com/open-mpi/ompi/issues/13303). */
static gboolean
supports_several_contexts (const InfLaunch *launch)
{
  if (!launch->mpi || launch->mpi->major == 4)
    return TRUE;
  return g_path_is_absolute (launch->launcher) && !g_str_has_prefix (launch->launcher, "/usr/bin/");
}

static void
add_mpiexec (GString *setup, const InfLaunch *launch)
{
  guint n_together = supports_several_contexts (launch) ? 1 : launch->n_commands;

  if (!launch->mpi)
    add_words (setup, launch->rank_env);
  end_environment (setup, launch->batch);
  add_words (setup, (const char *[]){ launch->launcher, "mpiexec", NULL });
  /* Ranks fill one host after another, unless that would leave the last host idle. */
  guint n_ranks = count_ranks (launch->commands, launch->n_commands);
  if (launch->mpi && n_ranks <= count_capacity (launch->hosts, launch->n_hosts - 1))
    add_words (setup, (const char *[]){ "--map-by", "node", NULL });
  for (guint i = 0; i < launch->n_commands; i += n_together)
    {
      if (i > 0)
        add_word (setup, ":");
      add_context (setup, launch, launch->commands + i, n_together);
    }
}

/* mpiexec adds 0.1 s to a program, and 2 s and its banners to one that fails. A process with no
 * slots to spawn into starts by itself, as under Slurm, and can still call MPI_Init(). */
static gboolean
is_singleton (const InfLaunch *launch)
{
  return (launch->batch || !launch->uses_mpi)
         && count_capacity (launch->hosts, launch->n_hosts) == 1;
}

/* Adds the rest of the environment and the command for a process that runs without mpiexec, which
 * would take longer than all the rest of a short job. */
static void
add_lone_process (GString *setup, const InfLaunch *launch)
{
  if (launch->launcher)
    add_word (setup, "OMPI_MCA_ess_singleton_isolated=1");
  /* Many programs use colors only if they know the terminal. Python would keep redirected output
   * in its buffer, and lose it when the job is stopped. The user's own values come later and win.
   */
  if (launch->stderr_columns > 0)
    add_word (setup, "TERM=xterm-256color");
  if (!launch->batch && launch->stdout_columns == 0)
    add_word (setup, "PYTHONUNBUFFERED=1");
  /* Nobody types on the terminal that the process writes to. */
  add_word (setup, "PAGER=cat");
  add_words (setup, launch->rank_env);
  add_words (setup,
             (const char *[]){ "OMPI_COMM_WORLD_RANK=0", "OMPI_COMM_WORLD_SIZE=1",
                               "OMPI_COMM_WORLD_LOCAL_RANK=0", "OMPI_COMM_WORLD_LOCAL_SIZE=1",
                               "OMPI_COMM_WORLD_NODE_RANK=0", "OMPI_UNIVERSE_SIZE=1", NULL });
  if (!launch->batch)
    g_string_append_printf (setup, INF_STEP_COLUMNS_VARIABLE "=%u %u%c", launch->stdout_columns,
                            launch->stderr_columns, '\0');
  end_environment (setup, launch->batch);
  add_words (setup, (const char *[]){ INF_TEE_PATH, INF_TEE_PATH, "--alone",
                                      launch->commands->program, NULL });
  add_words (setup, launch->commands->args);
}

static void
add_script (GString *setup, const InfLaunch *launch)
{
  if (launch->launcher)
    add_prefixed_word (setup, INF_STEP_LAUNCHER_VARIABLE "=", launch->launcher);
  add_words (setup, launch->rank_env);
  end_environment (setup, launch->batch);
  add_words (setup, (const char *[]){ INF_TEE_PATH, INF_TEE_PATH, "--script", INF_STEP_PATH,
                                      "--script", launch->output_file,
                                      launch->error_file ? launch->error_file : launch->output_file,
                                      launch->commands->program, NULL });
  add_words (setup, launch->commands->args);
}

/* Leaves the file's offset at 0, where infinity-step starts to read. */
static gboolean
write_frame (int fd, const GString *setup)
{
  const InfStepFrameHeader header
      = { .type = g_htonl (INF_STEP_SETUP), .size_bytes = g_htonl ((guint32)setup->len) };

  if (pwrite (fd, &header, sizeof header, 0) != sizeof header)
    return FALSE;
  return pwrite (fd, setup->str, setup->len, sizeof header) == (gssize)setup->len;
}

static int
open_frame (const GString *setup, GError **error)
{
  if (setup->len > INF_STEP_MAX_FRAME_BYTES)
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_TOO_LARGE,
                           "the job's arguments and environment are too long");
      return -1;
    }
  inf_autofd int fd = memfd_create ("infinity-setup", MFD_CLOEXEC);
  if (fd < 0 || !write_frame (fd, setup))
    {
      inf_error_set_errno (error, INF_ERROR_FAILED, "cannot prepare the job's command");
      return -1;
    }
  return g_steal_fd (&fd);
}

/**
 * inf_launch_open_setup:
 * @position: the host's position in the list of hosts, from 0
 * @error: #INF_ERROR_INVALID, #INF_ERROR_TOO_LARGE or #INF_ERROR_FAILED
 *
 * Creates the standard input for `infinity-step` on one host. It makes the first host run the job's
 * command, and every other host a step server.
 *
 * Returns: (transfer full): a file descriptor, or -1
 */
int
inf_launch_open_setup (const InfLaunch *launch, guint position, GError **error)
{
  g_autoptr (GString) setup = g_string_new (NULL);

  if (!check_launch (launch, error))
    return -1;
  add_host_file (setup, launch);
  add_word (setup, launch->working_dir);
  add_words (setup, launch->software_env);
  if (launch->functions)
    add_prefixed_word (setup, INF_STEP_FUNCTIONS_VARIABLE "=", launch->functions);
  if (launch->launcher && launch->mpi)
    add_mpi_env (setup, launch);
  else if (launch->launcher)
    add_words (setup, hydra_env);
  if (position > 0)
    add_word (setup, "");
  else if (launch->output_file)
    add_script (setup, launch);
  else if (launch->launcher && !is_singleton (launch))
    add_mpiexec (setup, launch);
  else
    add_lone_process (setup, launch);
  return open_frame (setup, error);
}

/**
 * inf_launch_encode_controls:
 * @skipped: (nullable): a guint32 for each place to skip; at most 1024
 *
 * Returns: (transfer full): the controls of a batch; see inf-batch-protocol.h
 */
GBytes *
inf_launch_encode_controls (guint n_allowed, gboolean ends_slice, GBytes *skipped)
{
  GString *line = g_string_new (NULL);
  gsize size_bytes = 0;
  const guint32 *places = skipped ? g_bytes_get_data (skipped, &size_bytes) : NULL;

  g_string_printf (line, "%u %d", n_allowed, ends_slice ? 1 : 0);
  for (gsize i = 0; i < size_bytes / sizeof *places; i++)
    g_string_append_printf (line, " %u", places[i]);
  g_string_append_c (line, '\n');
  return g_string_free_to_bytes (line);
}
