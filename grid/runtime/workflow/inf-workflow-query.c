#include "grid/runtime/workflow/inf-workflow-query.h"

#include "grid/runtime/slurm/inf-script-info.h"
#include "grid/runtime/slurm/inf-script-timer.h"
#include "grid/runtime/slurm/inf-step-request.h"
#include "grid/runtime/step/inf-step-clock.h"
#include "grid/runtime/step/inf-step-error.h"
#include "grid/runtime/step/inf-step-hosts.h"
#include "grid/runtime/step/inf-step-text.h"

#include <assert.h>
#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

/* squeue, sacct, sinfo, scancel and `scontrol requeue`, which run in the queue process. Outside a
 * workflow, squeue runs by itself, and lists only its own job. */

#define MAX_COLUMNS 64
#define MAX_WIDTH 1024
#define MAX_OPTIONS 16
#define PARTITION "infinity"

typedef enum
{
  SQUEUE,
  SACCT,
  SINFO,
  SCANCEL,
  REQUEUE,
  N_COMMANDS
} Command;

/* What an option does. All steps have the same user, partition, account and cluster, so the options
 * that select those are ignored. */
typedef enum
{
  IGNORE,
  OMIT_HEADER,
  SET_FORMAT,
  END_FIELDS_WITH_BARS,
  SEPARATE_FIELDS_WITH_BARS,
  SELECT_IDS,
  SELECT_NAMES,
  SELECT_STATES,
  SELECT_USER,
} Action;

typedef struct
{
  InfSlurmSpelling spelling;
  Action action;
} Option;

/* clang-format off */
static const Option squeue_options[] = {
  { { "noheader", 'h', INF_SLURM_FLAG },          OMIT_HEADER },
  { { "format", 'o', INF_SLURM_VALUE },           SET_FORMAT },
  { { "jobs", 'j', INF_SLURM_VALUE },             SELECT_IDS },
  { { "name", 'n', INF_SLURM_VALUE },             SELECT_NAMES },
  { { "states", 't', INF_SLURM_VALUE },           SELECT_STATES },
  { { "user", 'u', INF_SLURM_VALUE },             IGNORE },
  { { "me", 0, INF_SLURM_FLAG },                  IGNORE },
  { { "partition", 'p', INF_SLURM_VALUE },        IGNORE },
  { { "account", 'A', INF_SLURM_VALUE },          IGNORE },
  { { "clusters", 'M', INF_SLURM_VALUE },         IGNORE },
  { { "array", 'r', INF_SLURM_FLAG },             IGNORE },
  { { "all", 'a', INF_SLURM_FLAG },               IGNORE },
  { { NULL } },
};

static const Option sacct_options[] = {
  { { "noheader", 'n', INF_SLURM_FLAG },          OMIT_HEADER },
  { { "format", 'o', INF_SLURM_VALUE },           SET_FORMAT },
  { { "parsable", 'p', INF_SLURM_FLAG },          END_FIELDS_WITH_BARS },
  { { "parsable2", 'P', INF_SLURM_FLAG },         SEPARATE_FIELDS_WITH_BARS },
  { { "jobs", 'j', INF_SLURM_VALUE },             SELECT_IDS },
  { { "name", 0, INF_SLURM_VALUE },               SELECT_NAMES },
  { { "state", 's', INF_SLURM_VALUE, "states" },  SELECT_STATES },
  { { "user", 'u', INF_SLURM_VALUE },             IGNORE },
  { { "allusers", 'a', INF_SLURM_FLAG, "all" },   IGNORE },
  { { "partition", 0, INF_SLURM_VALUE },          IGNORE },
  { { "accounts", 0, INF_SLURM_VALUE },           IGNORE },
  { { "clusters", 'M', INF_SLURM_VALUE },         IGNORE },
  { { "starttime", 'S', INF_SLURM_VALUE },        IGNORE },
  { { "endtime", 'E', INF_SLURM_VALUE },          IGNORE },
  { { "allocations", 'X', INF_SLURM_FLAG },       IGNORE },
  { { "array", 0, INF_SLURM_FLAG },               IGNORE },
  { { NULL } },
};

static const Option sinfo_options[] = {
  { { "noheader", 'h', INF_SLURM_FLAG },          OMIT_HEADER },
  { { "format", 'o', INF_SLURM_VALUE },           SET_FORMAT },
  { { "partition", 'p', INF_SLURM_VALUE },        IGNORE },
  { { "clusters", 'M', INF_SLURM_VALUE },         IGNORE },
  { { "all", 'a', INF_SLURM_FLAG },               IGNORE },
  { { NULL } },
};

