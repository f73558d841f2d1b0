#include "widgets/log/inf-log-view.h"

#include "tests/widgets/inf-gui-test.h"
#include "widgets/log/inf-log-buffer.h"
#include "widgets/log/inf-log-window.h"

#include <glib/gstdio.h>

typedef struct
{
  GtkWidget *window;
  InfLogView *view;
  GtkAdjustment *adjustment;
} Fixture;

static void
append (Fixture *fixture, const char *text)
{
  inf_log_view_append (fixture->view, (const guint8 *)text, strlen (text));
}

static void
append_lines (Fixture *fixture, guint n_lines)
{
  for (guint i = 0; i < n_lines; i++)
    {
      g_autofree char *line
          = g_strdup_printf ("\033[2m%02u:%02u:%02u\033[0m rank %u: step %u, residual %.6f\n",
                             i / 3600 % 24, i / 60 % 60, i % 60, i % 4, i, 1.0 / (i + 1));
      append (fixture, line);
    }
}

static void
set_up (Fixture *fixture, gconstpointer data)
{
  GtkWidget *box = gtk_box_new (GTK_ORIENTATION_VERTICAL, 0);

  fixture->view = INF_LOG_VIEW (g_object_new (INF_TYPE_LOG_VIEW, NULL));
  gtk_widget_set_vexpand (GTK_WIDGET (fixture->view), TRUE);
  gtk_box_append (GTK_BOX (box), adw_header_bar_new ());
  gtk_box_append (GTK_BOX (box), GTK_WIDGET (fixture->view));
  fixture->window = g_object_new (ADW_TYPE_WINDOW, "default-width", 720, "default-height", 480,
                                  "title", "Log", "content", box, NULL);
  gtk_window_present (GTK_WINDOW (fixture->window));
  inf_gui_test_settle (fixture->window);
}

static void
find_adjustment (Fixture *fixture)
{
  GtkWidget *view = inf_gui_test_find (fixture->window, GTK_TYPE_TEXT_VIEW, NULL);

  g_assert_nonnull (view);
  fixture->adjustment = gtk_scrollable_get_vadjustment (GTK_SCROLLABLE (view));
  inf_gui_test_settle (fixture->window);
}

static void
tear_down (Fixture *fixture, gconstpointer data)
{
  gtk_window_destroy (GTK_WINDOW (fixture->window));
}

static gboolean
sees (Fixture *fixture, const char *text)
{
  return inf_gui_test_find (fixture->window, GTK_TYPE_TEXT_VIEW, text) != NULL;
}

static GtkToggleButton *
get_follow (Fixture *fixture)
{
  return GTK_TOGGLE_BUTTON (
      inf_gui_test_find (fixture->window, GTK_TYPE_TOGGLE_BUTTON, "Follow New Output"));
}

static void
search (Fixture *fixture, const char *text)
{
  gtk_editable_set_text (
      GTK_EDITABLE (inf_gui_test_find (fixture->window, GTK_TYPE_SEARCH_ENTRY, NULL)), text);
}

static void
test_states_without_a_log (Fixture *fixture, gconstpointer data)
{
  inf_log_view_set_empty (fixture->view, "No Output Yet", "It will be here.");
  g_assert_true (inf_gui_test_shows (fixture->window, "No Output Yet"));
  inf_gui_test_screenshot (GTK_WINDOW (fixture->window), "log-empty-light");
  inf_log_view_set_loading (fixture->view, TRUE);
  INF_GUI_WAIT (inf_gui_test_find (fixture->window, GTK_TYPE_SPINNER, NULL));
  inf_log_view_set_error (fixture->view, "it is <gone>");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->window, "it is <gone>"));
  inf_gui_test_screenshot (GTK_WINDOW (fixture->window), "log-problem-light");
}

static void
test_window_recovers_from_an_error (Fixture *fixture, gconstpointer data)
{
  g_autofree char *dir = g_dir_make_tmp ("infinity-log-XXXXXX", NULL);
  g_autofree char *path = g_build_filename (dir, "log", NULL);
  GListModel *windows = gtk_window_get_toplevels ();

  g_assert_no_errno (g_mkdir (path, 0700));
  inf_log_window_show (GTK_WINDOW (fixture->window), "Service Log", path);
  g_autoptr (GtkWidget) window
      = g_list_model_get_item (windows, g_list_model_get_n_items (windows) - 1);
  INF_GUI_WAIT (inf_gui_test_shows (window, "directory"));
  g_assert_no_errno (g_rmdir (path));
  g_assert_true (g_file_set_contents (path, "", 0, NULL));
  INF_GUI_WAIT (inf_gui_test_shows (window, "Log Is Empty"));
  gtk_window_destroy (GTK_WINDOW (window));
  g_unlink (path);
  g_rmdir (dir);
}

