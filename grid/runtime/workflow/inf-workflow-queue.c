#include "grid/runtime/workflow/inf-workflow-queue.h"

#include "grid/runtime/slurm/inf-step-request.h"
#include "grid/runtime/step/inf-step-clock.h"
#include "grid/runtime/step/inf-step-error.h"
#include "grid/runtime/step/inf-step-socket.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <search.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>
#include <unistd.h>

/* The steps of a workflow, their dependencies, and the file that carries them to the next attempt.
 *
 *      ┌───────────┐ requeued
 *      ▼           │
 *   PENDING ──▶ RUNNING ──▶ COMPLETED, CANCELLED, FAILED or TIMEOUT
 *      └──────────────────▶ CANCELLED, or FAILED if it can never fit
 *
 * A submission with pending steps is in the ready list, or in the list of the one step that it
 * waits for, or at its array's limit. So the end of a step touches only its dependents. */

/* Smaller steps can pass this many submissions that don't fit into the free slots. */
#define MAX_PASSED 100
#define SAVED_STEP_BYTES offsetof (InfQueuedStep, submission)
#define NEW_FILE INF_STEP_QUEUE_FILE ".new"

/* The frames in INF_STEP_QUEUE_FILE. */
enum
{
  SAVED_TEXT,
  SAVED_SUBMISSION, /* a SavedSubmission */
  SAVED_STEP,       /* the first SAVED_STEP_BYTES of an InfQueuedStep */
  SAVED_END,        /* the attempt ended by itself */
};

typedef struct
{
  unsigned text_numbers[INF_SUBMISSION_N_PARTS];
  unsigned id;
} SavedSubmission;

typedef enum
{
  AFTER,
  AFTER_ANY,
  AFTER_OK,
  AFTER_NOT_OK,
  AFTER_CORRESPONDING,
  SINGLETON,
  N_KINDS
} Kind;

static const char *const kind_names[N_KINDS] = {
  [AFTER] = "after",
  [AFTER_ANY] = "afterany",
  [AFTER_OK] = "afterok",
  [AFTER_NOT_OK] = "afternotok",
  [AFTER_CORRESPONDING] = "aftercorr",
  [SINGLETON] = "singleton",
};

/* A dependency on a range of earlier steps. */
typedef struct _Condition
{
  Kind kind;
  unsigned first_id;
  unsigned n_steps;
  unsigned n_checked; /* the first steps of the range, which need no more waiting */
  bool has_failure;   /* whether one of those did not complete */
  struct _Condition *next;
} Condition;

typedef enum
{
  VERDICT_MET,
  VERDICT_WAIT,
  VERDICT_NEVER,
} Verdict;

/* The next three types extend their first member, so pointers can be cast in both directions. */
typedef struct _Entry
{
  InfSubmission public;
  Condition *conditions;
  unsigned next_id;     /* no earlier step of the submission is pending */
  unsigned max_running; /* the "%" limit of its array, or 0 */
  bool is_at_limit;     /* if so, it is in no list */
  TAILQ_ENTRY (_Entry) link;
} Entry;

typedef TAILQ_HEAD (, _Entry) Entries;

typedef struct
{
  InfQueuedStep public;
  Entries dependents; /* wait for its next change of state */
  bool is_needed;     /* another step depends on its success */
} Step;

typedef struct
{
  InfStepFrame public;
  unsigned number; /* among the file's texts, from 1; 0 if it is not saved */
} Text;

/* The texts of the file that is being loaded, by their number minus 1. */
typedef struct
{
  const InfStepFrame **items;
  unsigned n;
} LoadedTexts;

static Step *steps[INF_STEP_MAX_QUEUED];
static Entries ready = TAILQ_HEAD_INITIALIZER (ready);
static InfQueueTotals totals;
static int file_fd = -1; /* open once the workflow's command has ended */

static bool
is_final (InfQueuedState state)
{
  return state != INF_QUEUED_PENDING && state != INF_QUEUED_RUNNING;
}

bool
inf_queued_step_has_ended (const InfQueuedStep *step)
{
  return is_final (step->state);
}

/* A cancelled step has not failed. */
bool
inf_queued_state_is_failure (InfQueuedState state)
{
  return state == INF_QUEUED_FAILED || state == INF_QUEUED_TIMEOUT;
}

