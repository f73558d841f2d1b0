#pragma once

#include "common/inf-db.h"
#include "grid/submit/job/inf-retry-policy.h"
#include "libinfinity/spec/inf-file-list.h"
#include "libinfinity/views/inf-job-view.h"
#include "results/inf-change.h"

#include <glib.h>

#define INF_JOB_FILTER_ALL ""
#define INF_JOB_FILTER_ACTIVE "active"
#define INF_JOB_FILTER_UNDELIVERED "undelivered"

typedef struct _InfJobStore InfJobStore;
typedef struct _InfSentFiles InfSentFiles;

/* One record in a job's journal of tasks. Their writers define the formats. */
typedef struct
{
  GBytes *rows;
  GBytes *lines; /* or NULL */
} InfTaskRecord;

/* These return whether to continue. Their first argument is valid only during the call. */
typedef gboolean (*InfTaskRecordFunc) (const InfTaskRecord *record, gpointer user_data);
typedef gboolean (*InfTaskValueFunc) (const char *value, gpointer user_data);

/**
 * InfJobRows:
 *
 * The rows returned by a query. Each job is decoded only when it is read, because decoding is
 * slower than the query.
 */
typedef struct _InfJobRows InfJobRows;

/**
 * InfJobPartKind:
 * @INF_JOB_PART_PLAIN: output files that include no checkpoint files
 * @INF_JOB_PART_COMPLETE: output files of a program that finished writing its checkpoint files
 * @INF_JOB_PART_INTERRUPTED: output files whose checkpoint files may be half-written
 * @INF_JOB_PART_COPY: the latest copy of the first host's checkpoint files, made while the program
 *   ran. The host may have another part in the same run. For a batch, its last committed
 *   savepoint
 */
typedef enum
{
  INF_JOB_PART_PLAIN,
  INF_JOB_PART_COMPLETE,
  INF_JOB_PART_INTERRUPTED,
  INF_JOB_PART_COPY,
} InfJobPartKind;

/**
 * InfJobPart:
 * @job_id: the id of the run, as text
 * @host: the host that produced the files
 * @run_number: the number of the run that produced the files
 * @outputs: an encoded #InfFileList; the contents are in the object store
 * @statement: the host's signed list of outputs, or its signed checkpoint
 *
 * The output files downloaded from one host. They are recorded on this node, because
 * the host deletes its copy when the lease closes. They stay until an #InfJobCommit replaces them.
 */
typedef struct
{
  char *job_id;
  InfPeerId host;
  guint run_number;
  GBytes *outputs;
  GBytes *statement;
  InfJobPartKind kind;
} InfJobPart;

/**
 * InfJobCommit:
 * @run_id: with @run_number, selects the parts that the commit replaces
 * @changes: (element-type InfChange): the outputs that count
 * @savepoint: (nullable): the part to keep, if the run goes on
 * @snapshot: (nullable): the job's encoded inputs, with the outputs that carry over
 * @has_too_many_files: whether @snapshot is left out because it would exceed the limit
 *
 * What has been decided about the outputs of a run. The first two members and @savepoint are
 * borrowed.
 */
typedef struct
{
  const InfJob *job;
  const char *run_id;
  guint run_number;
  GPtrArray *changes;
  const InfJobPart *savepoint;
  GBytes *snapshot;
  gboolean has_too_many_files;
} InfJobCommit;

InfJobCommit *inf_job_commit_new (const InfJob *job, const char *run_id, guint run_number);
void inf_job_commit_free (InfJobCommit *commit);
gboolean inf_job_commit_check_snapshot (const InfJobCommit *commit, GError **error);

void inf_job_part_free (InfJobPart *part);

InfJobStore *inf_job_store_open (const char *path, GError **error);
InfJobStore *inf_job_store_ref (InfJobStore *store);
void inf_job_store_unref (InfJobStore *store);