static void
test_wraps_between_words (Fixture *fixture, gconstpointer data)
{
  GtkTextIter iter;

  for (guint i = 0; i < 60; i++)
    append (fixture, "convergence criterion ");
  append (fixture, "reached\n");
  INF_GUI_WAIT (sees (fixture, "reached"));
  inf_gui_test_screenshots (GTK_WINDOW (fixture->window), "log-words");
  GtkTextView *text = GTK_TEXT_VIEW (inf_gui_test_find (fixture->window, GTK_TYPE_TEXT_VIEW, NULL));
  gtk_text_buffer_get_start_iter (gtk_text_view_get_buffer (text), &iter);
  for (guint i = 0; i < 3; i++)
    {
      g_assert_true (gtk_text_view_forward_display_line (text, &iter));
      g_assert_true (gtk_text_iter_starts_word (&iter));
    }
}

static void
test_follows_until_scrolled_away (Fixture *fixture, gconstpointer data)
{
  append_lines (fixture, 1300);
  find_adjustment (fixture);
  INF_GUI_WAIT (sees (fixture, "step 1299,"));
  g_assert_true (gtk_toggle_button_get_active (get_follow (fixture)));
  inf_gui_test_screenshots (GTK_WINDOW (fixture->window), "log");
  append (fixture, "one more\n");
  INF_GUI_WAIT (sees (fixture, "one more"));
  inf_gui_test_settle (fixture->window);
  gtk_adjustment_set_value (fixture->adjustment, 0);
  INF_GUI_WAIT (sees (fixture, "step 0,"));
  g_assert_false (gtk_toggle_button_get_active (get_follow (fixture)));
  append (fixture, "and more\n");
  inf_gui_test_settle (fixture->window);
  g_assert_true (sees (fixture, "step 0,"));
  gtk_toggle_button_set_active (get_follow (fixture), TRUE);
  INF_GUI_WAIT (sees (fixture, "and more"));
  gtk_adjustment_set_value (fixture->adjustment, 500);
  gtk_adjustment_set_value (fixture->adjustment, gtk_adjustment_get_upper (fixture->adjustment));
  INF_GUI_WAIT (gtk_toggle_button_get_active (get_follow (fixture)));
}

static void
test_searches (Fixture *fixture, gconstpointer data)
{
  append_lines (fixture, 1300);
  INF_GUI_WAIT (sees (fixture, "step 1299,"));
  find_adjustment (fixture);
  search (fixture, "STEP 123");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->window, "1 of 11"));
  INF_GUI_WAIT (sees (fixture, "step 123,"));
  g_assert_false (gtk_toggle_button_get_active (get_follow (fixture)));
  inf_gui_test_click (fixture->window, "Next Match");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->window, "2 of 11"));
  INF_GUI_WAIT (sees (fixture, "step 1230,"));
  inf_gui_test_screenshots (GTK_WINDOW (fixture->window), "log-search");
  inf_gui_test_click (fixture->window, "Previous Match");
  inf_gui_test_click (fixture->window, "Previous Match");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->window, "11 of 11"));
  append (fixture, "step 123 again\n");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->window, "11 of 12"));
  search (fixture, "nowhere");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->window, "No matches"));
}

static GtkTextBuffer *
get_buffer (Fixture *fixture)
{
  return gtk_text_view_get_buffer (
      GTK_TEXT_VIEW (inf_gui_test_find (fixture->window, GTK_TYPE_TEXT_VIEW, NULL)));
}

static gboolean
is_red (Fixture *fixture, int offset)
{
  g_autoptr (GdkRGBA) color = NULL;
  GtkTextIter iter;

  gtk_text_buffer_get_iter_at_offset (get_buffer (fixture), &iter, offset);
  g_autoptr (GSList) tags = gtk_text_iter_get_tags (&iter);
  if (tags)
    g_object_get (tags->data, "foreground-rgba", &color, NULL);
  return color && gdk_rgba_equal (color, &(GdkRGBA){ 1, 0, 0, 1 });
}

static void
test_flood_leaves_the_last_lines (Fixture *fixture, gconstpointer data)
{
  inf_log_view_set_path (fixture->view, "/nonexistent");
  append_lines (fixture, 100000);
  INF_GUI_WAIT (sees (fixture, "step 99999,"));
  /* Dropping lines must not count as scrolling up. */
  for (guint i = 1; i <= 5; i++)
    {
      g_autofree char *text = g_strdup_printf ("round %u\n", i);

      append_lines (fixture, 100 * i);
      append (fixture, text);
      INF_GUI_WAIT (sees (fixture, text));
      inf_gui_test_settle (fixture->window);
    }
  g_assert_cmpint (gtk_text_buffer_get_line_count (get_buffer (fixture)), ==,
                   INF_LOG_MAX_LINES + 1);
  g_assert_true (inf_gui_test_shows (fixture->window, "Open File"));
  inf_gui_test_screenshot (GTK_WINDOW (fixture->window), "log-truncated-light");
}

