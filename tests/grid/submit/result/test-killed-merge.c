#include "common/inf-fd.h"
#include "common/inf-tree.h"
#include "grid/submit/inputs/inf-job-snapshot.h"
#include "grid/submit/result/inf-result-writer.h"
#include "grid/submit/result/inf-run-outputs.h"
#include "libinfinity/spec/inf-job-name.h"
#include "tests/grid/submit/job/job-fixture.h"

#include <dirent.h>
#include <fcntl.h>
#include <glib/gstdio.h>
#include <seccomp.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

/* A node saves a job's outputs, and is killed before its first write. A second node finishes the
 * work. The same is done for the second write, and so on. The result, the project and the outcome
 * must always be those of a node that was not killed.
 *
 * Each node is a child process, whose working directory has its state and the project. A list of
 * files is written as "PATH=CONTENT LINK@TARGET -REMOVED". Hosts report *.csv as appended. */

#define JOB_NAME "sim-1"
#define PROJECT "project"
#define MTIME_UNIX_NS (G_GINT64_CONSTANT (1700000000) * 1000 * 1000 * 1000)
#define NEVER G_MAXUINT
#define EXIT_KILLED 9

typedef struct
{
  InfStore *store;
  InfJobStore *job_store;
  InfProvenance *provenance;
  InfResults *results;
  InfResultWriter *writer;
  int progress_fd; /* has a byte for each finished step, in place of the job's saved state */
  guint n_steps;   /* those that this node has reached */
} Node;

static gboolean begin_step (Node *node);
static void end_step (Node *node);
static void write_file (const char *path, const char *text);
static InfFileList *store_files (Node *node, const char *text, gboolean are_outputs);

/* The calls of the writer. Each is a step, which a restarted node repeats unless it was finished.
 */

static void
open_writer (Node *node)
{
  node->writer = inf_result_writer_new (node->results, node->store, node->job_store, ".");
}

static void
record_outputs (Node *node, InfJob *job, const char *files)
{
  g_autoptr (InfFileList) list = store_files (node, files, TRUE);
  g_autoptr (GBytes) statement = g_bytes_new_static ("signed", 6);
  g_autoptr (GError) error = NULL;

  if (!begin_step (node))
    return;
  inf_result_writer_add_outputs (node->writer, inf_job_get_run (job),
                                 inf_job_get_run (job)->hosts->pdata[0], list, statement, &error);
  g_assert_no_error (error);
  end_step (node);
}

static void
record_checkpoint (Node *node, InfJob *job, const char *files)
{
  g_autoptr (InfFileList) list = store_files (node, files, TRUE);
  g_autoptr (GBytes) statement = g_bytes_new_static ("signed", 6);
  g_autoptr (GError) error = NULL;

  if (!begin_step (node))
    return;
  inf_result_writer_set_checkpoint (node->writer, inf_job_get_run (job), list, statement, &error);
  g_assert_no_error (error);
  end_step (node);
}

/* @checkpoint: (nullable): as for inf_run_outputs_decide_tasks() */
static void
commit_tasks (Node *node, InfJob *array, InfJob *batch, const InfJobPart *checkpoint)
{
  g_autoptr (GPtrArray) writers = g_ptr_array_new ();
  g_autoptr (GError) error = NULL;
  InfRun run = *inf_job_get_run (batch);

  if (!begin_step (node))
    return;
  run.job = array;
  g_autoptr (InfJobCommit) commit
      = inf_run_outputs_decide_tasks (node->job_store, &run, checkpoint, writers, FALSE, &error);
  g_assert_no_error (error);
  inf_job_store_commit (node->job_store, commit, NULL, &error);
  g_assert_no_error (error);
  inf_result_writer_note_commit (node->writer, commit);
  end_step (node);
}

static void
await_task (GTask *task)
{
  g_autoptr (GError) error = NULL;

  while (!g_task_get_completed (task))
    g_main_context_iteration (NULL, TRUE);
  g_task_propagate_boolean (task, &error);
  g_assert_no_error (error);
}

