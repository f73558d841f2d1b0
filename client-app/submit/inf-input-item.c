#include "client-app/submit/inf-input-item.h"

#include "common/inf-error.h"
#include "widgets/inf-ui-format.h"

#include <glib/gi18n.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define BLOCK_BYTES (256 << 10)
#define MAX_COUNTED_BYTES (G_GINT64_CONSTANT (4) << 30)

G_DEFINE_FINAL_TYPE (InfInputItem, inf_input_item, INF_TYPE_ITEM)

static char *
describe (InfInputItem *self)
{
  if (self->error || self->size_bytes < 0)
    return g_strdup (self->error ? self->error : self->path);
  g_autofree char *size = inf_ui_format_size (self->size_bytes);
  if (self->n_lines < 0)
    return g_steal_pointer (&size);
  g_autofree char *count = inf_ui_format_count (self->n_lines);
  /* Translators: number of lines, file size */
  return g_strdup_printf (ngettext ("%s line · %s", "%s lines · %s", self->n_lines), count, size);
}

static void
derive (gpointer self)
{
  INF_INPUT_ITEM (self)->description = describe (self);
}

static const InfField derived[] = {
  { "checked", INF_BOOLEAN (InfInputItem, is_checked) },
  { "description", INF_STRING (InfInputItem, description) },
};

static void
inf_input_item_finalize (GObject *object)
{
  InfInputItem *self = INF_INPUT_ITEM (object);

  g_object_unref (self->cancellable);
  g_free (self->name);
  g_free (self->path);
  g_free (self->error);
  G_OBJECT_CLASS (inf_input_item_parent_class)->finalize (object);
}

static void
inf_input_item_class_init (InfInputItemClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_input_item_finalize;
  inf_item_class_set_derived (klass, derived, G_N_ELEMENTS (derived), derive);
}

static void
inf_input_item_init (InfInputItem *self)
{
  self->cancellable = g_cancellable_new ();
  self->size_bytes = -1;
  self->n_lines = -1;
}

/* The home folder has keys and passwords, which must not reach other nodes. */
static gboolean
contains_home (const char *path)
{
  g_autofree char *real = realpath (path, NULL), *real_home = realpath (g_get_home_dir (), NULL);
  g_autoptr (GFile) folder = g_file_new_for_path (real ? real : path);
  g_autoptr (GFile) home = g_file_new_for_path (real_home ? real_home : g_get_home_dir ());

  return g_file_equal (home, folder) || g_file_has_prefix (home, folder);
}

/* Returns the size of a file, or -1 for a folder. */
static void
check_file (GTask *task, gpointer source, gpointer path, GCancellable *cancellable)
{
  struct stat info;

  if (stat (path, &info) != 0)
    g_task_return_new_error (task, INF_ERROR, INF_ERROR_NOT_FOUND,
                             _ ("The file “%s” does not exist."), (char *)path);
  else if (S_ISREG (info.st_mode))
    g_task_return_int (task, MIN (info.st_size, G_MAXSSIZE));
  else if (!S_ISDIR (info.st_mode))
    g_task_return_new_error (task, INF_ERROR, INF_ERROR_INVALID, _ ("“%s” is not a regular file."),
                             (char *)path);
  else if (contains_home (path))
    g_task_return_new_error (task, INF_ERROR, INF_ERROR_DENIED,
                             _ ("“%s” contains your entire home folder. Select a smaller folder."),
                             (char *)path);
  else
    g_task_return_int (task, -1);
}

/* Returns -1 for a binary or unreadable file. */
static void
count_lines (GTask *task, gpointer source, gpointer path, GCancellable *cancellable)
{
  g_autoptr (GFile) file = g_file_new_for_path (path);
  g_autoptr (GInputStream) stream = (GInputStream *)g_file_read (file, cancellable, NULL);
  g_autofree char *block = g_malloc (BLOCK_BYTES);
  gssize n_read = -1, n_lines = 0;
  char last = '\n';

  while (stream
         && (n_read = g_input_stream_read (stream, block, BLOCK_BYTES, cancellable, NULL)) > 0
         && !memchr (block, '\0', n_read))
    {
      for (const char *c = block; (c = memchr (c, '\n', block + n_read - c)); c++)
        n_lines++;
      last = block[n_read - 1];
    }
  g_task_return_int (task, n_read == 0 ? n_lines + (last != '\n') : -1);
}

static void
run_in_thread (InfInputItem *self, GTaskThreadFunc function, GAsyncReadyCallback callback)
{
  g_autoptr (GTask) task = g_task_new (self, self->cancellable, callback, NULL);

  g_task_set_task_data (task, g_strdup (self->path), g_free);
  g_task_run_in_thread (task, function);
}

static void
on_counted (GObject *self, GAsyncResult *result, gpointer user_data)
{
  INF_INPUT_ITEM (self)->n_lines = g_task_propagate_int (G_TASK (result), NULL);
  inf_item_update (self, NULL);
}

static void
on_checked (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfInputItem *self = INF_INPUT_ITEM (source);
  g_autoptr (GError) error = NULL;

  self->size_bytes = g_task_propagate_int (G_TASK (result), &error);
  if (g_cancellable_is_cancelled (self->cancellable))
    return;
  self->error = error ? g_strdup (error->message) : NULL;
  self->is_checked = TRUE;
  inf_item_update (self, NULL);
  if (self->size_bytes > 0 && self->size_bytes <= MAX_COUNTED_BYTES)
    run_in_thread (self, count_lines, on_counted);
}

/* @path is absolute, and in UTF-8. */
InfInputItem *
inf_input_item_new (const char *name, const char *path)
{
  InfInputItem *self = g_object_new (INF_TYPE_INPUT_ITEM, NULL);

  self->name = g_strdup (name);
  self->path = g_strdup (path);
  inf_item_update (self, NULL);
  run_in_thread (self, check_file, on_checked);
  return self;
}
