#include "client-app/jobs/inf-job-list.h"

#include "common/inf-error.h"
#include "common/inf-hint.h"
#include "libinfinity/client/inf-reply.h"
#include "libinfinity/spec/inf-builtin.h"
#include "libinfinity/views/inf-result-view.h"

/* Jobs per call; more would stall the main loop. */
#define PAGE 200

/**
 * InfJobList:
 *
 * The jobs of this node as a #GListModel of #InfJobItem. They are loaded a page at a time, and
 * updated in place after infinityd restarts. A result whose job was removed is listed as a job with
 * the property `removed`.
 *
 * Emits "loaded" when loading has finished or failed, "job-changed" with a job that was added or
 * updated, and "job-ended" with a job that is no longer active.
 */
struct _InfJobList
{
  InfKeyedList parent_instance;

  InfService *service;
  InfDBusJobs1 *jobs; /* NULL while infinityd is not running */
  GCancellable *cancellable;
  GHashTable *active;         /* set of InfJobItem */
  GHashTable *unseen;         /* during loading: the set of InfJobItem not listed yet */
  GHashTable *builtin_titles; /* by program name */
  guint n_loaded;
  gboolean is_loaded;
  char *error;
};

G_DEFINE_FINAL_TYPE (InfJobList, inf_job_list, INF_TYPE_KEYED_LIST)

static void
set_builtin_title (InfJobList *self, InfJobItem *item)
{
  const char *title = g_hash_table_lookup (self->builtin_titles, item->view.program);

  if (!title || g_strcmp0 (title, item->builtin_title) == 0)
    return;
  inf_set_string (&item->builtin_title, g_strdup (title));
  inf_item_update (item, NULL);
}

static void
set_removed (InfJobItem *item, gboolean is_removed, gboolean is_incomplete)
{
  item->is_removed = is_removed;
  item->is_incomplete = is_incomplete;
  inf_item_update (item, NULL);
}

/* Called after infinityd has described the job. */
static void
track_job (InfJobList *self, InfJobItem *item, gboolean is_signal)
{
  gboolean is_over = !item->is_active;
  gboolean has_ended = is_over && g_hash_table_remove (self->active, item);
  gboolean was_known = self->unseen && g_hash_table_remove (self->unseen, item);

  set_builtin_title (self, item);
  if (item->is_removed)
    set_removed (item, FALSE, FALSE);
  if (!is_over)
    g_hash_table_add (self->active, item);
  if (is_signal || was_known || has_ended)
    g_signal_emit_by_name (self, "job-changed", item);
  if (has_ended)
    g_signal_emit_by_name (self, "job-ended", item);
}

static void
on_job_changed (InfDBusJobs1 *jobs, const char *id, GVariant *job, gpointer user_data)
{
  InfJobItem *item = inf_keyed_list_update (user_data, job, INF_LIST_FIRST);

  if (item)
    track_job (user_data, item, TRUE);
}

static void
remove_item (InfJobList *self, InfJobItem *item)
{
  if (self->unseen)
    g_hash_table_remove (self->unseen, item);
  g_hash_table_remove (self->active, item);
  inf_keyed_list_remove (INF_KEYED_LIST (self), item->view.id);
}

static void
on_job_removed (InfDBusJobs1 *jobs, const char *id, gpointer user_data)
{
  InfJobList *self = user_data;
  InfJobItem *item = inf_keyed_list_find (INF_KEYED_LIST (self), id);

  if (item && *item->view.result)
    {
      set_removed (item, TRUE, FALSE);
      g_signal_emit_by_name (self, "job-changed", item);
    }
  else if (item)
    remove_item (self, item);
}

/* Lists a result as a removed job, unless its job exists. */
static void
add_result (InfJobList *self, const InfResultView *result)
{
  InfJobItem *item = inf_keyed_list_find (INF_KEYED_LIST (self), result->job);
  const InfJobView job = {
    .id = result->job,
    .name = result->name,
    .program = result->program,
    .state = result->is_complete ? INF_JOB_DONE : INF_JOB_FAILED,
    .progress = -1,
    .transfer_progress = -1,
    .submitted_unix = result->finished_unix,
    .result = result->directory,
  };

  if (!*job.id || (item && !(self->unseen && g_hash_table_remove (self->unseen, item))))
    return;
  g_autoptr (GVariant) info = g_variant_ref_sink (inf_record_to_variant (&inf_job_view_type, &job));
  item = inf_keyed_list_update (INF_KEYED_LIST (self), info, INF_LIST_LAST);
  g_hash_table_remove (self->active, item);
  set_removed (item, TRUE, !result->is_complete);
  set_builtin_title (self, item);
}

typedef struct
{
  InfJobList *list;
  InfJobItem *job;
} ResultQuery;

