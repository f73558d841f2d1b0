#pragma once

#include "grid/runtime/mpi/inf-batch-protocol.h"
#include "grid/runtime/mpi/inf-launch.h"
#include "grid/runtime/sandbox/inf-sandbox.h"

/* A complete job on this machine, with one launcher sandbox and N host sandboxes. This process
 * forwards their connections in place of the daemon's links. */
typedef struct _TestJob TestJob;

TestJob *test_job_new (guint n_hosts, guint n_slots, const InfSandboxLimits *limits);
void test_job_free (TestJob *job);

InfSandbox *test_job_get_sandbox (TestJob *job, guint index);
const char *test_job_get_dir (TestJob *job, guint index);

void test_job_start_step_servers (TestJob *job);
int test_job_mpiexec (TestJob *job, const char *mode, char **ret_output);
int test_job_run (TestJob *job, guint index, const char *const *argv, char **ret_output);

int test_job_escape (TestJob *job, guint index, const char *what, const char *first,
                     const char *second, char **ret_output);

typedef struct _TestRun TestRun;

TestRun *test_job_begin_mpiexec (TestJob *job, const char *mode);
TestRun *test_job_begin_batch (TestJob *job, const InfLaunchBatch *batch, const char *output_file,
                               const char *const *argv);
TestRun *test_job_begin_shared_batch (TestJob *job, const InfLaunchBatch *batch,
                                      const char *const *argv, InfBatchState **ret_state);
TestRun *test_job_begin (TestJob *job, guint index, const char *const *argv);
TestRun *test_job_begin_escape (TestJob *job, guint index, const char *what, const char *first,
                                const char *second);
char *test_run_get_output (TestRun *run);
void test_run_wait_for_output (TestRun *run, const char *text);
int test_run_end (TestRun *run, char **ret_output);
gboolean test_run_is_over (TestRun *run);
void test_run_kill (TestRun *run);

void test_forward_connections (InfSandbox *sandbox, GPtrArray *sandboxes);
void test_remove_tree (const char *path);

typedef gboolean (*TestCondition) (gpointer data);
void test_wait_until (TestCondition condition, gpointer data, const char *what);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (TestJob, test_job_free)