const InfQueueTotals *
inf_workflow_queue_get_totals (void)
{
  return &totals;
}

static int
compare_texts (const void *first, const void *second)
{
  const InfStepFrame *a = first;
  const InfStepFrame *b = second;

  if (a->size_bytes != b->size_bytes)
    return a->size_bytes < b->size_bytes ? -1 : 1;
  return memcmp (a->data, b->data, a->size_bytes);
}

static Text *
new_text (const char *data, size_t size_bytes)
{
  Text *text = inf_step_need (calloc (1, sizeof *text + size_bytes + 1));

  text->public.data = (char *)(text + 1);
  text->public.size_bytes = size_bytes;
  memcpy (text->public.data, data, size_bytes);
  return text;
}

/* Returns a permanent, NUL-terminated copy, which all equal texts share. */
const InfStepFrame *
inf_workflow_queue_intern (const char *data, size_t size_bytes)
{
  static void *tree;
  Text key = { .public = { .size_bytes = size_bytes, .data = (char *)data } };
  Text **node = inf_step_need (tsearch (&key, &tree, compare_texts));

  /* If the text is new, tsearch() has inserted the key, which is about to go out of scope. */
  if (*node == &key)
    *node = new_text (data, size_bytes);
  return &(*node)->public;
}

/* Returns NULL if there is no such step. */
InfQueuedStep *
inf_workflow_queue_get (unsigned id)
{
  if (id < totals.first_id || id - totals.first_id >= totals.n_steps)
    return NULL;
  return &steps[id - totals.first_id]->public;
}

static int
compare_index (const void *key, const void *element)
{
  unsigned index = *(const unsigned *)key;
  const Step *step = *(Step *const *)element;

  if (index == step->public.index)
    return 0;
  return index < step->public.index ? -1 : 1;
}

/* Returns NULL unless @submission is an array that has @index. */
static InfQueuedStep *
find_element (const InfSubmission *submission, unsigned index)
{
  Step **first = steps + (submission->id - totals.first_id);

  if (!submission->options.array)
    return NULL;
  Step **found = bsearch (&index, first, submission->n_steps, sizeof *steps, compare_index);
  return found ? &(*found)->public : NULL;
}

/* Returns how many steps "ID" or "ID_INDEX" stands for. Their ids start at @ret_id. */
unsigned
inf_workflow_queue_find (const char *text, unsigned *ret_id)
{
  char *end;
  InfQueuedStep *step = inf_workflow_queue_get ((unsigned)strtoul (text, &end, 10));
  bool has_index = *end == '_';

  if (step && has_index)
    step = find_element (step->submission, (unsigned)strtoul (end + 1, &end, 10));
  if (!step || *end != '\0')
    return 0;
  *ret_id = step->id;
  if (has_index)
    return 1;
  if (step->id == step->submission->id)
    return step->submission->n_steps;
  /* The text is the job id of one task; see add_step(). */
  *ret_id = step->id - 1;
  return 1;
}

static _Noreturn void
exit_unsaved (void)
{
  _exit (inf_step_fail ("cannot write " INF_STEP_QUEUE_FILE));
}

/* This and the next two functions do nothing before inf_workflow_queue_save(). */
static void
save_frame (unsigned type, const void *data, size_t size_bytes)
{
  if (file_fd < 0)
    return;
  if (!inf_step_frame_write (file_fd, type, data, size_bytes))
    exit_unsaved ();
}

static void
save_step (const InfQueuedStep *step)
{
  save_frame (SAVED_STEP, step, SAVED_STEP_BYTES);
}

static void
save_submission (const InfSubmission *submission)
{
  static unsigned n_saved_texts;
  SavedSubmission saved = { .id = submission->id };

  if (file_fd < 0)
    return;
  for (int i = 0; i < INF_SUBMISSION_N_PARTS; i++)
    {
      Text *text = (Text *)submission->parts[i];

      if (text->number == 0)
        {
          save_frame (SAVED_TEXT, text->public.data, text->public.size_bytes);
          n_saved_texts++;
          text->number = n_saved_texts;
        }
      saved.text_numbers[i] = text->number;
    }
  save_frame (SAVED_SUBMISSION, &saved, sizeof saved);
}

static bool
needs_success (Kind kind)
{
  return kind == AFTER_OK || kind == AFTER_CORRESPONDING;
}

