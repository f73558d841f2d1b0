#include "widgets/preview/inf-row-model.h"

#include "widgets/preview/inf-row-index.h"
#include "widgets/preview/inf-row-text.h"

#include <gtk/gtk.h>
#include <string.h>

#define SCAN_BYTES (1024 * 1024)
#define WINDOW_BYTES (64 * 1024)

/**
 * InfRowModel:
 *
 * The rows of a file as a #GListModel of #GtkStringObject. Rows are read on demand, so memory use
 * depends on the visible rows and not on the file size.
 *
 * A file with no newline in its first 64 KiB is treated as one line and needs no scan. Other files
 * are scanned for line breaks in a thread. Until "complete" is emitted, the model contains only the
 * rows of the first 64 KiB.
 */
struct _InfRowModel
{
  GObject parent_instance;

  InfUntrustedFile *file;
  InfRowIndex *index;
  GCancellable *cancellable; /* cancels the thread that scans for line breaks */
  gboolean is_complete;
  guint64 window_offset; /* file offset of the read buffer */
  gsize n_window;
  guint8 *window;
};

enum
{
  COMPLETE,
  N_SIGNALS
};

static guint signals[N_SIGNALS];

static void inf_row_model_model_init (GListModelInterface *iface);

G_DEFINE_FINAL_TYPE_WITH_CODE (InfRowModel, inf_row_model, G_TYPE_OBJECT,
                               G_IMPLEMENT_INTERFACE (G_TYPE_LIST_MODEL, inf_row_model_model_init))

static GType
inf_row_model_get_item_type (GListModel *model)
{
  return GTK_TYPE_STRING_OBJECT;
}

static guint
inf_row_model_get_n_items (GListModel *model)
{
  return inf_row_index_get_n_rows (INF_ROW_MODEL (model)->index);
}

/* Reads through a buffer, because adjacent rows are requested in sequence. Returns the number of
 * bytes available at @offset. */
static gsize
read_buffered (InfRowModel *self, guint64 offset, const guint8 **ret_bytes)
{
  gsize read_size = inf_row_index_get_read_size (self->index);
  gboolean is_in
      = offset >= self->window_offset && offset + read_size <= self->window_offset + self->n_window;

  if (!is_in)
    {
      self->n_window = inf_untrusted_file_read (self->file, offset, self->window, WINDOW_BYTES);
      self->window_offset = offset;
    }
  *ret_bytes = self->window + (offset - self->window_offset);
  return MIN (read_size, self->n_window - (gsize)(offset - self->window_offset));
}

static gpointer
inf_row_model_get_item (GListModel *model, guint position)
{
  InfRowModel *self = INF_ROW_MODEL (model);
  InfRowLocation location;
  const guint8 *bytes;
  g_autofree char *text = NULL;
  gsize n_bytes;
  gsize begin;
  gsize end;

  if (!inf_row_index_locate (self->index, position, &location))
    return NULL;
  n_bytes = read_buffered (self, location.offset, &bytes);
  if (inf_row_index_cut (self->index, &location, bytes, n_bytes, &begin, &end))
    text = inf_row_text_make (bytes + begin, end - begin);
  return gtk_string_object_new (text ? text : "");
}

static void
inf_row_model_model_init (GListModelInterface *iface)
{
  iface->get_item_type = inf_row_model_get_item_type;
  iface->get_n_items = inf_row_model_get_n_items;
  iface->get_item = inf_row_model_get_item;
}

typedef struct
{
  InfUntrustedFile *file;
  guint columns;
} Scan;

static void
scan_free (Scan *scan)
{
  inf_untrusted_file_unref (scan->file);
  g_free (scan);
}

static void
scan_in_thread (GTask *task, gpointer source, gpointer task_data, GCancellable *cancellable)
{
  Scan *scan = task_data;
  g_autoptr (InfRowIndex) index = inf_row_index_new (scan->columns);
  g_autofree guint8 *buffer = g_malloc (SCAN_BYTES);
  guint64 offset = 0;
  gsize n_bytes;

  while (!g_cancellable_is_cancelled (cancellable)
         && (n_bytes = inf_untrusted_file_read (scan->file, offset, buffer, SCAN_BYTES)) > 0
         && inf_row_index_feed (index, buffer, n_bytes))
    offset += n_bytes;
  g_task_return_pointer (task, g_steal_pointer (&index), (GDestroyNotify)inf_row_index_free);
}

