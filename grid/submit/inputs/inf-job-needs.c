#include "grid/submit/inputs/inf-job-needs.h"

#include "common/inf-error.h"
#include "common/inf-hint.h"
#include "common/inf-slurm-words.h"
#include "grid/detect/inf-mpi-installation.h"
#include "grid/software/inf-executable.h"
#include "grid/submit/inputs/inf-file-gate.h"
#include "grid/submit/inputs/inf-job-snapshot.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* Determines the requirements of the user's programs before any host is leased. If in doubt, it
 * lets the job run and leaves the decision to the dynamic loader. */

typedef struct
{
  gboolean needs_mpi;
  gboolean uses_mpi;
  InfSoftware *software;
} Needs;

static void
needs_free (Needs *needs)
{
  inf_record_unref (needs->software);
  g_free (needs);
}

G_DEFINE_AUTOPTR_CLEANUP_FUNC (Needs, needs_free)

typedef struct
{
  const InfJobSpec *spec;
  const InfJobFindings *findings;
  InfJobContext *context;
  GBytes *snapshot;
} Query;

static void
query_free (Query *query)
{
  inf_job_spec_unref (query->spec);
  inf_job_findings_unref (query->findings);
  inf_job_context_unref (query->context);
  g_bytes_unref (query->snapshot);
  g_free (query);
}

/* Rejects a script whose first line cannot work on any host. Without a software environment, the
 * sandbox only contains programs below /usr and the job's own files. */
static gboolean
check_script (const char *path, const char *stored, gboolean has_software, GError **error)
{
  int fd = stored ? open (stored, O_RDONLY | O_CLOEXEC | O_NONBLOCK) : -1;
  char line[256] = "", interpreter[256];

  if (fd < 0)
    return TRUE;
  gboolean is_script
      = read (fd, line, sizeof line - 1) > 0 && sscanf (line, "#! %255[^ \t\n]", interpreter) == 1;
  close (fd);
  const char *problem = inf_script_check_first_line (line);
  /* A shell would skip the NUL bytes, and run the script without its directives. */
  if (memcmp (line, "#\0!\0", 4) == 0 || memcmp (line, "\0#\0!", 4) == 0)
    problem = "is not UTF-8 text; save the file as UTF-8";
  if (problem)
    g_set_error (error, INF_ERROR, INF_ERROR_UNSUPPORTED, "'%s' %s", path, problem);
  else if (is_script && !has_software
           && !g_regex_match_simple ("^(/(usr|s?bin|lib\\w*|job|etc/alternatives)/|[^/])",
                                     interpreter, 0, 0))
    g_set_error (error, INF_ERROR, INF_ERROR_UNSUPPORTED,
                 "'%s' needs the interpreter '%s', but a job without its own software can only use "
                 "host programs installed under /usr" INF_HINT "omit --no-software",
                 path, interpreter);
  else
    return TRUE;
  return FALSE;
}

/* @path: the program's name, for error messages
 * @stored: (nullable): the path of the program's content; %NULL for a built-in or installed
 *   program
 *
 * Adds the requirements of one program to @needs. */
static gboolean
add_needs (const InfJobSpec *spec, const char *path, const char *stored, Needs *needs,
           GError **error)
{
  g_autoptr (InfExecutable) program = stored ? inf_executable_read_path (stored) : NULL;
  g_autoptr (InfExecutable) native = program ? inf_executable_read_path ("/proc/self/exe") : NULL;
  gboolean overrides_loader = g_environ_getenv (spec->env, "LD_LIBRARY_PATH")
                              || g_environ_getenv (spec->env, "LD_PRELOAD");

  needs->needs_mpi |= !program || !program->is_self_contained || overrides_loader;
  needs->uses_mpi
      |= spec->kind == INF_PROGRAM_BUILTIN || (needs->software && needs->software->uses_mpi);
  for (guint i = 0; program && i < program->needed->len; i++)
    needs->uses_mpi |= inf_library_is_open_mpi (program->needed->pdata[i]);
  if (native && !spec->image && native->machine != program->machine)
    return inf_error_set (
        error, INF_ERROR_UNSUPPORTED,
        "'%s' was built for a different processor architecture; rebuild it on this machine", path);
  for (guint i = 0; program && (needs->software || !overrides_loader) && i < program->needed->len;
       i++)
    {
      /* Under Open MPI's mpiexec, each process would run as a separate rank 0. */
      if (inf_library_is_mpich (program->needed->pdata[i])
          && !(needs->software
               && (inf_job_spec_is_one_process (spec) || inf_software_has_hydra (needs->software))))
        return inf_error_set (
            error, INF_ERROR_UNSUPPORTED,
            "'%s' is linked with MPICH, but this job uses Open MPI; rebuild it with "
            "mpicc.openmpi",
            path);
    }
  return program || check_script (path, stored, needs->software != NULL, error);
}

