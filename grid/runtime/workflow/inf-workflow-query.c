#include "grid/runtime/workflow/inf-workflow-query.h"

#include "grid/runtime/step/inf-step-error.h"
#include "grid/runtime/step/inf-step-text.h"
#include "grid/runtime/workflow/inf-workflow.h"

#include <ctype.h>
#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* squeue, sacct, sinfo and scancel, which run in the queue process. */

#define MAX_COLUMNS 64
#define MAX_WIDTH 1024
#define PARTITION "infinity"

typedef enum
{
  SQUEUE,
  SACCT,
  SINFO,
  SCANCEL,
  N_COMMANDS
} Command;

/* @meanings: for each of the @letters, the value of its long option */
static const struct
{
  const char *name, *letters, *meanings, *format;
} commands[] = {
  { "squeue", "+:ho:j:n:t:u:p:A:M:ra", "+:ho:j:n:t:_:_:_:_:__",
    "%.18i %.9P %.8j %.8u %.2t %.10M %.6D %R" },
  { "sacct", "+:no:j:s:Ppu:S:E:M:Xa", "+:ho:j:t:Pp_:_:_:_:__",
    "JobID%-18,JobName,Partition,State,ExitCode" },
  { "sinfo", "+:ho:p:M:a", "+:ho:_:_:_", "%9P %.5a %.10l %.6D %N" },
  { "scancel", ":n:t:u:M:Q", ":n:t:u:_:_", "" },
};

/* Long options are above 255. All steps have one user, partition, account and cluster. */
#define LONG(name, has_value, meaning)                                                             \
  {                                                                                                \
    name, has_value, NULL, 256 + meaning                                                           \
  }
static const struct option long_options[] = {
  LONG ("noheader", 0, 'h'), LONG ("format", 1, 'o'),      LONG ("jobs", 1, 'j'),
  LONG ("name", 1, 'n'),     LONG ("jobname", 1, 'n'),     LONG ("job", 1, 'j'),
  LONG ("states", 1, 't'),   LONG ("parsable", 0, 'p'),    LONG ("parsable2", 0, 'P'),
  LONG ("user", 1, 'u'),     LONG ("me", 0, 'u'),          LONG ("partition", 1, 'A'),
  LONG ("account", 1, 'A'),  LONG ("clusters", 1, '_'),    LONG ("starttime", 1, '_'),
  LONG ("endtime", 1, '_'),  LONG ("allocations", 0, '_'), LONG ("array", 0, '_'),
  LONG ("all", 0, '_'),      LONG ("quiet", 0, '_'),       { 0 },
};

/* A field's letter and title in squeue, and its name in sacct. */
typedef struct
{
  char letter;
  const char *title, *name;
} Field;

static const Field step_fields[] = {
  { 'i', "JOBID", "JobID" },
  { 'A', "JOBID", "JobIDRaw" },
  { 'j', "NAME", "JobName" },
  { 'T', "STATE", "State" },
  { 't', "ST" },
  { 'P', "PARTITION", "Partition" },
  { 'u', "USER", "User" },
  { 'a', "ACCOUNT", "Account" },
  { 'N', "NODELIST", "NodeList" },
  { 'R', "NODELIST(REASON)" },
  { 'r', "REASON", "Reason" },
  { 'D', "NODES", "NNodes" },
  { 'M', "TIME", "Elapsed" },
  { '?', "EXIT_CODE", "ExitCode" },
  { 0 },
};
static const Field partition_fields[] = {
  { 'P', "PARTITION" },
  { 'R', "PARTITION" },
  { 'a', "AVAIL" },
  { 'l', "TIMELIMIT" },
  { 'D', "NODES" },
  { 'N', "NODELIST" },
  { 0 },
};

typedef struct
{
  const Field *field;
  int width; /* negative to align left; 0 for any length */
  const char *suffix;
} Column;

typedef struct
{
  Command command;
  FILE *out;
  const char *format, *prefix, *names, *states;
  bool *is_selected; /* by position in the queue; NULL for all */
  bool omits_header, has_user;
  char parsable; /* the option's letter, or 0 */
  Column columns[MAX_COLUMNS + 1];
} Query;

