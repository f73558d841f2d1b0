#include "grid/runtime/slurm/inf-sbatch.h"

#include "common/inf-slurm-variables.h"
#include "grid/runtime/slurm/inf-rank-placement.h"
#include "grid/runtime/slurm/inf-step-gpus.h"
#include "grid/runtime/slurm/inf-step-request.h"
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
#include <sys/stat.h>
#include <unistd.h>

/* The Slurm commands of a workflow, which are clients of its queue. Each is a short process of its
 * own, so these functions exit on errors and free nothing. */

static _Noreturn void
exit_with_message (const char *message)
{
  errno = 0;
  inf_step_fail ("%s", message);
  exit (EXIT_FAILURE);
}

static int
connect_to_queue (void)
{
  int fd = inf_step_client_connect (INF_STEP_FIRST_HOST_ADDRESS, INF_STEP_QUEUE_PORT);

  if (fd < 0)
    exit (EXIT_FAILURE);
  inf_step_cork (fd, true);
  return fd;
}

/* Returns the text of the queue's reply, which also reports a request that could not be sent. It is
 * read completely, so that the queue never waits for the reader of this command's output. */
static char *
receive_reply (int fd)
{
  char *text = NULL;
  size_t allocated_bytes = 0;

  inf_step_cork (fd, false);
  FILE *reply = inf_step_need (fdopen (fd, "r"));
  int status = fgetc (reply);
  if (getdelim (&text, &allocated_bytes, '\0', reply) <= 0 || feof (reply))
    {
      inf_step_fail ("lost the connection to the workflow's queue");
      exit (EXIT_FAILURE);
    }
  fclose (reply);
  if (status == 0)
    return text;
  errno = 0;
  if (*text)
    inf_step_fail ("%s", text);
  exit (status);
}

static char *
call_queue (InfStepFrameType type, char **words)
{
  int fd = connect_to_queue ();

  inf_step_frame_write_strings (fd, type, words);
  return receive_reply (fd);
}

/* Returns the id of the submission. */
static char *
submit (char **words, const char *script)
{
  int fd = connect_to_queue ();
  bool is_sent = inf_step_frame_write_strings (fd, INF_STEP_SUBMIT, words);

  if (is_sent)
    is_sent = inf_step_frame_write_strings (fd, INF_STEP_SUBMIT, environ);
  if (is_sent)
    inf_step_frame_write (fd, INF_STEP_SUBMIT, script, strlen (script));
  return receive_reply (fd);
}

/* @argv: starts with "squeue", "sacct", "sinfo", "scancel" or "requeue" */
int
inf_step_call_queue (char **argv)
{
  const char *output = call_queue (INF_STEP_COMMAND, argv);
  if (fputs (output, stdout) == EOF)
    return EXIT_FAILURE;
  return EXIT_SUCCESS;
}

static InfSlurmOptions
read_options (char **words)
{
  InfSlurmReader reader;

  if (!inf_step_request_read_sbatch (&reader, words))
    exit_with_message (reader.problem);
  return reader.options;
}

/* @path: NULL for the standard input */
static char *
read_script_file (const char *path)
{
  char *text = NULL;
  size_t allocated_bytes = 0;

  errno = 0;
  FILE *file = path ? fopen (path, "re") : stdin;
  ssize_t length = file ? getdelim (&text, &allocated_bytes, '\0', file) : -1;
  if (length <= 0)
    {
      inf_step_fail ("cannot read a script from '%s'", path ? path : "/dev/stdin");
      exit (EXIT_FAILURE);
    }
  bool has_nul = !feof (file);
  if (has_nul || length > INF_STEP_MAX_FRAME_BYTES)
    exit_with_message ("a script must be text of at most 2 MiB; use --wrap to run a program");
  return text;
}

static char *
load_script (const InfSlurmOptions *options)
{
  const char *path = options->command[0];
  char *text;

  if (!options->wrapped)
    return read_script_file (path);
  if (path)
    exit_with_message ("give either --wrap or a script");
  if (asprintf (&text, INF_SLURM_WRAP_FORMAT, options->wrapped) < 0)
    exit_with_message ("out of memory");
  return text;
}

/* Copies @words to @end. Returns the position after them. */
static char **
append_words (char **end, char **words)
{
  return mempcpy (end, words, (size_t)inf_step_count_strings (words) * sizeof *words);
}

static void
report_line (const InfDirectiveLines *lines, const char *message)
{
  errno = 0;
  inf_step_fail ("line %u of the script: %s", lines->line_number, message);
}

/* Checks the #SBATCH lines of @script, and copies their words to @end. Returns the position after
 * them. Exits after reporting all invalid lines. */
static char **
append_directives (char **end, const char *script)
{
  InfDirectiveLines lines = { .rest = script };
  InfSlurmReader reader = { .context = INF_SLURM_IN_STEP };
  InfDirectiveKind kind;
  bool is_valid = true;

  while ((kind = inf_directive_lines_next (&lines)) != INF_DIRECTIVE_END)
    {
      if (kind == INF_DIRECTIVE_UNRUNNABLE || kind == INF_DIRECTIVE_LOOK_ALIKE)
        exit_with_message (lines.problem);
      if (kind != INF_DIRECTIVE_SBATCH)
        continue;
      char **words = inf_directive_lines_split (&lines);
      bool is_read = words && inf_slurm_read_directive (&reader, words);
      if (is_read)
        end = append_words (end, words);
      else
        report_line (&lines, words ? reader.problem : INF_DIRECTIVE_QUOTE_TEXT);
      is_valid = is_valid && is_read;
    }
  if (!is_valid)
    exit (EXIT_FAILURE);
  return end;
}