/* Ignoring a partition or an account here would cancel more than the caller meant. */
static const Option scancel_options[] = {
  { { "name", 'n', INF_SLURM_VALUE, "jobname" },  SELECT_NAMES },
  { { "state", 't', INF_SLURM_VALUE, "states" },  SELECT_STATES },
  { { "user", 'u', INF_SLURM_VALUE },             SELECT_USER },
  { { "me", 0, INF_SLURM_FLAG },                  SELECT_USER },
  { { "clusters", 'M', INF_SLURM_VALUE },         IGNORE },
  { { "quiet", 'Q', INF_SLURM_FLAG },             IGNORE },
  { { NULL } },
};

static const Option no_options[] = { { { NULL } } };
/* clang-format on */

static const struct
{
  const char *name;
  const Option *options;
  const char *default_format;
} commands[N_COMMANDS] = {
  [SQUEUE] = { "squeue", squeue_options, "%.18i %.9P %.8j %.8u %.2t %.10M %.6D %R" },
  [SACCT] = { "sacct", sacct_options, "JobID,JobName,Partition,Account,AllocCPUS,State,ExitCode" },
  [SINFO] = { "sinfo", sinfo_options, "%9P %.5a %.10l %.6D %N" },
  [SCANCEL] = { "scancel", scancel_options, "" },
  [REQUEUE] = { "requeue", no_options, "" },
};

static const struct
{
  const char *name;
  const char *code;
} state_names[] = {
  [INF_QUEUED_PENDING] = { "PENDING", "PD" },     [INF_QUEUED_RUNNING] = { "RUNNING", "R" },
  [INF_QUEUED_COMPLETED] = { "COMPLETED", "CD" }, [INF_QUEUED_CANCELLED] = { "CANCELLED", "CA" },
  [INF_QUEUED_FAILED] = { "FAILED", "F" },        [INF_QUEUED_TIMEOUT] = { "TIMEOUT", "TO" },
};

typedef enum
{
  FIELD_END, /* of a list */
  FIELD_ID,
  FIELD_RAW_ID,
  FIELD_ARRAY_ID,
  FIELD_INDEX,
  FIELD_NAME,
  FIELD_STATE,
  FIELD_STATE_CODE,
  FIELD_USER,
  FIELD_NODES,
  FIELD_NODES_OR_REASON,
  FIELD_REASON,
  FIELD_N_NODES,
  FIELD_N_CPUS,
  FIELD_ELAPSED,
  FIELD_LIMIT,
  FIELD_LEFT,
  FIELD_EXIT_CODE,
  FIELD_ALL_NODES,
  FIELD_N_ALL_NODES,
  FIELD_CONSTANT,
} FieldKind;

typedef struct
{
  FieldKind kind;
  char letter;       /* in a format of squeue or sinfo; 0 if only sacct has the field */
  const char *title; /* in their header */
  const char *name;  /* in sacct; NULL if that lacks the field */
  int width;         /* sacct's default, as in #Column */
  const char *constant;
} Field;

static const Field step_fields[] = {
  { FIELD_ID, 'i', "JOBID", "JobID", -12 },
  { FIELD_RAW_ID, 'A', "JOBID", "JobIDRaw", -12 },
  { FIELD_ARRAY_ID, 'F', "ARRAY_JOB_ID" },
  { FIELD_INDEX, 'K', "ARRAY_TASK_ID" },
  { FIELD_NAME, 'j', "NAME", "JobName", 10 },
  { FIELD_STATE, 'T', "STATE", "State", 10 },
  { FIELD_STATE_CODE, 't', "ST" },
  { FIELD_CONSTANT, 'P', "PARTITION", "Partition", 10, .constant = PARTITION },
  { FIELD_USER, 'u', "USER", "User", 9 },
  { FIELD_CONSTANT, 'a', "ACCOUNT", "Account", 10, .constant = "" },
  { FIELD_NODES, 'N', "NODELIST", "NodeList", 15 },
  { FIELD_NODES_OR_REASON, 'R', "NODELIST(REASON)" },
  { FIELD_REASON, 'r', "REASON" },
  { FIELD_CONSTANT, .name = "Reason", .width = 22, .constant = "None" },
  { FIELD_N_NODES, 'D', "NODES", "NNodes", 8 },
  { FIELD_N_CPUS, 'C', "CPUS", "AllocCPUS", 10 },
  { FIELD_ELAPSED, 'M', "TIME", "Elapsed", 10 },
  { FIELD_LIMIT, 'l', "TIME_LIMIT", "Timelimit", 10 },
  { FIELD_LEFT, 'L', "TIME_LEFT" },
  { FIELD_EXIT_CODE, .name = "ExitCode", .width = 8 },
  { FIELD_END },
};

