#include "common/inf-slurm-table.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define MAX_COLUMNS 64
#define MAX_WIDTH 1024
#define SECONDS_PER_DAY 86400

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

static const Field job_fields[] = {
  { FIELD_ID, 'i', "JOBID", "JobID", -12 },
  { FIELD_RAW_ID, 'A', "JOBID", "JobIDRaw", -12 },
  { FIELD_ARRAY_ID, 'F', "ARRAY_JOB_ID" },
  { FIELD_INDEX, 'K', "ARRAY_TASK_ID" },
  { FIELD_NAME, 'j', "NAME", "JobName", 10 },
  { FIELD_STATE, 'T', "STATE", "State", 10 },
  { FIELD_STATE_CODE, 't', "ST" },
  { FIELD_CONSTANT, 'P', "PARTITION", "Partition", 10, .constant = INF_SLURM_PARTITION },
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
  { FIELD_CONSTANT, 'P', "PARTITION", .constant = INF_SLURM_PARTITION "*" },
  { FIELD_CONSTANT, 'R', "PARTITION", .constant = INF_SLURM_PARTITION },
  { FIELD_CONSTANT, 'a', "AVAIL", .constant = "up" },
  { FIELD_CONSTANT, 'l', "TIMELIMIT", .constant = "infinite" },
  { FIELD_N_NODES, 'D', "NODES" },
  { FIELD_NODES, 'N', "NODELIST" },
  { FIELD_END },
};

typedef struct
{
  const Field *field;
  int width;          /* negative to align left; 0 for any length */
  const char *suffix; /* the text between this field and the next */
} Column;

struct _InfSlurmTable
{
  InfSlurmQuery *query;
  FILE *out;
  const char *prefix; /* the text before the first field */
  Column columns[MAX_COLUMNS];
  unsigned n_columns;
  char format[]; /* a copy of the query's, cut into the prefix and the suffixes */
};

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
inf_slurm_format_id (const InfSlurmRow *row)
{
  if (!row->is_task)
    return format_number (row->id);
  snprintf (formatted, sizeof formatted, "%u_%u", row->id, row->index);
  return formatted;
}

/* @has_hours: whether to write "00:05:00" like sacct and scontrol, and not "5:00" like squeue */
static const char *
format_duration (long long duration_s, bool has_hours)
{
  long long days = MAX (duration_s, 0) / SECONDS_PER_DAY;
  int rest_s = (int)(MAX (duration_s, 0) % SECONDS_PER_DAY);
  int hours = rest_s / 3600;
  int minutes = rest_s / 60 % 60;
  int seconds = rest_s % 60;

  if (duration_s == INF_SLURM_UNLIMITED)
    return "UNLIMITED";
  if (days > 0)
    snprintf (formatted, sizeof formatted, "%lld-%02d:%02d:%02d", days, hours, minutes, seconds);
  else if (has_hours || hours > 0)
    snprintf (formatted, sizeof formatted, "%0*d:%02d:%02d", has_hours ? 2 : 1, hours, minutes,
              seconds);
  else
    snprintf (formatted, sizeof formatted, "%d:%02d", minutes, seconds);
  return formatted;
}

static const char *
format_nodes_or_reason (const InfSlurmRow *row)
{
  if (row->nodes && row->state != INF_SLURM_FAILED && row->state != INF_SLURM_TIMEOUT)
    return row->nodes;
  snprintf (formatted, sizeof formatted, "(%s)", row->reason);
  return formatted;
}

static const char *
format_exit_code (const InfSlurmRow *row)
{
  snprintf (formatted, sizeof formatted, "%d:%d", row->signal != 0 ? 0 : row->status, row->signal);
  return formatted;
}