static void
merge (Node *node, InfJob *job)
{
  g_autoptr (GError) error = NULL;

  if (!begin_step (node))
    return;
  /* This commits the ended runs of a plain job. */
  inf_result_writer_prepare_run (node->writer, job, &error);
  g_assert_no_error (error);

  g_autoptr (GTask) task = g_task_new (NULL, NULL, NULL, NULL);
  inf_result_writer_merge (node->writer, job, g_object_ref (task));
  await_task (task);
  end_step (node);
}

static void
merge_checkpoint (Node *node, InfJob *array, InfJob *batch, const char *files)
{
  g_autoptr (InfFileList) list = store_files (node, files, TRUE);
  g_autoptr (GBytes) outputs = inf_file_list_encode (list);
  g_autoptr (GBytes) statement = g_bytes_new_static ("signed", 6);
  const InfJobHost *host = inf_job_get_run (batch)->hosts->pdata[0];
  const InfJobPart part = { .job_id = inf_job_get_run (batch)->id_text,
                            .host = host->peer_id,
                            .run_number = inf_job_get_run (batch)->number,
                            .outputs = outputs,
                            .statement = statement,
                            .kind = INF_JOB_PART_COPY };

  commit_tasks (node, array, batch, &part);
  merge (node, array);
}

static void
merge_outputs (Node *node, InfJob *array, InfJob *batch, const char *files)
{
  record_outputs (node, batch, files);
  commit_tasks (node, array, batch, NULL);
  merge (node, array);
}

/* Writes what decides the job's exit status to a file. */
static void
write_outcome (const InfJob *job)
{
  const InfJobDelivery *delivery = &job->delivery;
  g_autofree char *path = g_strdup_printf ("outcomes/%u", job->attempt);
  g_autofree char *undelivered = g_strjoinv (",", delivery->undelivered);
  g_autofree char *withheld = g_strjoinv (",", delivery->withheld);
  g_autofree char *text
      = g_strdup_printf ("lost:%d conflict:%d undelivered:%s withheld:%s",
                         delivery->has_lost_outputs, delivery->had_conflict, undelivered, withheld);

  write_file (path, text);
}

static void
save (Node *node, InfJob *job)
{
  if (!begin_step (node))
    return;
  g_autoptr (GTask) task = g_task_new (NULL, NULL, NULL, NULL);
  inf_result_writer_save (node->writer, job, g_object_ref (task));
  await_task (task);
  write_outcome (job);
  end_step (node);
}

/* The killing. A seccomp filter sees the calls of all threads and libraries, and needs no
 * privileges. */

static int is_in_step; /* atomic */
static guint n_writes_left;

/* A file is cloned with ioctl(). The list lacks fsync(), because a kill there leaves the same files
 * as a kill at the next write. */
static const char *const writing_calls[] = {
  "write",     "writev", "pwrite64", "pwritev",   "pwritev2",  "copy_file_range", "sendfile",
  "splice",    "ioctl",  "truncate", "ftruncate", "fallocate", "rename",          "renameat",
  "renameat2", "link",   "linkat",   "symlink",   "symlinkat", "unlink",          "unlinkat",
  "rmdir",     "mkdir",  "mkdirat",  "chmod",     "fchmod",    "fchmodat",        "utimensat",
};

/* Threads wake each other with write(), and the number of those calls varies. */
static gboolean
is_wakeup (const struct seccomp_data *call)
{
  struct stat info;

  if (call->nr != SCMP_SYS (write))
    return FALSE;
  return fstat ((int)call->args[0], &info) != 0 || !S_ISREG (info.st_mode);
}

