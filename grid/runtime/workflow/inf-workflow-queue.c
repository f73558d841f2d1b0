#include "grid/runtime/workflow/inf-workflow-queue.h"

#include "common/inf-slurm-syntax.h"
#include "grid/runtime/step/inf-step-error.h"
#include "grid/runtime/step/inf-step-socket.h"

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
 * A submission with pending steps is in the ready list, or in the list of the one step that it
 * waits for, or at its array's limit. So the end of a step touches only its dependents. */

#define MAX_STEPS 1000000
/* Smaller steps can pass this many submissions that don't fit into the free slots. */
#define MAX_PASSED 100
#define SAVED_STEP_BYTES offsetof (InfQueuedStep, submission)
#define NEW_FILE INF_STEP_QUEUE_FILE ".new"

/* The frames in INF_STEP_QUEUE_FILE. */
enum
{
  SAVED_TEXT,
  SAVED_SUBMISSION, /* the numbers of its texts, and its id */
  SAVED_STEP,
  SAVED_END, /* the attempt ended by itself */
};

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

static const char *const kinds[]
    = { "after", "afterany", "afterok", "afternotok", "aftercorr", "singleton" };

typedef struct _Condition
{
  Kind kind;
  unsigned id, n_steps, n_checked;
  bool has_failure;
  struct _Condition *next;
} Condition;

typedef struct _Entry
{
  InfSubmission public;
  Condition *conditions;
  unsigned next_id, max_running;
  bool is_at_limit;
  TAILQ_ENTRY (_Entry) link;
} Entry;

typedef TAILQ_HEAD (, _Entry) Entries;

typedef struct
{
  InfQueuedStep public;
  Entries dependents;
  bool is_needed; /* another step depends on its success */
} Step;

typedef struct
{
  InfStepFrame public;
  unsigned number; /* among the file's texts, from 1; 0 if it is not saved */
} Text;

static Step *steps[MAX_STEPS];
static Entries ready = TAILQ_HEAD_INITIALIZER (ready);
static InfQueueTotals totals;
static int file_fd = -1;

const InfQueueTotals *
inf_workflow_queue_get_totals (void)
{
  return &totals;
}

static int
compare_texts (const void *first, const void *second)
{
  const InfStepFrame *a = first, *b = second;

  return (int)a->size_bytes - (int)b->size_bytes ?: memcmp (a->data, b->data, a->size_bytes);
}

/* Returns a permanent, NUL-terminated copy, which all equal texts share. */
const InfStepFrame *
inf_workflow_queue_intern (const char *data, size_t size_bytes)
{
  static void *tree;
  Text key = { { 0, size_bytes, (char *)data } };
  Text **text = inf_step_need (tsearch (&key, &tree, compare_texts));

  if (*text == &key)
    {
      *text = inf_step_need (calloc (1, sizeof key + size_bytes + 1));
      (*text)->public = (InfStepFrame){ 0, size_bytes, memcpy (*text + 1, data, size_bytes) };
    }
  return &(*text)->public;
}

/* Returns NULL if there is no such step. */
InfQueuedStep *
inf_workflow_queue_get (unsigned id)
{
  return id - totals.first_id < totals.n_steps ? &steps[id - totals.first_id]->public : NULL;
}

static int
compare_index (const void *index, const void *step)
{
  return *(const int *)index - (int)(*(InfQueuedStep *const *)step)->index;
}

static InfQueuedStep *
find_element (const InfSubmission *array, unsigned index)
{
  Step **found = bsearch (&index, steps + (array->id - totals.first_id), array->n_steps,
                          sizeof *steps, compare_index);

  return found && array->options.array ? &(*found)->public : NULL;
}

/* Returns how many steps "ID" or "ID_INDEX" stands for. Their ids start at @ret_id. */
unsigned
inf_workflow_queue_find (const char *text, unsigned *ret_id)
{
  char *end;
  InfQueuedStep *step = inf_workflow_queue_get ((unsigned)strtoul (text, &end, 10));
  bool is_element = *end == '_';

  if (step && is_element)
    step = find_element (step->submission, (unsigned)strtoul (end + 1, &end, 10));
  if (!step || *end)
    return 0;
  *ret_id = step->id;
  return !is_element && step->id == step->submission->id ? step->submission->n_steps : 1;
}

static void
save_frame (unsigned type, const void *data, size_t size_bytes)
{
  if (file_fd >= 0 && !inf_step_frame_write (file_fd, type, data, size_bytes))
    _exit (inf_step_fail ("cannot write " INF_STEP_QUEUE_FILE));
}

