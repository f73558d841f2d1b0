#include "common/inf-slurm-query.h"

#include "common/inf-slurm-words.h"

#include <assert.h>
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define MAX_OPTIONS 16
/* Slurm's default for MinJobAge. Tools that poll squeue for the end of a job rely on it. */
#define MAX_AGE_S 300

/* What an option does. All jobs have the same user, partition, account and cluster, so the options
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
  SELECT_START,
  SELECT_END,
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
  { { nullptr } },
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
  { { "starttime", 'S', INF_SLURM_VALUE },        SELECT_START },
  { { "endtime", 'E', INF_SLURM_VALUE },          SELECT_END },
  { { "allocations", 'X', INF_SLURM_FLAG },       IGNORE },
  { { "array", 0, INF_SLURM_FLAG },               IGNORE },
  { { nullptr } },
};

static const Option sinfo_options[] = {
  { { "noheader", 'h', INF_SLURM_FLAG },          OMIT_HEADER },
  { { "format", 'o', INF_SLURM_VALUE },           SET_FORMAT },
  { { "partition", 'p', INF_SLURM_VALUE },        IGNORE },
  { { "clusters", 'M', INF_SLURM_VALUE },         IGNORE },
  { { "all", 'a', INF_SLURM_FLAG },               IGNORE },
  { { nullptr } },
};

/* Ignoring a partition or an account here would cancel more than the caller meant. */
static const Option scancel_options[] = {
  { { "name", 'n', INF_SLURM_VALUE, "jobname" },  SELECT_NAMES },
  { { "state", 't', INF_SLURM_VALUE, "states" },  SELECT_STATES },
  { { "user", 'u', INF_SLURM_VALUE },             SELECT_USER },
  { { "me", 0, INF_SLURM_FLAG },                  SELECT_USER },
  { { "clusters", 'M', INF_SLURM_VALUE },         IGNORE },
  { { "quiet", 'Q', INF_SLURM_FLAG },             IGNORE },
  { { nullptr } },
};

static const Option no_options[] = { { { nullptr } } };
/* clang-format on */

static const struct
{
  const char *name;
  const Option *options;
  const char *default_format;
} commands[] = {
  [INF_SLURM_SQUEUE] = { "squeue", squeue_options, "%.18i %.9P %.8j %.8u %.2t %.10M %.6D %R" },
  [INF_SLURM_SACCT]
  = { "sacct", sacct_options, "JobID,JobName,Partition,Account,AllocCPUS,State,ExitCode" },
  [INF_SLURM_SINFO] = { "sinfo", sinfo_options, "%9P %.5a %.10l %.6D %N" },
  [INF_SLURM_SCANCEL] = { "scancel", scancel_options, "" },
  [INF_SLURM_REQUEUE] = { "requeue", no_options, "" },
};

#define N_COMMANDS (sizeof commands / sizeof *commands)

/* Sets the message for @prefix followed by @text. Returns false. */
bool
inf_slurm_query_refuse (InfSlurmQuery *query, const char *prefix, const char *text)
{
  snprintf (query->problem, sizeof query->problem,
            "'%s%.200s' is invalid, or not supported by Infinity", prefix, text);
  return false;
}

/* Returns whether the comma-separated @list has the first @length bytes of @name as an item. */
static bool
is_listed (const char *list, const char *name, size_t length)
{
  for (const char *item = list; item;)
    {
      const char *comma = strchr (item, ',');

      if (strcspn (item, ",") == length && strncmp (item, name, length) == 0)
        return true;
      item = comma ? comma + 1 : nullptr;
    }
  return false;
}

/* As in Slurm, an unknown id selects nothing. That includes ID.N, the Nth call of srun, but scancel
 * must not seem to have stopped one of those. */
static bool
select_id (InfSlurmQuery *query, const char *id_text)
{
  char after_digits = id_text[strspn (id_text, "0123456789_")];
  bool names_srun_call = after_digits == '.';

  if (names_srun_call && query->command != INF_SLURM_SCANCEL)
    return true;
  if (after_digits != '\0')
    return inf_slurm_query_refuse (query, "", id_text);
  const char **ids
      = (const char **)reallocarray ((void *)query->ids, query->n_ids + 1, sizeof *ids);
  if (!ids)
    abort ();
  ids[query->n_ids] = id_text;
  query->ids = ids;
  query->n_ids++;
  return true;
}

