#include "client-app/reports/inf-output-view.h"

#include "client-app/reports/inf-fetch-view.h"
#include "client-app/reports/inf-ping-view.h"
#include "widgets/preview/inf-untrusted-file.h"
#include "widgets/preview/inf-preview.h"

#include <glib/gi18n.h>

#define PING_NAME "ping.json"
#define MAX_PING_BYTES (16 * 1024 * 1024)
#define PART_BYTES (1024 * 1024)

/**
 * InfOutputView:
 *
 * Shows one output file of a result. It starts as a preview. Reports from `taskping` and
 * `taskfetch` are parsed in a thread and then replace the preview.
 */
struct _InfOutputView
{
  AdwBin parent_instance;

  GCancellable *cancellable; /* cancels the thread that parses the report */
  InfPreview *preview;
  AdwBin *report;
  GtkCheckButton *as_text;
};

G_DEFINE_FINAL_TYPE (InfOutputView, inf_output_view, ADW_TYPE_BIN)

typedef struct
{
  char *directory;
  char *name;
  InfPingMatrix *matrix;
  InfFetchTally *tally;
} Reading;

static void
reading_free (Reading *reading)
{
  g_free (reading->directory);
  g_free (reading->name);
  g_clear_pointer (&reading->matrix, inf_ping_matrix_free);
  g_clear_pointer (&reading->tally, inf_fetch_tally_free);
  g_free (reading);
}

static InfPingMatrix *
read_matrix (const InfUntrustedFile *file)
{
  guint64 size_bytes = inf_untrusted_file_get_size (file);

  if (size_bytes == 0 || size_bytes > MAX_PING_BYTES)
    return NULL;
  g_autofree char *text = g_malloc (size_bytes);
  return inf_ping_matrix_parse (text, inf_untrusted_file_read (file, 0, text, size_bytes));
}

static InfFetchTally *
read_tally (const InfUntrustedFile *file, GCancellable *cancellable)
{
  g_autoptr (InfFetchTally) tally = inf_fetch_tally_new ();
  g_autofree char *part = g_malloc (PART_BYTES);
  gsize n;

  for (guint64 offset = 0; (n = inf_untrusted_file_read (file, offset, part, PART_BYTES)) > 0;
       offset += n)
    if (g_cancellable_is_cancelled (cancellable) || !inf_fetch_tally_feed (tally, part, n))
      return NULL;
  return tally->times_us->len > 0 ? g_steal_pointer (&tally) : NULL;
}

/* Parses a taskping or taskfetch report, in a thread. Read errors are ignored here, because the
 * plain text preview shows them. */
static void
read_report (GTask *task, gpointer source, gpointer task_data, GCancellable *cancellable)
{
  Reading *reading = task_data;
  g_autoptr (InfUntrustedFile) file
      = inf_untrusted_file_open (reading->directory, reading->name, NULL);

  if (file && g_str_equal (reading->name, PING_NAME))
    reading->matrix = read_matrix (file);
  else if (file)
    reading->tally = read_tally (file, cancellable);
  g_task_return_boolean (task, reading->matrix || reading->tally);
}

static void
choose_visible (InfOutputView *self)
{
  gboolean has_report = adw_bin_get_child (self->report) != NULL;
  gboolean shows_report = has_report && !gtk_check_button_get_active (self->as_text);

  gtk_widget_set_visible (GTK_WIDGET (self->as_text), has_report);
  gtk_widget_set_visible (GTK_WIDGET (self->report), shows_report);
  gtk_widget_set_visible (GTK_WIDGET (self->preview), !shows_report);
}

/* Disposing the view cancels the task, so @user_data is only valid on success. */
static void
on_report_read (GObject *source, GAsyncResult *result, gpointer user_data)
{
  const Reading *reading = g_task_get_task_data (G_TASK (result));
  InfOutputView *self = user_data;

  if (!g_task_propagate_boolean (G_TASK (result), NULL))
    return;
  adw_bin_set_child (self->report, reading->matrix ? inf_ping_view_new (reading->matrix)
                                                   : inf_fetch_view_new (reading->tally));
  choose_visible (self);
}

static void
inf_output_view_dispose (GObject *object)
{
  g_cancellable_cancel (INF_OUTPUT_VIEW (object)->cancellable);
  g_clear_object (&INF_OUTPUT_VIEW (object)->cancellable);
  G_OBJECT_CLASS (inf_output_view_parent_class)->dispose (object);
}

static void
inf_output_view_class_init (InfOutputViewClass *klass)
{
  G_OBJECT_CLASS (klass)->dispose = inf_output_view_dispose;
}

static void
inf_output_view_init (InfOutputView *self)
{
  GtkBox *box = GTK_BOX (gtk_box_new (GTK_ORIENTATION_VERTICAL, 0));

  self->preview = g_object_new (INF_TYPE_PREVIEW, "vexpand", TRUE, NULL);
  self->report = g_object_new (ADW_TYPE_BIN, "vexpand", TRUE, NULL);
  self->as_text
      = g_object_new (GTK_TYPE_CHECK_BUTTON, "label", _ ("Show as _Text"), "use-underline", TRUE,
                      "halign", GTK_ALIGN_END, "margin-end", 12, NULL);
  g_signal_connect_swapped (self->as_text, "toggled", G_CALLBACK (choose_visible), self);
  gtk_box_append (box, GTK_WIDGET (self->as_text));
  gtk_box_append (box, GTK_WIDGET (self->report));
  gtk_box_append (box, GTK_WIDGET (self->preview));
  adw_bin_set_child (ADW_BIN (self), GTK_WIDGET (box));
  choose_visible (self);
}

/* Returns whether @name is the name of a report that this view can visualize. */
gboolean
inf_output_view_is_report (const char *name)
{
  return g_str_equal (name, PING_NAME) || g_pattern_match_simple ("fetch*.jsonl", name);
}

/* Shows the file @name in the result folder @directory. */
GtkWidget *
inf_output_view_new (const char *directory, const char *name)
{
  InfOutputView *self = g_object_new (INF_TYPE_OUTPUT_VIEW, "vexpand", TRUE, NULL);

  inf_preview_show_file (self->preview, directory, name);
  if (!inf_output_view_is_report (name))
    return GTK_WIDGET (self);
  Reading *reading = g_new0 (Reading, 1);
  reading->directory = g_strdup (directory);
  reading->name = g_strdup (name);
  self->cancellable = g_cancellable_new ();
  g_autoptr (GTask) task = g_task_new (NULL, self->cancellable, on_report_read, self);
  g_task_set_task_data (task, reading, (GDestroyNotify)reading_free);
  g_task_run_in_thread (task, read_report);
  return GTK_WIDGET (self);
}