/* Returns: (transfer none): the field with squeue's @letter, valid until the next call */
const char *
inf_workflow_query_format (const InfQueuedStep *step, char letter)
{
  static const char *const states[]
      = { "PENDING", "RUNNING", "COMPLETED", "CANCELLED", "FAILED", "TIMEOUT" };
  static const char *const codes[] = { "PD", "R", "CD", "CA", "F", "TO" };
  static char text[64];
  const InfSrunOptions *options = &step->submission->options;
  unsigned n = step->id;

  switch (letter)
    {
    case 'j':
      return options->name;
    case 'T':
      return states[step->state];
    case 't':
      return codes[step->state];
    case 'P':
      return PARTITION;
    case 'u':
      return getenv ("SLURM_JOB_USER") ?: "";
    case 'a':
      return "";
    case 'N':
      return step->nodes ?: "";
    case 'R':
      return step->nodes ?: "(None)";
    case 'r':
      return "None";
    case 'M':
      n = step->start_unix ? (unsigned)((step->end_unix ?: time (NULL)) - step->start_unix) : 0;
      sprintf (text, "%02u:%02u:%02u", n / 3600, n / 60 % 60, n % 60);
      return text;
    case '?':
      sprintf (text, "%d:0", step->status);
      return text;
    case 'D':
      n = step->nodes ? 0 : options->min_nodes;
      for (const char *node = step->nodes; node; node = strchr (node + 1, ','))
        n++;
    }
  if (letter == 'i' && options->array)
    sprintf (text, "%u_%u", step->submission->id, step->index);
  else
    sprintf (text, "%u", n);
  return text;
}

static const char *
format_partition (char letter)
{
  if (letter == 'D' || letter == 'N')
    return getenv (letter == 'D' ? "SLURM_JOB_NUM_NODES" : "SLURM_JOB_NODELIST");
  return letter == 'P'   ? PARTITION "*"
         : letter == 'R' ? PARTITION
         : letter == 'a' ? "up"
                         : "infinite";
}

static bool
refuse (const Query *query, const char *prefix, const char *text)
{
  fprintf (query->out, "'%s%s' is invalid, or not supported by Infinity", prefix, text);
  return false;
}

/* As in Slurm, an unknown id selects nothing. That includes ID.N, the Nth call of srun. */
static bool
select_ids (Query *query, char *list)
{
  const InfQueueTotals *totals = inf_workflow_queue_get_totals ();

  query->is_selected = query->is_selected ?: inf_step_need (calloc (totals->n_steps + 1, 1));
  for (char *item = strtok (list, ", "); item; item = strtok (NULL, ", "))
    {
      unsigned id = totals->first_id, n_steps = inf_workflow_queue_find (item, &id);
      char end = item[strspn (item, "0123456789_")];

      if (end && (end != '.' || query->command == SCANCEL))
        return refuse (query, "", item);
      memset (query->is_selected + (id - totals->first_id), true, n_steps);
    }
  return true;
}

/* A misspelled state would match nothing, and end a loop that waits for steps. */
static bool
parse_states (Query *query, char *list)
{
  static const char known[] = "ALL,PD,R,CD,CA,F,TO,S,CG,CF,NF,OOM,PR,RS,SI,SO,ST,RD,RF,RH,RQ,SE,"
                              "PENDING,RUNNING,COMPLETED,CANCELLED,FAILED,TIMEOUT,SUSPENDED,"
                              "COMPLETING,CONFIGURING,NODE_FAIL,OUT_OF_MEMORY,PREEMPTED,REQUEUED";

  query->states = list;
  for (char *at = list; *at; at++)
    *at = (char)toupper (*at);
  for (; *list; list += strcspn (list, ","), list += *list == ',')
    if (!inf_step_is_listed (known, list, strcspn (list, ",")))
      return refuse (query, "", query->states);
  return true;
}

static bool
parse_options (Query *query, char **argv)
{
  const char *letters = commands[query->command].letters;
  int argc = inf_step_count_strings (argv);

  optind = 0;
  for (int option; (option = getopt_long (argc, argv, letters, long_options, NULL)) != -1;)
    {
      if (option == '?' || option == ':')
        return optopt > 0 && optopt < 256 ? refuse (query, "-", (char[]){ (char)optopt, 0 })
                                          : refuse (query, "", argv[optind - 1]);
      option = option > 255 ? option - 256
                            : commands[query->command].meanings[strchr (letters, option) - letters];
      query->omits_header |= option == 'h';
      query->has_user |= option == 'u';
      if (option == 'o')
        query->format = optarg;
      else if (option == 'n')
        query->names = optarg;
      else if (option == 't' && !parse_states (query, optarg))
        return false;
      else if (option == 'A' && query->command == SCANCEL)
        return refuse (query, "", argv[optind - 1]);
      else if (option == 'p' || option == 'P')
        query->parsable = (char)option;
      else if (option == 'j' && !select_ids (query, optarg))
        return false;
    }
  /* Snakemake passes "| tail -1" to sacct as arguments. */
  for (; optind < argc && strcmp (argv[optind], "|") != 0; optind++)
    if (!select_ids (query, argv[optind]))
      return false;
  return query->command != SCANCEL || query->is_selected || query->names || query->states
         || query->has_user || !fprintf (query->out, "no step was given");
}

