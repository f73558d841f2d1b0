#include "widgets/preview/inf-preview.h"

#include "tests/widgets/inf-gui-test.h"
#include "widgets/preview/inf-csv-plot.h"
#include "widgets/preview/inf-csv-rows.h"

#include <gdk-pixbuf/gdk-pixbuf.h>
#include <glib/gstdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define PRODUCT_DIGITS 19000000

typedef struct
{
  char *dir;
  GtkWidget *root;
} Fixture;

static void
set_up (Fixture *fixture, gconstpointer data)
{
  fixture->dir = inf_gui_test_make_dir ();
  fixture->root = adw_window_new ();
  gtk_window_set_default_size (GTK_WINDOW (fixture->root), 800, 480);
  gtk_window_present (GTK_WINDOW (fixture->root));
  inf_gui_test_settle (fixture->root);
}

static void
tear_down (Fixture *fixture, gconstpointer data)
{
  gtk_window_destroy (GTK_WINDOW (fixture->root));
  inf_gui_test_remove_dir (fixture->dir);
}

static void
write_file (Fixture *fixture, const char *name, const char *contents, gssize length)
{
  g_autofree char *path = g_build_filename (fixture->dir, name, NULL);
  g_autoptr (GError) error = NULL;

  g_file_set_contents (path, contents, length, &error);
  g_assert_no_error (error);
}

static InfUntrustedFile *
open_file (gpointer parts, GCancellable *cancellable, GError **error)
{
  return inf_untrusted_file_open (gtk_string_list_get_string (parts, 0),
                                  gtk_string_list_get_string (parts, 1), error);
}

static void
show (Fixture *fixture, const char *name)
{
  g_autoptr (GtkStringList) parts
      = gtk_string_list_new ((const char *[]){ fixture->dir, name, NULL });

  adw_window_set_content (ADW_WINDOW (fixture->root),
                          inf_preview_new (parts, open_file, fixture->dir, name));
}

static void
test_text (Fixture *fixture, gconstpointer data)
{
  write_file (fixture, "report.txt",
              "Temperature of the plate after 4,000 steps\n\n"
              "  step    mean    highest\n"
              "  1000    21.4    88.0\n"
              "  4000    35.9    71.2\n"
              "Stra\xc3\x9f"
              "e, \xce\xb1 = 0.25, a wrong byte \xff and a NUL-free line\n",
              -1);
  show (fixture, "report.txt");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "35.9"));
  g_assert_false (inf_gui_test_shows (fixture->root, "Open File"));
  g_assert_true (inf_gui_test_shows (fixture->root, "wrong byte \xef\xbf\xbd"));
  inf_gui_test_screenshots (GTK_WINDOW (fixture->root), "preview-text");
}

static void
click_cell (GtkWidget *table, const char *text)
{
  g_autoptr (GListModel) controllers = gtk_widget_observe_controllers (table);
  GtkWidget *cell = inf_gui_test_find (table, GTK_TYPE_WIDGET, text);
  graphene_rect_t bounds;

  g_assert_true (gtk_widget_compute_bounds (cell, table, &bounds));
  for (guint i = 0; i < g_list_model_get_n_items (controllers); i++)
    {
      g_autoptr (GObject) controller = g_list_model_get_item (controllers, i);

      if (GTK_IS_GESTURE_CLICK (controller))
        g_signal_emit_by_name (controller, "pressed", 1, bounds.origin.x + 1.0, 1.0);
    }
}

static void
test_table (Fixture *fixture, gconstpointer data)
{
  g_autoptr (GString) text = g_string_new ("time,height,phase,speed\n");

  for (guint i = 0; i <= 40; i++)
    g_string_append_printf (text, "%u,%u,\"free, falling\",%s\n", i, 1600 - i * i,
                            i == 3   ? "1e308"
                            : i == 4 ? "-1e308"
                                     : "nan");
  write_file (fixture, "fall.csv", text->str, -1);
  show (fixture, "fall.csv");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "against"));
  INF_GUI_WAIT (inf_gui_test_find (fixture->root, GTK_TYPE_INSCRIPTION, "free, falling"));
  g_assert_false (inf_gui_test_shows (fixture->root, "Only the"));
  inf_gui_test_screenshots (GTK_WINDOW (fixture->root), "preview-table");

  GtkWidget *table = inf_gui_test_find (fixture->root, GTK_TYPE_COLUMN_VIEW, NULL);
  GtkWidget *plot = inf_gui_test_find (fixture->root, GTK_TYPE_DRAWING_AREA, NULL);
  click_cell (table, "phase");
  gtk_test_accessible_assert_property (plot, GTK_ACCESSIBLE_PROPERTY_DESCRIPTION,
                                       "height from 0 to 1600, against time from 0 to 40");
  click_cell (table, "speed");
  gtk_test_accessible_assert_property (plot, GTK_ACCESSIBLE_PROPERTY_DESCRIPTION,
                                       "speed from -1e+308 to 1e+308, against time from 0 to 40");
  inf_gui_test_settle (fixture->root);
  gtk_widget_activate_action (plot, "plot.logarithmic-y", NULL);
  g_assert_true (inf_gui_test_shows (fixture->root, "1 point is missing"));
  gtk_test_accessible_assert_property (plot, GTK_ACCESSIBLE_PROPERTY_DESCRIPTION,
                                       "speed from 1e+308 to 1e+308, against time from 0 to 40");
  inf_gui_test_settle (fixture->root);

  for (guint i = 41; i < 20000; i++)
    g_string_append_printf (text, "%u,%u\n", i, i % 997);
  write_file (fixture, "long.csv", text->str, -1);
  show (fixture, "long.csv");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Only the first 10,000 rows are shown"));
  inf_gui_test_screenshot (GTK_WINDOW (fixture->root), "preview-long-table");
}

