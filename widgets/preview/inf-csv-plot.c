#include "widgets/preview/inf-csv-plot.h"

#include "widgets/inf-accessible.h"
#include "widgets/inf-file-prompt.h"
#include "widgets/plot/inf-scatter.h"
#include "widgets/preview/inf-csv-rows.h"

#include <glib/gi18n.h>
#include <math.h>

#define MAX_LINES 1000

/* The choice of what one axis shows. */
typedef struct
{
  GtkDropDown *chooser;
  guint columns[INF_CSV_MAX_TABLE_COLUMNS + 1]; /* for each item of @chooser */
  guint n_columns;
  guint column;
  char *chosen_title; /* NULL until the user has chosen a column */
  gboolean is_logarithmic;
} Choice;

/**
 * InfCsvPlot:
 *
 * A plot of one numeric column of an #InfCsv against another. It is hidden if there is nothing to
 * plot. Emits "row-chosen" with the row of a point that the user has clicked, and "axes-chosen"
 * when the user has changed an axis.
 */
struct _InfCsvPlot
{
  GtkBox parent_instance;

  InfCsv *csv;
  GArray *rows; /* those that are plotted */
  InfCsvRange parameters;
  InfScatter *scatter;
  Choice x;
  Choice y;
  gboolean is_updating; /* so a chooser's change is not the user's */
  guint marked_row;

  GtkListItemFactory *shrinking_factory;
  GtkWidget *area;
  GtkLabel *omission;
};

enum
{
  PROP_LOGARITHMIC_X = 1,
  PROP_LOGARITHMIC_Y,
};

G_DEFINE_FINAL_TYPE (InfCsvPlot, inf_csv_plot, GTK_TYPE_BOX)

static const char *
get_label (InfCsv *csv, guint column)
{
  return column == INF_CSV_NO_COLUMN ? _ ("Row Number") : csv->columns[column].label;
}

static InfScatterColumn
get_data (InfCsvPlot *self, const Choice *choice)
{
  return (InfScatterColumn){
    .title = get_label (self->csv, choice->column),
    .values
    = choice->column == INF_CSV_NO_COLUMN ? NULL : self->csv->columns[choice->column].numbers,
    .is_logarithmic = choice->is_logarithmic,
  };
}

/* Gives each value of @column its own line, unless there is one value, or one for each point. */
static gboolean
try_grouping (InfCsvPlot *self, const GArray *plotted, guint column)
{
  g_auto (InfCsvGroups) groups = {};

  if (column == self->x.column || column == self->y.column)
    return FALSE;
  if (!inf_csv_rows_group (self->csv, plotted, column, MAX_LINES, &groups))
    return FALSE;
  guint n_groups = g_strv_length (groups.labels);
  if (n_groups < 2 || n_groups == plotted->len)
    return FALSE;
  inf_scatter_group (self->scatter, get_label (self->csv, column), groups.labels, groups.of_row);
  return TRUE;
}

/* A numeric parameter is more often what the user has varied than a text is. */
static void
group_points (InfCsvPlot *self, const GArray *plotted)
{
  for (guint column = self->parameters.start; column < self->parameters.end; column++)
    if (self->csv->columns[column].numbers && try_grouping (self, plotted, column))
      return;
  for (guint column = self->parameters.start; column < self->parameters.end; column++)
    if (!self->csv->columns[column].numbers && try_grouping (self, plotted, column))
      return;
}

static void
make_scatter (InfCsvPlot *self)
{
  guint n_rows = self->csv->rows->len;
  const InfScatterColumn x = get_data (self, &self->x);
  InfScatterColumn y = get_data (self, &self->y);
  g_autofree double *values = g_new (double, n_rows);
  g_autoptr (GArray) plotted = g_array_new (FALSE, FALSE, sizeof (guint));

  for (guint row = 0; row < n_rows; row++)
    values[row] = NAN;
  for (guint i = 0; i < self->rows->len; i++)
    {
      guint row = g_array_index (self->rows, guint, i);

      values[row] = y.values[row];
      if (isfinite (values[row]) && (!x.values || isfinite (x.values[row])))
        g_array_append_val (plotted, row);
    }
  y.values = values;
  self->scatter = inf_scatter_new (&x, &y, n_rows);
  group_points (self, plotted);
}

