#include "cli/slurm/inf-job-rows.h"

#include "cli/inf-exit.h"
#include "common/inf-error.h"
#include "libinfinity/spec/inf-array-range.h"

#include <stdlib.h>
#include <string.h>

/* Describes this node's job scripts and arrays as Slurm would. Other jobs have no SLURM_JOB_ID.
 *
 * A launcher reads a job's outputs as soon as it sees the job end. So a job is COMPLETING until
 * they are delivered, and FAILED if they cannot be. An array delivers the outputs of all its tasks
 * when it ends. */

#define ROWS_PER_PAGE 1000

static const char *const job_keys[] = {
  "id",           "name",       "state",        "cause",          "exit-status",
  "nodes",        "hosts",      "cores",        "time-limit-us",  "elapsed-us",
  "slurm-job-id", "array",      "started-unix", "submitted-unix", "finished-unix",
  "attempt",      "save-error", "delivery",     nullptr,
};

typedef struct
{
  InfDBusJobs1 *jobs;
  const InfSlurmQuery *query;
  gint64 start_unix_us; /* only jobs that were active between these two count */
  gint64 end_unix_us;
  GHashTable *undelivered; /* the ids of such jobs; NULL until it is needed */
  GPtrArray *rows;
  bool knows_id;
} Search;

static void
search_clear (Search *search)
{
  g_clear_pointer (&search->undelivered, g_hash_table_unref);
  g_clear_pointer (&search->rows, g_ptr_array_unref);
}

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (Search, search_clear)

static void
row_free (gpointer data)
{
  InfJobRow *row = data;

  inf_record_unref (row->job);
  inf_record_unref (row->spec);
  g_free (row->name);
  g_free (row->nodes);
  g_free (row);
}

static guint
get_number (const InfJobView *job)
{
  return (guint)strtoul (job->slurm_job_id, nullptr, 10);
}

/* Adds the jobs that match @filter to @found, by their ids. */
static gboolean
list_jobs (InfDBusJobs1 *jobs, const char *filter, GHashTable *found, GError **error)
{
  guint32 total = 1;

  for (guint offset = 0; offset < total; offset += ROWS_PER_PAGE)
    {
      g_autoptr (GVariant) page = nullptr;

      if (!inf_dbus_jobs1_call_list_fields_sync (jobs, filter, offset, ROWS_PER_PAGE, job_keys,
                                                 &total, &page, nullptr, error))
        return FALSE;
      g_autoptr (GPtrArray) views = inf_record_list_from_variant (&inf_job_view_type, page, error);
      if (!views)
        return FALSE;
      for (guint i = 0; i < views->len; i++)
        {
          InfJobView *job = views->pdata[i];

          g_hash_table_replace (found, (char *)job->id, inf_record_ref (job));
        }
    }
  return TRUE;
}

static GHashTable *
new_job_table (void)
{
  return g_hash_table_new_full (g_str_hash, g_str_equal, nullptr, (GDestroyNotify)inf_record_unref);
}

/* Withheld code and hidden files don't count, as for `infinity jobs --state undelivered`. */
static gboolean
check_delivery (Search *search, const InfJobView *job, bool *ret_is_delivered, GError **error)
{
  bool may_lack_data = job->state >= INF_JOB_DONE && job->delivery == INF_DELIVERY_WITHHELD;

  if (may_lack_data && !search->undelivered)
    {
      search->undelivered = new_job_table ();
      if (!list_jobs (search->jobs, "undelivered", search->undelivered, error))
        return FALSE;
    }
  if (may_lack_data)
    *ret_is_delivered = !g_hash_table_contains (search->undelivered, job->id);
  else
    *ret_is_delivered = job->delivery != INF_DELIVERY_INCOMPLETE && !*job->save_error;
  return TRUE;
}

/* @cause: (nullable)
 * @status: the script's, or -1 */