static void
save_submission (const InfSubmission *submission)
{
  static unsigned n_texts;
  unsigned numbers[] = { [INF_SUBMISSION_N_PARTS] = submission->id };

  for (int i = 0; i < INF_SUBMISSION_N_PARTS; i++)
    {
      Text *text = (Text *)submission->parts[i];

      if (text->number == 0)
        save_frame (SAVED_TEXT, text->public.data, text->public.size_bytes);
      numbers[i] = text->number = text->number ?: ++n_texts;
    }
  save_frame (SAVED_SUBMISSION, numbers, sizeof numbers);
}

static bool
needs_success (Kind kind)
{
  return kind == AFTER_OK || kind == AFTER_CORRESPONDING;
}

/* @text: such as "afterok:1:2,afterany:3" */
static bool
parse_conditions (Entry *entry, char *text)
{
  for (char *item; (item = strsep (&text, ","));)
    {
      const char *name = atoi (item) > 0 ? "afterany" : strsep (&item, ":");
      Condition condition = { .id = totals.first_id, .n_steps = totals.n_steps };

      while (condition.kind < N_KINDS && strcmp (kinds[condition.kind], name) != 0)
        condition.kind++;
      if (condition.kind == N_KINDS || (condition.kind == SINGLETON) != !item)
        return false;
      do
        {
          if (item
              && !(condition.n_steps
                   = inf_workflow_queue_find (strsep (&item, ":"), &condition.id)))
            return false;
          for (unsigned i = 0; needs_success (condition.kind) && i < condition.n_steps; i++)
            ((Step *)inf_workflow_queue_get (condition.id + i))->is_needed = true;
          condition.next = entry->conditions;
          entry->conditions = inf_step_need (malloc (sizeof condition));
          *entry->conditions = condition;
        }
      while (item);
    }
  return true;
}

/* @parts: from inf_workflow_queue_intern(). Returns NULL after writing the reason to @errors. */
InfSubmission *
inf_workflow_queue_add (const InfStepFrame *const *parts, FILE *errors)
{
  Entry *entry = inf_step_need (calloc (1, sizeof *entry));
  InfSubmission *self = &entry->public;
  InfSrunOptions *options = &self->options;
  uint32_t *indices = NULL;

  *self = (InfSubmission){ .id = totals.first_id + totals.n_steps, .wait_fd = -1 };
  memcpy (self->parts, parts, sizeof self->parts);
  bool is_valid
      = inf_sbatch_options_parse (options, inf_step_frame_split (parts[INF_SUBMISSION_WORDS]));
  unsigned n_steps = options->array ? inf_slurm_parse_range (options->array, MAX_STEPS, &indices,
                                                             &entry->max_running)
                                    : 1;
  char *dependency = inf_step_need (strdup (options->dependency ?: ""));
  if (!is_valid || n_steps == 0)
    fprintf (errors, "invalid array: expected numbers such as 1-100, 1,5,9 or 0-90:10%%4");
  else if (n_steps > MAX_STEPS - totals.n_steps)
    fprintf (errors, "a workflow can have at most %d steps", MAX_STEPS);
  else if (*dependency && !parse_conditions (entry, dependency))
    fprintf (errors, "the dependency '%s' names an unknown step, or is not supported by Infinity",
             options->dependency);
  else
    self->n_steps = n_steps;
  for (unsigned i = 0; i < self->n_steps; i++)
    {
      Step *step = steps[totals.n_steps++] = inf_step_need (calloc (1, sizeof *step));

      step->public = (InfQueuedStep){ self->id + i, indices ? indices[i] : 0, .submission = self };
      TAILQ_INIT (&step->dependents);
    }
  free (dependency);
  free (indices);
  if (self->n_steps == 0)
    {
      free (entry);
      return NULL;
    }
  entry->next_id = self->id;
  TAILQ_INSERT_TAIL (&ready, entry, link);
  if (file_fd >= 0)
    save_submission (self);
  return self;
}

static void
count_end (const InfQueuedStep *step)
{
  InfSubmission *submission = step->submission;
  int status = step->status ?: step->state != INF_QUEUED_COMPLETED;

  totals.n_ended++;
  totals.n_failed += step->state >= INF_QUEUED_FAILED;
  if (step->state >= INF_QUEUED_FAILED && step->is_unattended && totals.status == 0)
    totals.status = status;
  if (status > submission->highest_status)
    submission->highest_status = status;
  if (++submission->n_ended == submission->n_steps && submission->wait_fd >= 0)
    inf_step_reply (submission->wait_fd, submission->highest_status, "");
}