static const Field partition_fields[] = {
  { FIELD_CONSTANT, 'P', "PARTITION", .constant = PARTITION "*" },
  { FIELD_CONSTANT, 'R', "PARTITION", .constant = PARTITION },
  { FIELD_CONSTANT, 'a', "AVAIL", .constant = "up" },
  { FIELD_CONSTANT, 'l', "TIMELIMIT", .constant = "infinite" },
  { FIELD_N_ALL_NODES, 'D', "NODES" },
  { FIELD_ALL_NODES, 'N', "NODELIST" },
  { FIELD_END },
};

typedef struct
{
  const Field *field;
  int width;          /* negative to align left; 0 for any length */
  const char *suffix; /* the text between this field and the next */
} Column;

typedef struct
{
  Command command;
  FILE *out;
  InfQueuedStep *own_job; /* outside a workflow, this replaces the queue's steps */
  long long left_us;      /* until the job's time limit, or INF_SCRIPT_NEVER */

  /* A step must pass each of these three filters that is not NULL. */
  bool *is_selected; /* by position in the queue */
  const char *names;
  const char *states;
  bool has_user;
  unsigned n_ids; /* that the arguments name */
  unsigned n_unknown_ids;

  const char *format;
  bool omits_header;
  bool has_bars; /* sacct's fields are separated by "|", and not padded */
  bool has_final_bar;
  const char *prefix; /* the text before the first field */
  Column columns[MAX_COLUMNS];
  unsigned n_columns;
} Query;

/* The functions that format a value return this buffer, or a longer-lived string. */
static char formatted[64];

static const char *
format_number (unsigned number)
{
  snprintf (formatted, sizeof formatted, "%u", number);
  return formatted;
}

/* Returns: (transfer none): ID or ID_INDEX, valid until the next call of this file */
const char *
inf_workflow_query_format_id (const InfQueuedStep *step)
{
  if (!step->submission->options.array)
    return format_number (step->id);
  snprintf (formatted, sizeof formatted, "%u_%u", step->submission->id, step->index);
  return formatted;
}

static long long
get_elapsed_s (const Query *query, const InfQueuedStep *step)
{
  time_t end_s = step->state == INF_QUEUED_RUNNING ? inf_step_now_us () / 1000000 : step->end_s;

  if (query->own_job)
    return inf_script_info_get_elapsed_s ();
  return step->start_s != 0 && end_s != 0 ? end_s - step->start_s : 0;
}

static const char *
format_duration (const Query *query, long long seconds)
{
  if (seconds == INF_SCRIPT_NEVER)
    return "UNLIMITED";
  return inf_script_info_format_duration (MAX (seconds, 0), query->command == SACCT);
}

static long long
get_limit_s (const InfQueuedStep *step)
{
  uint64_t limit_s = step->submission->options.limit_s;

  return limit_s > 0 ? (long long)limit_s : INF_SCRIPT_NEVER;
}

/* A running step also ends with its job. */
static long long
get_left_s (const Query *query, const InfQueuedStep *step)
{
  long long left_s = get_limit_s (step);

  if (left_s != INF_SCRIPT_NEVER)
    left_s -= get_elapsed_s (query, step);
  if (step->state != INF_QUEUED_RUNNING || query->left_us == INF_SCRIPT_NEVER)
    return left_s;
  return MIN (left_s, query->left_us / 1000000);
}

static const char *
format_nodes_or_reason (const InfQueuedStep *step)
{
  if (step->nodes && !inf_queued_state_is_failure (step->state))
    return step->nodes;
  snprintf (formatted, sizeof formatted, "(%s)", inf_queued_step_get_reason (step));
  return formatted;
}