/* @format: such as "JobID,State%20" for sacct, and "%.18i %t" for the others */
static bool
parse_format (Query *query, char *format)
{
  bool has_names = query->command == SACCT;

  query->prefix = has_names ? "" : strsep (&format, "%");
  for (Column *column = query->columns; format; column++)
    {
      char *item = strsep (&format, has_names ? "," : "%"), *rest = item;
      const Field *field = query->command == SINFO ? partition_fields : step_fields;
      long width;

      if (has_names)
        {
          strsep (&rest, "%");
          width = query->parsable ? 0 : rest ? atoi (rest) : strcasestr (item, "JobID") ? -18 : 10;
        }
      else
        width = (int)strtol (item + (*item == '.'), &rest, 10) * (*item == '.' ? 1L : -1L);
      while (
          field->letter
          && (has_names ? !field->name || strcasecmp (field->name, item) : field->letter != *rest))
        field++;
      if (!field->letter || labs (width) > MAX_WIDTH || column == query->columns + MAX_COLUMNS)
        return refuse (query, has_names ? "" : "%", item);
      *column = (Column){ field, (int)width,
                          !has_names                         ? rest + 1
                          : !query->parsable                 ? " "
                          : format || query->parsable == 'p' ? "|"
                                                             : "" };
    }
  return true;
}

/* Without a @step, prints the titles or the partition. Ids are never shortened. */
static void
print_row (const Query *query, const InfQueuedStep *step, bool is_header)
{
  fputs (query->prefix, query->out);
  for (const Column *column = query->columns; column->field; column++)
    {
      const Field *field = column->field;
      const char *text = step                      ? inf_workflow_query_format (step, field->letter)
                         : !is_header              ? format_partition (field->letter)
                         : query->command == SACCT ? field->name
                                                   : field->title;

      fprintf (query->out, "%*.*s%s", column->width,
               column->width && !strchr ("iA", field->letter) ? abs (column->width) : -1, text,
               column->suffix);
    }
  fputc ('\n', query->out);
  if (!is_header || query->command != SACCT || query->parsable)
    return;
  for (const Column *column = query->columns; column->field; column++)
    for (int n = abs (column->width); n >= 0; n--)
      fputc (n > 0 ? '-' : ' ', query->out);
  fputc ('\n', query->out);
}

static bool
allows (const char *list, const char *item)
{
  return !list || strcmp (list, item) == 0 || inf_step_is_listed (list, item, strlen (item));
}

static void
execute (const Query *query)
{
  const InfQueueTotals *totals = inf_workflow_queue_get_totals ();

  if (query->command != SCANCEL && !query->omits_header)
    print_row (query, NULL, true);
  if (query->command == SINFO)
    print_row (query, NULL, false);
  for (unsigned i = 0; query->command != SINFO && i < totals->n_steps; i++)
    {
      InfQueuedStep *step = inf_workflow_queue_get (totals->first_id + i);

      if ((query->is_selected && !query->is_selected[i])
          || !allows (query->names, step->submission->options.name)
          || !(allows (query->states, "ALL")
               || allows (query->states, inf_workflow_query_format (step, 't'))
               || allows (query->states, inf_workflow_query_format (step, 'T'))))
        continue;
      if (query->command == SCANCEL)
        inf_workflow_cancel (step);
      else
        print_row (query, step, false);
    }
}

/* @frame: the command's name and arguments. If this returns false, @out has only the reason. */
bool
inf_workflow_query_run (const InfStepFrame *frame, FILE *out)
{
  Query query = { .out = out };

  while (strcmp (commands[query.command].name, frame->data) != 0)
    if (++query.command == N_COMMANDS)
      return false;
  char **argv = inf_step_frame_split (frame);
  query.states = query.command == SQUEUE ? "PD,R" : NULL;
  bool is_valid = parse_options (&query, argv);
  char *format = inf_step_need (strdup (query.format ?: commands[query.command].format));
  if ((is_valid = is_valid && parse_format (&query, format)))
    execute (&query);
  free (query.is_selected);
  free (format);
  free (argv);
  return is_valid;
}
