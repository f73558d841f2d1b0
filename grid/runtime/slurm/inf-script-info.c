#include "grid/runtime/slurm/inf-script-info.h"

#include "common/inf-slurm-table.h"
#include "grid/runtime/mpi/inf-step-protocol.h"
#include "grid/runtime/slurm/inf-script-timer.h"
#include "grid/runtime/step/inf-step-error.h"
#include "grid/runtime/step/inf-step-hosts.h"
#include "grid/runtime/step/inf-step-text.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>
#include <unistd.h>

/* What a job script or a workflow's step can find out about itself, and its scontrol. The facts are
 * in its variables, so that its tasks have them on every host. */

static void
set_path_of (const char *variable, int fd)
{
  char link[32];
  char path[PATH_MAX] = "";

  snprintf (link, sizeof link, "/proc/self/fd/%d", fd);
  if (readlink (link, path, sizeof path - 1) < 0)
    unsetenv (variable);
  else
    setenv (variable, path, 1);
}

/* @script: (nullable): absolute, or relative to SLURM_SUBMIT_DIR */
void
inf_script_info_set_paths (const char *script, int output_fd, int error_fd)
{
  char path[2 * PATH_MAX];

  if (script && *script != '/')
    {
      snprintf (path, sizeof path, "%s/%s", inf_script_info_get_text ("SLURM_SUBMIT_DIR"), script);
      script = path;
    }
  setenv (INF_STEP_SCRIPT_PATH_VARIABLE, script ? script : "(null)", 1);
  set_path_of (INF_STEP_OUTPUT_PATH_VARIABLE, output_fd);
  set_path_of (INF_STEP_ERROR_PATH_VARIABLE, error_fd);
}

static void
set_time (const char *variable, long long unix_s)
{
  char text[32];

  snprintf (text, sizeof text, "%lld", unix_s);
  setenv (variable, text, 1);
}

/* @left_us: until the script gets SIGTERM, or INF_SCRIPT_NEVER */
void
inf_script_info_set_times (long long left_us)
{
  long long now_s = time (nullptr);

  set_time ("SLURM_JOB_START_TIME", now_s);
  if (left_us != INF_SCRIPT_NEVER)
    set_time ("SLURM_JOB_END_TIME", now_s + (left_us / 1000000));
}

/* Returns an empty text if @variable is not set. */
const char *
inf_script_info_get_text (const char *variable)
{
  const char *value = getenv (variable);

  return value ? value : "";
}

/* Returns 0 if @variable is not set. */
long long
inf_script_info_get_number (const char *variable)
{
  return strtoll (inf_script_info_get_text (variable), nullptr, 10);
}

static long long
get_elapsed_s (void)
{
  long long start_s = inf_script_info_get_number ("SLURM_JOB_START_TIME");

  return start_s > 0 ? MAX (time (nullptr) - start_s, 0) : 0;
}

/* Returns whether @id stands for this script, alone or with the other tasks of its array. */
bool
inf_script_info_has_id (const char *id)
{
  const char *array_id = inf_script_info_get_text ("SLURM_ARRAY_JOB_ID");
  char task_id[64];

  snprintf (task_id, sizeof task_id, "%s_%s", array_id,
            inf_script_info_get_text ("SLURM_ARRAY_TASK_ID"));
  return strcmp (id, inf_script_info_get_text ("SLURM_JOB_ID")) == 0 || strcmp (id, array_id) == 0
         || strcmp (id, task_id) == 0;
}

/* @list: NULL for the job's hosts */
static int
show_hostnames (const char *list)
{
  if (!list)
    list = inf_script_info_get_text ("SLURM_JOB_NODELIST");
  if (strchr (list, '['))
    {
      inf_step_fail ("Infinity does not support ranges such as '%s'", list);
      return EXIT_FAILURE;
    }
  for (; *list; list++)
    putchar (*list == ',' ? '\n' : *list);
  if (putchar ('\n') == EOF)
    return EXIT_FAILURE;
  return EXIT_SUCCESS;
}

