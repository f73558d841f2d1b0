#include "grid/runtime/slurm/inf-sbatch.h"

#include "common/inf-slurm-syntax.h"
#include "grid/runtime/slurm/inf-srun.h"
#include "grid/runtime/step/inf-step-client.h"
#include "grid/runtime/step/inf-step-env.h"
#include "grid/runtime/step/inf-step-error.h"
#include "grid/runtime/step/inf-step-frame.h"
#include "grid/runtime/step/inf-step-hosts.h"
#include "grid/runtime/step/inf-step-socket.h"
#include "grid/runtime/step/inf-step-text.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* The Slurm commands of a workflow, which are clients of its queue. */

/* Sends a request, with the variables and the @script if that is given. Reads the whole reply, so
 * that the queue never waits for the reader of the output. Exits if the request fails. */
static char *
call (InfStepFrameType type, char **words, const char *script)
{
  int fd = inf_step_client_connect (INF_STEP_FIRST_HOST_ADDRESS, INF_STEP_QUEUE_PORT);
  char *text = NULL;

  if (fd < 0)
    exit (1);
  inf_step_cork (fd, true);
  if (inf_step_frame_write_strings (fd, type, words) && script
      && inf_step_frame_write_strings (fd, type, environ))
    inf_step_frame_write (fd, type, script, strlen (script));
  inf_step_cork (fd, false);
  FILE *reply = inf_step_need (fdopen (fd, "r"));
  int status = fgetc (reply);
  if (getdelim (&text, &(size_t){ 0 }, '\0', reply) <= 0 || feof (reply))
    exit (!!inf_step_fail ("lost the connection to the workflow's queue"));
  fclose (reply);
  errno = 0;
  if (status != 0 && *text)
    inf_step_fail ("%s", text);
  if (status != 0)
    exit (status);
  return text;
}

/* Runs squeue, sacct, sinfo or scancel. */
int
inf_step_call_queue (char **argv)
{
  argv[0] = program_invocation_short_name;
  return fputs (call (INF_STEP_COMMAND, argv, NULL), stdout) == EOF;
}

/* Returns NULL after printing an error. */
static char *
read_script (const InfSrunOptions *options)
{
  const char *path = options->command[0];
  char *text = NULL;

  if (options->wrapped && !path)
    return asprintf (&text, "#!/bin/sh\n%s\n", options->wrapped) > 0 ? text : NULL;
  errno = 0;
  FILE *file = options->wrapped ? NULL : path ? fopen (path, "re") : stdin;
  ssize_t length = file ? getdelim (&text, &(size_t){ 0 }, '\0', file) : -1;
  if (options->wrapped)
    inf_step_fail ("give either --wrap or a script");
  else if (length <= 0)
    inf_step_fail ("cannot read a script from '%s'", path ?: "/dev/stdin");
  else if (!feof (file) || length > INF_STEP_MAX_FRAME_BYTES)
    inf_step_fail ("a script must be text of at most 2 MiB; use --wrap to run a program");
  else if (strstr (text, "\r\n"))
    inf_step_fail ("the script has Windows line endings; convert it with dos2unix");
  else
    return text;
  return NULL;
}

/* Adds the words of the #SBATCH lines before the script's first command. */
static bool
add_directives (char **words, const char *script)
{
  char *rest = inf_step_need (strdup (script)), *word = inf_step_need (strdup (script));

  for (const char *line; (line = strsep (&rest, "\n")) && strchr ("#", line[strspn (line, " \t")]);)
    if (inf_slurm_read_word (&line, word) && strcmp (word, "#SBATCH") == 0)
      while (*line)
        {
          if (!inf_slurm_read_word (&line, word))
            return !inf_step_fail ("a quote is not closed in an #SBATCH line");
          *words++ = inf_step_need (strdup (word));
        }
  return true;
}

static bool
check_fit (const InfSrunOptions *options)
{
  static InfStepHosts hosts;
  unsigned ranks[INF_STEP_MAX_HOSTS];

  if (inf_srun_place_script (options, NULL, ranks))
    return true;
  errno = 0;
  inf_step_fail ("this step can never start; request less, or submit a larger job. The job has:");
  inf_step_hosts_read (&hosts);
  for (const InfStepHost *host = hosts.items; host < hosts.items + hosts.n; host++)
    fprintf (stderr, host->memory_mib ? "  %s: cpus=%u mem=%uM\n" : "  %s: cpus=%u\n", host->name,
             host->n_cpus, host->memory_mib);
  return false;
}

int
inf_sbatch_main (char **argv)
{
  InfSrunOptions options;
  char *script = inf_sbatch_options_parse (&options, argv) ? read_script (&options) : NULL;
  size_t argc = (size_t)inf_step_count_strings (argv);

  if (!script)
    return 1;
  char **words = inf_step_need (calloc (strlen (script) + argc + 1, sizeof *words));
  if (!(words[0] = get_current_dir_name ()))
    return !!inf_step_fail ("cannot find the current directory");
  errno = 0;
  if (getenv ("SBATCH_ARRAY_INX") || getenv ("SBATCH_WAIT") || getenv ("SBATCH_OUTPUT"))
    return !!inf_step_fail ("SBATCH_* variables are not supported by Infinity; use options");
  if (!add_directives (words + 1, script) || !inf_sbatch_options_parse (&options, words))
    return 1;
  if (options.command[0])
    return !!inf_step_fail ("expected an option after #SBATCH, not '%s'", options.command[0]);
  /* The arguments come last, and so override the directives. */
  memcpy (options.command, argv + 1, argc * sizeof *argv);
  /* The new step inherits neither this one's allocation nor its launcher's state. */
  inf_step_unset_variables (INF_STEP_HOSTS_VARIABLE " " INF_STEP_DIR_VARIABLE);
  if (getenv (INF_STEP_LAUNCH_VARIABLE))
    inf_step_unset_variables ("OMPI_ PRTE_ PMI " INF_STEP_LAUNCH_VARIABLE
                              "= " INF_STEP_SUPERVISOR_VARIABLE " " INF_STEP_INDEPENDENT_VARIABLE);
  if (!inf_sbatch_options_parse (&options, words) || !check_fit (&options))
    return 1;
  if (options.exported)
    inf_step_apply_export (inf_step_need (strdup (options.exported)));
  char *id = call (INF_STEP_SUBMIT, words, script);
  if (options.is_parsable || !options.is_quiet)
    dprintf (STDOUT_FILENO, "%s%s\n", options.is_parsable ? "" : "Submitted batch job ", id);
  if (options.waits)
    call (INF_STEP_WAIT, (char *[]){ id, NULL }, NULL);
  return 0;
}