static void
add_condition (Entry *entry, Kind kind, unsigned first_id, unsigned n_steps)
{
  Condition *condition = inf_step_need (malloc (sizeof *condition));

  *condition = (Condition){
    .kind = kind,
    .first_id = first_id,
    .n_steps = n_steps,
    .next = entry->conditions,
  };
  entry->conditions = condition;
  if (!needs_success (kind))
    return;
  for (unsigned i = 0; i < n_steps; i++)
    ((Step *)inf_workflow_queue_get (first_id + i))->is_needed = true;
}

/* Returns N_KINDS for an unknown name. */
static Kind
find_kind (const char *name)
{
  Kind kind = 0;

  while (kind < N_KINDS && strcmp (kind_names[kind], name) != 0)
    kind++;
  return kind;
}

/* @item: such as "afterok:1:2" or "singleton". Ids without a kind mean "afterany" */
static bool
parse_dependency_item (Entry *entry, char *item)
{
  char *ids = item;
  Kind kind = AFTER_ANY;

  if (atoi (item) <= 0)
    kind = find_kind (strsep (&ids, ":"));
  if (kind == SINGLETON && !ids)
    {
      add_condition (entry, kind, totals.first_id, totals.n_steps);
      return true;
    }
  if (kind == N_KINDS || kind == SINGLETON || !ids)
    return false;
  while (ids)
    {
      unsigned first_id;
      unsigned n_steps = inf_workflow_queue_find (strsep (&ids, ":"), &first_id);

      if (n_steps == 0)
        return false;
      add_condition (entry, kind, first_id, n_steps);
    }
  return true;
}

/* @text: (nullable): such as "afterok:1:2,afterany:3" */
static bool
parse_dependency (Entry *entry, const char *text)
{
  bool is_valid = true;

  if (!text)
    return true;
  char *copy = inf_step_need (strdup (text));
  char *rest = copy;
  while (is_valid && rest)
    is_valid = parse_dependency_item (entry, strsep (&rest, ","));
  free (copy);
  return is_valid;
}

/* Reads the options of a new submission. Returns the number of its steps, or 0 after writing the
 * reason to @errors.
 *
 * @words: the strings of %INF_SUBMISSION_WORDS, which @entry refers to afterwards
 * @ret_indices: (out): those of an array; free() them, even after a failure */
static unsigned
parse_submission (Entry *entry, char **words, uint32_t **ret_indices, FILE *errors)
{
  const InfSlurmOptions *options = &entry->public.options;
  InfSlurmReader reader;
  unsigned n_steps = 1;

  if (!words[0])
    return 0;
  if (!inf_step_request_read_sbatch (&reader, words + 1))
    {
      fputs (reader.problem, errors);
      return 0;
    }
  entry->public.options = reader.options;
  if (options->array)
    n_steps = inf_slurm_parse_range (options->array, INF_STEP_MAX_QUEUED, ret_indices,
                                     &entry->max_running);
  if (n_steps == 0 && inf_slurm_has_large_number (options->array))
    {
      fprintf (errors, "a workflow can have at most %d steps, with numbers up to %d",
               INF_STEP_MAX_QUEUED, INF_SLURM_MAX_INDEX);
      return 0;
    }
  if (n_steps == 0)
    {
      fprintf (errors, "invalid array: expected numbers such as 1-100, 1,5,9 or 0-90:10%%4");
      return 0;
    }
  if (n_steps > INF_STEP_MAX_QUEUED - totals.n_steps)
    {
      fprintf (errors, "a workflow can have at most %d steps", INF_STEP_MAX_QUEUED);
      return 0;
    }
  if (!parse_dependency (entry, options->dependency))
    {
      fprintf (errors, "the dependency '%s' names an unknown step, or is not supported by Infinity",
               options->dependency);
      return 0;
    }
  return n_steps;
}

static void
free_entry (Entry *entry)
{
  while (entry->conditions)
    {
      Condition *condition = entry->conditions;

      entry->conditions = condition->next;
      free (condition);
    }
  free (entry);
}

/* As in Slurm, the last task of an array has the array's id, and each other one has the next free
 * id. Tools that wait for that id would otherwise go on after the first task. */