/* @queue: delivers the filter's descriptor */
static gpointer
count_writes (gpointer queue)
{
  int fd = GPOINTER_TO_INT (g_async_queue_pop (queue));
  struct seccomp_notif *request;
  struct seccomp_notif_resp *response;

  g_assert_cmpint (seccomp_notify_alloc (&request, &response), ==, 0);
  for (;;)
    {
      *request = (struct seccomp_notif){ 0 };
      if (seccomp_notify_receive (fd, request) != 0)
        continue;
      if (g_atomic_int_get (&is_in_step) && !is_wakeup (&request->data))
        {
          if (n_writes_left == 0)
            _exit (EXIT_KILLED);
          n_writes_left--;
        }
      response->id = request->id;
      response->flags = SECCOMP_USER_NOTIF_FLAG_CONTINUE;
      seccomp_notify_respond (fd, response);
    }
  return NULL;
}

/* Lets the steps of this process write @n_writes times, and ends it at the next write. */
static void
limit_writes (guint n_writes)
{
  scmp_filter_ctx filter = seccomp_init (SCMP_ACT_ALLOW);
  GAsyncQueue *queue = g_async_queue_new ();

  n_writes_left = n_writes;
  /* This thread starts first, so that it is the only one without the filter. */
  g_thread_unref (g_thread_new ("killer", count_writes, queue));
  for (guint i = 0; i < G_N_ELEMENTS (writing_calls); i++)
    {
      int call = seccomp_syscall_resolve_name (writing_calls[i]);

      g_assert_cmpint (seccomp_rule_add (filter, SCMP_ACT_NOTIFY, call, 0), ==, 0);
    }
  g_assert_cmpint (seccomp_rule_add (filter, SCMP_ACT_NOTIFY, SCMP_SYS (openat), 1,
                                     SCMP_A2 (SCMP_CMP_MASKED_EQ, O_CREAT, O_CREAT)),
                   ==, 0);
  g_assert_cmpint (seccomp_load (filter), ==, 0);
  g_async_queue_push (queue, GINT_TO_POINTER (seccomp_notify_fd (filter)));
}

/* Returns %FALSE if the node before the restart has finished the next step. */
static gboolean
begin_step (Node *node)
{
  node->n_steps++;
  if (lseek (node->progress_fd, 0, SEEK_END) >= node->n_steps)
    return FALSE;
  g_atomic_int_set (&is_in_step, TRUE);
  return TRUE;
}

/* This is a write too, so each step is also repeated after it has done all its work. */
static void
end_step (Node *node)
{
  g_assert_cmpint (write (node->progress_fd, "+", 1), ==, 1);
  g_atomic_int_set (&is_in_step, FALSE);
}

/* The jobs. */

static void
write_file (const char *path, const char *text)
{
  inf_autofd int fd = open (path, O_WRONLY | O_CREAT | O_TRUNC, 0644);

  g_assert_cmpint (write (fd, text, strlen (text)), ==, strlen (text));
  g_assert_true (inf_file_time_set (AT_FDCWD, path, MTIME_UNIX_NS));
}

static InfObject
describe_content (const char *text)
{
  InfObject object = { .size_bytes = strlen (text) };

  inf_sha256_of_data (text, object.size_bytes, object.id.bytes);
  return object;
}

static void
store_content (Node *node, const char *text)
{
  InfObject object = describe_content (text);
  g_autofree char *path = inf_store_get_path (node->store, &object.id);

  if (g_file_test (path, G_FILE_TEST_EXISTS))
    return;
  write_file ("download", text);
  g_assert_true (
      inf_store_add_file (node->store, "download", NULL, &object.id, &object.size_bytes, NULL));
}

