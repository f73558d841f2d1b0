#include "daemon/node/inf-copy-tracker.h"

#include "common/inf-error.h"

#define PROGRESS_INTERVAL_MS 250

typedef struct
{
  InfCopy *copy;
  gpointer client; /* identifies the client; never dereferenced */
  char *id;
  guint64 reported_bytes;
} Entry;

struct _InfCopyTracker
{
  GObject parent;

  GPtrArray *entries; /* of Entry */
  guint progress_timer;
  GPtrArray *stop_tasks; /* of GTask; each returns once all copies have ended */
};

G_DEFINE_FINAL_TYPE (InfCopyTracker, inf_copy_tracker, G_TYPE_OBJECT)

static void
entry_free (gpointer data)
{
  Entry *entry = data;

  inf_copy_unref (entry->copy);
  g_free (entry->id);
  g_free (entry);
}

static void
inf_copy_tracker_finalize (GObject *object)
{
  InfCopyTracker *self = INF_COPY_TRACKER (object);

  g_clear_handle_id (&self->progress_timer, g_source_remove);
  g_ptr_array_unref (self->entries);
  g_ptr_array_unref (self->stop_tasks);
  G_OBJECT_CLASS (inf_copy_tracker_parent_class)->finalize (object);
}

static void
inf_copy_tracker_class_init (InfCopyTrackerClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_copy_tracker_finalize;
  g_signal_new ("progress", G_TYPE_FROM_CLASS (klass), G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_NONE, 4, G_TYPE_POINTER, G_TYPE_STRING, G_TYPE_UINT64, G_TYPE_UINT64);
}

static void
inf_copy_tracker_init (InfCopyTracker *self)
{
  self->entries = g_ptr_array_new_with_free_func (entry_free);
  self->stop_tasks = g_ptr_array_new_with_free_func (g_object_unref);
}

/* Finds the copy that @client started with @id. An empty @id never matches. */
static Entry *
find (InfCopyTracker *self, gpointer client, const char *id)
{
  for (guint i = 0; *id && i < self->entries->len; i++)
    {
      Entry *entry = self->entries->pdata[i];
      if (entry->client == client && g_str_equal (entry->id, id))
        return entry;
    }
  return NULL;
}

static gboolean
report_progress (gpointer user_data)
{
  InfCopyTracker *self = user_data;
  guint64 done_bytes, total_bytes;

  for (guint i = 0; i < self->entries->len; i++)
    {
      Entry *entry = self->entries->pdata[i];
      inf_copy_get_progress (entry->copy, &done_bytes, &total_bytes);
      if (!*entry->id || done_bytes == entry->reported_bytes)
        continue;
      entry->reported_bytes = done_bytes;
      g_signal_emit_by_name (self, "progress", entry->client, entry->id, done_bytes, total_bytes);
    }
  return G_SOURCE_CONTINUE;
}

/**
 * inf_copy_tracker_begin:
 * @id: the client's name for the copy; "" if it wants no progress reports
 * @error: #INF_ERROR_EXISTS if @client already has a copy with this id
 *
 * Returns: (transfer full) (nullable): the copy for the worker thread; release it with
 *   inf_copy_tracker_end()
 */
InfCopy *
inf_copy_tracker_begin (InfCopyTracker *copies, gpointer client, const char *id, GError **error)
{
  Entry *entry;

  if (find (copies, client, id))
    {
      g_set_error (error, INF_ERROR, INF_ERROR_EXISTS, "copy '%s' is already in progress", id);
      return NULL;
    }
  entry = g_new0 (Entry, 1);
  entry->copy = inf_copy_new ();
  entry->client = client;
  entry->id = g_strdup (id);
  g_ptr_array_add (copies->entries, entry);
  if (!copies->progress_timer)
    copies->progress_timer = g_timeout_add (PROGRESS_INTERVAL_MS, report_progress, copies);
  return inf_copy_ref (entry->copy);
}

static void
complete_stop_tasks (InfCopyTracker *self)
{
  g_autoptr (GPtrArray) stop_tasks = g_steal_pointer (&self->stop_tasks);

  self->stop_tasks = g_ptr_array_new_with_free_func (g_object_unref);
  for (guint i = 0; i < stop_tasks->len; i++)
    g_task_return_boolean (stop_tasks->pdata[i], TRUE);
}

/* @copy: (transfer full): a copy that has finished, failed or been cancelled */
void
inf_copy_tracker_end (InfCopyTracker *copies, InfCopy *copy)
{
  for (guint i = 0; i < copies->entries->len; i++)
    if (((Entry *)copies->entries->pdata[i])->copy == copy)
      {
        g_ptr_array_remove_index_fast (copies->entries, i);
        break;
      }
  inf_copy_unref (copy);
  if (copies->entries->len > 0)
    return;
  g_clear_handle_id (&copies->progress_timer, g_source_remove);
  complete_stop_tasks (copies);
}

/**
 * inf_copy_tracker_cancel:
 * @error: #INF_ERROR_NOT_FOUND if @client has no copy with this id in progress
 */
gboolean
inf_copy_tracker_cancel (InfCopyTracker *copies, gpointer client, const char *id, GError **error)
{
  Entry *entry = find (copies, client, id);

  if (entry)
    inf_copy_cancel (entry->copy);
  else
    g_set_error (error, INF_ERROR, INF_ERROR_NOT_FOUND, "no copy '%s' is in progress", id);
  return entry != NULL;
}

/**
 * inf_copy_tracker_stop_async:
 *
 * Cancels all copies. Calls @callback once their partial files have been removed.
 */
void
inf_copy_tracker_stop_async (InfCopyTracker *copies, GAsyncReadyCallback callback,
                             gpointer user_data)
{
  GTask *task = g_task_new (copies, NULL, callback, user_data);

  for (guint i = 0; i < copies->entries->len; i++)
    inf_copy_cancel (((Entry *)copies->entries->pdata[i])->copy);
  g_ptr_array_add (copies->stop_tasks, task);
  if (copies->entries->len == 0)
    complete_stop_tasks (copies);
}