/* @step must not have ended. Setting its current state only saves it. */
void
inf_workflow_queue_set_state (InfQueuedStep *step, InfQueuedState state)
{
  Entry *entry = (Entry *)step->submission;

  entry->public.n_running += (state == INF_QUEUED_RUNNING) - (step->state == INF_QUEUED_RUNNING);
  step->state = state;
  step->is_unattended = file_fd >= 0;
  TAILQ_CONCAT (&ready, &((Step *)step)->dependents, link);
  if (entry->is_at_limit)
    TAILQ_INSERT_HEAD (&ready, entry, link);
  entry->is_at_limit = false;
  if (state > INF_QUEUED_RUNNING)
    {
      step->end_unix = time (NULL);
      count_end (step);
    }
  save_frame (SAVED_STEP, step, SAVED_STEP_BYTES);
}

/* Returns the step that @step must wait for, @step itself if it can never start, or NULL. */
static InfQueuedStep *
check_condition (Condition *condition, InfQueuedStep *step)
{
  Kind kind = condition->kind;
  InfQueuedStep *other = inf_workflow_queue_get (condition->id);

  if (kind == AFTER_CORRESPONDING && step->submission->options.array
      && (other = find_element (other->submission, step->index)))
    return other->state <= INF_QUEUED_RUNNING     ? other
           : other->state == INF_QUEUED_COMPLETED ? NULL
                                                  : step;
  for (; condition->n_checked < condition->n_steps; condition->n_checked++)
    {
      other = inf_workflow_queue_get (condition->id + condition->n_checked);
      if (other->state <= (kind == AFTER ? INF_QUEUED_PENDING : INF_QUEUED_RUNNING)
          && (kind != SINGLETON
              || strcmp (other->submission->options.name, step->submission->options.name) == 0))
        return other;
      condition->has_failure |= other->state != INF_QUEUED_COMPLETED;
    }
  return (condition->has_failure ? needs_success (kind) : kind == AFTER_NOT_OK) ? step : NULL;
}

/* Returns false if the entry's next step lacks only slots. */
static bool
offer_entry (Entry *entry, bool (*start) (InfQueuedStep *step))
{
  for (; entry->next_id < entry->public.id + entry->public.n_steps; entry->next_id++)
    {
      InfQueuedStep *step = inf_workflow_queue_get (entry->next_id), *awaited = NULL;

      if (step->state != INF_QUEUED_PENDING)
        continue;
      for (Condition *each = entry->conditions; each && !awaited; each = each->next)
        awaited = check_condition (each, step);
      if (awaited == step && step->id == entry->public.id)
        fprintf (stderr, "Step %u (%s) is cancelled, because its dependency can never be met.\n",
                 step->id, entry->public.options.name);
      if (awaited == step)
        inf_workflow_queue_set_state (step, INF_QUEUED_CANCELLED);
      else if (awaited)
        {
          TAILQ_INSERT_TAIL (&((Step *)awaited)->dependents, entry, link);
          break;
        }
      else if (entry->max_running > 0 && entry->public.n_running >= entry->max_running)
        return entry->is_at_limit = true;
      else if (!start (step))
        return false;
    }
  return true;
}

/* Calls @start for the steps that may start, in order. It changes their state or returns false. */
void
inf_workflow_queue_offer (bool (*start) (InfQueuedStep *step))
{
  Entries passed = TAILQ_HEAD_INITIALIZER (passed);

  for (unsigned n_passed = 0; n_passed < MAX_PASSED && !TAILQ_EMPTY (&ready);)
    {
      Entry *entry = TAILQ_FIRST (&ready);

      TAILQ_REMOVE (&ready, entry, link);
      if (offer_entry (entry, start))
        continue;
      TAILQ_INSERT_TAIL (&passed, entry, link);
      n_passed++;
    }
  TAILQ_CONCAT (&passed, &ready, link);
  TAILQ_CONCAT (&ready, &passed, link);
}

/* Makes the job fail if a step has already failed whose success another step depends on. */
void
inf_workflow_queue_count_broken_chains (void)
{
  for (unsigned i = 0; i < totals.n_steps; i++)
    if (steps[i]->is_needed && steps[i]->public.state >= INF_QUEUED_FAILED)
      {
        steps[i]->public.is_unattended = true;
        totals.status = totals.status ?: steps[i]->public.status;
      }
}