static void
on_result_queried (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autofree ResultQuery *query = user_data;
  g_autoptr (InfJobList) self = query->list;
  g_autoptr (InfJobItem) job = query->job;
  g_autoptr (GError) error = NULL;

  inf_dbus_results1_call_get_finish (INF_DBUS_RESULTS1 (source), NULL, result, &error);
  if (!inf_error_is_not_found (error))
    return;
  InfJobView view = job->view;
  view.result = "";
  if (job->is_removed)
    remove_item (self, job);
  else
    inf_item_set_record (job, &view);
}

/* Checks whether a result was removed. A new result is reported by its job. */
static void
on_result_changed (InfDBusResults1 *results, const char *name, InfJobList *self)
{
  for (guint i = 0; i < g_list_model_get_n_items (G_LIST_MODEL (self)); i++)
    {
      g_autoptr (InfJobItem) job = g_list_model_get_item (G_LIST_MODEL (self), i);

      if (g_str_equal (job->view.name, name) && *job->view.result)
        {
          ResultQuery query = { g_object_ref (self), g_steal_pointer (&job) };

          inf_dbus_results1_call_get (results, name, self->cancellable, on_result_queried,
                                      g_memdup2 (&query, sizeof query));
          return;
        }
    }
}

static void
finish_loading (InfJobList *self)
{
  g_autoptr (GHashTable) unseen = g_steal_pointer (&self->unseen);
  GHashTableIter iter;
  gpointer item;

  /* These jobs belong to another grid, or were removed while infinityd was not connected. */
  g_hash_table_iter_init (&iter, unseen);
  while (g_hash_table_iter_next (&iter, &item, NULL))
    remove_item (self, item);
  self->is_loaded = TRUE;
  g_signal_emit_by_name (self, "loaded");
}

static void
fail_loading (InfJobList *self, GError *error)
{
  if (g_error_matches (error, G_IO_ERROR, G_IO_ERROR_CANCELLED))
    return;
  inf_hint_remove_from_error (error);
  inf_set_string (&self->error, g_strdup (error->message));
  g_clear_pointer (&self->unseen, g_hash_table_unref);
  g_signal_emit_by_name (self, "loaded");
}

static void
on_results_listed (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfJobList) self = user_data;
  g_autoptr (GError) error = NULL;
  g_autoptr (GVariant) reply = NULL;
  g_autoptr (GPtrArray) results = NULL;

  if (inf_dbus_results1_call_list_summaries_finish (INF_DBUS_RESULTS1 (source), &reply, result,
                                                    &error))
    results = inf_record_list_from_variant (&inf_result_view_type, reply, &error);
  if (!results)
    {
      fail_loading (self, error);
      return;
    }
  for (guint i = 0; i < results->len; i++)
    add_result (self, results->pdata[i]);
  finish_loading (self);
}

static void
on_builtins_listed (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfJobList) self = user_data;
  g_autoptr (GVariant) reply = NULL;
  g_autoptr (GPtrArray) builtins = NULL;

  /* After an error, jobs are shown by their names. */
  if (!inf_dbus_jobs1_call_list_tasks_finish (INF_DBUS_JOBS1 (source), &reply, result, NULL))
    return;
  builtins = inf_reply_decode_list (&inf_builtin_type, reply);
  if (!builtins)
    return;
  for (guint i = 0; i < builtins->len; i++)
    {
      const InfBuiltin *builtin = builtins->pdata[i];

      g_hash_table_replace (self->builtin_titles, g_strdup (builtin->name),
                            g_strdup (builtin->title));
    }
  for (guint i = 0; i < g_list_model_get_n_items (G_LIST_MODEL (self)); i++)
    {
      g_autoptr (InfJobItem) job = g_list_model_get_item (G_LIST_MODEL (self), i);

      set_builtin_title (self, job);
    }
}

static void load_page (InfJobList *self);

static void
add_page (InfJobList *self, GVariant *page)
{
  inf_keyed_list_update_all (INF_KEYED_LIST (self), page, INF_LIST_LAST);
  for (gsize i = 0; i < g_variant_n_children (page); i++)
    {
      g_autoptr (GVariant) job = g_variant_get_child_value (page, i);
      InfJobItem *item = inf_keyed_list_find_item (INF_KEYED_LIST (self), job);

      if (item)
        track_job (self, item, FALSE);
    }
}

static void
on_page (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfJobList) self = user_data;
  g_autoptr (GError) error = NULL;
  g_autoptr (GVariant) page = NULL;
  guint total;

  if (!inf_dbus_jobs1_call_list_range_finish (INF_DBUS_JOBS1 (source), &total, &page, result,
                                              &error))
    {
      fail_loading (self, error);
      return;
    }
  add_page (self, page);
  self->n_loaded += (guint)g_variant_n_children (page);
  /* A job that is submitted meanwhile shifts the pages. Some jobs then come twice. */
  if (g_variant_n_children (page) > 0 && self->n_loaded < total)
    load_page (self);
  else
    inf_dbus_results1_call_list_summaries (inf_service_get_results (self->service),
                                           self->cancellable, on_results_listed,
                                           g_object_ref (self));
}