static bool
select_ids (InfSlurmQuery *query, char *list)
{
  query->selects_ids = true;
  while (list)
    {
      const char *item = strsep (&list, ", ");

      if (*item && !select_id (query, item))
        return false;
    }
  return true;
}

/* A misspelled state would match nothing, and end a loop that waits for jobs. */
static bool
select_states (InfSlurmQuery *query, char *list)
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

      if (!is_listed (known, item, length))
        return inf_slurm_query_refuse (query, "", list);
      item += length;
      if (*item == ',')
        item++;
    }
  query->states = list;
  return true;
}

static bool
apply_option (InfSlurmQuery *query, Action action, char *value)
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
      query->user = value;
      return true;
    case SELECT_START:
      query->start_time = value;
      return true;
    case SELECT_END:
      query->end_time = value;
      return true;
    case IGNORE:
    default:
      return true;
    }
}

/* Applies the options up to the next word that is not one. */
static bool
read_options (InfSlurmQuery *query, InfSlurmWords *words)
{
  InfSlurmWordResult result = inf_slurm_words_read_option (words);

  for (; result == INF_SLURM_WORD_OPTION; result = inf_slurm_words_read_option (words))
    {
      const Option *option = (const Option *)words->option;

      if (!apply_option (query, option->action, (char *)words->value))
        return false;
    }
  if (result != INF_SLURM_WORD_END)
    return inf_slurm_query_refuse (query, "", words->word);
  return true;
}

/* @args: options and lists of ids, in any order. They are changed */
static bool
read_arguments (InfSlurmQuery *query, char **args)
{
  const Option *options = commands[query->command].options;
  const InfSlurmSpelling *known[MAX_OPTIONS + 1] = { nullptr };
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

/**
 * inf_slurm_query_read:
 * @query: (out caller-allocates): needs inf_slurm_query_clear(), even after a failure
 * @command: "squeue", "sacct", "sinfo", "scancel" or "requeue"
 * @args: without the command's name. They are changed, and must outlive @query
 */
bool
inf_slurm_query_read (InfSlurmQuery *query, const char *command, char **args)
{
  *query = (InfSlurmQuery){ 0 };
  for (size_t i = 0; i < N_COMMANDS; i++)
    {
      if (strcmp (commands[i].name, command) != 0)
        continue;
      query->command = (InfSlurmCommand)i;
      query->format = commands[i].default_format;
      return read_arguments (query, args);
    }
  return inf_slurm_query_refuse (query, "", command);
}

void
inf_slurm_query_clear (InfSlurmQuery *query)
{
  free ((void *)query->ids);
  query->ids = nullptr;
}

/* Without a filter, scancel must not take every job. */
bool
inf_slurm_query_has_filter (const InfSlurmQuery *query)
{
  return query->selects_ids || query->names || query->states || query->has_user;
}

/* Returns whether the command fails if it remembers no job with its id. Slurm's squeue does so only
 * for a single id. */
bool
inf_slurm_query_needs_known_id (const InfSlurmQuery *query)
{
  return query->command == INF_SLURM_SQUEUE && query->n_ids == 1;
}

/* squeue forgets a job some time after its end. That is what ends `while squeue -j ID`. */
bool
inf_slurm_query_remembers (const InfSlurmQuery *query, const InfSlurmRow *row)
{
  return query->command != INF_SLURM_SQUEUE || row->age_s < MAX_AGE_S;
}

/* An @item that contains commas can also be the whole @list. */
static bool
has_item (const char *list, const char *item)
{
  return strcmp (list, item) == 0 || is_listed (list, item, strlen (item));
}

/* Returns whether @row has one of the names and states of @query. The caller compares the ids. */
bool
inf_slurm_query_matches (const InfSlurmQuery *query, const InfSlurmRow *row)
{
  if (!inf_slurm_query_remembers (query, row))
    return false;
  if (query->names && !has_item (query->names, row->name))
    return false;
  if (!query->states)
    return query->command != INF_SLURM_SQUEUE || !inf_slurm_state_has_ended (row->state);
  return has_item (query->states, "ALL")
         || has_item (query->states, inf_slurm_state_get_code (row->state))
         || has_item (query->states, inf_slurm_state_get_name (row->state));
}