char *inf_job_store_next_name (InfJobStore *store, const char *base, GError **error);
gboolean inf_job_store_put (InfJobStore *store, InfJob *job, GError **error);
char *inf_job_store_find_id (InfJobStore *store, const char *text, GError **error);
InfJob *inf_job_store_get (InfJobStore *store, const char *text, GError **error);
InfJobRows *inf_job_store_select (InfJobStore *store, const char *filter, guint offset, guint limit,
                                  guint *ret_total, GError **error);
InfJobRows *inf_job_store_select_matching (InfJobStore *store, const char *pattern, guint offset,
                                           guint limit, guint *ret_total, GError **error);
GPtrArray *inf_job_store_match_names (InfJobStore *store, const char *pattern, GError **error);
InfJobRows *inf_job_store_select_named (InfJobStore *store, const GPtrArray *names, guint offset,
                                        guint limit, GError **error);
gboolean inf_job_store_remove (InfJobStore *store, InfJob **jobs, guint n_jobs, GError **error);
gboolean inf_job_store_put_inputs (InfJobStore *store, const char *job_id, GBytes *files,
                                   GError **error);
GBytes *inf_job_store_get_inputs (InfJobStore *store, const char *job_id, GError **error);
void inf_job_store_put_sample (InfJobStore *store, const char *job_id, GBytes *sample);
GBytes *inf_job_store_get_sample (InfJobStore *store, const char *job_id);
InfDb *inf_job_store_get_db (InfJobStore *store);
InfSentFiles *inf_job_store_get_sent_files (InfJobStore *store);
char **inf_job_store_list_unfinished (InfJobStore *store, GError **error);
char **inf_job_store_list_undelivered (InfJobStore *store, GError **error);
char **inf_job_store_list_with_inputs (InfJobStore *store, GError **error);
gboolean inf_job_store_put_part (InfJobStore *store, const InfJobPart *part, GError **error);
GBytes *inf_job_store_get_statement (InfJobStore *store, const InfRun *run, gboolean is_copy);
gboolean inf_job_store_remove_last_parts (InfJobStore *store, InfRun *run, GError **error);
gboolean inf_job_store_has_outputs (InfJobStore *store, const InfRun *run, const InfPeerId *host);
GPtrArray *inf_job_store_list_parts (InfJobStore *store, const char *job_id, GError **error);

gboolean inf_job_store_commit (InfJobStore *store, InfJobCommit *commit, const InfTaskRecord *tasks,
                               GError **error);
GPtrArray *inf_job_store_list_changes (InfJobStore *store, const char *job_id, GError **error);
gboolean inf_job_store_remove_change (InfJobStore *store, const InfChange *change, GError **error);
gboolean inf_job_store_append_tasks (InfJobStore *store, const InfJob *array,
                                     const InfTaskRecord *record, GError **error);
gboolean inf_job_store_replace_task_values (InfJobStore *store, const InfJob *array, GBytes *values,
                                            GError **error);
gboolean inf_job_store_remove_tasks (InfJobStore *store, const InfJob *array, GError **error);
GPtrArray *inf_job_store_list_tasks (InfJobStore *store, const InfJob *array, GError **error);
gboolean inf_job_store_scan_task_values (InfJobStore *store, const InfJob *array,
                                         InfTaskValueFunc func, gpointer user_data, GError **error);
gboolean inf_job_store_scan_task_commits (InfJobStore *store, const InfJob *array,
                                          InfTaskRecordFunc func, gpointer user_data,
                                          GError **error);
gboolean inf_job_store_put_run (InfJobStore *store, InfJob *job, InfRun *run, GError **error);
char *inf_job_store_dup_payer_id (InfJobStore *store, const char *job_id);

guint inf_job_rows_get_n (const InfJobRows *rows);
const char *inf_job_rows_get_id (const InfJobRows *rows, guint index);
InfJobView *inf_job_rows_read_summary (const InfJobRows *rows, guint index);
InfJob *inf_job_rows_read (const InfJobRows *rows, guint index);
void inf_job_rows_free (InfJobRows *rows);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfJobCommit, inf_job_commit_free)
G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfJobPart, inf_job_part_free)
G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfJobRows, inf_job_rows_free)
G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfJobStore, inf_job_store_unref)