/* Returns: (transfer full) (nullable): the local file that has the content of a program */
static char *
find_content (InfStore *store, const InfObject *object, const InfSoftware *software,
              const char *path)
{
  if (inf_object_is_known (object))
    return inf_store_get_path (store, &object->id);
  const InfTreeEntry *entry
      = software && *path == '/' ? inf_manifest_resolve (software->manifest, path) : NULL;
  if (!entry || entry->kind != INF_ENTRY_FILE)
    return NULL;
  return software->content_dir
                 || inf_software_is_saved (
                     software, inf_tree_search (software->manifest->entries, entry->path))
             ? inf_store_get_path (store, &entry->object.id)
             : inf_software_dup_source (software, entry);
}

static void
find_in_thread (GTask *task, gpointer source, gpointer task_data, GCancellable *cancellable)
{
  const Query *query = task_data;
  const InfJobSpec *spec = query->spec;
  g_autoptr (Needs) needs = g_new0 (Needs, 1);
  GError *error = NULL;
  g_autoptr (InfJobSnapshot) snapshot = inf_job_snapshot_decode (query->snapshot, &error);
  gboolean is_compatible
      = snapshot && inf_job_snapshot_load_software (snapshot, query->context->store, &error);

  if (is_compatible && !query->findings->has_passed_gate)
    is_compatible
        = inf_file_gate_check_snapshot (spec, query->findings, query->context, snapshot, &error);
  if (is_compatible)
    needs->software = g_steal_pointer (&snapshot->software);
  for (guint i = 0; is_compatible && i <= spec->commands->len && i < snapshot->programs->len; i++)
    {
      const InfObject *object = snapshot->programs->pdata[i];
      const char *path
          = i == 0 ? spec->program : ((InfJobCommand *)spec->commands->pdata[i - 1])->program;
      g_autofree char *stored = find_content (query->context->store, object, needs->software, path);

      is_compatible = add_needs (spec, path, stored, needs, &error);
    }
  if (is_compatible)
    g_task_return_pointer (task, g_steal_pointer (&needs), (GDestroyNotify)needs_free);
  else
    g_task_return_error (task, error);
}

/**
 * inf_job_needs_check:
 * @software: (nullable): the job's software environment
 * @error: as for inf_job_needs_find_finish()
 *
 * Checks the local programs of a job that has not been submitted. Blocks.
 */
gboolean
inf_job_needs_check (const InfJobSpec *spec, InfSoftware *software, GError **error)
{
  Needs needs = { .software = software };

  if (spec->kind == INF_PROGRAM_OWN
      && !add_needs (spec, spec->program, spec->program, &needs, error))
    return FALSE;
  for (guint i = 0; i < spec->commands->len; i++)
    {
      const char *path = ((InfJobCommand *)spec->commands->pdata[i])->program;

      if (inf_job_spec_is_local_program (spec, path)
          && !add_needs (spec, path, path, &needs, error))
        return FALSE;
    }
  return TRUE;
}

/**
 * inf_job_needs_find_async:
 * @snapshot: the job's encoded #InfJobSnapshot
 *
 * Checks the programs of @spec, and finds whether they use MPI. Takes the job through the gate if
 * it was stored without that. Runs in a thread.
 */
void
inf_job_needs_find_async (const InfJobSpec *spec, const InfJobFindings *findings,
                          InfJobContext *context, GBytes *snapshot, GAsyncReadyCallback callback,
                          gpointer user_data)
{
  g_autoptr (GTask) task = g_task_new (NULL, NULL, callback, user_data);
  const Query query = { inf_job_spec_ref (spec), inf_job_findings_ref (findings),
                        inf_job_context_ref (context), g_bytes_ref (snapshot) };

  g_task_set_task_data (task, g_memdup2 (&query, sizeof query), (GDestroyNotify)query_free);
  g_task_run_in_thread (task, find_in_thread);
}

/**
 * inf_job_needs_find_finish:
 * @ret_needs_mpi: (out): whether a program may use MPI
 * @ret_uses_mpi: (out): whether one is known to
 * @ret_software: (out) (transfer full) (nullable): the job's software environment
 * @error: #INF_ERROR_UNSUPPORTED for a program that no host can run; #INF_ERROR_NEEDS_APPROVAL
 */
gboolean
inf_job_needs_find_finish (GAsyncResult *result, gboolean *ret_needs_mpi, gboolean *ret_uses_mpi,
                           InfSoftware **ret_software, GError **error)
{
  g_autoptr (Needs) needs = g_task_propagate_pointer (G_TASK (result), error);

  if (!needs)
    return FALSE;
  *ret_needs_mpi = needs->needs_mpi;
  *ret_uses_mpi = needs->uses_mpi;
  *ret_software = g_steal_pointer (&needs->software);
  return TRUE;
}