static void
add_step (InfSubmission *submission, unsigned index, bool is_last)
{
  Step *step = inf_step_need (calloc (1, sizeof *step));

  assert (totals.n_steps < INF_STEP_MAX_QUEUED);
  step->public.id = totals.first_id + totals.n_steps;
  step->public.job_id = is_last ? submission->id : step->public.id + 1;
  step->public.index = index;
  step->public.submission = submission;
  TAILQ_INIT (&step->dependents);
  steps[totals.n_steps] = step;
  totals.n_steps++;
  submission->n_steps++;
}

/* @parts: from inf_workflow_queue_intern(). Returns NULL after writing the reason to @errors. */
InfSubmission *
inf_workflow_queue_add (const InfStepFrame *const *parts, FILE *errors)
{
  Entry *entry = inf_step_need (calloc (1, sizeof *entry));
  InfSubmission *submission = &entry->public;
  char **words = inf_step_frame_split (parts[INF_SUBMISSION_WORDS]);
  uint32_t *indices = NULL;
  unsigned n_steps = parse_submission (entry, words, &indices, errors);

  if (n_steps == 0)
    {
      free_entry (entry);
      free (words);
      free (indices);
      return NULL;
    }
  memcpy (submission->parts, parts, sizeof submission->parts);
  submission->id = totals.first_id + totals.n_steps;
  submission->wait_fd = -1;
  for (unsigned i = 0; i < n_steps; i++)
    add_step (submission, indices ? indices[i] : 0, i == n_steps - 1);
  free (indices);

  entry->next_id = submission->id;
  TAILQ_INSERT_TAIL (&ready, entry, link);
  save_submission (submission);
  return submission;
}

/* Adds an ended step to the totals, and replies to sbatch --wait after the last of a submission. */
static void
count_end (const InfQueuedStep *step)
{
  InfSubmission *submission = step->submission;
  bool has_failed = inf_queued_state_is_failure (step->state);
  int status = step->status;

  assert (inf_queued_step_has_ended (step));
  assert (submission->n_ended + submission->n_running < submission->n_steps);
  assert (totals.n_ended < totals.n_steps);
  if (status == 0 && step->state != INF_QUEUED_COMPLETED)
    status = EXIT_FAILURE;
  totals.n_ended++;
  if (has_failed && step->is_unattended && totals.status == 0)
    totals.status = status;

  if (status > submission->highest_status)
    submission->highest_status = status;
  submission->n_ended++;
  if (submission->n_ended == submission->n_steps && submission->wait_fd >= 0)
    inf_step_reply (submission->wait_fd, submission->highest_status, "");
}

/* Changes the state of @step, and makes the submissions that wait for that ready again. */
static void
set_state (InfQueuedStep *step, InfQueuedState state)
{
  Entry *entry = (Entry *)step->submission;

  step->state = state;
  step->is_reported = false;
  step->is_unattended = file_fd >= 0;
  TAILQ_CONCAT (&ready, &((Step *)step)->dependents, link);
  if (entry->is_at_limit)
    {
      entry->is_at_limit = false;
      TAILQ_INSERT_HEAD (&ready, entry, link);
    }
}

void
inf_workflow_queue_mark_running (InfQueuedStep *step)
{
  assert (step->state == INF_QUEUED_PENDING);
  assert (!step->is_cancelled);
  step->submission->n_running++;
  step->start_us = inf_step_now_us ();
  step->start_s = step->start_us / 1000000;
  set_state (step, INF_QUEUED_RUNNING);
  save_step (step);
}

void
inf_workflow_queue_mark_ended (InfQueuedStep *step, InfQueuedState state)
{
  assert (!inf_queued_step_has_ended (step));
  assert (is_final (state));
  if (step->state == INF_QUEUED_RUNNING)
    {
      assert (step->submission->n_running > 0);
      step->submission->n_running--;
      step->run_us = inf_step_now_us () - step->start_us;
    }
  step->end_s = inf_step_now_us () / 1000000;
  set_state (step, state);
  count_end (step);
  save_step (step);
}