static unsigned
count_cpus (const Query *query, const InfQueuedStep *step)
{
  const InfSlurmOptions *options = &step->submission->options;

  /* sacct counts the CPUs that a step has got, and squeue also those that it waits for. */
  if (query->command == SACCT && step->start_s == 0)
    return 0;
  return step->n_slots > 0 ? step->n_slots : options->n_ranks * options->cpus_per_rank;
}

/* @step: NULL for the fields of the partition */
static const char *
format_field (const Query *query, const Field *field, const InfQueuedStep *step)
{
  switch (field->kind)
    {
    case FIELD_ID:
      return inf_workflow_query_format_id (step);
    case FIELD_RAW_ID:
      return format_number (step->job_id);
    case FIELD_ARRAY_ID:
      return format_number (step->submission->id);
    case FIELD_INDEX:
      return step->submission->options.array ? format_number (step->index) : "N/A";
    case FIELD_NAME:
      return step->submission->options.name;
    case FIELD_STATE:
      return state_names[step->state].name;
    case FIELD_STATE_CODE:
      return state_names[step->state].code;
    case FIELD_USER:
      return inf_script_info_get_text ("SLURM_JOB_USER");
    case FIELD_NODES:
      if (step->start_s == 0 && query->command == SACCT)
        return "None assigned";
      return step->nodes ? step->nodes : "";
    case FIELD_NODES_OR_REASON:
      return format_nodes_or_reason (step);
    case FIELD_REASON:
      return inf_queued_step_get_reason (step);
    case FIELD_N_NODES:
      if (step->nodes)
        return format_number (inf_step_count_items (step->nodes));
      return format_number (step->submission->options.min_nodes);
    case FIELD_N_CPUS:
      return format_number (count_cpus (query, step));
    case FIELD_ELAPSED:
      return format_duration (query, get_elapsed_s (query, step));
    case FIELD_LIMIT:
      return format_duration (query, get_limit_s (step));
    case FIELD_LEFT:
      return format_duration (query, get_left_s (query, step));
    case FIELD_EXIT_CODE:
      snprintf (formatted, sizeof formatted, "%d:%d", step->signal != 0 ? 0 : step->status,
                step->signal);
      return formatted;
    case FIELD_ALL_NODES:
      return inf_script_info_get_text ("SLURM_JOB_NODELIST");
    case FIELD_N_ALL_NODES:
      return inf_script_info_get_text ("SLURM_JOB_NUM_NODES");
    case FIELD_CONSTANT:
    case FIELD_END:
    default:
      assert (field->constant);
      return field->constant;
    }
}

static unsigned
count_steps (const Query *query)
{
  return query->own_job ? 1 : inf_workflow_queue_get_totals ()->n_steps;
}

/* Writes the error for @prefix followed by @text. Returns false. */
static bool
refuse (const Query *query, const char *prefix, const char *text)
{
  fprintf (query->out, "'%s%s' is invalid, or not supported by Infinity", prefix, text);
  return false;
}

/* As in Slurm, an unknown id selects nothing. That includes ID.N, the Nth call of srun, but scancel
 * must not seem to have stopped one of those. */
static bool
select_id (Query *query, const char *id_text)
{
  char after_digits = id_text[strspn (id_text, "0123456789_")];
  bool names_srun_call = after_digits == '.';
  unsigned first_id;

  if (names_srun_call && query->command != SCANCEL)
    return true;
  if (after_digits != '\0')
    return refuse (query, "", id_text);
  query->n_ids++;
  if (query->own_job)
    {
      query->is_selected[0] |= inf_script_info_has_id (id_text);
      return true;
    }
  unsigned n_steps = inf_workflow_queue_find (id_text, &first_id);
  if (!inf_workflow_queue_get ((unsigned)strtoul (id_text, NULL, 10)))
    query->n_unknown_ids++;
  for (unsigned i = 0; i < n_steps; i++)
    query->is_selected[first_id - inf_workflow_queue_get_totals ()->first_id + i] = true;
  return true;
}

static bool
select_ids (Query *query, char *list)
{
  unsigned n_steps = count_steps (query);

  if (!query->is_selected)
    query->is_selected = inf_step_need (calloc (n_steps + 1, sizeof *query->is_selected));
  for (char *item = strtok (list, ", "); item; item = strtok (NULL, ", "))
    if (!select_id (query, item))
      return false;
  return true;
}