static void
describe_failure (InfSlurmRow *row, const InfCause *cause, int status)
{
  row->state = INF_SLURM_FAILED;
  row->status = status > 0 ? status : INF_EXIT_INFINITY_FAILED;
  row->reason = status > 0 ? "NonZeroExitCode" : "JobLaunchFailure";
  if (cause && cause->code == INF_CAUSE_KILLED)
    row->signal = cause->signal;
  if (inf_cause_is (cause, INF_CAUSE_OUT_OF_MEMORY))
    row->reason = "OutOfMemory";
  if (inf_cause_is (cause, INF_CAUSE_TIME_LIMIT))
    {
      row->state = INF_SLURM_TIMEOUT;
      row->reason = "TimeLimit";
      row->status = 0;
    }
}

static void
describe_success (InfSlurmRow *row, bool is_delivered)
{
  row->state = is_delivered ? INF_SLURM_COMPLETED : INF_SLURM_FAILED;
  row->reason = is_delivered ? "None" : "OutputsNotDelivered";
  row->status = is_delivered ? 0 : INF_EXIT_INFINITY_FAILED;
}

static void
describe_waiting (InfSlurmRow *row, const InfJobView *job)
{
  row->state = INF_SLURM_PENDING;
  row->reason = inf_cause_is (job->cause, INF_CAUSE_AWAITING_JOB) ? "Dependency" : "Resources";
}

static void
describe_job_state (InfSlurmRow *row, const InfJobView *job, bool is_delivered)
{
  if (job->state < INF_JOB_RUNNING)
    describe_waiting (row, job);
  else if (job->state == INF_JOB_RUNNING)
    row->state = INF_SLURM_RUNNING;
  else if (job->state < INF_JOB_DONE)
    row->state = INF_SLURM_COMPLETING;
  else if (job->state == INF_JOB_DONE)
    describe_success (row, is_delivered);
  else if (job->state == INF_JOB_FAILED)
    describe_failure (row, job->cause, job->exit_status);
  else
    row->state = INF_SLURM_CANCELLED;
}

static void
describe_task_state (InfSlurmRow *row, const InfJobView *job, const InfArrayTaskView *task,
                     bool is_delivered)
{
  bool is_active = job->state < INF_JOB_DONE;

  if (task->state == INF_ARRAY_TASK_CANCELLED)
    row->state = INF_SLURM_CANCELLED;
  else if (is_active && task->state == INF_ARRAY_TASK_QUEUED)
    describe_waiting (row, job);
  else if (is_active)
    row->state = task->state == INF_ARRAY_TASK_RUNNING ? INF_SLURM_RUNNING : INF_SLURM_COMPLETING;
  else if (task->state == INF_ARRAY_TASK_DONE)
    describe_success (row, is_delivered);
  else if (task->state == INF_ARRAY_TASK_FAILED)
    describe_failure (row, task->cause, task->exit_status);
  else if (job->state == INF_JOB_FAILED)
    describe_failure (row, nullptr, -1);
  else
    row->state = INF_SLURM_CANCELLED;
}

/* @id: ID, ID_INDEX, or the SLURM_JOB_ID of a task */
static bool
has_id (const InfSlurmRow *row, const char *id)
{
  char *end;
  guint64 number = g_ascii_strtoull (id, &end, 10);

  if (*end != '_')
    return number == row->id || number == row->job_id;
  guint64 index = g_ascii_strtoull (end + 1, &end, 10);
  return row->is_task && number == row->id && index == row->index && g_ascii_isdigit (end[-1]);
}

static bool
is_selected (const InfSlurmQuery *query, const InfSlurmRow *row)
{
  for (guint i = 0; i < query->n_ids; i++)
    if (has_id (row, query->ids[i]))
      return true;
  return !query->selects_ids;
}

/* Adds a copy of @draft to the result, if the query selects it. */
static void
offer_row (Search *search, const InfJobRow *draft)
{
  if (!is_selected (search->query, &draft->row))
    return;
  search->knows_id |= inf_slurm_query_remembers (search->query, &draft->row);
  if (!inf_slurm_query_matches (search->query, &draft->row))
    return;

  InfJobRow *row = g_new (InfJobRow, 1);
  *row = (InfJobRow){ draft->row, inf_record_ref (draft->job), inf_record_ref (draft->spec),
                      g_strdup (draft->row.name), g_strdup (draft->row.nodes) };
  row->row.name = row->name;
  row->row.nodes = row->nodes;
  row->row.left_s = row->row.limit_s - row->row.elapsed_s;
  g_ptr_array_add (search->rows, row);
}