/* Makes a requeued step wait again, after its processes have ended. */
void
inf_workflow_queue_mark_pending (InfQueuedStep *step)
{
  InfSubmission *submission = step->submission;
  Entry *entry = (Entry *)submission;
  bool had_pending_steps = entry->next_id < submission->id + submission->n_steps;

  assert (step->state == INF_QUEUED_RUNNING);
  submission->n_running--;
  step->is_requeued = false;
  step->n_restarts++;
  step->start_s = 0;
  step->nodes = NULL;
  set_state (step, INF_QUEUED_PENDING);
  if (step->id < entry->next_id)
    entry->next_id = step->id;
  if (!had_pending_steps)
    TAILQ_INSERT_TAIL (&ready, entry, link);
  save_step (step);
}

/* A pending step ends at once. A running one stays in that state until its host reports its end. */
void
inf_workflow_queue_mark_cancelled (InfQueuedStep *step)
{
  assert (!inf_queued_step_has_ended (step));
  step->is_cancelled = true;
  if (step->state == INF_QUEUED_PENDING)
    inf_workflow_queue_mark_ended (step, INF_QUEUED_CANCELLED);
  else
    save_step (step);
}

/* Returns whether a dependency of this @kind makes @step wait for @other. */
static bool
must_wait (Kind kind, const InfQueuedStep *step, const InfQueuedStep *other)
{
  if (inf_queued_step_has_ended (other))
    return false;
  if (kind == AFTER)
    return other->state == INF_QUEUED_PENDING;
  if (kind == SINGLETON)
    return strcmp (other->submission->options.name, step->submission->options.name) == 0;
  return true;
}

/* Returns the one step that "aftercorr" stands for, or NULL if the whole range counts. */
static InfQueuedStep *
find_counterpart (const Condition *condition, const InfQueuedStep *step)
{
  if (condition->kind != AFTER_CORRESPONDING || !step->submission->options.array)
    return NULL;
  return find_element (inf_workflow_queue_get (condition->first_id)->submission, step->index);
}

/* @ret_awaited: (out): for %VERDICT_WAIT, the step that @step waits for */
static Verdict
check_condition (Condition *condition, const InfQueuedStep *step, InfQueuedStep **ret_awaited)
{
  InfQueuedStep *counterpart = find_counterpart (condition, step);

  if (counterpart && !inf_queued_step_has_ended (counterpart))
    {
      *ret_awaited = counterpart;
      return VERDICT_WAIT;
    }
  if (counterpart)
    return counterpart->state == INF_QUEUED_COMPLETED ? VERDICT_MET : VERDICT_NEVER;

  for (; condition->n_checked < condition->n_steps; condition->n_checked++)
    {
      InfQueuedStep *other = inf_workflow_queue_get (condition->first_id + condition->n_checked);

      assert (other);
      if (must_wait (condition->kind, step, other))
        {
          *ret_awaited = other;
          return VERDICT_WAIT;
        }
      if (other->state != INF_QUEUED_COMPLETED)
        condition->has_failure = true;
    }
  if (needs_success (condition->kind) && condition->has_failure)
    return VERDICT_NEVER;
  if (condition->kind == AFTER_NOT_OK && !condition->has_failure)
    return VERDICT_NEVER;
  return VERDICT_MET;
}

/* Returns the verdict of the first condition of @step that is not met. */
static Verdict
check_conditions (const InfQueuedStep *step, InfQueuedStep **ret_awaited)
{
  const Entry *entry = (const Entry *)step->submission;

  for (Condition *condition = entry->conditions; condition; condition = condition->next)
    {
      Verdict verdict = check_condition (condition, step, ret_awaited);

      if (verdict != VERDICT_MET)
        return verdict;
    }
  return VERDICT_MET;
}

static void
cancel_unreachable (InfQueuedStep *step)
{
  /* One message is enough for a whole array. */
  if (step->id == step->submission->id)
    fprintf (stderr, "Step %u (%s) is cancelled, because its dependency can never be met.\n",
             step->id, step->submission->options.name);
  inf_workflow_queue_mark_ended (step, INF_QUEUED_CANCELLED);
}

/* Starts the pending steps of @entry, which is in no list. Returns false if its next step lacks
 * only slots; then the caller must make it ready again. */
