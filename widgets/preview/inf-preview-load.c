#include "widgets/preview/inf-preview-load.h"

#include "widgets/preview/inf-picture.h"

#define HEAD_BYTES (256 * 1024)
#define TAIL_BYTES 4096

/* Reads both ends of a file and decodes images in a thread, because the disk may be slow. */

typedef struct
{
  InfPreviewOpenFunc open_file;
  int max_side;
} Request;

static void
read_file (InfPreviewLoad *load, int max_side, GCancellable *cancellable)
{
  guint64 size_bytes = inf_untrusted_file_get_size (load->file);
  g_autofree guint8 *head = g_malloc (HEAD_BYTES);
  guint8 tail[TAIL_BYTES];
  gsize n_head = inf_untrusted_file_read (load->file, 0, head, HEAD_BYTES);
  gsize n_tail = (gsize)MIN (size_bytes, TAIL_BYTES);
  g_autoptr (GError) error = NULL;
  const char *mime_type;

  n_tail = inf_untrusted_file_read (load->file, size_bytes - n_tail, tail, n_tail);
  load->kind = inf_preview_kind_guess (head, n_head, tail, n_tail, &mime_type);
  load->n_digits = inf_preview_kind_count_digits (head, n_head, tail, n_tail, size_bytes);
  load->head = g_bytes_new_take (g_steal_pointer (&head), n_head);
  if (load->kind != INF_PREVIEW_PICTURE)
    return;
  load->picture = inf_picture_decode (load->file, mime_type, max_side, &load->width, &load->height,
                                      cancellable, &error);
  if (error)
    load->problem = g_strdup (error->message);
}

static void
load_in_thread (GTask *task, gpointer source, gpointer task_data, GCancellable *cancellable)
{
  Request *request = task_data;
  g_autoptr (InfPreviewLoad) load = g_new0 (InfPreviewLoad, 1);
  GError *error = NULL;

  load->file = request->open_file (source, cancellable, &error);
  if (!load->file)
    {
      g_task_return_error (task, error);
      return;
    }
  read_file (load, request->max_side, cancellable);
  g_task_return_pointer (task, g_steal_pointer (&load), (GDestroyNotify)inf_preview_load_free);
}

/* Loads a file. An image is scaled down to at most @max_side pixels. */
void
inf_preview_load_async (gpointer source, InfPreviewOpenFunc open_file, int max_side,
                        GCancellable *cancellable, GAsyncReadyCallback callback, gpointer user_data)
{
  g_autoptr (GTask) task = g_task_new (source, cancellable, callback, user_data);
  const Request request = { open_file, max_side };

  g_task_set_task_data (task, g_memdup2 (&request, sizeof request), g_free);
  g_task_run_in_thread (task, load_in_thread);
}

/* Returns (transfer full) the loaded data, or %NULL if the file cannot be opened. */
InfPreviewLoad *
inf_preview_load_finish (GAsyncResult *result, GError **error)
{
  return g_task_propagate_pointer (G_TASK (result), error);
}

void
inf_preview_load_free (InfPreviewLoad *load)
{
  if (!load)
    return;
  inf_untrusted_file_free (load->file);
  g_clear_pointer (&load->head, g_bytes_unref);
  g_clear_object (&load->picture);
  g_free (load->problem);
  g_free (load);
}