static void
test_progress_bar_is_overwritten (Fixture *fixture, gconstpointer data)
{
  append (fixture, "a\u2029b\r\n10%\r");
  INF_GUI_WAIT (sees (fixture, "b\n10%"));
  append (fixture, "20%\r30%");
  INF_GUI_WAIT (sees (fixture, "a\uFFFDb\n30%"));
}

static void
test_huge_line_and_binary_data (Fixture *fixture, gconstpointer data)
{
  g_autoptr (GRand) random = g_rand_new_with_seed (7);
  guint8 bytes[65536];

  for (guint i = 0; i < 4; i++)
    {
      for (gsize j = 0; j < sizeof bytes; j++)
        bytes[j] = (guint8)g_rand_int (random);
      inf_log_view_append (fixture->view, bytes, sizeof bytes);
      memset (bytes, 'x', sizeof bytes);
      inf_log_view_append (fixture->view, bytes, sizeof bytes);
    }
  append (fixture, "\nthe end\n");
  find_adjustment (fixture);
  INF_GUI_WAIT (sees (fixture, "the end"));
  GtkTextIter line;
  gtk_text_buffer_get_start_iter (get_buffer (fixture), &line);
  while (gtk_text_iter_forward_line (&line))
    g_assert_cmpint (gtk_text_iter_get_bytes_in_line (&line), <=, INF_LOG_MAX_LINE_BYTES + 4);
  gtk_adjustment_set_value (fixture->adjustment, 5000);
  inf_gui_test_screenshot (GTK_WINDOW (fixture->window), "log-rubbish-light");
}

static void
test_switch_log (Fixture *fixture, gconstpointer data)
{
  append_lines (fixture, 1000);
  find_adjustment (fixture);
  inf_log_view_mark_truncated (fixture->view);
  g_assert_true (inf_gui_test_shows (fixture->window, "Earlier output is not shown"));
  inf_log_view_clear (fixture->view);
  g_assert_false (inf_gui_test_shows (fixture->window, "is not shown"));
  append (fixture, "another\n");
  INF_GUI_WAIT (sees (fixture, "another"));
}

static void
test_colors_are_kept (Fixture *fixture, gconstpointer data)
{
  append (fixture, "\033[32mgone\r\033[mok \033[1;38;2;25");
  append (fixture, "5;0;0mred\nstill\033[0m plain\n");
  /* Until the view has its size, it may show only the last line. */
  INF_GUI_WAIT (sees (fixture, "ok red\nstill plain"));
  g_assert_false (sees (fixture, "gone"));
  g_assert_false (is_red (fixture, 2));
  g_assert_true (is_red (fixture, 3) && is_red (fixture, 11));
  g_assert_false (is_red (fixture, 12));
}

static void
test_long_lines_wrap (Fixture *fixture, gconstpointer data)
{
  g_autofree char *filler = g_strnfill (300, 'x');

  for (guint i = 0; i < 100; i++)
    {
      g_autofree char *line = g_strdup_printf ("\033[3%umline %u:\033[m %s.\n", i % 8, i, filler);
      append (fixture, line);
    }
  INF_GUI_WAIT (sees (fixture, "line 99:") && !sees (fixture, "line 88:"));
  GtkWidget *view = inf_gui_test_find (fixture->window, GTK_TYPE_TEXT_VIEW, NULL);
  g_assert_cmpfloat (
      gtk_adjustment_get_upper (gtk_scrollable_get_hadjustment (GTK_SCROLLABLE (view))), ==,
      gtk_widget_get_width (view));
  inf_gui_test_screenshot (GTK_WINDOW (fixture->window), "log-wrapped-light");
  search (fixture, "line 7:");
  INF_GUI_WAIT (sees (fixture, "line 7:"));
  search (fixture, "line 50:");
  INF_GUI_WAIT (sees (fixture, "line 50:"));
}

static void
add (const char *path, void (*test) (Fixture *, gconstpointer))
{
  g_test_add (path, Fixture, NULL, set_up, test, tear_down);
}

int
main (int argc, char **argv)
{
  inf_gui_test_init (&argc, &argv);
  add ("/log-view/states-without-a-log", test_states_without_a_log);
  add ("/log-view/window-recovers-from-an-error", test_window_recovers_from_an_error);
  add ("/log-view/follows-until-scrolled-away", test_follows_until_scrolled_away);
  add ("/log-view/wraps-between-words", test_wraps_between_words);
  add ("/log-view/flood-leaves-the-last-lines", test_flood_leaves_the_last_lines);
  add ("/log-view/progress-bar-is-overwritten", test_progress_bar_is_overwritten);
  add ("/log-view/searches", test_searches);
  add ("/log-view/huge-line-and-binary-data", test_huge_line_and_binary_data);
  add ("/log-view/switch-log", test_switch_log);
  add ("/log-view/colors-are-kept", test_colors_are_kept);
  add ("/log-view/long-lines-wrap", test_long_lines_wrap);
  return g_test_run ();
}