/* Returns: (transfer full): the list for @text. The contents of outputs are put into the store */
static InfFileList *
store_files (Node *node, const char *text, gboolean are_outputs)
{
  g_auto (GStrv) words = g_strsplit (text, " ", -1);
  InfFileList *list = inf_file_list_new ();

  for (char **word = words; *word; word++)
    {
      g_auto (GStrv) halves = g_strsplit_set (*word, "=@", 2);
      InfTreeEntry entry = { .path = halves[0], .mtime_unix_ns = MTIME_UNIX_NS };

      if (**word == '-')
        {
          g_ptr_array_add (list->removed, g_strdup (*word + 1));
          continue;
        }
      if (strchr (*word, '@'))
        {
          entry.kind = INF_ENTRY_LINK;
          entry.target = halves[1];
        }
      else
        {
          entry.mode = 0644;
          entry.object = describe_content (halves[1]);
        }
      if (are_outputs && entry.kind == INF_ENTRY_FILE)
        {
          store_content (node, halves[1]);
          entry.write_mode
              = g_str_has_suffix (entry.path, ".csv") ? INF_WRITE_APPENDED : INF_WRITE_UPDATED;
        }
      inf_tree_add (list->files, &entry);
    }
  inf_tree_sort (list->files);
  return list;
}

#define INPUTS "table.csv=h\n input=old edited=old own=old stale=old"

/* The user has changed two files since the job read its INPUTS. An earlier job delivered "stale",
 * so a job may delete it. */
static void
create_project (Node *node)
{
  g_autoptr (InfFileList) delivered = store_files (node, "stale=old", FALSE);

  g_assert_no_errno (g_mkdir ("outcomes", 0700));
  g_assert_no_errno (g_mkdir (PROJECT, 0700));
  write_file (PROJECT "/table.csv", "h\nuser\n");
  write_file (PROJECT "/input", "old");
  write_file (PROJECT "/edited", "user");
  write_file (PROJECT "/own", "old");
  write_file (PROJECT "/stale", "old");

  g_autofree char *project = g_canonicalize_filename (PROJECT, NULL);
  g_assert_true (inf_provenance_add_delivered (node->provenance, project, delivered->files,
                                               delivered->files, NULL));
}

static void
record_inputs (Node *node, InfJob *job, const char *files)
{
  g_autoptr (InfFileList) list = store_files (node, files, FALSE);
  g_autoptr (GPtrArray) programs = g_ptr_array_new ();
  g_autoptr (GPtrArray) folders = inf_record_list_new ();

  if (!begin_step (node))
    return;
  /* Submitting is not part of the merge. */
  g_atomic_int_set (&is_in_step, FALSE);
  g_ptr_array_add (programs, &(InfObject){ 0 });
  inf_result_folders_add (folders, "", job->spec->to, FALSE);
  g_autoptr (GBytes) bytes = inf_job_snapshot_encode (
      &(InfJobSnapshot){ .files = list, .programs = programs, .folders = folders });
  g_assert_true (inf_job_store_put (node->job_store, job, NULL));
  g_assert_true (inf_job_store_put_inputs (node->job_store, job->id_text, bytes, NULL));
  end_step (node);
}

/* Returns: (transfer full): a spec for the hosts of a #JobFixture */
static InfJobSpec *
create_spec (void)
{
  InfJobSpec *spec = inf_job_spec_new (INF_PROGRAM_INSTALLED, "sim");

  spec->nodes = 2;
  spec->retries = 1;
  spec->max_cost_ucredits = G_MAXINT64;
  spec->to = g_canonicalize_filename (PROJECT, NULL);
  return spec;
}

/* @number: of a batch, or 0 for the job itself */
static InfJob *
create_job (InfJobSpec *spec, guint8 number)
{
  const guint8 id[INF_JOB_ID_SIZE_BYTES] = { number, 1 };
  g_autofree char *name = number > 0 ? g_strdup_printf ("batch-%u", number) : g_strdup (JOB_NAME);

  return inf_job_new (id, name, spec, 1);
}

