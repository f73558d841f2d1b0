#include "client-app/jobs/inf-task-list.h"

#include "libinfinity/client/inf-reply.h"

/* Decoding and showing one reply must not delay the next frame. */
#define PAGE_TASKS 64

/**
 * InfTaskList:
 *
 * The tasks of an array or the steps of a workflow, as a #GListModel of #InfTaskItem. An item
 * exists only while something holds it, and only those items are requested, one page at a time. So
 * the cost depends on the size of the view, not on that of the array.
 *
 * Emits "replied" after each request, with an error message or %NULL.
 */
struct _InfTaskList
{
  GObject parent_instance;

  InfService *service;
  char *job_id;
  guint n_tasks;
  GHashTable *items; /* position → #InfTaskItem, weakly referenced */
  guint generation;  /* counts the refreshes, from 1 */
  guint idle_id;
  GCancellable *loading; /* set while a request is pending */
  guint first_requested;
};

static void init_list_model (GListModelInterface *iface);

G_DEFINE_FINAL_TYPE_WITH_CODE (InfTaskList, inf_task_list, G_TYPE_OBJECT,
                               G_IMPLEMENT_INTERFACE (G_TYPE_LIST_MODEL, init_list_model))

static void schedule_load (InfTaskList *self);

static InfTaskItem *
find_item (InfTaskList *self, guint position)
{
  return g_hash_table_lookup (self->items, GUINT_TO_POINTER (position));
}

/* Returns: (nullable): the first of the items that have waited longest for a request */
static InfTaskItem *
find_stalest (InfTaskList *self)
{
  InfTaskItem *stalest = NULL;
  GHashTableIter iter;
  gpointer value;

  g_hash_table_iter_init (&iter, self->items);
  while (g_hash_table_iter_next (&iter, NULL, &value))
    {
      InfTaskItem *item = value;

      if (item->generation == self->generation)
        continue;
      if (!stalest || item->generation < stalest->generation)
        stalest = item;
      else if (item->generation == stalest->generation && item->position < stalest->position)
        stalest = item;
    }
  return stalest;
}

static void
fill_items (InfTaskList *self, const GPtrArray *views)
{
  for (guint i = 0; i < views->len; i++)
    {
      InfTaskItem *item = find_item (self, self->first_requested + i);

      if (!item)
        continue;
      g_clear_pointer (&item->view, inf_record_unref);
      item->view = inf_record_ref (views->pdata[i]);
      g_signal_emit_by_name (item, "loaded");
    }
}

static void
on_listed (GObject *jobs, GAsyncResult *result, gpointer user_data)
{
  InfTaskList *self = user_data;
  g_autoptr (GError) error = NULL;
  g_autoptr (GVariant) reply = NULL;
  g_autoptr (GPtrArray) views = NULL;

  inf_dbus_jobs1_call_list_array_tasks_finish (INF_DBUS_JOBS1 (jobs), NULL, &reply, result, &error);
  if (g_error_matches (error, G_IO_ERROR, G_IO_ERROR_CANCELLED))
    return;
  g_clear_object (&self->loading);
  if (error)
    g_dbus_error_strip_remote_error (error);
  else
    views = inf_reply_decode_list (&inf_array_task_view_type, reply);
  if (views)
    fill_items (self, views);
  g_signal_emit_by_name (self, "replied", error ? error->message : NULL);
  schedule_load (self);
}

static gboolean
load_page (gpointer user_data)
{
  InfTaskList *self = user_data;
  InfDBusJobs1 *jobs = inf_service_get_jobs (self->service);
  InfTaskItem *first = find_stalest (self);
  guint n_wanted = 0;

  self->idle_id = 0;
  if (!jobs || !first)
    return G_SOURCE_REMOVE;
  for (guint i = 0; i < PAGE_TASKS; i++)
    {
      InfTaskItem *item = find_item (self, first->position + i);

      if (!item)
        continue;
      /* If the request fails, only the next refresh repeats it. */
      item->generation = self->generation;
      n_wanted = i + 1;
    }
  self->first_requested = first->position;
  self->loading = g_cancellable_new ();
  inf_dbus_jobs1_call_list_array_tasks (jobs, self->job_id, "", first->position, n_wanted,
                                        self->loading, on_listed, self);
  return G_SOURCE_REMOVE;
}

/* The delay lets a view get all its rows first. An idle priority would starve while it scrolls. */
static void
schedule_load (InfTaskList *self)
{
  if (!self->loading && !self->idle_id)
    self->idle_id = g_idle_add_full (G_PRIORITY_DEFAULT, load_page, self, NULL);
}

static void
forget_item (gpointer user_data, GObject *item)
{
  InfTaskList *self = user_data;

  g_hash_table_remove (self->items, GUINT_TO_POINTER (((InfTaskItem *)item)->position));
}

static gpointer
get_item (GListModel *model, guint position)
{
  InfTaskList *self = INF_TASK_LIST (model);
  InfTaskItem *item = find_item (self, position);

  if (position >= self->n_tasks)
    return NULL;
  if (item)
    return g_object_ref (item);
  item = g_object_new (INF_TYPE_TASK_ITEM, NULL);
  item->position = position;
  g_object_weak_ref (G_OBJECT (item), forget_item, self);
  g_hash_table_insert (self->items, GUINT_TO_POINTER (position), item);
  schedule_load (self);
  return item;
}

static GType
get_item_type (GListModel *model)
{
  return INF_TYPE_TASK_ITEM;
}

static guint
get_n_items (GListModel *model)
{
  return INF_TASK_LIST (model)->n_tasks;
}

static void
init_list_model (GListModelInterface *iface)
{
  iface->get_item = get_item;
  iface->get_item_type = get_item_type;
  iface->get_n_items = get_n_items;
}

static void
release_item (gpointer position, gpointer item, gpointer self)
{
  g_object_weak_unref (item, forget_item, self);
}

static void
inf_task_list_finalize (GObject *object)
{
  InfTaskList *self = INF_TASK_LIST (object);

  g_cancellable_cancel (self->loading);
  g_clear_object (&self->loading);
  g_clear_handle_id (&self->idle_id, g_source_remove);
  g_hash_table_foreach (self->items, release_item, self);
  g_hash_table_unref (self->items);
  g_object_unref (self->service);
  g_free (self->job_id);
  G_OBJECT_CLASS (inf_task_list_parent_class)->finalize (object);
}

static void
inf_task_list_class_init (InfTaskListClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_task_list_finalize;
  g_signal_new ("replied", INF_TYPE_TASK_LIST, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE,
                1, G_TYPE_STRING);
}

static void
inf_task_list_init (InfTaskList *self)
{
  self->items = g_hash_table_new (NULL, NULL);
  self->generation = 1;
}

/* The list is empty until inf_task_list_refresh(). */
InfTaskList *
inf_task_list_new (InfService *service, const char *job_id)
{
  InfTaskList *self = g_object_new (INF_TYPE_TASK_LIST, NULL);

  self->service = g_object_ref (service);
  self->job_id = g_strdup (job_id);
  return self;
}

/* Sets the length of the list, and loads its items again. They keep their views meanwhile. */
void
inf_task_list_refresh (InfTaskList *self, guint n_tasks)
{
  guint n_before = self->n_tasks;
  guint n_kept = MIN (n_before, n_tasks);

  self->n_tasks = n_tasks;
  self->generation++;
  if (n_tasks != n_before)
    g_list_model_items_changed (G_LIST_MODEL (self), n_kept, n_before - n_kept, n_tasks - n_kept);
  schedule_load (self);
}