/* Returns the options that the SBATCH_* variables stand for. */
static char **
read_variables (void)
{
  InfSlurmReader reader = { .context = INF_SLURM_IN_STEP };
  char **words = inf_slurm_variables_read (&reader, environ);

  if (!words)
    exit_with_message (reader.problem);
  return words;
}

/* Returns the first part of a submission: the current directory, the directives, the options of
 * the SBATCH_* variables, and @args. Later options override earlier ones.
 *
 * @script: (nullable): the text that may have directives */
static char **
list_submitted_words (const char *script, char **args)
{
  size_t max_directive_words = script ? strlen (script) : 0;
  char **variables = read_variables ();
  size_t max_words = 1 + max_directive_words + (size_t)inf_step_count_strings (variables)
                     + (size_t)inf_step_count_strings (args);
  char **words = inf_step_need (calloc (max_words + 1, sizeof *words));
  char **end = words + 1;

  words[0] = get_current_dir_name ();
  if (!words[0])
    {
      inf_step_fail ("cannot find the current directory");
      exit (EXIT_FAILURE);
    }
  if (script)
    end = append_directives (end, script);
  end = append_words (end, variables);
  append_words (end, args);
  return words;
}

/* The new step inherits neither the slots of the calling step nor the state of its launcher. */
static void
forget_calling_step (void)
{
  inf_step_unset_variables (INF_STEP_HOSTS_VARIABLE " " INF_STEP_DIR_VARIABLE);
  if (getenv (INF_STEP_LAUNCH_VARIABLE))
    inf_step_unset_variables ("OMPI_ PRTE_ PMI " INF_STEP_LAUNCH_VARIABLE
                              "= " INF_STEP_SUPERVISOR_VARIABLE " " INF_STEP_INDEPENDENT_VARIABLE);
}

/* Returns false after printing an error, like the next two functions. */
static bool
check_fit (const InfSlurmOptions *options)
{
  static InfStepHosts hosts;
  unsigned counts[INF_STEP_MAX_HOSTS];

  inf_step_hosts_read (&hosts);
  if (inf_rank_placement_pack (&hosts, options, NULL, counts))
    return true;
  errno = 0;
  inf_step_fail ("this step can never start; request less, or submit a larger job. The job has:");
  for (unsigned i = 0; i < hosts.n; i++)
    {
      const InfStepHost *host = &hosts.items[i];

      if (host->memory_mib > 0)
        fprintf (stderr, "  %s: cpus=%u mem=%uM\n", host->name, host->n_cpus, host->memory_mib);
      else
        fprintf (stderr, "  %s: cpus=%u\n", host->name, host->n_cpus);
    }
  return false;
}

static bool
check_dir (const InfSlurmOptions *options)
{
  struct stat info;

  /* An earlier step may still create the folder. */
  if (!options->dir || options->dependency)
    return true;
  if (stat (options->dir, &info) == 0 && S_ISDIR (info.st_mode))
    return true;
  errno = 0;
  inf_step_fail ("--chdir: the job has no folder '%s'; create it first, or send it with --input",
                 options->dir);
  return false;
}

static bool
check_export (const InfSlurmOptions *options)
{
  const char *list = options->exported ? options->exported : "";
  char *item = inf_step_need (malloc (strlen (list) + 1));

  while (*list)
    if (!inf_slurm_read_export_item (&list, item))
      {
        errno = 0;
        inf_step_fail ("--export: expected ALL, NONE, NAME or NAME=VALUE, not '%s'", item);
        return false;
      }
  return true;
}

int
inf_sbatch_main (char **argv)
{
  char **args = argv + 1;
  InfSlurmOptions given = read_options (args);
  char *script = load_script (&given);

  char **words = list_submitted_words (given.wrapped ? NULL : script, args);
  InfSlurmOptions options = read_options (words + 1);

  /* As for `infinity submit`, "--gpus 0" on the command line overrides the script. */
  if (given.gpus.option && !inf_slurm_gpus_are_requested (&given.gpus))
    setenv (INF_STEP_IGNORE_GPUS_VARIABLE, "1", 1);
  forget_calling_step ();
  if (!inf_step_gpus_check (&options, inf_step_gpus_get_all ()) || !check_fit (&options)
      || !check_dir (&options) || !check_export (&options))
    return EXIT_FAILURE;
  if (options.exported)
    inf_step_apply_export (options.exported);

  char *id = submit (words, script);
  if (options.is_parsable)
    dprintf (STDOUT_FILENO, "%s\n", id);
  else if (!options.is_quiet)
    dprintf (STDOUT_FILENO, INF_SLURM_SUBMITTED_FORMAT, id);
  if (options.waits)
    call_queue (INF_STEP_WAIT, (char *[]){ id, NULL });
  return EXIT_SUCCESS;
}
