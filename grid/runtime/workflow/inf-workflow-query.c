#include "grid/runtime/workflow/inf-workflow-query.h"

#include "grid/runtime/slurm/inf-step-request.h"
#include "grid/runtime/step/inf-step-clock.h"
#include "grid/runtime/step/inf-step-error.h"
#include "grid/runtime/step/inf-step-text.h"

#include <assert.h>
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* squeue, sacct, sinfo and scancel, which run in the queue process. */

#define MAX_COLUMNS 64
#define MAX_WIDTH 1024
#define MAX_OPTIONS 16
#define SACCT_WIDTH 10
#define SACCT_ID_WIDTH 18
#define PARTITION "infinity"

typedef enum
{
  SQUEUE,
  SACCT,
  SINFO,
  SCANCEL,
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
/* clang-format on */

static const struct
{
  const char *name;
  const Option *options;
  const char *default_format;
} commands[N_COMMANDS] = {
  [SQUEUE] = { "squeue", squeue_options, "%.18i %.9P %.8j %.8u %.2t %.10M %.6D %R" },
  [SACCT] = { "sacct", sacct_options, "JobID%-18,JobName,Partition,State,ExitCode" },
  [SINFO] = { "sinfo", sinfo_options, "%9P %.5a %.10l %.6D %N" },
  [SCANCEL] = { "scancel", scancel_options, "" },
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
  FIELD_NAME,
  FIELD_STATE,
  FIELD_STATE_CODE,
  FIELD_USER,
  FIELD_NODES,
  FIELD_NODES_OR_REASON,
  FIELD_N_NODES,
  FIELD_ELAPSED,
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
  const char *constant;
} Field;

static const Field step_fields[] = {
  { FIELD_ID, 'i', "JOBID", "JobID" },
  { FIELD_RAW_ID, 'A', "JOBID", "JobIDRaw" },
  { FIELD_NAME, 'j', "NAME", "JobName" },
  { FIELD_STATE, 'T', "STATE", "State" },
  { FIELD_STATE_CODE, 't', "ST" },
  { FIELD_CONSTANT, 'P', "PARTITION", "Partition", .constant = PARTITION },
  { FIELD_USER, 'u', "USER", "User" },
  { FIELD_CONSTANT, 'a', "ACCOUNT", "Account", .constant = "" },
  { FIELD_NODES, 'N', "NODELIST", "NodeList" },
  { FIELD_NODES_OR_REASON, 'R', "NODELIST(REASON)" },
  { FIELD_CONSTANT, 'r', "REASON", "Reason", .constant = "None" },
  { FIELD_N_NODES, 'D', "NODES", "NNodes" },
  { FIELD_ELAPSED, 'M', "TIME", "Elapsed" },
  { FIELD_EXIT_CODE, .name = "ExitCode" },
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

  /* A step must pass each of these three filters that is not NULL. */
  bool *is_selected; /* by position in the queue */
  const char *names;
  const char *states;
  bool has_user;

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

static const char *
format_elapsed (const InfQueuedStep *step)
{
  time_t end_s = step->state == INF_QUEUED_RUNNING ? inf_step_now_us () / 1000000 : step->end_s;
  unsigned seconds = step->start_s != 0 && end_s != 0 ? (unsigned)(end_s - step->start_s) : 0;

  snprintf (formatted, sizeof formatted, "%02u:%02u:%02u", seconds / 3600, seconds / 60 % 60,
            seconds % 60);
  return formatted;
}

static const char *
get_variable (const char *name)
{
  const char *value = getenv (name);

  return value ? value : "";
}

/* @step: NULL for the fields of the partition */
static const char *
format_field (const Field *field, const InfQueuedStep *step)
{
  switch (field->kind)
    {
    case FIELD_ID:
      return inf_workflow_query_format_id (step);
    case FIELD_RAW_ID:
      return format_number (step->job_id);
    case FIELD_NAME:
      return step->submission->options.name;
    case FIELD_STATE:
      return state_names[step->state].name;
    case FIELD_STATE_CODE:
      return state_names[step->state].code;
    case FIELD_USER:
      return get_variable ("SLURM_JOB_USER");
    case FIELD_NODES:
      return step->nodes ? step->nodes : "";
    case FIELD_NODES_OR_REASON:
      return step->nodes ? step->nodes : "(None)";
    case FIELD_N_NODES:
      if (step->nodes)
        return format_number (inf_step_count_items (step->nodes));
      return format_number (step->submission->options.min_nodes);
    case FIELD_ELAPSED:
      return format_elapsed (step);
    case FIELD_EXIT_CODE:
      snprintf (formatted, sizeof formatted, "%d:0", step->status);
      return formatted;
    case FIELD_ALL_NODES:
      return get_variable ("SLURM_JOB_NODELIST");
    case FIELD_N_ALL_NODES:
      return get_variable ("SLURM_JOB_NUM_NODES");
    case FIELD_CONSTANT:
    case FIELD_END:
    default:
      assert (field->constant);
      return field->constant;
    }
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
  unsigned n_steps = inf_workflow_queue_find (id_text, &first_id);
  for (unsigned i = 0; i < n_steps; i++)
    query->is_selected[first_id - inf_workflow_queue_get_totals ()->first_id + i] = true;
  return true;
}

static bool
select_ids (Query *query, char *list)
{
  unsigned n_steps = inf_workflow_queue_get_totals ()->n_steps;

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
  if (field->kind == FIELD_ID || field->kind == FIELD_RAW_ID)
    return add_column (query, field, -SACCT_ID_WIDTH, " ");
  return add_column (query, field, SACCT_WIDTH, " ");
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
print_cell (const Query *query, const Column *column, const char *text)
{
  /* Tools pass ids to other commands, so those are never shortened. */
  bool is_id = column->field->kind == FIELD_ID || column->field->kind == FIELD_RAW_ID;
  int max_length = column->width == 0 || is_id ? -1 : abs (column->width);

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

      print_cell (query, &query->columns[i], query->command == SACCT ? field->name : field->title);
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
    print_cell (query, &query->columns[i], format_field (query->columns[i].field, step));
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
  InfQueuedStep *step = inf_workflow_queue_get (id);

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
        cancel (step);
    }
  return true;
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
  for (unsigned i = 0; i < inf_workflow_queue_get_totals ()->n_steps; i++)
    {
      const InfQueuedStep *step = get_matching_step (query, i);

      if (step)
        print_row (query, step);
    }
}

static bool
print_table (Query *query)
{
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

/* @frame: the command's name and arguments. If this returns false, @out has only the reason. */
bool
inf_workflow_query_run (const InfStepFrame *frame, InfStepCancelFunc cancel, FILE *out)
{
  Query query = { .command = find_command (frame->data), .out = out };

  if (query.command == N_COMMANDS)
    return false;
  query.format = commands[query.command].default_format;
  if (query.command == SQUEUE)
    query.states = "PD,R";

  char **argv = inf_step_frame_split (frame);
  bool is_done = read_arguments (&query, argv + 1);
  if (is_done && query.command == SCANCEL)
    is_done = cancel_steps (&query, cancel);
  else if (is_done)
    is_done = print_table (&query);
  free (query.is_selected);
  free (argv);
  return is_done;
}