static bool
offer_entry (Entry *entry, InfQueueStartFunc start)
{
  const InfSubmission *submission = &entry->public;

  assert (!entry->is_at_limit);
  for (; entry->next_id < submission->id + submission->n_steps; entry->next_id++)
    {
      InfQueuedStep *step = inf_workflow_queue_get (entry->next_id);
      InfQueuedStep *awaited = NULL;

      if (step->state != INF_QUEUED_PENDING)
        continue;
      Verdict verdict = check_conditions (step, &awaited);
      if (verdict == VERDICT_NEVER)
        {
          cancel_unreachable (step);
          continue;
        }
      if (verdict == VERDICT_WAIT)
        {
          assert (!inf_queued_step_has_ended (awaited));
          TAILQ_INSERT_TAIL (&((Step *)awaited)->dependents, entry, link);
          return true;
        }
      if (entry->max_running > 0 && submission->n_running >= entry->max_running)
        {
          entry->is_at_limit = true;
          return true;
        }
      if (!start (step))
        return false;
      assert (step->state == INF_QUEUED_RUNNING);
    }
  return true;
}

/* Calls @start for the steps that may start, in order. */
void
inf_workflow_queue_offer (InfQueueStartFunc start)
{
  Entries passed = TAILQ_HEAD_INITIALIZER (passed);
  unsigned n_passed = 0;

  while (n_passed < MAX_PASSED && !TAILQ_EMPTY (&ready))
    {
      Entry *entry = TAILQ_FIRST (&ready);

      TAILQ_REMOVE (&ready, entry, link);
      if (!offer_entry (entry, start))
        {
          TAILQ_INSERT_TAIL (&passed, entry, link);
          n_passed++;
        }
    }
  /* The submissions that were passed return to the front of the list. */
  TAILQ_CONCAT (&passed, &ready, link);
  TAILQ_CONCAT (&ready, &passed, link);
}

/* Makes the job fail if a step has already failed whose success another step depends on. */
void
inf_workflow_queue_count_broken_chains (void)
{
  for (unsigned i = 0; i < totals.n_steps; i++)
    {
      InfQueuedStep *step = &steps[i]->public;

      if (!steps[i]->is_needed || !inf_queued_state_is_failure (step->state))
        continue;
      step->is_unattended = true;
      if (totals.status == 0)
        totals.status = step->status;
    }
}