static void
run_plain_job (Node *node)
{
  g_autoptr (InfJobSpec) spec = create_spec ();

  inf_set_strv (&spec->checkpoint_files, g_strsplit ("*.ckpt", " ", -1));
  g_auto (JobFixture) j = { .job = create_job (spec, 0) };
  record_inputs (node, j.job, INPUTS);

  /* The first run is lost after a checkpoint. */
  job_fixture_advance (&j, INF_JOB_RUNNING);
  record_checkpoint (node, j.job, "state.ckpt=1");
  job_fixture_advance (&j, INF_JOB_COLLECTING);
  job_fixture_lose (&j, INF_JOB_LOSS_DEAD, "oak", NULL);
  job_fixture_emit (&j, INF_JOB_EVENT_COLLECTED, "ash");
  job_fixture_emit (&j, INF_JOB_EVENT_SETTLED, "ash");
  assert_state (&j, "planning");

  /* The program fails in the second. */
  job_fixture_advance (&j, INF_JOB_RUNNING);
  merge (node, j.job);
  job_fixture_send (
      &j, (InfJobEvent){ INF_JOB_EVENT_PROGRAM_EXITED, .exit.wait_status = W_EXITCODE (1, 0) });
  record_outputs (node, j.job,
                  "table.csv=h\n1\n new.csv=1\n input=new edited=job out/sum=half latest@out");
  job_fixture_advance (&j, INF_JOB_SAVING);
  save (node, j.job);
  job_fixture_advance (&j, INF_JOB_FAILED);

  /* The user resolves the conflict and retries the job, which succeeds. */
  if (begin_step (node))
    {
      write_file (PROJECT "/edited", "job");
      end_step (node);
    }
  job_fixture_emit (&j, INF_JOB_EVENT_RETRY_REQUESTED, NULL);
  record_inputs (node, j.job, "table.csv=h\nuser\n1\n out/sum=half own=old stale=old");
  job_fixture_advance (&j, INF_JOB_COLLECTING);
  record_outputs (node, j.job, "table.csv=h\nuser\n1\n2\n out/sum=whole -own -stale");
  job_fixture_advance (&j, INF_JOB_SAVING);
  save (node, j.job);
}

/* Returns: (transfer full): a job whose run stands for batch @number */
static InfJob *
start_batch (Node *node, guint8 number, const char *inputs)
{
  g_autoptr (InfJobSpec) spec = create_spec ();
  g_auto (JobFixture) j = { .job = create_job (spec, number) };

  job_fixture_advance (&j, INF_JOB_COLLECTING);
  j.run->batch.number = number;
  record_inputs (node, j.job, inputs);
  return g_steal_pointer (&j.job);
}

static void
run_array (Node *node)
{
  g_autoptr (InfJobSpec) spec = create_spec ();

  spec->array = g_strdup ("1-4");
  g_autoptr (InfJob) array = create_job (spec, 0);
  record_inputs (node, array, INPUTS);

  /* One batch ends between the checkpoint and the end of another. */
  g_autoptr (InfJob) first = start_batch (node, 1, INPUTS);
  g_autoptr (InfJob) second = start_batch (node, 2, INPUTS);
  merge_checkpoint (node, array, first, "table.csv=h\n1\n input=early scratch=1 best=1");
  merge_outputs (node, array, second,
                 "table.csv=h\n2\n new.csv=2\n best=2 out/sum=half latest@out");
  merge_outputs (node, array, first,
                 "table.csv=h\n1\n3\n new.csv=3\n input=new best=1 -own -stale");
  save (node, array);

  /* The user retries the array, and it succeeds. */
  array->attempt++;
  array->outcome = INF_JOB_OUTCOME_DONE;
  /* The deletions still count, because the retry does not get those files. */
  const char *inputs = "table.csv=h\nuser\n1\n2\n3\n out/sum=half";
  record_inputs (node, array, inputs);
  g_autoptr (InfJob) third = start_batch (node, 3, inputs);
  merge_outputs (node, array, third, "new.csv=4\n out/sum=whole");
  save (node, array);
}

/* The comparison. It starts no threads, so that the process can fork. */

typedef struct
{
  void (*run) (Node *node);
  const char *project; /* without a kill */
} Scenario;