static void
test_plot_keeps_long_column (Fixture *fixture, gconstpointer data)
{
  static const char text[] = "x,validation_accuracy_of_top_1_in_percent_of_all,"
                             "validation_accuracy_of_top_5_in_percent_of_all,"
                             "validation_accuracy_of_top_9\n1,10,50,90\n2,11,51,91\n";
  g_autoptr (GBytes) bytes = g_bytes_new_static (text, strlen (text));
  g_autoptr (InfCsv) csv = inf_csv_parse_table (bytes);
  g_autoptr (GArray) rows = inf_csv_rows_select (csv, &(InfCsvQuery){});
  g_autoptr (InfCsvPlot) plot = g_object_ref_sink (g_object_new (INF_TYPE_CSV_PLOT, NULL));

  g_assert_cmpstr (csv->columns[3].label, ==, "validation_a…acy_of_top_9");
  inf_csv_plot_set_table (plot, csv, rows, &(InfCsvLayout){ .x = 0, .y = 3 });
  inf_csv_plot_choose_y (plot, 1);
  inf_csv_plot_set_table (plot, csv, rows, &(InfCsvLayout){ .x = 0, .y = 3 });
  gtk_test_accessible_assert_property (
      inf_gui_test_find (GTK_WIDGET (plot), GTK_TYPE_DRAWING_AREA, NULL),
      GTK_ACCESSIBLE_PROPERTY_DESCRIPTION,
      "validation_a…rcent_of_all from 10 to 11, against x from 1 to 2");
}

static void
test_huge_number (Fixture *fixture, gconstpointer data)
{
  g_autofree char *digits = g_strnfill (PRODUCT_DIGITS + 1, '3');

  memcpy (digits, "27182818", 8);
  memcpy (digits + PRODUCT_DIGITS - 8, "31415926\n", 9);
  write_file (fixture, "product.txt", digits, PRODUCT_DIGITS + 1);
  show (fixture, "product.txt");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "27182818"));
  g_assert_true (inf_gui_test_shows (fixture->root, "19000000 digits"));
  inf_gui_test_screenshots (GTK_WINDOW (fixture->root), "preview-number");
  g_assert_true (inf_gui_test_shows (fixture->root, "Open File"));
}

static void
test_many_lines (Fixture *fixture, gconstpointer data)
{
  g_autoptr (GString) text = g_string_new (NULL);

  for (guint i = 0; i < 100000; i++)
    g_string_append_printf (text, "line %u\n", i);
  write_file (fixture, "lines.txt", text->str, (gssize)text->len);
  show (fixture, "lines.txt");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "line 0\n"));
  inf_gui_test_settle (fixture->root);
  g_assert_true (inf_gui_test_shows (fixture->root, "Open File"));
}

static void
test_picture (Fixture *fixture, gconstpointer data)
{
  g_autoptr (GdkPixbuf) pixbuf = gdk_pixbuf_new (GDK_COLORSPACE_RGB, FALSE, 8, 640, 400);
  g_autofree char *path = g_build_filename (fixture->dir, "plate.png", NULL);

  for (int y = 0; y < 400; y++)
    for (int x = 0; x < 640; x++)
      {
        guchar *pixel
            = gdk_pixbuf_get_pixels (pixbuf) + y * gdk_pixbuf_get_rowstride (pixbuf) + x * 3;
        pixel[0] = (guchar)(x * 255 / 640);
        pixel[1] = (guchar)(y * 255 / 400);
        pixel[2] = 128;
      }
  g_assert_true (gdk_pixbuf_save (pixbuf, path, "png", NULL, NULL));
  show (fixture, "plate.png");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "640 × 400 pixels"));
  g_assert_nonnull (inf_gui_test_find (fixture->root, GTK_TYPE_PICTURE, NULL));
  inf_gui_test_screenshots (GTK_WINDOW (fixture->root), "preview-picture");
}