/* Writes INF_STEP_QUEUE_FILE, and appends every change from now on. */
void
inf_workflow_queue_save (void)
{
  assert (file_fd < 0);
  file_fd = open (NEW_FILE, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
  if (file_fd < 0)
    exit_unsaved ();
  for (unsigned i = 0; i < totals.n_steps; i++)
    {
      const InfQueuedStep *step = &steps[i]->public;

      if (step->id == step->submission->id)
        save_submission (step->submission);
      if (step->state != INF_QUEUED_PENDING)
        save_step (step);
    }
  if (rename (NEW_FILE, INF_STEP_QUEUE_FILE) != 0)
    exit_unsaved ();
}

/* The file stays only if a retry of the job has failed steps to run. */
void
inf_workflow_queue_close (void)
{
  assert (totals.n_ended == totals.n_steps);
  save_frame (SAVED_END, "", 0);
  if (totals.status == 0)
    unlink (INF_STEP_QUEUE_FILE);
}

/* The job can write the file, so this and the next functions trust nothing in it. */
static bool
load_step (const InfStepFrame *frame)
{
  unsigned id;

  if (frame->size_bytes != SAVED_STEP_BYTES)
    return false;
  memcpy (&id, frame->data + offsetof (InfQueuedStep, id), sizeof id);
  InfQueuedStep *step = inf_workflow_queue_get (id);
  if (!step)
    return false;
  memcpy (step, frame->data, SAVED_STEP_BYTES);
  return step->state <= INF_QUEUED_TIMEOUT;
}

static bool
load_submission (const InfStepFrame *frame, const LoadedTexts *texts)
{
  const InfStepFrame *parts[INF_SUBMISSION_N_PARTS];
  SavedSubmission saved;

  if (frame->size_bytes != sizeof saved)
    return false;
  memcpy (&saved, frame->data, sizeof saved);
  if (saved.id > INT32_MAX)
    return false;
  for (int i = 0; i < INF_SUBMISSION_N_PARTS; i++)
    {
      unsigned number = saved.text_numbers[i];

      if (number == 0 || number > texts->n)
        return false;
      parts[i] = texts->items[number - 1];
    }
  if (totals.n_steps == 0)
    totals.first_id = saved.id;
  return inf_workflow_queue_add (parts, stderr) != NULL;
}

static bool
load_frame (const InfStepFrame *frame, LoadedTexts *texts)
{
  switch (frame->type)
    {
    case SAVED_TEXT:
      texts->items
          = inf_step_need (reallocarray (texts->items, texts->n + 1, sizeof *texts->items));
      texts->items[texts->n] = inf_workflow_queue_intern (frame->data, frame->size_bytes);
      texts->n++;
      return true;
    case SAVED_SUBMISSION:
      return load_submission (frame, texts);
    case SAVED_STEP:
      return load_step (frame);
    case SAVED_END:
      return true;
    default:
      return false;
    }
}

/* Returns false if the file is damaged.
 *
 * @ret_had_ended: (out): whether the earlier attempt ran until all its steps had ended */
static bool
load_file (int fd, bool *ret_had_ended)
{
  LoadedTexts texts = { 0 };
  InfStepFrame frame;
  bool is_valid = true;

  *ret_had_ended = false;
  /* The last frame is incomplete if the attempt was killed while writing it. */
  while (is_valid && inf_step_frame_read (fd, &frame))
    {
      is_valid = load_frame (&frame, &texts);
      *ret_had_ended = frame.type == SAVED_END;
    }
  free (texts.items);
  return is_valid && totals.n_steps > 0;
}

static bool
waits_for_other_step (const InfQueuedStep *step)
{
  const Entry *entry = (const Entry *)step->submission;
  InfQueuedStep *awaited;

  for (Condition *condition = entry->conditions; condition; condition = condition->next)
    if (check_condition (condition, step, &awaited) == VERDICT_WAIT)
      return true;
  return false;
}

/* Returns Slurm's word for why @step waits or has failed. */
const char *
inf_queued_step_get_reason (const InfQueuedStep *step)
{
  if (step->state == INF_QUEUED_FAILED)
    return "NonZeroExitCode";
  if (step->state == INF_QUEUED_TIMEOUT)
    return "TimeLimit";
  if (step->state != INF_QUEUED_PENDING)
    return "None";
  if (waits_for_other_step (step))
    return "Dependency";
  return ((const Entry *)step->submission)->is_at_limit ? "JobArrayTaskLimit" : "Resources";
}

/* An interrupted step always runs again. After an attempt that @had_ended, the user has asked for a
 * retry, which also repeats the failed steps and those that depend on a repeated one. */
static bool
must_run_again (const InfQueuedStep *step, bool had_ended)
{
  if (step->state == INF_QUEUED_RUNNING)
    return true;
  if (!had_ended)
    return false;
  return inf_queued_state_is_failure (step->state) || waits_for_other_step (step);
}

/* Makes a loaded step either pending or ended. Call this in the order of the ids. */
static void
restore_step (InfQueuedStep *step, bool had_ended)
{
  if (step->is_cancelled)
    step->state = INF_QUEUED_CANCELLED;
  else if (must_run_again (step, had_ended))
    {
      if (step->state == INF_QUEUED_RUNNING)
        fprintf (stderr,
                 "Step %u (%s) was interrupted. It runs again, and may append to files twice.\n",
                 step->job_id, step->submission->options.name);
      *step = (InfQueuedStep){
        .id = step->id,
        .index = step->index,
        .state = INF_QUEUED_PENDING,
        .submission = step->submission,
        .job_id = step->job_id,
      };
    }
  assert (step->state != INF_QUEUED_RUNNING);
  if (inf_queued_step_has_ended (step))
    count_end (step);
}

/* Returns whether it has restored the steps of an earlier attempt. They keep their ids. */
bool
inf_workflow_queue_open (unsigned first_id)
{
  int fd = open (INF_STEP_QUEUE_FILE, O_RDONLY | O_CLOEXEC);
  bool had_ended;

  assert (totals.n_steps == 0);
  totals.first_id = first_id;
  if (fd < 0)
    return false;
  bool is_valid = load_file (fd, &had_ended);
  close (fd);
  if (!is_valid)
    {
      errno = 0;
      _exit (inf_step_fail (INF_STEP_QUEUE_FILE " is damaged; submit the workflow again"));
    }
  for (unsigned i = 0; i < totals.n_steps; i++)
    restore_step (&steps[i]->public, had_ended);
  inf_workflow_queue_save ();
  return true;
}