/* Describes this script as a running job.
 * @ret_n_ranks: (out) (optional) */
InfSlurmRow
inf_script_info_describe (unsigned *ret_n_ranks)
{
  static InfStepHosts hosts;
  long long limit_s = inf_script_info_get_number (INF_STEP_REQUESTED_LIMIT_VARIABLE);
  long long end_s = inf_script_info_get_number ("SLURM_JOB_END_TIME");
  unsigned n_ranks = 0;
  InfSlurmRow row = {
    .job_id = (unsigned)inf_script_info_get_number ("SLURM_JOB_ID"),
    .is_task = getenv ("SLURM_ARRAY_TASK_ID") != nullptr,
    .index = (unsigned)inf_script_info_get_number ("SLURM_ARRAY_TASK_ID"),
    .name = inf_script_info_get_text ("SLURM_JOB_NAME"),
    .user = inf_script_info_get_text ("SLURM_JOB_USER"),
    .state = INF_SLURM_RUNNING,
    .reason = "None",
    .has_started = true,
    .nodes = inf_script_info_get_text ("SLURM_JOB_NODELIST"),
    .elapsed_s = get_elapsed_s (),
    .limit_s = limit_s > 0 ? limit_s : INF_SLURM_UNLIMITED,
  };

  row.id = row.is_task ? (unsigned)inf_script_info_get_number ("SLURM_ARRAY_JOB_ID") : row.job_id;
  row.left_s = limit_s > 0 ? limit_s - row.elapsed_s : INF_SLURM_UNLIMITED;
  if (end_s > 0)
    row.left_s = MIN (row.left_s, end_s - time (nullptr));
  inf_step_hosts_read (&hosts);
  row.n_nodes = hosts.n;
  for (unsigned i = 0; i < hosts.n; i++)
    {
      row.n_cpus += hosts.items[i].n_cpus;
      n_ranks += hosts.items[i].n_ranks;
    }
  if (ret_n_ranks)
    *ret_n_ranks = n_ranks;
  return row;
}

/* @id: NULL for this job */
static int
show_job (const char *id)
{
  bool is_other = id && strtol (id, nullptr, 10) > 0 && !inf_script_info_has_id (id);

  if (is_other)
    {
      inf_step_fail ("Infinity shows only the current job or step");
      return EXIT_FAILURE;
    }
  const char *dir = getenv (INF_STEP_CHDIR_VARIABLE);
  InfSlurmDetails details = {
    .n_restarts = (unsigned)inf_script_info_get_number ("SLURM_RESTART_COUNT"),
    .cpus_per_rank = (unsigned)inf_script_info_get_number ("SLURM_CPUS_PER_TASK"),
    .command = inf_script_info_get_text (INF_STEP_SCRIPT_PATH_VARIABLE),
    .dir = dir ? dir : inf_script_info_get_text ("SLURM_SUBMIT_DIR"),
    .error_path = inf_script_info_get_text (INF_STEP_ERROR_PATH_VARIABLE),
    .output_path = inf_script_info_get_text (INF_STEP_OUTPUT_PATH_VARIABLE),
  };
  InfSlurmRow row = inf_script_info_describe (&details.n_ranks);
  inf_slurm_print_job (&row, &details, stdout);
  return EXIT_SUCCESS;
}

/* @args: (array zero-terminated=1): the arguments, without argv[0] */
int
inf_step_scontrol (char **args)
{
  bool is_show = args[0] && args[1] && strcmp (args[0], "show") == 0;
  const char *subject = is_show ? args[1] : "";

  errno = 0;
  if (strcmp (subject, "hostnames") == 0 || strcmp (subject, "hostname") == 0)
    return show_hostnames (args[2]);
  if (inf_step_has_prefix (subject, "job"))
    return show_job (args[2]);
  inf_step_fail (
      "Infinity supports only 'show hostnames', 'show job' and, in a workflow, 'requeue'");
  return EXIT_FAILURE;
}