/* Writes INF_STEP_QUEUE_FILE, and appends every change from now on. Call this only once. */
void
inf_workflow_queue_save (void)
{
  file_fd = open (NEW_FILE, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
  for (unsigned i = 0; i < totals.n_steps; i++)
    {
      const InfQueuedStep *step = &steps[i]->public;

      if (step->id == step->submission->id)
        save_submission (step->submission);
      if (step->state != INF_QUEUED_PENDING)
        save_frame (SAVED_STEP, step, SAVED_STEP_BYTES);
    }
  if (file_fd < 0 || rename (NEW_FILE, INF_STEP_QUEUE_FILE) != 0)
    _exit (inf_step_fail ("cannot write " INF_STEP_QUEUE_FILE));
}

/* Call this when all steps have ended. */
void
inf_workflow_queue_close (void)
{
  save_frame (SAVED_END, "", 0);
  if (totals.status == 0)
    unlink (INF_STEP_QUEUE_FILE);
}

static bool
load_frame (const InfStepFrame *frame)
{
  static const InfStepFrame **texts;
  static unsigned n_texts;
  const InfStepFrame *parts[INF_SUBMISSION_N_PARTS];
  unsigned numbers[INF_SUBMISSION_N_PARTS + 1];

  memcpy (numbers, frame->data, sizeof numbers);
  InfQueuedStep *step = inf_workflow_queue_get (numbers[0]);
  if (frame->type == SAVED_TEXT)
    {
      texts = inf_step_need (reallocarray (texts, n_texts + 1, sizeof *texts));
      texts[n_texts++] = inf_workflow_queue_intern (frame->data, frame->size_bytes);
      return true;
    }
  if (frame->type == SAVED_STEP && frame->size_bytes == SAVED_STEP_BYTES && step)
    {
      memcpy (step, frame->data, SAVED_STEP_BYTES);
      return step->state <= INF_QUEUED_TIMEOUT;
    }
  if (frame->type != SAVED_SUBMISSION || frame->size_bytes != sizeof numbers)
    return frame->type == SAVED_END;
  for (int i = 0; i < INF_SUBMISSION_N_PARTS; i++)
    if (!(parts[i] = numbers[i] - 1 < n_texts ? texts[numbers[i] - 1] : NULL))
      return false;
  if (totals.n_steps == 0)
    totals.first_id = numbers[INF_SUBMISSION_N_PARTS];
  return inf_workflow_queue_add (parts, stderr) != NULL;
}

static bool
depends_on_pending (InfQueuedStep *step)
{
  for (Condition *each = ((Entry *)step->submission)->conditions; each; each = each->next)
    if ((check_condition (each, step) ?: step) != step)
      return true;
  return false;
}

/* Returns whether it has restored the steps of an earlier attempt. They keep their ids. */
bool
inf_workflow_queue_open (unsigned first_id)
{
  int fd = open (INF_STEP_QUEUE_FILE, O_RDONLY | O_CLOEXEC);
  InfStepFrame frame = { 0 };
  bool is_valid = true;

  totals.first_id = first_id;
  if (fd < 0)
    return false;
  /* The last frame is incomplete if the attempt was killed while writing it. */
  while (is_valid && inf_step_frame_read (fd, &frame))
    is_valid = load_frame (&frame);
  close (fd);
  errno = 0;
  if (!is_valid || totals.n_steps == 0)
    _exit (inf_step_fail (INF_STEP_QUEUE_FILE " is damaged; submit the workflow again"));
  for (unsigned i = 0; i < totals.n_steps; i++)
    {
      InfQueuedStep *step = &steps[i]->public;

      if (step->state == INF_QUEUED_RUNNING && !step->is_cancelled)
        fprintf (stderr,
                 "Step %u (%s) was interrupted. It runs again, and may append to files twice.\n",
                 step->id, step->submission->options.name);
      if (step->is_cancelled)
        step->state = INF_QUEUED_CANCELLED;
      else if (step->state == INF_QUEUED_RUNNING
               || (frame.type == SAVED_END
                   && (step->state >= INF_QUEUED_FAILED || depends_on_pending (step))))
        *step = (InfQueuedStep){ step->id, step->index, .submission = step->submission };
      if (step->state != INF_QUEUED_PENDING)
        count_end (step);
    }
  inf_workflow_queue_save ();
  return true;
}