static void
update_plot (InfCsvPlot *self)
{
  g_clear_pointer (&self->scatter, inf_scatter_free);
  if (!self->csv || self->y.column == INF_CSV_NO_COLUMN)
    return;

  make_scatter (self);
  g_autofree char *description = inf_scatter_describe (self->scatter);
  guint n_omitted = inf_scatter_count_omitted (self->scatter);
  g_autofree char *omission = g_strdup_printf (
      ngettext ("%u point is missing, because a logarithmic axis has only positive numbers",
                "%u points are missing, because a logarithmic axis has only positive numbers",
                n_omitted),
      n_omitted);

  gtk_label_set_text (self->omission, omission);
  gtk_widget_set_visible (GTK_WIDGET (self->omission), n_omitted > 0);
  gtk_accessible_update_property (GTK_ACCESSIBLE (self->area), GTK_ACCESSIBLE_PROPERTY_DESCRIPTION,
                                  description, -1);
  gtk_widget_queue_draw (self->area);
}

static void
on_chosen (InfCsvPlot *self, GParamSpec *property, GtkDropDown *chooser)
{
  Choice *choice = chooser == self->x.chooser ? &self->x : &self->y;
  guint position = gtk_drop_down_get_selected (chooser);

  if (self->is_updating || position >= choice->n_columns)
    return;
  choice->column = choice->columns[position];
  g_free (choice->chosen_title);
  choice->chosen_title = g_strdup (inf_csv_get_title (self->csv, choice->column));
  update_plot (self);
  g_signal_emit_by_name (self, "axes-chosen");
}

static const PangoFontDescription *
get_font (InfCsvPlot *self)
{
  return pango_context_get_font_description (gtk_widget_get_pango_context (self->area));
}

static InfScatterStyle
get_style (InfCsvPlot *self)
{
  GtkStyleContext *context = gtk_widget_get_style_context (self->area);
  InfScatterStyle style = { .width = gtk_widget_get_width (self->area),
                            .height = gtk_widget_get_height (self->area),
                            .font = get_font (self),
                            .marked_row = self->marked_row };

  gtk_style_context_get_color (context, &style.text);
  if (!gtk_style_context_lookup_color (context, "accent_color", &style.accent))
    style.accent = style.text;
  return style;
}

static void
draw (GtkDrawingArea *area, cairo_t *cr, int width, int height, gpointer user_data)
{
  InfCsvPlot *self = user_data;
  const InfScatterStyle style = get_style (self);

  if (self->scatter)
    inf_scatter_draw (self->scatter, cr, &style);
}

static gboolean
find_row (InfCsvPlot *self, double x, double y, guint *ret_row)
{
  const InfScatterStyle style = get_style (self);

  return self->scatter && inf_scatter_find_row (self->scatter, &style, x, y, ret_row);
}

static void
append_cell (InfCsvPlot *self, GString *text, guint row, guint column)
{
  if (column != INF_CSV_NO_COLUMN)
    g_string_append_printf (text, "\n%s: %s", get_label (self->csv, column),
                            inf_csv_get_cell (self->csv, row, column));
}

/* The first column usually identifies a row. */
static gboolean
on_query_tooltip (InfCsvPlot *self, int x, int y, gboolean is_keyboard, GtkTooltip *tooltip)
{
  g_autoptr (GString) text = g_string_new (NULL);
  guint row;

  if (is_keyboard || !find_row (self, x, y, &row))
    return FALSE;
  append_cell (self, text, row, 0);
  if (self->x.column != 0)
    append_cell (self, text, row, self->x.column);
  if (self->y.column != 0 && self->y.column != self->x.column)
    append_cell (self, text, row, self->y.column);
  gtk_tooltip_set_text (tooltip, text->str + 1);
  /* GTK would otherwise keep the text for the whole widget, and show it below that. */
  gtk_tooltip_set_tip_area (tooltip, &(GdkRectangle){ x - 1, y - 1, 3, 3 });
  return TRUE;
}

static void
on_released (InfCsvPlot *self, int n_presses, double x, double y)
{
  guint row;

  if (find_row (self, x, y, &row))
    g_signal_emit_by_name (self, "row-chosen", row);
}

static void
on_picture_file_chosen (gpointer user_data, GFile *file)
{
  InfCsvPlot *self = user_data;

  if (!self->scatter)
    return;
  g_autoptr (GBytes) png = inf_scatter_render_png (self->scatter, get_font (self));
  inf_file_prompt_save_bytes (GTK_WIDGET (self), file, png);
}

static void
save_picture (GtkWidget *widget, const char *action, GVariant *parameter)
{
  GtkFileChooser *chooser
      = inf_file_prompt_new (widget, widget, _ ("Save Plot"), GTK_FILE_CHOOSER_ACTION_SAVE,
                             _ ("_Save"), on_picture_file_chosen);

  gtk_file_chooser_set_current_name (chooser, "plot.png");
  gtk_native_dialog_show (GTK_NATIVE_DIALOG (chooser));
}