static void
offer_task (Search *search, const InfJobRow *array, const InfArrayTaskView *task, bool is_delivered)
{
  InfJobRow draft = *array;
  InfSlurmRow *row = &draft.row;

  row->is_task = true;
  row->index = task->index;
  row->job_id = row->id + task->index;
  row->has_started = *task->host != '\0';
  row->nodes = row->has_started ? task->host : nullptr;
  row->elapsed_s = task->run_us / G_USEC_PER_SEC;
  describe_task_state (row, array->job, task, is_delivered);
  offer_row (search, &draft);
}

/* An array has no table of tasks until its dependencies are met. */
static void
offer_unlisted_tasks (Search *search, const InfJobRow *array)
{
  g_auto (InfArrayRange) range = { 0 };
  const char *text = array->spec->array;

  if (!text || !inf_array_range_parse (&range, text, nullptr))
    {
      offer_task (search, array, &(InfArrayTaskView){ .index = 1, .host = "" }, false);
      return;
    }
  for (guint i = 0; i < range.indices->len; i++)
    {
      const InfArrayTaskView task = { g_array_index (range.indices, guint32, i), .host = "" };

      offer_task (search, array, &task, false);
    }
}

static gboolean
offer_tasks (Search *search, const InfJobRow *array, bool is_delivered, GError **error)
{
  guint32 total = 1;

  for (guint offset = 0; offset < total; offset += ROWS_PER_PAGE)
    {
      g_autoptr (GVariant) page = nullptr;

      if (!inf_dbus_jobs1_call_list_array_tasks_sync (search->jobs, array->job->id, "", offset,
                                                      ROWS_PER_PAGE, &total, &page, nullptr, error))
        return FALSE;
      g_autoptr (GPtrArray) tasks
          = inf_record_list_from_variant (&inf_array_task_view_type, page, error);
      if (!tasks)
        return FALSE;
      for (guint i = 0; i < tasks->len; i++)
        offer_task (search, array, tasks->pdata[i], is_delivered);
    }
  if (total == 0)
    offer_unlisted_tasks (search, array);
  return TRUE;
}

static InfJobSpec *
fetch_spec (InfDBusJobs1 *jobs, const char *id, GError **error)
{
  g_autoptr (GVariant) spec = nullptr;

  if (!inf_dbus_jobs1_call_get_spec_sync (jobs, id, &spec, nullptr, error))
    return nullptr;
  return inf_record_from_variant (&inf_job_spec_type, spec, error);
}

static long long
get_age_s (const InfJobView *job)
{
  return job->state >= INF_JOB_DONE ? (g_get_real_time () - job->finished_unix) / G_USEC_PER_SEC
                                    : 0;
}

/* Returns whether the query may select a row of @job. This saves the calls for its details. */
static bool
may_be_selected (const Search *search, const InfJobView *job)
{
  const InfSlurmQuery *query = search->query;
  bool has_ended_before = job->state >= INF_JOB_DONE && job->finished_unix < search->start_unix_us;

  if (!*job->slurm_job_id || has_ended_before || job->submitted_unix > search->end_unix_us)
    return false;
  if (!inf_slurm_query_remembers (query, &(InfSlurmRow){ .age_s = get_age_s (job) }))
    return false;
  for (guint i = 0; i < query->n_ids; i++)
    {
      guint64 index = g_ascii_strtoull (query->ids[i], nullptr, 10) - get_number (job);

      if (index == 0 || (job->is_array && index <= INF_JOB_SPEC_MAX_TASKS))
        return true;
    }
  return !query->selects_ids;
}