static void
load_page (InfJobList *self)
{
  inf_dbus_jobs1_call_list_range (self->jobs, "", self->n_loaded, PAGE, self->cancellable, on_page,
                                  g_object_ref (self));
}

static void
stop_listing (InfJobList *self)
{
  g_cancellable_cancel (self->cancellable);
  g_clear_object (&self->cancellable);
  if (self->jobs)
    g_signal_handlers_disconnect_by_data (self->jobs, self);
  g_clear_object (&self->jobs);
  g_clear_pointer (&self->unseen, g_hash_table_unref);
}

/* Loads all jobs again. The list keeps its items meanwhile. */
void
inf_job_list_reload (InfJobList *self)
{
  guint n_items = g_list_model_get_n_items (G_LIST_MODEL (self));

  if (!self->jobs)
    return;
  g_cancellable_cancel (self->cancellable);
  g_clear_object (&self->cancellable);
  self->cancellable = g_cancellable_new ();
  g_clear_pointer (&self->error, g_free);
  g_clear_pointer (&self->unseen, g_hash_table_unref);
  self->unseen = g_hash_table_new (NULL, NULL);
  for (guint i = 0; i < n_items; i++)
    {
      g_autoptr (InfJobItem) item = g_list_model_get_item (G_LIST_MODEL (self), i);
      g_hash_table_add (self->unseen, item);
    }
  self->n_loaded = 0;
  inf_dbus_jobs1_call_list_tasks (self->jobs, g_get_language_names ()[0], self->cancellable,
                                  on_builtins_listed, g_object_ref (self));
  load_page (self);
}

static void
on_grid_changed (GObject *node, GParamSpec *pspec, gpointer user_data)
{
  inf_job_list_reload (user_data);
}

static void
on_service_state (InfService *service, GParamSpec *pspec, gpointer user_data)
{
  InfJobList *self = user_data;
  InfDBusJobs1 *jobs = inf_service_get_jobs (service);
  gboolean is_up = inf_service_get_state (service) == INF_SERVICE_UP && jobs;

  if (self->jobs && !is_up)
    stop_listing (self);
  if (self->jobs || !is_up)
    return;
  self->jobs = g_object_ref (jobs);
  g_signal_connect_object (jobs, "job-changed", G_CALLBACK (on_job_changed), self, 0);
  g_signal_connect_object (jobs, "job-removed", G_CALLBACK (on_job_removed), self, 0);
  g_signal_connect_object (inf_service_get_results (service), "result-changed",
                           G_CALLBACK (on_result_changed), self, 0);
  g_signal_connect_object (inf_service_get_node (service), "notify::grid-id",
                           G_CALLBACK (on_grid_changed), self, 0);
  inf_job_list_reload (self);
}

static void
inf_job_list_dispose (GObject *object)
{
  InfJobList *self = INF_JOB_LIST (object);

  stop_listing (self);
  if (self->service)
    g_signal_handlers_disconnect_by_data (self->service, self);
  g_clear_object (&self->service);
  g_clear_pointer (&self->active, g_hash_table_unref);
  g_clear_pointer (&self->builtin_titles, g_hash_table_unref);
  g_clear_pointer (&self->error, g_free);
  G_OBJECT_CLASS (inf_job_list_parent_class)->dispose (object);
}

static void
inf_job_list_class_init (InfJobListClass *klass)
{
  G_OBJECT_CLASS (klass)->dispose = inf_job_list_dispose;

  g_signal_new ("loaded", INF_TYPE_JOB_LIST, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE,
                0);
  g_signal_new ("job-changed", INF_TYPE_JOB_LIST, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_NONE, 1, INF_TYPE_JOB_ITEM);
  g_signal_new ("job-ended", INF_TYPE_JOB_LIST, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE,
                1, INF_TYPE_JOB_ITEM);
}

static void
inf_job_list_init (InfJobList *self)
{
  inf_keyed_list_set_up (INF_KEYED_LIST (self), INF_TYPE_JOB_ITEM, "id",
                         (InfItemNewFunc)inf_job_item_new, (InfItemUpdateFunc)inf_job_item_update);
  self->active = g_hash_table_new (NULL, NULL);
  self->builtin_titles = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, g_free);
}

/* Returns: whether the list has been loaded at least once */
gboolean
inf_job_list_is_loaded (InfJobList *self)
{
  return self->is_loaded;
}

/* Returns: (nullable): why loading failed */
const char *
inf_job_list_get_error (InfJobList *self)
{
  return self->error;
}

guint
inf_job_list_get_n_active (InfJobList *self)
{
  return g_hash_table_size (self->active);
}

/* Loads the jobs of @service and keeps them up to date. Call it once. */
void
inf_job_list_follow (InfJobList *self, InfService *service)
{
  g_return_if_fail (!self->service);

  self->service = g_object_ref (service);
  g_signal_connect (service, "notify::state", G_CALLBACK (on_service_state), self);
  on_service_state (service, NULL, self);
}