/* A misspelled state would match nothing, and end a loop that waits for steps. */
static bool
select_states (Query *query, char *list)
{
  static const char known[] = "ALL,PD,R,CD,CA,F,TO,S,CG,CF,NF,OOM,PR,RS,SI,SO,ST,RD,RF,RH,RQ,SE,"
                              "PENDING,RUNNING,COMPLETED,CANCELLED,FAILED,TIMEOUT,SUSPENDED,"
                              "COMPLETING,CONFIGURING,NODE_FAIL,OUT_OF_MEMORY,PREEMPTED,REQUEUED";
  const char *item = list;

  for (char *at = list; *at; at++)
    *at = (char)toupper ((unsigned char)*at);
  while (*item)
    {
      size_t length = strcspn (item, ",");

      if (!inf_step_is_listed (known, item, length))
        return refuse (query, "", list);
      item += length;
      if (*item == ',')
        item++;
    }
  query->states = list;
  return true;
}

static bool
apply_option (Query *query, Action action, char *value)
{
  switch (action)
    {
    case OMIT_HEADER:
      query->omits_header = true;
      return true;
    case SET_FORMAT:
      query->format = value;
      return true;
    case END_FIELDS_WITH_BARS:
    case SEPARATE_FIELDS_WITH_BARS:
      query->has_bars = true;
      query->has_final_bar = action == END_FIELDS_WITH_BARS;
      return true;
    case SELECT_IDS:
      return select_ids (query, value);
    case SELECT_NAMES:
      query->names = value;
      return true;
    case SELECT_STATES:
      return select_states (query, value);
    case SELECT_USER:
      query->has_user = true;
      return true;
    case IGNORE:
    default:
      return true;
    }
}

/* Applies the options up to the next word that is not one. */
static bool
read_options (Query *query, InfSlurmWords *words)
{
  InfSlurmWordResult result;

  while ((result = inf_slurm_words_read_option (words)) == INF_SLURM_WORD_OPTION)
    {
      const Option *option = (const Option *)words->option;

      if (!apply_option (query, option->action, (char *)words->value))
        return false;
    }
  if (result != INF_SLURM_WORD_END)
    return refuse (query, "", words->word);
  return true;
}

/* @args: options and lists of ids, in any order. They are changed */
static bool
read_arguments (Query *query, char **args)
{
  const Option *options = commands[query->command].options;
  const InfSlurmSpelling *known[MAX_OPTIONS + 1] = { NULL };
  InfSlurmWords words = { .known = known, .next = args };

  for (unsigned i = 0; options[i].spelling.name; i++)
    {
      assert (i < MAX_OPTIONS);
      known[i] = &options[i].spelling;
    }
  while (read_options (query, &words))
    {
      char *word = *words.next;

      /* Snakemake passes "| tail -1" to sacct as arguments. */
      if (!word || strcmp (word, "|") == 0)
        return true;
      if (strcmp (word, "--") != 0 && !select_ids (query, word))
        return false;
      words.next++;
    }
  return false;
}

static bool
add_column (Query *query, const Field *field, long width, const char *suffix)
{
  if (field->kind == FIELD_END || width < -MAX_WIDTH || width > MAX_WIDTH
      || query->n_columns == MAX_COLUMNS)
    return false;
  query->columns[query->n_columns]
      = (Column){ .field = field, .width = (int)width, .suffix = suffix };
  query->n_columns++;
  return true;
}

/* @item: NAME or NAME%WIDTH, from a format of sacct. It is cut after the name */
static bool
add_named_column (Query *query, char *item, bool is_last)
{
  char *width_text = item;
  const char *name = strsep (&width_text, "%");
  const Field *field = step_fields;

  while (field->kind != FIELD_END && !(field->name && strcasecmp (field->name, name) == 0))
    field++;
  if (query->has_bars)
    return add_column (query, field, 0, is_last && !query->has_final_bar ? "" : "|");
  if (width_text)
    return add_column (query, field, atoi (width_text), " ");
  return add_column (query, field, field->width, " ");
}

/* @item: [.][WIDTH]LETTER and any text, from a format of squeue or sinfo. The dot aligns right */
static bool
add_lettered_column (Query *query, const char *item)
{
  const Field *field = query->command == SINFO ? partition_fields : step_fields;
  bool aligns_right = *item == '.';
  char *letter;
  int width = (int)strtol (aligns_right ? item + 1 : item, &letter, 10);

  if (*letter == '\0')
    return false;
  while (field->kind != FIELD_END && field->letter != *letter)
    field++;
  return add_column (query, field, aligns_right ? width : -(long)width, letter + 1);
}