static gboolean
offer_job (Search *search, InfJobView *job, GError **error)
{
  g_autoptr (InfJobSpec) spec = fetch_spec (search->jobs, job->id, error);
  bool is_delivered;

  if (!spec || !check_delivery (search, job, &is_delivered, error))
    return FALSE;
  g_autofree char *script = g_path_get_basename (spec->program);
  g_autofree char *nodes = g_strjoinv (",", job->hosts);
  guint n_cpus = inf_job_spec_count_ranks (spec) * MAX (spec->cpus_per_rank, 1);
  InfJobRow draft = { .job = job, .spec = spec };
  draft.row = (InfSlurmRow){
    .id = get_number (job),
    .job_id = get_number (job),
    .name = spec->name ?: script,
    .user = g_get_user_name (),
    .reason = "None",
    .has_started = job->started_unix != 0,
    .nodes = *nodes && job->state >= INF_JOB_RUNNING ? nodes : nullptr,
    .n_nodes = MAX (job->is_array ? spec->nodes : job->n_nodes, 1),
    .n_cpus = job->n_cores ?: MAX (n_cpus, 1),
    .elapsed_s = job->elapsed_us / G_USEC_PER_SEC,
    .limit_s = (long long)(job->time_limit_us / G_USEC_PER_SEC),
    .age_s = get_age_s (job),
  };
  if (job->is_array)
    return offer_tasks (search, &draft, is_delivered, error);
  describe_job_state (&draft.row, job, is_delivered);
  offer_row (search, &draft);
  return TRUE;
}

/* Adds the jobs that have the query's ids to @found.
 * @ret_has_all: (out): false if an id is unknown, or that of a task */
static gboolean
find_by_id (const Search *search, GHashTable *found, bool *ret_has_all, GError **error)
{
  *ret_has_all = true;
  for (guint i = 0; i < search->query->n_ids; i++)
    {
      const char *id = search->query->ids[i];
      g_autofree char *number = g_strndup (id, strcspn (id, "_"));
      g_autoptr (GError) problem = nullptr;
      g_autoptr (InfJobView) job = inf_client_fetch_job (search->jobs, number, &problem);
      bool is_unknown = inf_error_is_not_found (problem)
                        || g_error_matches (problem, INF_ERROR, INF_ERROR_INVALID);

      if (!job && !is_unknown)
        {
          g_propagate_error (error, g_steal_pointer (&problem));
          return FALSE;
        }
      /* The number may also be the start of a job's name. */
      if (job && g_str_equal (job->slurm_job_id, number))
        g_hash_table_replace (found, (char *)job->id, inf_record_ref (job));
      else
        *ret_has_all = false;
    }
  return TRUE;
}

/* Returns: (transfer full): a filter for Jobs1.ListFields that passes all jobs of @query */
static char *
choose_filter (const InfSlurmQuery *query)
{
  bool lists_active = query->command == INF_SLURM_SQUEUE && !query->states && !query->selects_ids;

  if (lists_active || query->command == INF_SLURM_SCANCEL)
    return g_strdup ("active");
  if (!query->names || !*query->names || strchr (query->names, ','))
    return g_strdup ("");
  g_autofree char *base = inf_job_spec_base_name (&(InfJobSpec){ .name = (char *)query->names });
  return g_strconcat (base, "-*", nullptr);
}

static int
compare_submission (gconstpointer first, gconstpointer second)
{
  gint64 first_us = ((const InfJobView *)first)->submitted_unix;
  gint64 second_us = ((const InfJobView *)second)->submitted_unix;

  return (first_us > second_us) - (first_us < second_us);
}

static gboolean
offer_jobs (Search *search, GHashTable *found, GError **error)
{
  g_autoptr (GList) list = g_list_sort (g_hash_table_get_values (found), compare_submission);

  for (GList *link = list; link; link = link->next)
    {
      g_autoptr (GError) problem = nullptr;

      if (!may_be_selected (search, link->data) || offer_job (search, link->data, &problem))
        continue;
      /* Another command may have removed it since it was listed. */
      if (inf_error_is_not_found (problem))
        continue;
      g_propagate_error (error, g_steal_pointer (&problem));
      return FALSE;
    }
  return TRUE;
}