static const char *
format_field (const Field *field, const InfSlurmRow *row, bool is_sacct)
{
  /* sacct shows what a job has got, and squeue also what it waits for. */
  bool has_nothing = is_sacct && !row->has_started;

  switch (field->kind)
    {
    case FIELD_ID:
      return inf_slurm_format_id (row);
    case FIELD_RAW_ID:
      return format_number (row->job_id);
    case FIELD_ARRAY_ID:
      return format_number (row->id);
    case FIELD_INDEX:
      return row->is_task ? format_number (row->index) : "N/A";
    case FIELD_NAME:
      return row->name;
    case FIELD_STATE:
      return inf_slurm_state_get_name (row->state);
    case FIELD_STATE_CODE:
      return inf_slurm_state_get_code (row->state);
    case FIELD_USER:
      return row->user;
    case FIELD_NODES:
      if (has_nothing)
        return "None assigned";
      return row->nodes ? row->nodes : "";
    case FIELD_NODES_OR_REASON:
      return format_nodes_or_reason (row);
    case FIELD_REASON:
      return row->reason;
    case FIELD_N_NODES:
      return format_number (row->n_nodes);
    case FIELD_N_CPUS:
      return format_number (has_nothing ? 0 : row->n_cpus);
    case FIELD_ELAPSED:
      return format_duration (row->elapsed_s, is_sacct);
    case FIELD_LIMIT:
      return format_duration (row->limit_s, is_sacct);
    case FIELD_LEFT:
      return format_duration (row->left_s, is_sacct);
    case FIELD_EXIT_CODE:
      return format_exit_code (row);
    case FIELD_CONSTANT:
    case FIELD_END:
    default:
      assert (field->constant);
      return field->constant;
    }
}

static bool
add_column (InfSlurmTable *table, const Field *field, long width, const char *suffix)
{
  if (field->kind == FIELD_END || width < -MAX_WIDTH || width > MAX_WIDTH
      || table->n_columns == MAX_COLUMNS)
    return false;
  table->columns[table->n_columns]
      = (Column){ .field = field, .width = (int)width, .suffix = suffix };
  table->n_columns++;
  return true;
}

/* @item: NAME or NAME%WIDTH, from a format of sacct. It is cut after the name */
static bool
add_named_column (InfSlurmTable *table, char *item, bool is_last)
{
  char *width_text = item;
  const char *name = strsep (&width_text, "%");
  const Field *field = job_fields;

  while (field->kind != FIELD_END && !(field->name && strcasecmp (field->name, name) == 0))
    field++;
  if (table->query->has_bars)
    return add_column (table, field, 0, is_last && !table->query->has_final_bar ? "" : "|");
  if (width_text)
    return add_column (table, field, strtol (width_text, nullptr, 10), " ");
  return add_column (table, field, field->width, " ");
}

/* @item: [.][WIDTH]LETTER and any text, from a format of squeue or sinfo. The dot aligns right */
static bool
add_lettered_column (InfSlurmTable *table, const char *item)
{
  const Field *field = table->query->command == INF_SLURM_SINFO ? partition_fields : job_fields;
  bool aligns_right = *item == '.';
  char *letter;
  long width = strtol (aligns_right ? item + 1 : item, &letter, 10);

  if (*letter == '\0' || width < -MAX_WIDTH)
    return false;
  while (field->kind != FIELD_END && field->letter != *letter)
    field++;
  return add_column (table, field, aligns_right ? width : -width, letter + 1);
}

/* @format: such as "JobID,State%20". The columns point into it */
static bool
parse_named_format (InfSlurmTable *table, char *format)
{
  table->prefix = "";
  while (format)
    {
      char *item = strsep (&format, ",");

      if (!add_named_column (table, item, format == nullptr))
        return inf_slurm_query_refuse (table->query, "", item);
    }
  return true;
}

/* @format: such as "%.18i %t". The columns point into it */
static bool
parse_lettered_format (InfSlurmTable *table, char *format)
{
  table->prefix = strsep (&format, "%");
  while (format)
    {
      const char *item = strsep (&format, "%");

      if (!add_lettered_column (table, item))
        return inf_slurm_query_refuse (table->query, "%", item);
    }
  return true;
}

static void
print_cell (const InfSlurmTable *table, const Column *column, const char *text, bool marks_cut)
{
  /* Tools pass ids to other commands, so those are never shortened. */
  bool is_id = column->field->kind == FIELD_ID || column->field->kind == FIELD_RAW_ID;
  int max_length = column->width == 0 || is_id ? -1 : abs (column->width);
  bool is_cut = max_length > 0 && strlen (text) > (size_t)max_length;

  if (is_cut && marks_cut)
    fprintf (table->out, "%.*s+%s", max_length - 1, text, column->suffix);
  else
    fprintf (table->out, "%*.*s%s", column->width, max_length, text, column->suffix);
}