static void
get_property (GObject *object, guint id, GValue *value, GParamSpec *property)
{
  InfCsvPlot *self = INF_CSV_PLOT (object);
  const Choice *choice = id == PROP_LOGARITHMIC_X ? &self->x : &self->y;

  g_value_set_boolean (value, choice->is_logarithmic);
}

static void
set_property (GObject *object, guint id, const GValue *value, GParamSpec *property)
{
  InfCsvPlot *self = INF_CSV_PLOT (object);
  Choice *choice = id == PROP_LOGARITHMIC_X ? &self->x : &self->y;

  choice->is_logarithmic = g_value_get_boolean (value);
  update_plot (self);
  if (!self->is_updating)
    g_signal_emit_by_name (self, "axes-chosen");
}

static void
inf_csv_plot_dispose (GObject *object)
{
  InfCsvPlot *self = INF_CSV_PLOT (object);

  inf_file_prompt_close (self);
  g_clear_pointer (&self->scatter, inf_scatter_free);
  g_clear_pointer (&self->csv, inf_csv_unref);
  g_clear_pointer (&self->rows, g_array_unref);
  g_clear_pointer (&self->x.chosen_title, g_free);
  g_clear_pointer (&self->y.chosen_title, g_free);
  G_OBJECT_CLASS (inf_csv_plot_parent_class)->dispose (object);
}

static void
install_switch (InfCsvPlotClass *klass, guint id, const char *name, const char *action)
{
  g_object_class_install_property (
      G_OBJECT_CLASS (klass), id,
      g_param_spec_boolean (name, NULL, NULL, FALSE, G_PARAM_READWRITE | G_PARAM_STATIC_STRINGS));
  gtk_widget_class_install_property_action (GTK_WIDGET_CLASS (klass), action, name);
}

static void
inf_csv_plot_class_init (InfCsvPlotClass *klass)
{
  GObjectClass *object_class = G_OBJECT_CLASS (klass);
  GtkWidgetClass *widget_class = GTK_WIDGET_CLASS (klass);

  object_class->dispose = inf_csv_plot_dispose;
  object_class->get_property = get_property;
  object_class->set_property = set_property;
  g_signal_new ("row-chosen", INF_TYPE_CSV_PLOT, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_NONE, 1, G_TYPE_UINT);
  g_signal_new ("axes-chosen", INF_TYPE_CSV_PLOT, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_NONE, 0);
  install_switch (klass, PROP_LOGARITHMIC_X, "logarithmic-x", "plot.logarithmic-x");
  install_switch (klass, PROP_LOGARITHMIC_Y, "logarithmic-y", "plot.logarithmic-y");
  gtk_widget_class_install_action (widget_class, "plot.save", NULL, save_picture);
  gtk_widget_class_set_template_from_resource (widget_class,
                                               "/org/infinitygrid/widgets/inf-csv-plot.ui");
  gtk_widget_class_bind_template_child_full (widget_class, "x_chooser", FALSE,
                                             G_STRUCT_OFFSET (InfCsvPlot, x.chooser));
  gtk_widget_class_bind_template_child_full (widget_class, "y_chooser", FALSE,
                                             G_STRUCT_OFFSET (InfCsvPlot, y.chooser));
  gtk_widget_class_bind_template_child (widget_class, InfCsvPlot, shrinking_factory);
  gtk_widget_class_bind_template_child (widget_class, InfCsvPlot, area);
  gtk_widget_class_bind_template_child (widget_class, InfCsvPlot, omission);
  gtk_widget_class_bind_template_callback (widget_class, on_chosen);
  gtk_widget_class_bind_template_callback (widget_class, on_query_tooltip);
  gtk_widget_class_bind_template_callback (widget_class, on_released);
}

/* The button may shorten its name, but the list shows whole ones. */
static void
set_up_chooser (InfCsvPlot *self, GtkDropDown *chooser, const char *name)
{
  gtk_drop_down_set_list_factory (chooser, gtk_drop_down_get_factory (chooser));
  gtk_drop_down_set_factory (chooser, self->shrinking_factory);
  inf_accessible_name_inner (GTK_WIDGET (chooser), GTK_TYPE_TOGGLE_BUTTON, name);
}

static void
inf_csv_plot_init (InfCsvPlot *self)
{
  self->marked_row = G_MAXUINT;
  gtk_widget_init_template (GTK_WIDGET (self));
  gtk_drawing_area_set_draw_func (GTK_DRAWING_AREA (self->area), draw, self, NULL);
  set_up_chooser (self, self->y.chooser, _ ("Vertical Axis"));
  set_up_chooser (self, self->x.chooser, _ ("Horizontal Axis"));
}