/* Returns whether the node was killed, because it needed more than @n_writes. */
static gboolean
run_node (const Scenario *scenario, guint n_writes)
{
  pid_t pid = fork ();
  int status;

  g_assert_no_errno (pid);
  if (pid == 0)
    {
      Node node = { 0 };
      g_autoptr (GError) error = NULL;

      if (n_writes != NEVER)
        limit_writes (n_writes);
      node.store = inf_store_new ("objects", &error);
      g_assert_no_error (error);
      node.job_store = inf_job_store_open ("jobs.db", &error);
      g_assert_no_error (error);
      node.provenance = inf_provenance_open ("provenance.db", &error);
      g_assert_no_error (error);
      node.results = inf_results_new ("results", node.provenance);
      node.progress_fd = open ("progress", O_WRONLY | O_CREAT | O_APPEND, 0600);
      open_writer (&node);
      if (!g_file_test (PROJECT, G_FILE_TEST_EXISTS))
        create_project (&node);
      scenario->run (&node);
      _exit (EXIT_SUCCESS);
    }
  g_assert_no_errno (waitpid (pid, &status, 0));
  if (WIFEXITED (status) && WEXITSTATUS (status) == EXIT_KILLED)
    return TRUE;
  g_assert_cmpint (status, ==, 0);
  return FALSE;
}

/* The manifest and the journals name inodes. A kill may leave temporary files beside them. */
static gboolean
is_bookkeeping (const char *path, const char *name)
{
  if (!g_str_has_prefix (path, "results/"))
    return FALSE;
  return g_str_has_prefix (name, INF_JOB_PATH_OWN_PREFIX) || g_str_has_prefix (name, "manifest.");
}

/* Adds a line for each file, link and folder below @folder. */
static void
describe_folder (GPtrArray *lines, const char *folder)
{
  struct dirent **entries;
  int n_entries = scandir (folder, &entries, NULL, alphasort);

  g_assert_no_errno (n_entries);
  for (int i = 0; i < n_entries; i++)
    {
      g_autofree struct dirent *entry = entries[i];
      const char *name = entry->d_name;
      g_autofree char *path = g_build_filename (folder, name, NULL);
      g_autofree char *target = g_file_read_link (path, NULL);
      g_autofree char *content = NULL;

      if (g_str_equal (name, ".") || g_str_equal (name, "..") || is_bookkeeping (path, name))
        continue;
      if (target)
        g_ptr_array_add (lines, g_strdup_printf ("%s@%s", path, target));
      else if (g_file_get_contents (path, &content, NULL, NULL))
        g_ptr_array_add (lines, g_strdup_printf ("%s=%s", path, content));
      else
        {
          g_ptr_array_add (lines, g_strdup_printf ("%s/", path));
          describe_folder (lines, path);
        }
    }
  free (entries);
}

/* Verifies the result, and adds a line for each path in its manifest. */
static void
describe_manifest (GPtrArray *lines)
{
  InfResults *results = inf_results_new ("results", NULL);
  g_autoptr (GError) error = NULL;
  g_autoptr (InfResultManifest) manifest = inf_results_load (results, JOB_NAME, &error);

  g_assert_no_error (error);
  g_autoptr (GPtrArray) checks = inf_results_verify (results, JOB_NAME, NULL);
  for (guint i = 0; i < checks->len; i++)
    {
      const InfOutputCheckView *check = checks->pdata[i];

      g_assert_cmpint (check->state, ==, INF_RESULT_VERIFIED);
      g_ptr_array_add (lines, g_strdup_printf ("output:%s", check->name));
    }
  for (char **path = manifest->removed; *path; path++)
    g_ptr_array_add (lines, g_strdup_printf ("removed:%s", *path));
  g_assert_cmpuint (manifest->n_missing, ==, 0);
  inf_results_unref (results);
}

/* Returns: (transfer full): a new folder, in memory if possible, because the job runs so often */
static char *
create_folder (void)
{
  const char *parent = access ("/dev/shm", W_OK) == 0 ? "/dev/shm" : g_get_tmp_dir ();
  char *folder = g_build_filename (parent, "infinity merge-XXXXXX", NULL);

  g_assert_nonnull (g_mkdtemp (folder));
  return folder;
}