static gint64
get_midnight_unix_us (void)
{
  g_autoptr (GDateTime) now = g_date_time_new_now_local ();
  g_autoptr (GDateTime) midnight
      = g_date_time_new_local (g_date_time_get_year (now), g_date_time_get_month (now),
                               g_date_time_get_day_of_month (now), 0, 0, 0);

  return g_date_time_to_unix (midnight) * G_USEC_PER_SEC;
}

/* @text: what follows "now", such as "-2days" */
static bool
parse_offset (const char *text, gint64 *ret_offset_us)
{
  static const struct
  {
    const char *name;
    gint64 span_us;
  } units[] = { { "seconds", G_TIME_SPAN_SECOND },
                { "minutes", G_TIME_SPAN_MINUTE },
                { "hours", G_TIME_SPAN_HOUR },
                { "days", G_TIME_SPAN_DAY },
                { "weeks", 7 * G_TIME_SPAN_DAY } };
  char *unit;
  gint64 count = g_ascii_strtoll (text, &unit, 10);

  for (guint i = 0; i < G_N_ELEMENTS (units); i++)
    if (g_str_has_prefix (units[i].name, unit))
      return !__builtin_mul_overflow (count, units[i].span_us, ret_offset_us);
  return false;
}

/* @text: (nullable): the value of sacct's -S or -E. Without one, @unix_us stays as it is */
static gboolean
parse_time (const char *text, gint64 *unix_us, GError **error)
{
  gint64 offset_us;

  if (!text)
    return TRUE;
  if (g_str_equal (text, "today") || g_str_equal (text, "midnight"))
    {
      *unix_us = get_midnight_unix_us ();
      return TRUE;
    }
  if (g_str_has_prefix (text, "now") && parse_offset (text + strlen ("now"), &offset_us))
    {
      *unix_us = g_get_real_time () + CLAMP (offset_us, G_MININT64 / 2, G_MAXINT64 / 2);
      return TRUE;
    }

  static const char blank[] = "0000-00-00T00:00:00";
  g_autofree char *full = g_strconcat (text, blank + MIN (strlen (text), strlen (blank)), nullptr);
  g_autoptr (GTimeZone) zone = g_time_zone_new_local ();
  g_autoptr (GDateTime) time = g_date_time_new_from_iso8601 (full, zone);
  if (!time)
    return inf_error_set (error, INF_ERROR_INVALID,
                          "invalid time '%s': write YYYY-MM-DD[THH:MM[:SS]], today, or now-2days",
                          text);
  *unix_us = g_date_time_to_unix (time) * G_USEC_PER_SEC;
  return TRUE;
}

/**
 * inf_job_rows_fetch:
 * @ret_knows_id: (out) (optional): whether any job has one of the query's ids, whatever its state
 *
 * Returns: (transfer full) (nullable) (element-type InfJobRow): the rows that @query selects, in
 *   the order of submission
 */
GPtrArray *
inf_job_rows_fetch (InfDBusJobs1 *jobs, const InfSlurmQuery *query, bool *ret_knows_id,
                    GError **error)
{
  g_auto (Search) search = { jobs, query, .end_unix_us = G_MAXINT64,
                             .rows = g_ptr_array_new_with_free_func (row_free) };
  g_autoptr (GHashTable) found = new_job_table ();
  g_autofree char *filter = choose_filter (query);
  bool has_all = false;

  if (query->command == INF_SLURM_SACCT && !query->selects_ids)
    search.start_unix_us = get_midnight_unix_us ();
  if (!parse_time (query->start_time, &search.start_unix_us, error)
      || !parse_time (query->end_time, &search.end_unix_us, error))
    return nullptr;
  if (query->selects_ids && !find_by_id (&search, found, &has_all, error))
    return nullptr;
  if (!has_all && !list_jobs (jobs, filter, found, error))
    return nullptr;
  if (!offer_jobs (&search, found, error))
    return nullptr;
  if (ret_knows_id)
    *ret_knows_id = search.knows_id;
  return g_steal_pointer (&search.rows);
}