static void
print_rule (const InfSlurmTable *table)
{
  for (unsigned i = 0; i < table->n_columns; i++)
    {
      for (int n = 0; n < abs (table->columns[i].width); n++)
        fputc ('-', table->out);
      fputc (' ', table->out);
    }
  fputc ('\n', table->out);
}

static void
print_header (const InfSlurmTable *table)
{
  fputs (table->prefix, table->out);
  for (unsigned i = 0; i < table->n_columns; i++)
    {
      const Field *field = table->columns[i].field;

      print_cell (table, &table->columns[i],
                  table->query->command == INF_SLURM_SACCT ? field->name : field->title, false);
    }
  fputc ('\n', table->out);
  if (table->query->command == INF_SLURM_SACCT && !table->query->has_bars)
    print_rule (table);
}

/**
 * inf_slurm_table_begin:
 * @query: of squeue, sacct or sinfo, which must outlive the table
 *
 * Prints the header, unless @query omits it.
 *
 * Returns: (transfer full) (nullable): nothing if the format is invalid, as @query then explains
 */
InfSlurmTable *
inf_slurm_table_begin (InfSlurmQuery *query, FILE *out)
{
  size_t format_bytes = strlen (query->format) + 1;
  InfSlurmTable *table = calloc (1, sizeof *table + format_bytes);

  if (!table)
    abort ();
  table->query = query;
  table->out = out;
  memcpy (table->format, query->format, format_bytes);
  bool is_valid = query->command == INF_SLURM_SACCT ? parse_named_format (table, table->format)
                                                    : parse_lettered_format (table, table->format);
  if (!is_valid)
    {
      free (table);
      return nullptr;
    }
  if (!query->omits_header)
    print_header (table);
  return table;
}

/* @row: for sinfo, only the nodes of the one partition and their number */
void
inf_slurm_table_print_row (const InfSlurmTable *table, const InfSlurmRow *row)
{
  bool is_sacct = table->query->command == INF_SLURM_SACCT;

  fputs (table->prefix, table->out);
  for (unsigned i = 0; i < table->n_columns; i++)
    {
      const Column *column = &table->columns[i];

      print_cell (table, column, format_field (column->field, row, is_sacct), is_sacct);
    }
  fputc ('\n', table->out);
}

void
inf_slurm_table_free (InfSlurmTable *table)
{
  free (table);
}

/* @value: (nullable) */
static void
print_line (const char *label, const char *value, FILE *out)
{
  if (value)
    fprintf (out, "   %s=%s\n", label, value);
}

/* Prints what `scontrol show job` does. Scripts pick fields out of this with grep and awk, so its
 * lines begin as Slurm's do. */
void
inf_slurm_print_job (const InfSlurmRow *row, const InfSlurmDetails *details, FILE *out)
{
  fprintf (out, "JobId=%u", row->job_id);
  if (row->is_task)
    fprintf (out, " ArrayJobId=%u ArrayTaskId=%u", row->id, row->index);
  fprintf (out, " JobName=%s\n", row->name);
  fprintf (out, "   JobState=%s Reason=%s\n", inf_slurm_state_get_name (row->state), row->reason);
  fprintf (out, "   Restarts=%u ExitCode=%s\n", details->n_restarts, format_exit_code (row));
  fprintf (out, "   RunTime=%s", format_duration (row->elapsed_s, true));
  fprintf (out, " TimeLimit=%s\n", format_duration (row->limit_s, true));
  print_line ("Partition", INF_SLURM_PARTITION, out);
  print_line ("NodeList", row->nodes ? row->nodes : "(null)", out);
  if (row->nodes)
    fprintf (out, "   BatchHost=%.*s\n", (int)strcspn (row->nodes, ","), row->nodes);
  fprintf (out, "   NumNodes=%u NumCPUs=%u NumTasks=%u CPUs/Task=%u\n", row->n_nodes, row->n_cpus,
           details->n_ranks, MAX (details->cpus_per_rank, 1));
  print_line ("Command", details->command, out);
  print_line ("WorkDir", details->dir, out);
  print_line ("StdErr", details->error_path, out);
  print_line ("StdOut", details->output_path, out);
}