/* Runs the job in a new folder, and restarts the node if it is killed after @n_writes.
 * Returns: (transfer full): lines that describe all that the user gets */
static GPtrArray *
run_job (const Scenario *scenario, guint n_writes, gboolean *ret_was_killed)
{
  g_autofree char *folder = create_folder ();
  GPtrArray *lines = g_ptr_array_new_with_free_func (g_free);

  g_assert_no_errno (g_chdir (folder));
  *ret_was_killed = run_node (scenario, n_writes);
  if (*ret_was_killed)
    run_node (scenario, NEVER);
  describe_folder (lines, PROJECT);
  describe_folder (lines, "outcomes");
  describe_folder (lines, "results");
  describe_manifest (lines);
  g_assert_no_errno (g_chdir ("/"));
  g_assert_true (inf_tree_remove (folder, NULL));
  return lines;
}

static gboolean
has_line (GPtrArray *lines, const char *line)
{
  return g_ptr_array_find_with_equal_func (lines, line, g_str_equal, NULL);
}

static void
report_difference (guint n_writes, const char *kind, const char *line)
{
  g_autofree char *escaped = g_strescape (line, NULL);

  g_test_message ("killed after %u writes: %s %s", n_writes, kind, escaped);
  g_test_fail ();
}

static void
compare (GPtrArray *found, GPtrArray *expected, guint n_writes)
{
  for (guint i = 0; i < expected->len; i++)
    if (!has_line (found, expected->pdata[i]))
      report_difference (n_writes, "missing", expected->pdata[i]);
  for (guint i = 0; i < found->len; i++)
    {
      const char *line = found->pdata[i];
      /* A repeated export cannot tell its own file from an equal one of another job, so the result
       * may keep more old versions. */
      gboolean is_backup = strstr (line, "/" INF_RESULTS_BACKUP "/") != NULL;

      if (!is_backup && !has_line (expected, line))
        report_difference (n_writes, "unexpected", line);
    }
}

static void
assert_project (GPtrArray *lines, const char *expected)
{
  g_autoptr (GString) found = g_string_new (NULL);

  for (guint i = 0; i < lines->len; i++)
    {
      const char *line = lines->pdata[i];

      if (g_str_has_prefix (line, PROJECT "/"))
        g_string_append_printf (found, "%s ", line + strlen (PROJECT "/"));
    }
  g_assert_cmpstr (found->str, ==, expected);
}

static void
test_killed_at_every_write (gconstpointer data)
{
  const Scenario *scenario = data;
  gboolean was_killed;
  g_autoptr (GPtrArray) expected = run_job (scenario, NEVER, &was_killed);
  guint n_writes = 0;

  assert_project (expected, scenario->project);
  for (;; n_writes++)
    {
      g_autoptr (GPtrArray) found = run_job (scenario, n_writes, &was_killed);

      compare (found, expected, n_writes);
      if (!was_killed)
        break;
    }
  g_test_message ("the job has %u writes", n_writes);
  g_assert_cmpuint (n_writes, >, 100);
}

static const Scenario plain_job = {
  run_plain_job,
  "edited=job edited.sim-1=job input=new latest@/dev/null/link-to=out new.csv=1\n out/ "
  "out/sum=whole own=old state.ckpt=1 table.csv=h\nuser\n1\n2\n ",
};
static const Scenario array_job = {
  run_array,
  "best=1 edited=user from-oak-2/ from-oak-2/best=2 input=new latest@/dev/null/link-to=out "
  "new.csv=2\n3\n4\n out/ out/sum=whole own=old table.csv=h\nuser\n1\n2\n3\n ",
};

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_data_func ("/killed-merge/plain", &plain_job, test_killed_at_every_write);
  g_test_add_data_func ("/killed-merge/array", &array_job, test_killed_at_every_write);
  return g_test_run ();
}
