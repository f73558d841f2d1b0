#pragma once

#include "common/inf-object.h"
#include "libinfinity/views/inf-notices.h"

/* How the code that a job gets relates to the commit that was checked out. */
typedef enum
{
  INF_CODE_UNKNOWN,
  INF_CODE_COMMITTED,
  INF_CODE_EDITED,
} InfCodeState;

/**
 * InfJobFindings:
 * @program: the content of the job's first program; zero if that is installed on the hosts. A
 *   built-in's is found again for each attempt
 * @software: (nullable): from inf_software_summarize(), if the job has a software environment
 * @n_tasks: of an array; 0 for another job, or until a dependent array has been released
 * @notices: about its command, and about directives that were ignored or changed
 * @old_text: (nullable): those of an earlier release, until they are decoded
 * @unsent_variables: the names of the variables that its code reads, but that only `env` can send
 * @project_id: (nullable): from inf_dir_identify(), to notice that the project was replaced
 * @git_head: (nullable): the commit that was checked out
 * @code_id: (nullable): a hash of the scripts and source files that the job gets
 * @chosen_inputs: the absolute paths that the job gets in addition to the inputs of its spec
 * @chosen_software: the software that is approved for the project
 * @reported_software: those of them that a host has named, and that the job gets whole
 * @approved_inputs: the data that is approved for the project
 * @installations: the software that is approved for all projects
 * @sent_private: the private paths that the user has chosen to send
 * @left_out: those that the user has chosen to leave out
 * @predecessors: the names of the jobs that it depends on, also through others, and its own
 * @seen_outputs: the private or matched files that equal an output of one of those, until the gate
 * @user: (nullable): on a standby, the login name of the job's submitter
 * @has_passed_gate: whether inf_file_gate_check() has checked its lists of files
 * @skipped: the first of the paths that the input folders were sent without
 * @n_skipped: the number of all such paths
 * @n_skipped_named: how many of them the job names. These come first in @skipped
 * @divided_bytes: the size of the files that only one task of an array gets; or 0
 * @is_refreshed: whether the last retry has read the project again
 * @changed: the first of the inputs that had changed at that retry
 * @n_changed: the number of all such inputs
 * @failed_outputs: the first of the files that failed tasks had written before that retry
 * @n_failed_outputs: the number of all such files
 *
 * What infinityd has found out about a job by reading the user's files. It does so at submission,
 * and again when the job is released or retried. Like its spec, a job's findings are constant: a
 * change replaces them with a copy, so that threads can go on reading the old ones.
 */
typedef struct
{
  InfObject program;
  GVariant *software;
  guint n_tasks;
  GPtrArray *notices;
  char *old_text;
  char **unsent_variables;
  char *project_id;
  char *git_head;
  char *code_id;
  InfCodeState code_state;
  char **chosen_inputs;
  char **chosen_software;
  char **reported_software;
  char **approved_inputs;
  char **installations;
  char **sent_private;
  char **left_out;
  char **predecessors;
  char **seen_outputs;
  gboolean has_passed_gate;
  char *user;
  char **skipped;
  guint n_skipped;
  guint n_skipped_named;
  guint64 divided_bytes;
  gboolean is_refreshed;
  char **changed;
  guint n_changed;
  char **failed_outputs;
  guint n_failed_outputs;
} InfJobFindings;

extern const InfRecordType inf_job_findings_type;

InfJobFindings *inf_job_findings_new (void);
InfJobFindings *inf_job_findings_copy (const InfJobFindings *findings);
const InfJobFindings *inf_job_findings_ref (const InfJobFindings *findings);
void inf_job_findings_unref (const InfJobFindings *findings);
void inf_job_findings_set_software (InfJobFindings *findings, GVariant *summary);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfJobFindings, inf_record_unref)
