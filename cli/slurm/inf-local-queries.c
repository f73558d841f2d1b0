#include "cli/slurm/inf-local-queries.h"

#include "cli/inf-daemon-connection.h"
#include "cli/inf-terminal.h"
#include "cli/slurm/inf-job-rows.h"
#include "common/inf-error.h"
#include "common/inf-slurm-table.h"
#include "libinfinity/views/inf-peer-view.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* squeue, sacct, sinfo, scancel and scontrol on the user's machine. */

/* Collects the output, because names from hosts must be sanitized for a terminal. */
typedef struct
{
  FILE *stream;
  char *text;
  size_t size_bytes;
} Output;

static void
output_open (Output *output)
{
  output->stream = open_memstream (&output->text, &output->size_bytes);
  if (!output->stream)
    g_error ("out of memory");
}

static void
output_print (Output *output)
{
  fclose (output->stream);
  inf_terminal_write (output->text, output->size_bytes);
  free (output->text);
}

static gboolean
refuse (const InfSlurmQuery *query, GError **error)
{
  g_autofree char *problem = g_utf8_make_valid (query->problem, -1);

  return inf_error_set (error, INF_ERROR_INVALID, "%s", problem);
}

static InfDBusJobs1 *
connect_to_jobs (GError **error)
{
  return inf_client_get_jobs (inf_daemon_connection_open (error), error);
}

/* @rows: (element-type InfJobRow) */
static gboolean
print_table (InfSlurmQuery *query, const GPtrArray *rows, GError **error)
{
  Output output;

  output_open (&output);
  InfSlurmTable *table = inf_slurm_table_begin (query, output.stream);
  for (guint i = 0; table && i < rows->len; i++)
    inf_slurm_table_print_row (table, &((const InfJobRow *)rows->pdata[i])->row);
  output_print (&output);
  if (!table)
    return refuse (query, error);
  inf_slurm_table_free (table);
  return TRUE;
}

static gboolean
list_jobs (InfSlurmQuery *query, GError **error)
{
  InfDBusJobs1 *jobs = connect_to_jobs (error);
  bool knows_id = false;
  g_autoptr (GPtrArray) rows = jobs ? inf_job_rows_fetch (jobs, query, &knows_id, error) : nullptr;

  if (!rows)
    return FALSE;
  if (inf_slurm_query_needs_known_id (query) && !knows_id)
    return inf_error_set (error, INF_ERROR_NOT_FOUND, INF_SLURM_UNKNOWN_ID_TEXT);
  return print_table (query, rows, error);
}

/* The one partition has the nodes that accept jobs now. */
static gboolean
list_partition (InfSlurmQuery *query, GError **error)
{
  InfDBusNode1 *node = inf_client_get_node (inf_daemon_connection_open (error), error);
  g_autoptr (GPtrArray) names = g_ptr_array_new_null_terminated (1, nullptr, TRUE);
  g_autoptr (GVariant) reply = nullptr;

  if (!node || !inf_dbus_node1_call_list_peers_sync (node, &reply, nullptr, error))
    return FALSE;
  g_autoptr (GPtrArray) peers = inf_record_list_from_variant (&inf_peer_view_type, reply, error);
  if (!peers)
    return FALSE;
  for (guint i = 0; i < peers->len; i++)
    {
      const InfPeerView *peer = peers->pdata[i];

      if (peer->is_hosting && peer->state < INF_PEER_STATUS_AWAY)
        g_ptr_array_add (names, (char *)peer->name);
    }

  g_autofree char *nodes = g_strjoinv (",", (char **)names->pdata);
  InfJobRow partition = { .row = { .nodes = nodes, .n_nodes = names->len } };
  g_autoptr (GPtrArray) rows = g_ptr_array_new ();
  g_ptr_array_add (rows, &partition);
  return print_table (query, rows, error);
}

static bool
is_own_user (const char *user)
{
  g_autofree char *uid = g_strdup_printf ("%u", getuid ());

  return g_str_equal (user, g_get_user_name ()) || g_str_equal (user, uid);
}

static guint
count_unfinished_tasks (const InfArrayView *array)
{
  return array->n_tasks - array->n_done - array->n_failed - array->n_cancelled;
}