/* New items would close the open list of a chooser, so the same ones stay. */
static void
set_items (GtkDropDown *chooser, const char *const *labels, guint n_labels)
{
  GtkStringList *items = GTK_STRING_LIST (gtk_drop_down_get_model (chooser));
  guint n_items = g_list_model_get_n_items (G_LIST_MODEL (items));
  gboolean is_same = n_items == n_labels;

  for (guint i = 0; is_same && i < n_items; i++)
    is_same = g_str_equal (gtk_string_list_get_string (items, i), labels[i]);
  if (!is_same)
    gtk_string_list_splice (items, 0, n_items, labels);
}

/* Lists the numeric columns of @csv, and selects the user's choice again by its title. Labels
 * are shortened, so two can be the same. */
static void
update_choice (InfCsvPlot *self, Choice *choice, InfCsv *csv, guint default_column)
{
  const char *labels[G_N_ELEMENTS (choice->columns) + 1] = { 0 };

  choice->n_columns = 0;
  for (guint column = 0; column < csv->n_columns; column++)
    if (csv->columns[column].numbers)
      choice->columns[choice->n_columns++] = column;
  if (choice == &self->x && default_column == INF_CSV_NO_COLUMN)
    choice->columns[choice->n_columns++] = INF_CSV_NO_COLUMN;

  choice->column = default_column;
  for (guint i = 0; i < choice->n_columns; i++)
    {
      labels[i] = get_label (csv, choice->columns[i]);
      if (g_strcmp0 (inf_csv_get_title (csv, choice->columns[i]), choice->chosen_title) == 0)
        choice->column = choice->columns[i];
    }

  set_items (choice->chooser, labels, choice->n_columns);
  for (guint i = 0; i < choice->n_columns; i++)
    if (choice->columns[i] == choice->column)
      gtk_drop_down_set_selected (choice->chooser, i);
}

/**
 * inf_csv_plot_set_table:
 * @rows: (element-type guint): those to plot
 *
 * Plots @csv, which may be a later version of the previous table.
 */
void
inf_csv_plot_set_table (InfCsvPlot *self, InfCsv *csv, GArray *rows, const InfCsvLayout *layout)
{
  g_autoptr (InfCsv) old_csv = self->csv;
  g_autoptr (GArray) old_rows = self->rows;

  self->is_updating = TRUE;
  update_choice (self, &self->x, csv, layout->x);
  update_choice (self, &self->y, csv, layout->y);
  self->is_updating = FALSE;

  self->csv = inf_csv_ref (csv);
  self->rows = g_array_ref (rows);
  self->parameters = layout->parameters;
  update_plot (self);
  gtk_widget_set_visible (GTK_WIDGET (self), self->scatter && csv->rows->len > 1);
}

/* Returns: (transfer floating): the user's choices, as %INF_CSV_PLOT_AXES_TYPE */
GVariant *
inf_csv_plot_get_axes (InfCsvPlot *self)
{
  return g_variant_new (INF_CSV_PLOT_AXES_TYPE, self->x.chosen_title ?: "",
                        self->y.chosen_title ?: "", self->x.is_logarithmic, self->y.is_logarithmic);
}

/* Restores the @axes from inf_csv_plot_get_axes(). Call it before the first table is set. */
void
inf_csv_plot_set_axes (InfCsvPlot *self, GVariant *axes)
{
  gboolean is_logarithmic_x;
  gboolean is_logarithmic_y;

  g_assert (!self->csv && !self->x.chosen_title && !self->y.chosen_title);
  g_variant_get (axes, INF_CSV_PLOT_AXES_TYPE, &self->x.chosen_title, &self->y.chosen_title,
                 &is_logarithmic_x, &is_logarithmic_y);
  self->is_updating = TRUE;
  g_object_set (self, "logarithmic-x", is_logarithmic_x, "logarithmic-y", is_logarithmic_y, NULL);
  self->is_updating = FALSE;
}

/* Does nothing unless @column is numeric. */
void
inf_csv_plot_choose_y (InfCsvPlot *self, guint column)
{
  for (guint i = 0; i < self->y.n_columns; i++)
    if (self->y.columns[i] == column)
      gtk_drop_down_set_selected (self->y.chooser, i);
}

/* @row: G_MAXUINT for none */
void
inf_csv_plot_mark_row (InfCsvPlot *self, guint row)
{
  self->marked_row = row;
  gtk_widget_queue_draw (self->area);
}