/* @format: such as "JobID,State%20". The columns point into it */
static bool
parse_named_format (Query *query, char *format)
{
  query->prefix = "";
  while (format)
    {
      char *item = strsep (&format, ",");

      if (!add_named_column (query, item, format == NULL))
        return refuse (query, "", item);
    }
  return true;
}

/* @format: such as "%.18i %t". The columns point into it */
static bool
parse_lettered_format (Query *query, char *format)
{
  query->prefix = strsep (&format, "%");
  while (format)
    {
      const char *item = strsep (&format, "%");

      if (!add_lettered_column (query, item))
        return refuse (query, "%", item);
    }
  return true;
}

static void
print_cell (const Query *query, const Column *column, const char *text, bool marks_cut)
{
  /* Tools pass ids to other commands, so those are never shortened. */
  bool is_id = column->field->kind == FIELD_ID || column->field->kind == FIELD_RAW_ID;
  int max_length = column->width == 0 || is_id ? -1 : abs (column->width);
  bool is_cut = max_length > 0 && strlen (text) > (size_t)max_length;

  if (is_cut && marks_cut)
    fprintf (query->out, "%.*s+%s", max_length - 1, text, column->suffix);
  else
    fprintf (query->out, "%*.*s%s", column->width, max_length, text, column->suffix);
}

static void
print_rule (const Query *query)
{
  for (unsigned i = 0; i < query->n_columns; i++)
    {
      for (int n = 0; n < abs (query->columns[i].width); n++)
        fputc ('-', query->out);
      fputc (' ', query->out);
    }
  fputc ('\n', query->out);
}

static void
print_header (const Query *query)
{
  fputs (query->prefix, query->out);
  for (unsigned i = 0; i < query->n_columns; i++)
    {
      const Field *field = query->columns[i].field;

      print_cell (query, &query->columns[i], query->command == SACCT ? field->name : field->title,
                  false);
    }
  fputc ('\n', query->out);
  if (query->command == SACCT && !query->has_bars)
    print_rule (query);
}

/* @step: NULL for the row of the partition */
static void
print_row (const Query *query, const InfQueuedStep *step)
{
  fputs (query->prefix, query->out);
  for (unsigned i = 0; i < query->n_columns; i++)
    print_cell (query, &query->columns[i], format_field (query, query->columns[i].field, step),
                query->command == SACCT);
  fputc ('\n', query->out);
}

/* An @item that contains commas can also be the whole @list. */
static bool
has_item (const char *list, const char *item)
{
  return strcmp (list, item) == 0 || inf_step_is_listed (list, item, strlen (item));
}

static bool
has_state (const char *list, InfQueuedState state)
{
  return has_item (list, "ALL") || has_item (list, state_names[state].code)
         || has_item (list, state_names[state].name);
}

/* Returns the step at @position in the queue, or NULL if the query's filters exclude it. */
static InfQueuedStep *
get_matching_step (const Query *query, unsigned position)
{
  unsigned id = inf_workflow_queue_get_totals ()->first_id + position;
  InfQueuedStep *step = query->own_job ? query->own_job : inf_workflow_queue_get (id);

  if (query->is_selected && !query->is_selected[position])
    return NULL;
  if (query->names && !has_item (query->names, step->submission->options.name))
    return NULL;
  if (query->states && !has_state (query->states, step->state))
    return NULL;
  return step;
}

static bool
cancel_steps (const Query *query, InfStepCancelFunc cancel)
{
  if (!query->is_selected && !query->names && !query->states && !query->has_user)
    {
      fputs ("no step was given", query->out);
      return false;
    }
  for (unsigned i = 0; i < inf_workflow_queue_get_totals ()->n_steps; i++)
    {
      InfQueuedStep *step = get_matching_step (query, i);

      if (step)
        cancel (step, false);
    }
  return true;
}

static bool
requeue_steps (const Query *query, InfStepCancelFunc cancel)
{
  bool is_found = false;

  for (unsigned i = 0; query->is_selected && i < count_steps (query); i++)
    {
      InfQueuedStep *step = get_matching_step (query, i);

      if (!step || step->state != INF_QUEUED_RUNNING)
        continue;
      cancel (step, true);
      is_found = true;
    }
  if (!is_found)
    fputs ("Infinity can requeue only a running step", query->out);
  return is_found;
}

