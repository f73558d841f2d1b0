#pragma once

#include "client-app/submit/inf-input-item.h"
#include "libinfinity/spec/inf-builtin.h"
#include "libinfinity/spec/inf-job-spec.h"

#include <gio/gio.h>

#define INF_TYPE_JOB_DRAFT (inf_job_draft_get_type ())
G_DECLARE_FINAL_TYPE (InfJobDraft, inf_job_draft, INF, JOB_DRAFT, InfItem)

/* The contents of the form for one kind of job. */
typedef struct
{
  GHashTable *values;       /* field to text */
  GListStore *inputs;       /* InfInputItem */
  char **environment;       /* of this app, or of the job that is being edited */
  char *loaded_program;     /* as it was loaded, whatever its text would mean; or NULL */
  char *script_problem;     /* why the program, a job script, cannot run; or NULL */
  char *ignored_directives; /* as sentences, or NULL */
  gboolean is_loaded;      /* from a job file, a job script or another job, and only for that job */
  GHashTable *file_values; /* field to text, as loaded for a job file; otherwise empty */
} InfJobForm;

/**
 * InfJobDraft:
 *
 * The contents of the New Job form, as typed, and the job specification that results from them.
 *
 * A field is a field of the job spec, "parameter:NAME", or "folder", the project folder: the job
 * starts there, and its project is that folder or the repository above it. "program" is the name or
 * path of the user's own program, and "activate" is its conda environment or venv. "command" is
 * "program" and "args" in one line; setting either side updates the other. The value of a task's
 * main input is the name of one of the inputs; other file parameters hold a local path. "run" is
 * "once", "mpi", "workflow", or the field that makes the job an array. Its default for a program is
 * "suggested-run". Choosing "array" adds {} to "args", and "args-without-number" remembers that.
 *
 * Emits "edited" after every change, "script-chosen" when "program" is set to a job script, and
 * "folder-chosen" when a project folder is set and there is no program yet.
 */
struct _InfJobDraft
{
  InfItem parent_instance;

  GPtrArray *builtins; /* InfBuiltin */
  char *id;            /* "builtin:NAME", "installed:NAME", "own", or "" before the tasks are set */
  GHashTable *forms;   /* id to InfJobForm */
  InfJobForm *form;    /* the selected one */

  /* Set by update(). */
  GHashTable *errors; /* field to message */
  char *problem;
  InfJobSpec *spec;

  char *builtin;          /* a copy of the id */
  gboolean is_program;    /* whether it runs anything but a built-in task */
  gboolean is_own;        /* whether it runs the user's own program */
  gboolean activates;     /* whether it runs the user's software, not the hosts' or an image */
  gboolean has_arguments; /* whether the arguments need a row */
  gboolean can_repeat;    /* whether "run" needs a row */
  gboolean asks_nodes;
  gboolean asks_ranks;
  char *nodes_title;
  gboolean takes_files;
  gboolean has_inputs;
  gboolean generates_input;
  char *use_generator;  /* the label of the button that drops the file, or NULL */
  gboolean lacks_stdin; /* whether it is a copy of a job that read standard input */
  char *summary;        /* of the advanced settings */
  gboolean can_reset;
  char *script_status; /* what the form took from a job script; empty for other programs */
};

void inf_job_draft_set_builtins (InfJobDraft *self, GPtrArray *builtins);
void inf_job_draft_select (InfJobDraft *self, const char *id);
const InfBuiltin *inf_job_draft_get_builtin (InfJobDraft *self);

const char *inf_job_draft_get (InfJobDraft *self, const char *field);
void inf_job_draft_set (InfJobDraft *self, const char *field, const char *text);
void inf_job_draft_apply (InfJobDraft *self, GVariant *settings);
void inf_job_draft_suggest_command (InfJobDraft *self, const char *command);
char *inf_job_draft_dup_program (InfJobDraft *self);
const char *inf_job_draft_find_interpreter (const char *path);
void inf_job_draft_reset_advanced (InfJobDraft *self);
void inf_job_draft_clear (InfJobDraft *self, InfJobForm *form);
const char *inf_job_draft_get_error (InfJobDraft *self, const char *field);
gboolean inf_job_draft_is_array_field (const char *field);
gboolean inf_job_draft_is_excluded (InfJobDraft *self, const char *field);

void inf_job_draft_add_input (InfJobDraft *self, const char *path);
void inf_job_draft_remove_input (InfJobDraft *self, InfInputItem *input);
void inf_job_draft_clear_inputs (InfJobDraft *self);

void inf_job_draft_load (InfJobDraft *self, const InfJobSpec *spec, const char *notice);
void inf_job_draft_load_script (InfJobDraft *self, const InfJobSpec *spec, const char *notice);
GVariant *inf_job_draft_save_project (InfJobDraft *self);
void inf_job_draft_load_project (InfJobDraft *self, GVariant *project);
void inf_job_draft_hold_script (InfJobDraft *self, const char *path, const char *problem);
InfJobSpec *inf_job_draft_get_spec (InfJobDraft *self);
const char *inf_job_draft_get_problem (InfJobDraft *self);