static void
on_scanned (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfRowIndex *index = g_task_propagate_pointer (G_TASK (result), NULL);
  InfRowModel *self;
  guint n_before;
  guint n_same;

  /* The scan was cancelled because the model was disposed. */
  if (!index)
    return;
  self = user_data;
  n_before = inf_row_index_get_n_rows (self->index);
  /* The last row found in the first 64 KiB may have been cut off, so report it as changed. */
  n_same = n_before ? n_before - 1 : 0;
  inf_row_index_free (self->index);
  self->index = index;
  n_same = MIN (n_same, inf_row_index_get_n_rows (index));
  self->is_complete = TRUE;
  g_list_model_items_changed (G_LIST_MODEL (self), n_same, n_before - n_same,
                              inf_row_index_get_n_rows (index) - n_same);
  g_signal_emit (self, signals[COMPLETE], 0);
}

static void
begin_scan (InfRowModel *self, guint columns)
{
  g_autoptr (GTask) task = NULL;
  Scan *scan = g_new0 (Scan, 1);

  scan->file = inf_untrusted_file_ref (self->file);
  scan->columns = columns;
  self->cancellable = g_cancellable_new ();
  task = g_task_new (NULL, self->cancellable, on_scanned, self);
  g_task_set_task_data (task, scan, (GDestroyNotify)scan_free);
  g_task_run_in_thread (task, scan_in_thread);
}

static void
inf_row_model_dispose (GObject *object)
{
  InfRowModel *self = INF_ROW_MODEL (object);

  if (self->cancellable)
    g_cancellable_cancel (self->cancellable);
  g_clear_object (&self->cancellable);
  G_OBJECT_CLASS (inf_row_model_parent_class)->dispose (object);
}

static void
inf_row_model_finalize (GObject *object)
{
  InfRowModel *self = INF_ROW_MODEL (object);

  inf_untrusted_file_unref (self->file);
  inf_row_index_free (self->index);
  g_free (self->window);
  G_OBJECT_CLASS (inf_row_model_parent_class)->finalize (object);
}

static void
inf_row_model_class_init (InfRowModelClass *klass)
{
  G_OBJECT_CLASS (klass)->dispose = inf_row_model_dispose;
  G_OBJECT_CLASS (klass)->finalize = inf_row_model_finalize;

  signals[COMPLETE] = g_signal_new ("complete", INF_TYPE_ROW_MODEL, G_SIGNAL_RUN_LAST, 0, NULL,
                                    NULL, NULL, G_TYPE_NONE, 0);
}

static void
inf_row_model_init (InfRowModel *self)
{
  self->window = g_malloc (WINDOW_BYTES);
}

/* Returns whether the file that starts with @head is treated as a single line. */
gboolean
inf_row_model_is_unbroken (const InfUntrustedFile *file, GBytes *head)
{
  gsize n_head;
  const guint8 *bytes = g_bytes_get_data (head, &n_head);

  return inf_untrusted_file_get_size (file) > n_head && n_head && !memchr (bytes, '\n', n_head);
}

/**
 * inf_row_model_new:
 * @head: the first %INF_ROW_MODEL_HEAD_BYTES of @file, or all of it
 * @columns: bytes per row, at most 200
 *
 * Returns: (transfer full): a model that holds a reference to @file
 */
InfRowModel *
inf_row_model_new (InfUntrustedFile *file, GBytes *head, guint columns)
{
  InfRowModel *self = g_object_new (INF_TYPE_ROW_MODEL, NULL);
  guint64 size_bytes = inf_untrusted_file_get_size (file);
  gsize n_head;
  const guint8 *bytes = g_bytes_get_data (head, &n_head);
  guint width = MIN (columns, 200);

  self->file = inf_untrusted_file_ref (file);
  self->is_complete = TRUE;
  if (inf_row_model_is_unbroken (file, head))
    {
      self->index = inf_row_index_new_unbroken (width, size_bytes);
      return self;
    }
  self->index = inf_row_index_new (width);
  inf_row_index_feed (self->index, bytes, n_head);
  self->is_complete = size_bytes <= n_head;
  if (!self->is_complete)
    begin_scan (self, width);
  return self;
}

/* Returns whether the whole file has been scanned. */
gboolean
inf_row_model_is_complete (InfRowModel *self)
{
  return self->is_complete;
}

/* Returns whether the model stops at the row limit, before the end of the file. */
gboolean
inf_row_model_is_full (InfRowModel *self)
{
  return inf_row_index_is_full (self->index);
}