/* A tiny file that claims to be 60,000 pixels per side is rejected from its header. */
static void
test_huge_pictures (Fixture *fixture, gconstpointer data)
{
  static const char png[] = "\x89PNG\r\n\x1a\n\0\0\0\x0dIHDR\0\0\xea\x60\0\0\xea\x60\x08\x02\0\0\0"
                            "\x0f\xb0\xe2\x15\0\0\0\x0cIDAT";

  write_file (fixture, "bomb.png", png, sizeof png - 1);
  show (fixture, "bomb.png");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "60000 × 60000"));
  write_file (fixture, "bomb.ppm", "P6\n60000 60000\n255\n12345678", -1);
  show (fixture, "bomb.ppm");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "too large"));
  g_assert_true (inf_gui_test_shows (fixture->root, "60000 × 60000"));
  inf_gui_test_screenshot (GTK_WINDOW (fixture->root), "preview-huge-picture");
}

static void
test_bad_pictures (Fixture *fixture, gconstpointer data)
{
  write_file (fixture, "bad.png", "\x89PNG\r\n\x1a\nthis is none", -1);
  show (fixture, "bad.png");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Could Not Display Image"));
  write_file (fixture, "cut.png", "\x89PNG\r\n\x1a\n", -1);
  show (fixture, "cut.png");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Could Not Display Image"));
}

static void
test_unsupported_files (Fixture *fixture, gconstpointer data)
{
  write_file (fixture, "state.bin", "\x01\x02\0\0\x03", 5);
  write_file (fixture, "empty.txt", "", 0);
  show (fixture, "state.bin");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "No Preview"));
  inf_gui_test_screenshots (GTK_WINDOW (fixture->root), "preview-none");
  show (fixture, "empty.txt");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Empty File"));
}

/* Untrusted names must not escape the directory or block the app. */
static void
test_unsafe_names (Fixture *fixture, gconstpointer data)
{
  static const char *const names[]
      = { "../etc/passwd", "/etc/passwd", "link", "pipe", ".", "a//b", "linked-dir/text", "" };
  g_autofree char *link = g_build_filename (fixture->dir, "link", NULL);
  g_autofree char *linked_dir = g_build_filename (fixture->dir, "linked-dir", NULL);
  g_autofree char *pipe_path = g_build_filename (fixture->dir, "pipe", NULL);
  g_autofree char *elsewhere = g_dir_make_tmp ("inf-elsewhere-XXXXXX", NULL);
  g_autofree char *text = g_build_filename (elsewhere, "text", NULL);

  g_assert_true (g_file_set_contents (text, "not of this job\n", -1, NULL));
  g_assert_cmpint (symlink (text, link), ==, 0);
  g_assert_cmpint (symlink (elsewhere, linked_dir), ==, 0);
  g_assert_cmpint (mkfifo (pipe_path, 0600), ==, 0);
  for (guint i = 0; i < G_N_ELEMENTS (names); i++)
    {
      show (fixture, names[i]);
      INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Could Not Open File"));
    }
  inf_gui_test_screenshot (GTK_WINDOW (fixture->root), "preview-error");
  g_assert_cmpint (g_unlink (link), ==, 0);
  g_assert_cmpint (g_unlink (linked_dir), ==, 0);
  g_assert_cmpint (g_unlink (text), ==, 0);
  g_assert_cmpint (g_rmdir (elsewhere), ==, 0);
}

/* Switches files and destroys the widget while a file is still being loaded. */
static void
test_leaving_early (Fixture *fixture, gconstpointer data)
{
  g_autofree char *newlines = g_strnfill (4 * 1024 * 1024, '\n');

  write_file (fixture, "newlines.txt", newlines, -1);
  write_file (fixture, "small.txt", "small\n", -1);
  show (fixture, "newlines.txt");
  show (fixture, "small.txt");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "small"));
  show (fixture, "newlines.txt");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Open File"));
}

#define ADD(path, function)                                                                        \
  g_test_add ("/preview/" path, Fixture, NULL, set_up, function, tear_down)

int
main (int argc, char **argv)
{
  inf_gui_test_init (&argc, &argv);
  ADD ("text", test_text);
  ADD ("table", test_table);
  ADD ("plot-keeps-long-column", test_plot_keeps_long_column);
  ADD ("huge-number", test_huge_number);
  ADD ("many-lines", test_many_lines);
  ADD ("picture", test_picture);
  ADD ("huge-pictures", test_huge_pictures);
  ADD ("bad-pictures", test_bad_pictures);
  ADD ("unsupported-files", test_unsupported_files);
  ADD ("unsafe-names", test_unsafe_names);
  ADD ("leaving-early", test_leaving_early);
  return g_test_run ();
}