/* Cancels the unfinished ones among the @n_rows rows of one job. */
static gboolean
cancel_job (InfDBusJobs1 *jobs, InfJobRow *const *rows, guint n_rows, GError **error)
{
  const InfJobView *job = rows[0]->job;
  g_autoptr (GString) indices = g_string_new (nullptr);
  g_autoptr (GError) problem = nullptr;
  guint n_unfinished = 0;

  for (guint i = 0; i < n_rows; i++)
    {
      if (rows[i]->row.state > INF_SLURM_RUNNING)
        continue;
      g_string_append_printf (indices, "%s%u", n_unfinished > 0 ? "," : "", rows[i]->row.index);
      n_unfinished++;
    }
  if (n_unfinished == 0)
    return TRUE;
  if (job->is_array && n_unfinished < count_unfinished_tasks (&job->array))
    inf_dbus_jobs1_call_cancel_tasks_sync (jobs, job->id, indices->str, nullptr, &problem);
  else
    inf_dbus_jobs1_call_cancel_sync (jobs, job->id, nullptr, &problem);
  if (!problem)
    return TRUE;

  /* As in Slurm, it is no error if the job has ended meanwhile. */
  g_autoptr (InfJobView) latest = inf_client_fetch_job (jobs, job->id, nullptr);
  if (latest && latest->state > INF_JOB_RUNNING)
    return TRUE;
  g_propagate_error (error, g_steal_pointer (&problem));
  return FALSE;
}

static gboolean
cancel_jobs (const InfSlurmQuery *query, GError **error)
{
  if (!inf_slurm_query_has_filter (query))
    return inf_error_set (error, INF_ERROR_INVALID, "no job was given");
  if (query->user && !is_own_user (query->user))
    return inf_error_set (error, INF_ERROR_DENIED,
                          "cannot cancel the jobs of '%s'; for your own, write --me", query->user);
  InfDBusJobs1 *jobs = connect_to_jobs (error);
  g_autoptr (GPtrArray) list = jobs ? inf_job_rows_fetch (jobs, query, nullptr, error) : nullptr;
  if (!list)
    return FALSE;

  /* The newest go first, so that no job starts because an earlier one was cancelled. */
  InfJobRow *const *rows = (InfJobRow *const *)list->pdata;
  for (guint end = list->len; end > 0;)
    {
      guint start = end - 1;

      while (start > 0 && rows[start - 1]->job == rows[start]->job)
        start--;
      if (!cancel_job (jobs, rows + start, end - start, error))
        return FALSE;
      end = start;
    }
  return TRUE;
}

static gboolean
run_query (InfSlurmQuery *query, GError **error)
{
  if (query->command == INF_SLURM_SINFO)
    return list_partition (query, error);
  if (query->command == INF_SLURM_SCANCEL)
    return cancel_jobs (query, error);
  return list_jobs (query, error);
}

/* @command: "squeue", "sacct", "sinfo" or "scancel"
 * @args: without that name. They are changed */
gboolean
inf_local_query_run (const char *command, char **args, GError **error)
{
  InfSlurmQuery query;
  gboolean is_read = inf_slurm_query_read (&query, command, args);
  gboolean is_done = is_read ? run_query (&query, error) : refuse (&query, error);

  inf_slurm_query_clear (&query);
  return is_done;
}

static void
print_job (const InfJobRow *row, FILE *out)
{
  const InfJobSpec *spec = row->spec;
  g_autofree char *dir = inf_job_spec_dup_script_dir (spec);
  const InfSlurmDetails details = {
    .n_restarts = MAX (row->job->attempt, 1) - 1,
    .n_ranks = MAX (inf_job_spec_count_ranks (spec), 1),
    .cpus_per_rank = spec->cpus_per_rank,
    .command = spec->program,
    .dir = dir ?: spec->working_dir,
  };

  inf_slurm_print_job (&row->row, &details, out);
  fputc ('\n', out);
}

/* @id: NULL for all jobs that squeue remembers */
static gboolean
show_job (const char *id, GError **error)
{
  const InfSlurmQuery query = { INF_SLURM_SQUEUE, .selects_ids = id != nullptr, .ids = &id,
                                .n_ids = id ? 1 : 0, .states = "ALL" };
  InfDBusJobs1 *jobs = connect_to_jobs (error);
  g_autoptr (GPtrArray) rows = jobs ? inf_job_rows_fetch (jobs, &query, nullptr, error) : nullptr;
  Output output;

  if (!rows)
    return FALSE;
  if (id && rows->len == 0)
    return inf_error_set (error, INF_ERROR_NOT_FOUND, INF_SLURM_UNKNOWN_ID_TEXT);
  output_open (&output);
  for (guint i = 0; i < rows->len; i++)
    print_job (rows->pdata[i], output.stream);
  output_print (&output);
  return TRUE;
}

/* @args: without the command's name */
gboolean
inf_local_scontrol_run (char **args, GError **error)
{
  guint n_args = g_strv_length (args);
  bool shows_job
      = n_args >= 2 && g_str_equal (args[0], "show") && g_str_has_prefix (args[1], "job");

  if (shows_job && n_args <= 3 && !strchr (args[1], '='))
    return show_job (args[2], error);
  return inf_error_set (error, INF_ERROR_INVALID,
                        "outside a job, Infinity supports only 'show job ID'; to change a job, "
                        "see 'infinity job --help'");
}
