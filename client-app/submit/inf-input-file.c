#include "client-app/submit/inf-input-file.h"

#include "widgets/inf-ui-format.h"

#include <gio/gio.h>
#include <glib/gi18n.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define BLOCK_BYTES (256 << 10)
#define MAX_COUNTED_BYTES (G_GINT64_CONSTANT (4) << 30)

/**
 * InfInputFile:
 *
 * A file or folder that a job sends to its hosts. A worker thread first checks it, and then counts
 * the lines of a text file.
 */
struct _InfInputFile
{
  InfItem parent_instance;

  GCancellable *cancellable;
};

G_DEFINE_FINAL_TYPE (InfInputFile, inf_input_file, INF_TYPE_ITEM)

static GVariant *
derive_description (InfItem *self)
{
  gint64 size_bytes = inf_item_get_integer (self, "size");
  gint64 n_lines = inf_item_get_integer (self, "lines");

  if (*inf_item_get_string (self, "error"))
    return g_variant_new_string (inf_item_get_string (self, "error"));
  if (size_bytes < 0)
    return g_variant_new_string (inf_item_get_string (self, "path"));
  g_autofree char *size = inf_ui_format_size (size_bytes);
  if (n_lines < 0)
    return g_variant_new_string (size);
  g_autofree char *count = inf_ui_format_count (n_lines);
  /* Translators: number of lines, file size */
  return g_variant_new_printf (ngettext ("%s line · %s", "%s lines · %s", n_lines), count, size);
}

static const InfItemField fields[] = {
  { "name", "s" }, /* the path in the job */
  { "path", "s" },       { "checked", "b" },     { "error", "s" },
  { "size", "x", "-1" }, { "lines", "x", "-1" }, { "description", "s", NULL, derive_description },
};

static void
inf_input_file_finalize (GObject *object)
{
  g_object_unref (INF_INPUT_FILE (object)->cancellable);
  G_OBJECT_CLASS (inf_input_file_parent_class)->finalize (object);
}

static void
inf_input_file_class_init (InfInputFileClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_input_file_finalize;
  inf_item_class_set_fields (INF_ITEM_CLASS (klass), fields, G_N_ELEMENTS (fields));
}

static void
inf_input_file_init (InfInputFile *self)
{
  self->cancellable = g_cancellable_new ();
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

static void
check_file (GTask *task, gpointer source, gpointer path, GCancellable *cancellable)
{
  g_autofree char *error = NULL;
  gint64 size_bytes = -1;
  struct stat info;

  if (stat (path, &info) != 0)
    error = g_strdup_printf (_ ("The file “%s” does not exist."), (char *)path);
  else if (S_ISREG (info.st_mode))
    size_bytes = info.st_size;
  else if (!S_ISDIR (info.st_mode))
    error = g_strdup_printf (_ ("“%s” is not a regular file."), (char *)path);
  else if (contains_home (path))
    error = g_strdup_printf (_ ("“%s” contains your entire home folder. Select a smaller folder."),
                             (char *)path);
  GVariant *changes = g_variant_new_parsed ("{'checked': <true>, 'error': <%s>, 'size': <%x>}",
                                            error ? error : "", size_bytes);
  g_task_return_pointer (task, g_variant_ref_sink (changes), (GDestroyNotify)g_variant_unref);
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
run_in_thread (InfInputFile *self, GTaskThreadFunc function, GAsyncReadyCallback callback)
{
  g_autoptr (GTask) task = g_task_new (self, self->cancellable, callback, NULL);

  g_task_set_task_data (task, g_strdup (inf_item_get_string (self, "path")), g_free);
  g_task_run_in_thread (task, function);
}

static void
on_counted (GObject *self, GAsyncResult *result, gpointer user_data)
{
  inf_item_set (self, "lines", g_variant_new_int64 (g_task_propagate_int (G_TASK (result), NULL)));
}

static void
on_checked (GObject *self, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GVariant) changes = g_task_propagate_pointer (G_TASK (result), NULL);

  inf_item_update (self, changes);
  gint64 size_bytes = inf_item_get_integer (self, "size");
  if (size_bytes > 0 && size_bytes <= MAX_COUNTED_BYTES)
    run_in_thread (INF_INPUT_FILE (self), count_lines, on_counted);
}

/* @path is absolute, and in UTF-8. */
InfInputFile *
inf_input_file_new (const char *name, const char *path)
{
  InfInputFile *self = g_object_new (INF_TYPE_INPUT_FILE, NULL);

  inf_item_update (self, g_variant_new_parsed ("{'name': <%s>, 'path': <%s>}", name, path));
  run_in_thread (self, check_file, on_checked);
  return self;
}

/* Stops reading the file. */
void
inf_input_file_cancel (InfInputFile *self)
{
  g_cancellable_cancel (self->cancellable);
}
