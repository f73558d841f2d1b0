#include "client-app/jobs/inf-task-columns.h"

#include "client-app/jobs/inf-task-item.h"
#include "widgets/inf-text-column.h"
#include "widgets/inf-ui-format.h"

#include <glib/gi18n.h>

typedef struct
{
  const char *title;
  guint n_chars;
  gboolean expands;
  char *(*format) (InfTaskItem *task);
} Column;

static char *
format_value (InfTaskItem *task)
{
  if (*task->view->value)
    return g_strdup (task->view->value);
  return g_strdup_printf ("%u", task->view->index);
}

static char *
format_state (InfTaskItem *task)
{
  return g_strdup (inf_task_state_get_label (task->view->state));
}

static char *
format_time (InfTaskItem *task)
{
  if (task->view->run_us <= 0)
    return NULL;
  return inf_ui_format_run_time (task->view->run_us);
}

static char *
format_answer (InfTaskItem *task)
{
  if (task->view->state == INF_ARRAY_TASK_DONE)
    return g_strdup (task->view->answer);
  return inf_task_item_explain (task);
}

static const Column columns[] = {
  { NULL, 6, FALSE, format_value },
  { N_ ("State"), 9, FALSE, format_state },
  { N_ ("Time"), 7, FALSE, format_time },
  { N_ ("Answer"), 8, TRUE, format_answer },
};

static void
update_cell (GtkInscription *cell, InfTaskItem *task)
{
  const Column *column = g_object_get_data (G_OBJECT (cell), "column");
  g_autofree char *text = task->view ? column->format (task) : NULL;

  inf_text_column_set_cell (cell, text);
  /* Numbers fit, but the names of files and steps need room. */
  if (column->format == format_value && text && g_utf8_strlen (text, -1) > column->n_chars)
    gtk_column_view_column_set_expand (g_object_get_data (G_OBJECT (cell), "view-column"), TRUE);
  if (task->view && task->view->state == INF_ARRAY_TASK_FAILED)
    gtk_widget_add_css_class (GTK_WIDGET (cell), "error");
  else
    gtk_widget_remove_css_class (GTK_WIDGET (cell), "error");
}

static void
bind_cell (GtkListItemFactory *factory, GtkListItem *item, gpointer column)
{
  GtkInscription *cell = GTK_INSCRIPTION (gtk_list_item_get_child (item));
  InfTaskItem *task = gtk_list_item_get_item (item);

  g_object_set_data (G_OBJECT (cell), "column", column);
  g_object_set_data (G_OBJECT (cell), "view-column",
                     g_object_get_data (G_OBJECT (factory), "view-column"));
  g_signal_connect_object (task, "loaded", G_CALLBACK (update_cell), cell, G_CONNECT_SWAPPED);
  update_cell (cell, task);
}

static void
unbind_cell (GtkListItemFactory *factory, GtkListItem *item)
{
  g_signal_handlers_disconnect_by_func (gtk_list_item_get_item (item), update_cell,
                                        gtk_list_item_get_child (item));
}

/* Adds the value, state, time and answer of each #InfTaskItem to @table. */
void
inf_task_columns_add (GtkColumnView *table, const char *first_title)
{
  for (guint i = 0; i < G_N_ELEMENTS (columns); i++)
    {
      const char *title = columns[i].title ? _ (columns[i].title) : first_title;
      g_autoptr (GtkColumnViewColumn) column = inf_text_column_new (title, columns[i].n_chars);
      GtkListItemFactory *factory = gtk_column_view_column_get_factory (column);

      gtk_column_view_column_set_expand (column, columns[i].expands);
      g_object_set_data (G_OBJECT (factory), "view-column", column);
      g_signal_connect (factory, "bind", G_CALLBACK (bind_cell), (gpointer)&columns[i]);
      g_signal_connect (factory, "unbind", G_CALLBACK (unbind_cell), NULL);
      gtk_column_view_append_column (table, column);
    }
}