static void
print_rows (const Query *query)
{
  if (!query->omits_header)
    print_header (query);
  if (query->command == SINFO)
    {
      print_row (query, NULL);
      return;
    }
  for (unsigned i = 0; i < count_steps (query); i++)
    {
      const InfQueuedStep *step = get_matching_step (query, i);

      if (step)
        print_row (query, step);
    }
}

static bool
print_table (Query *query)
{
  /* Slurm's squeue fails only for a single id. */
  if (query->command == SQUEUE && query->n_ids == 1 && query->n_unknown_ids == 1)
    {
      fputs ("Invalid job id specified", query->out);
      return false;
    }

  char *format = inf_step_need (strdup (query->format));
  bool is_valid = query->command == SACCT ? parse_named_format (query, format)
                                          : parse_lettered_format (query, format);

  if (is_valid)
    print_rows (query);
  free (format);
  return is_valid;
}

/* Returns N_COMMANDS for an unknown name. */
static Command
find_command (const char *name)
{
  Command command = 0;

  while (command < N_COMMANDS && strcmp (commands[command].name, name) != 0)
    command++;
  return command;
}

/* @args: without the command's name. They are changed */
static bool
run_query (Query *query, char **args, InfStepCancelFunc cancel)
{
  query->format = commands[query->command].default_format;
  if (query->command == SQUEUE)
    query->states = "PD,R";

  bool is_done = read_arguments (query, args);
  if (is_done && query->command == SCANCEL)
    is_done = cancel_steps (query, cancel);
  else if (is_done && query->command == REQUEUE)
    is_done = requeue_steps (query, cancel);
  else if (is_done)
    is_done = print_table (query);
  free (query->is_selected);
  return is_done;
}

/* @frame: the command's name and arguments. If this returns false, @out has only the reason. */
bool
inf_workflow_query_run (const InfStepFrame *frame, InfStepCancelFunc cancel, FILE *out)
{
  Query query = {
    .command = find_command (frame->data),
    .out = out,
    .left_us = inf_script_timer_get_left_us (),
  };

  if (query.command == N_COMMANDS)
    return false;
  char **argv = inf_step_frame_split (frame);
  bool is_done = run_query (&query, argv + 1, cancel);
  free (argv);
  return is_done;
}

/* Describes this job script as a running step. */
static InfQueuedStep *
describe_own_job (void)
{
  static InfStepHosts hosts;
  static InfSubmission submission;
  static InfQueuedStep step = { .state = INF_QUEUED_RUNNING, .submission = &submission };

  step.id = (unsigned)inf_script_info_get_number ("SLURM_JOB_ID");
  step.job_id = step.id;
  step.index = (unsigned)inf_script_info_get_number ("SLURM_ARRAY_TASK_ID");
  step.nodes = inf_script_info_get_text ("SLURM_JOB_NODELIST");
  inf_step_hosts_read (&hosts);
  for (unsigned i = 0; i < hosts.n; i++)
    step.n_slots += hosts.items[i].n_cpus;
  submission.id = (unsigned)inf_script_info_get_number ("SLURM_ARRAY_JOB_ID") ?: step.id;
  submission.options.array = getenv ("SLURM_ARRAY_TASK_ID");
  submission.options.name = inf_script_info_get_text ("SLURM_JOB_NAME");
  submission.options.limit_s = inf_script_info_get_number (INF_STEP_REQUESTED_LIMIT_VARIABLE);
  return &step;
}

/* Runs the squeue of a job that is not a workflow. A script may end with such a report, so an
 * unsupported option only gets a notice. @args: without argv[0] */
void
inf_workflow_query_list_own_job (char **args)
{
  long long end_s = inf_script_info_get_number ("SLURM_JOB_END_TIME");
  char *text;
  size_t size_bytes;
  Query query = {
    .command = SQUEUE,
    .out = inf_step_need (open_memstream (&text, &size_bytes)),
    .own_job = describe_own_job (),
    .left_us = end_s > 0 ? (end_s - time (NULL)) * 1000000 : INF_SCRIPT_NEVER,
  };

  bool is_done = run_query (&query, args, NULL);
  fclose (query.out);
  errno = 0;
  if (is_done)
    fputs (text, stdout);
  else
    inf_step_fail ("%s", text);
  free (text);
}
