#include "client-app/jobs/inf-job-page.h"

#include "tests/client-app/inf-client-fixture.h"
#include "tests/client-app/inf-jobs-scenario.h"
#include "tests/widgets/inf-keyboard-walk.h"
#include "widgets/inf-file-prompt.h"
#include "widgets/inf-progress-bar.h"

#include <glib/gstdio.h>
#include <string.h>

/* Makes a task's result, with its files in the node's state directory. */
static GVariant *
make_result (InfClientFixture *fixture, const char *name, const char *program, gint64 ago_s,
             gboolean is_complete, const char *outputs)
{
  GVariantDict dict;

  g_variant_dict_init (&dict, NULL);
  g_variant_dict_insert (&dict, "name", "s", name);
  g_variant_dict_insert (&dict, "job", "s", "jobidjobid");
  g_variant_dict_insert (&dict, "program", "s", program);
  g_variant_dict_insert (&dict, "directory", "s", fixture->dir);
  g_variant_dict_insert (&dict, "finished-unix", "x",
                         g_get_real_time () - ago_s * (gint64)G_USEC_PER_SEC);
  g_variant_dict_insert (&dict, "complete", "b", is_complete);
  g_variant_dict_insert_value (&dict, "outputs", g_variant_new_parsed (outputs));
  return g_variant_dict_end (&dict);
}

#define PRODUCT                                                                                    \
  "[('product.txt', @t 19000001, 'aa', 'oak'), ('report.txt', @t 31, 'bb', 'elm'),"                \
  " ('state.bin', @t 5, 'cc', 'fir')]"

static GVariant *
make_product (InfClientFixture *fixture)
{
  return make_result (fixture, "taskmult-1", "taskmult", 300, TRUE, PRODUCT);
}

static void
write_file (InfClientFixture *fixture, const char *name, const char *contents, gssize length)
{
  g_autofree char *path = g_build_filename (fixture->dir, name, NULL);

  g_assert_true (g_file_set_contents (path, contents, length, NULL));
}

static void
write_files (InfClientFixture *fixture)
{
  g_autofree char *digits = g_strnfill (19000001, '4');

  memcpy (digits, "31415926", 8);
  digits[19000000] = '\n';
  write_file (fixture, "product.txt", digits, 19000001);
  write_file (fixture, "report.txt", "multiplied 2000000 numbers\n", -1);
  write_file (fixture, "state.bin", "\1\0\0\0\2", 5);
}

/* Opens a result whose job was removed. */
static void
open_result (InfClientFixture *fixture, GVariant *result)
{
  inf_client_scenario_ready (fixture->node);
  g_variant_ref_sink (result);
  inf_desktop_node_answer (fixture->node, "Results1.ListSummaries",
                           g_variant_new_parsed ("([%@a{sv}],)", result));
  inf_desktop_node_answer (fixture->node, "Results1.Get", g_variant_new ("(@a{sv})", result));
  g_variant_unref (result);
  inf_client_fixture_open (fixture, "jobs");
  inf_client_window_show_job (fixture->window, "jobidjobid");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Results · "));
}

static void
open_product (InfClientFixture *fixture)
{
  open_result (fixture, make_product (fixture));
}

static gboolean
is_chosen_below (GtkWidget *dialog, GFile *directory)
{
  g_autoptr (GFile) chosen = gtk_file_chooser_get_file (GTK_FILE_CHOOSER (dialog));

  return chosen && (g_file_equal (chosen, directory) || g_file_has_prefix (chosen, directory));
}

static gboolean
is_in_downloads (GtkWidget *dialog)
{
  g_autoptr (GFile) folder = gtk_file_chooser_get_current_folder (GTK_FILE_CHOOSER (dialog));

  return folder && g_str_equal (g_file_peek_path (folder), inf_file_prompt_get_downloads ());
}

/* Waits for the file chooser and selects the node's directory. */
static void
choose (InfClientFixture *fixture)
{
  g_autoptr (GFile) directory = g_file_new_for_path (fixture->dir);
  GtkWidget *dialog = NULL;

  INF_GUI_WAIT ((dialog = inf_client_fixture_find_dialog ()) != NULL);
  g_assert_true (GTK_IS_FILE_CHOOSER (dialog));
  INF_GUI_WAIT (is_in_downloads (dialog));
  inf_gui_test_settle (dialog);
  gtk_file_chooser_set_current_folder (GTK_FILE_CHOOSER (dialog), directory, NULL);
  INF_GUI_WAIT (is_chosen_below (dialog, directory));
  g_signal_emit_by_name (dialog, "response", GTK_RESPONSE_ACCEPT);
}

static void
test_save_all (InfClientFixture *fixture, gconstpointer data)
{
  g_autofree char *call = g_strdup_printf (
      "Results1.Export ('taskmult-1', [], '%s/taskmult-1', false, 'copy-", fixture->dir);

  open_product (fixture);
  inf_gui_test_click (fixture->root, "_Download");
  choose (fixture);
  INF_GUI_WAIT (inf_client_fixture_was_called (fixture, call));
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Saved to "));
  inf_gui_test_screenshot (GTK_WINDOW (fixture->window), "client-result-saved");
}

static void
test_conflicts_can_be_replaced (InfClientFixture *fixture, gconstpointer data)
{
  g_autofree char *call
      = g_strdup_printf ("Results1.Export ('taskmult-1', [], '%s/taskmult-1', true", fixture->dir);
  GtkWidget *dialog;

  open_product (fixture);
  inf_desktop_node_answer (
      fixture->node, "Results1.Export",
      g_variant_new_parsed ("({'notices': <[{'code': <'conflicts'>, 'paths': <['sum']>},"
                            " {'code': <'withheld-hidden'>, 'paths': <['.git/config']>}]>},)"));
  inf_gui_test_click (fixture->root, "_Download");
  choose (fixture);
  INF_GUI_WAIT (ADW_IS_MESSAGE_DIALOG (dialog = inf_client_fixture_find_dialog ()));
  g_assert_true (
      g_pattern_match_simple ("Existing files differ*: sum. *\n\nHidden files*: .git/config.",
                              adw_message_dialog_get_body (ADW_MESSAGE_DIALOG (dialog))));
  g_assert_false (inf_gui_test_shows (fixture->root, "Saved to "));
  inf_desktop_node_answer (fixture->node, "Results1.Export",
                           g_variant_new_parsed ("({'complete': <true>},)"));
  inf_gui_test_click (dialog, "_Replace");
  INF_GUI_WAIT (inf_client_fixture_was_called (fixture, call));
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Saved to "));
}

static void
test_save_one_file (InfClientFixture *fixture, gconstpointer data)
{
  g_autofree char *call = g_strdup_printf (
      "Results1.Export ('taskmult-1', ['product.txt'], '%s', false, 'copy-", fixture->dir);

  open_product (fixture);
  inf_gui_test_settle (fixture->root);
  inf_gui_test_click (fixture->root, "Save File");
  choose (fixture);
  INF_GUI_WAIT (inf_client_fixture_was_called (fixture, call));
}

static void
tell_progress (InfClientFixture *fixture, const char *id, guint64 done_bytes)
{
  inf_desktop_node_emit (fixture->node, "Copies1.Progress",
                         g_variant_new ("(stt)", id, done_bytes, (guint64)19000001));
}

static void
test_save_progress_and_cancel (InfClientFixture *fixture, gconstpointer data)
{
  g_autofree char *id = NULL, *cancel = NULL;
  double fraction;

  open_product (fixture);
  inf_desktop_node_hold (fixture->node, "Results1.Export");
  inf_gui_test_click (fixture->root, "_Download");
  choose (fixture);
  INF_GUI_WAIT (inf_client_fixture_was_called (fixture, "Results1.Export "));
  id = inf_client_fixture_get_copy_id (fixture, "Results1.Export ");
  tell_progress (fixture, "of-another", 1);
  tell_progress (fixture, id, 9500000);
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "9.1 MiB of 18.1 MiB"));
  g_object_get (inf_gui_test_find (fixture->root, INF_TYPE_PROGRESS_BAR, NULL), "fraction",
                &fraction, NULL);
  g_assert_cmpfloat_with_epsilon (fraction, 0.5, 0.01);
  inf_gui_test_screenshot (GTK_WINDOW (fixture->window), "client-result-saving");
  inf_gui_test_click (fixture->root, "Cancel Download");
  cancel = g_strdup_printf ("Copies1.Cancel ('%s'", id);
  INF_GUI_WAIT (inf_client_fixture_was_called (fixture, cancel));
  inf_desktop_node_cancel_held (fixture->node, "Results1.Export");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Download cancelled"));
  g_assert_false (inf_gui_test_shows (fixture->root, "9.1 MiB of 18.1 MiB"));
  g_assert_true (
      gtk_widget_is_sensitive (inf_gui_test_find (fixture->root, GTK_TYPE_BUTTON, "_Download")));
}

static void
test_save_error (InfClientFixture *fixture, gconstpointer data)
{
  open_product (fixture);
  inf_desktop_node_fail (fixture->node, "Results1.Export", "report.txt is not what elm made");
  inf_gui_test_click (fixture->root, "_Download");
  choose (fixture);
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "report.txt is not what elm made"));
  g_assert_false (inf_gui_test_shows (fixture->root, "Saving…"));
}

/* Installs a mock file manager, visible only to this process, that records what it opens. */
static void
install_file_manager (const char *dir)
{
  g_autofree char *applications = g_build_filename (dir, "applications", NULL);
  g_autofree char *entry = g_build_filename (applications, "manager.desktop", NULL);
  g_autofree char *defaults = g_build_filename (dir, "mimeapps.list", NULL);
  g_autofree char *text = g_strdup_printf (
      "[Desktop Entry]\nType=Application\nName=Manager\nMimeType=inode/directory;\n"
      "Exec=sh -c 'echo \"$1\" > %s/part; mv %s/part %s/opened' sh %%f\n",
      dir, dir, dir);

  g_assert_cmpint (g_mkdir (applications, 0700), ==, 0);
  g_assert_true (g_file_set_contents (entry, text, -1, NULL));
  g_assert_true (g_file_set_contents (
      defaults, "[Default Applications]\ninode/directory=manager.desktop\n", -1, NULL));
}

static void
open_folder (InfClientFixture *fixture)
{
  open_product (fixture);
  gtk_widget_activate_action (inf_gui_test_find (fixture->root, GTK_TYPE_MENU_BUTTON, "Job Menu"),
                              "result.open-folder", NULL);
}

static void
test_open_folder (InfClientFixture *fixture, gconstpointer data)
{
  const char *dir = g_get_user_data_dir ();
  g_autofree char *opened = g_build_filename (dir, "opened", NULL);
  g_autofree char *expected = g_strconcat (fixture->dir, "\n", NULL);
  g_autofree char *found = NULL;

  install_file_manager (dir);
  open_folder (fixture);
  INF_GUI_WAIT (g_file_get_contents (opened, &found, NULL, NULL));
  g_assert_cmpstr (found, ==, expected);

  g_clear_pointer (&found, g_free);
  g_unlink (opened);
  inf_jobs_scenario_tell (fixture->node, "jobidjobid",
                          "{'to': <'/usr'>, 'delivery': <'withheld'>}");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "were not copied to /usr"));
  g_assert_nonnull (inf_gui_test_find (fixture->root, GTK_TYPE_BUTTON, "_Download"));
  inf_jobs_scenario_tell (fixture->node, "jobidjobid",
                          "{'copied-to': <'/usr'>, 'delivery': <'complete'>, "
                          "'output-folders': <['/usr']>, 'output-folder-count': <uint32 1>}");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "were copied to /usr"));
  inf_client_fixture_shoot (fixture, "job-copied");
  /* The job's name starts with an even character code, which GTK would take for FALSE. */
  g_assert_true (
      gtk_widget_is_sensitive (inf_gui_test_find (fixture->root, GTK_TYPE_BUTTON, "_Open Folder")));
  inf_gui_test_click (fixture->root, "_Open Folder");
  INF_GUI_WAIT (g_file_get_contents (opened, &found, NULL, NULL));
  g_assert_cmpstr (found, ==, "/usr\n");
}

static void
test_answer_and_download (InfClientFixture *fixture, gconstpointer data)
{
  g_autofree char *call
      = g_strdup_printf ("Results1.Export ('sum-1', ['sum.txt'], '%s', false", fixture->dir);

  inf_client_scenario_ready (fixture->node);
  inf_jobs_scenario_some (fixture->node);
  inf_desktop_node_answer (
      fixture->node, "Results1.Get",
      g_variant_new ("(@a{sv})", make_result (fixture, "sum-1", "taskadd", 1, TRUE,
                                              "[('sum.txt', @t 13, 'aa', 'elm')]")));
  inf_client_fixture_open (fixture, "jobs");
  inf_client_window_show_job (fixture->window, "job5running23456723456723456");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "credits spent"));
  inf_jobs_scenario_tell (
      fixture->node, "job5running23456723456723456",
      "{'name': <'sum-1'>, 'program': <'taskadd'>, 'state': <'done'>, 'result': <'/sum-1'>,"
      " 'answer': <'500000500000'>, 'answer-label': <'Sum of 1,000,000 integers'>,"
      " 'submitted-unix': <@x 1700000000000000>, 'finished-unix': <@x 1700000000800000>,"
      " 'started-unix': <@x 1700000000000000>, 'elapsed-us': <@x 800000>}");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "from elm"));
  g_assert_true (inf_gui_test_shows (fixture->root, "500,000,500,000"));
  g_assert_true (inf_gui_test_shows (fixture->root, "Done in 0.8 s"));
  inf_client_fixture_shoot (fixture, "job-done");
  inf_gui_test_click (fixture->root, "_Download");
  choose (fixture);
  INF_GUI_WAIT (inf_client_fixture_was_called (fixture, call));
}

static void
test_incomplete_result_and_preview (InfClientFixture *fixture, gconstpointer data)
{
  GtkWidget *window;

  write_files (fixture);
  open_result (fixture, make_result (fixture, "taskmult-1", "taskmult", 300, FALSE, PRODUCT));
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "from elm"));
  g_assert_true (inf_gui_test_shows (fixture->root, "The job did not finish"));
  inf_client_fixture_shoot (fixture, "result");

  /* In a low window, the page scrolls and the list of files keeps its height. */
  GtkWidget *list = inf_gui_test_find (inf_gui_test_find (fixture->root, INF_TYPE_JOB_PAGE, NULL),
                                       GTK_TYPE_LIST_VIEW, NULL);
  int height = gtk_widget_get_height (list);

  gtk_window_set_default_size (GTK_WINDOW (fixture->window), 1000, 400);
  INF_GUI_WAIT (gtk_widget_get_height (fixture->root) <= 400);
  inf_gui_test_settle (fixture->root);
  g_assert_cmpint (gtk_widget_get_height (list), ==, height);

  inf_gui_test_click (list, "product.txt");
  INF_GUI_WAIT ((window = inf_client_fixture_find_dialog ()) != NULL);
  INF_GUI_WAIT (inf_gui_test_shows (window, "31415926"));
  gtk_window_close (GTK_WINDOW (window));
}

static GtkImageType
get_thumbnail_type (InfClientFixture *fixture, const char *name)
{
  GtkWidget *tile = inf_gui_test_find (fixture->root, GTK_TYPE_BUTTON, name);

  return tile ? gtk_image_get_storage_type (
             GTK_IMAGE (inf_gui_test_find (tile, GTK_TYPE_IMAGE, NULL)))
              : GTK_IMAGE_EMPTY;
}

static guint
count_children (GtkWidget *widget)
{
  g_autoptr (GListModel) children = gtk_widget_observe_children (widget);

  return g_list_model_get_n_items (children);
}

static void
scroll_to_end (GtkWidget *list)
{
  GtkAdjustment *adjustment = gtk_scrollable_get_vadjustment (GTK_SCROLLABLE (list));

  gtk_adjustment_set_value (adjustment, gtk_adjustment_get_upper (adjustment));
}

static void
test_many_files_are_one_list (InfClientFixture *fixture, gconstpointer data)
{
  g_autoptr (GString) outputs
      = g_string_new ("[('a.pgm', @t 9, 'aa', 'elm'), ('b.pgm', 9, 'aa', 'elm')");

  write_file (fixture, "a.pgm", "P5 2 2 255\n ~~ ", -1);
  write_file (fixture, "b.pgm", "P5 2 2 255\n~  ~", -1);
  for (guint i = 1; i <= 20000; i++)
    g_string_append_printf (outputs, ", ('out-%u.txt', 9, 'aa', 'elm')", i);
  g_string_append_c (outputs, ']');
  open_result (fixture, make_result (fixture, "sweep-1", "sweep", 1, TRUE, outputs->str));
  INF_GUI_WAIT (get_thumbnail_type (fixture, "b.pgm") == GTK_IMAGE_PAINTABLE);
  GtkWidget *page = inf_gui_test_find (fixture->root, INF_TYPE_JOB_PAGE, NULL);
  GtkWidget *rows = inf_gui_test_find (page, GTK_TYPE_LIST_VIEW, NULL);
  g_assert_cmpuint (count_children (rows), <, 500);
  inf_client_fixture_shoot (fixture, "many-files");

  /* Tab goes to the row's Save button, and then leaves the list. */
  gtk_widget_grab_focus (inf_gui_test_find (rows, GTK_TYPE_BUTTON, "out-1.txt"));
  gtk_widget_child_focus (fixture->root, GTK_DIR_TAB_FORWARD);
  g_assert_cmpstr (gtk_widget_get_tooltip_text (gtk_root_get_focus (GTK_ROOT (fixture->root))), ==,
                   "Save File");
  gtk_widget_child_focus (fixture->root, GTK_DIR_TAB_FORWARD);
  g_assert_null (gtk_widget_get_focus_child (rows));
  scroll_to_end (rows);
  INF_GUI_WAIT (inf_gui_test_shows (rows, "out-20000.txt"));

  /* The row with the focus can disappear. */
  gtk_widget_grab_focus (inf_gui_test_find (rows, GTK_TYPE_BUTTON, "out-20000.txt"));
  gtk_editable_set_text (GTK_EDITABLE (inf_gui_test_find (page, GTK_TYPE_SEARCH_ENTRY, NULL)),
                         "b.pgm");
  INF_GUI_WAIT (inf_gui_test_shows (page, "· 1 file"));
  INF_GUI_WAIT (get_thumbnail_type (fixture, "b.pgm") == GTK_IMAGE_PAINTABLE);
  inf_client_fixture_shoot (fixture, "only-image");
}

static void
test_gallery (InfClientFixture *fixture, gconstpointer data)
{
  g_autoptr (GString) outputs = g_string_new ("[('table.csv', @t 1, 'aa', 'elm')");
  GtkWidget *viewer;

  for (guint i = 1; i <= 5000; i++)
    {
      g_autofree char *name = g_strdup_printf ("n%u.pgm", i);

      g_string_append_printf (outputs, ", ('%s', 9, 'aa', 'elm')", name);
      if (i <= 48 || i > 4990)
        write_file (fixture, name, i == 3 ? "P5 29000 29000 255\n" : "P5 2 2 255\n ~~ ", -1);
    }
  open_result (fixture, make_result (fixture, "sweep-1", "sweep", 1, TRUE,
                                     g_string_append_c (outputs, ']')->str));
  INF_GUI_WAIT (get_thumbnail_type (fixture, "n16.pgm") == GTK_IMAGE_PAINTABLE);
  g_assert_cmpint (get_thumbnail_type (fixture, "n3.pgm"), ==, GTK_IMAGE_ICON_NAME);
  g_assert_true (inf_gui_test_shows (fixture->root, "table.csv"));
  GtkWidget *tiles = inf_gui_test_find (fixture->root, GTK_TYPE_GRID_VIEW, NULL);
  g_assert_cmpuint (count_children (tiles), <, 500);
  inf_jobs_scenario_tell (
      fixture->node, "jobidjobid",
      "{'command': <'python3 julia.py {}'>, 'folder': <'/home/ann/sweep'>,"
      " 'cpu-us': <@t 2280000000>, 'reserved-cpu-us': <@t 2400000000>,"
      " 'peak-memory-bytes': <@t 20000000>, 'memory-limit-bytes': <@t 1073741824>}");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "python3 julia.py {}"));
  inf_client_fixture_shoot (fixture, "gallery");

  scroll_to_end (tiles);
  INF_GUI_WAIT (get_thumbnail_type (fixture, "n5000.pgm") == GTK_IMAGE_PAINTABLE);
  inf_keyboard_walk_check (fixture->root, "the gallery");
  gtk_editable_set_text (
      GTK_EDITABLE (inf_gui_test_find (fixture->root, GTK_TYPE_SEARCH_ENTRY, NULL)), "n3");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "1,111 files"));
  inf_client_fixture_check_narrow (fixture);
  inf_gui_test_click (fixture->root, "n3.pgm");
  INF_GUI_WAIT ((viewer = inf_client_fixture_find_dialog ())
                && inf_gui_test_shows (viewer, "too large"));
  inf_gui_test_click (viewer, "Next File");
  INF_GUI_WAIT (inf_gui_test_shows (viewer, "2 × 2 pixels"));
  g_assert_cmpstr (gtk_window_get_title (GTK_WINDOW (viewer)), ==, "n30.pgm");

  inf_gui_test_click (fixture->root, "All Jobs");
  INF_GUI_WAIT (!inf_client_fixture_find_dialog ());
}

static void
test_remove_result (InfClientFixture *fixture, gconstpointer data)
{
  GtkWidget *dialog;

  open_product (fixture);
  gtk_widget_activate_action (inf_gui_test_find (fixture->root, GTK_TYPE_MENU_BUTTON, "Job Menu"),
                              "job.remove", NULL);
  INF_GUI_WAIT ((dialog = inf_client_fixture_find_dialog ()) != NULL);
  g_assert_false (inf_client_fixture_was_called (fixture, "Results1.Remove"));
  inf_gui_test_click (dialog, "_Remove");
  INF_GUI_WAIT (inf_client_fixture_was_called (fixture, "Results1.Remove ('taskmult-1'"));
  g_assert_false (inf_client_fixture_was_called (fixture, "Jobs1.Remove"));
}

#define ADD(path, function) INF_CLIENT_TEST ("/job-result/" path, function)

int
main (int argc, char **argv)
{
  char *desktop = inf_gui_test_make_dir ();
  int status;

  /* Find applications only in the test directory. */
  g_setenv ("XDG_DATA_HOME", desktop, TRUE);
  g_setenv ("XDG_CONFIG_HOME", desktop, TRUE);
  inf_client_fixture_init (&argc, &argv);
  ADD ("save-all", test_save_all);
  ADD ("save-one-file", test_save_one_file);
  ADD ("conflicts-can-be-replaced", test_conflicts_can_be_replaced);
  ADD ("save-progress-and-cancel", test_save_progress_and_cancel);
  ADD ("save-error", test_save_error);
  ADD ("open-folder", test_open_folder);
  ADD ("answer-and-download", test_answer_and_download);
  ADD ("incomplete-result-and-preview", test_incomplete_result_and_preview);
  ADD ("gallery", test_gallery);
  ADD ("many-files-are-one-list", test_many_files_are_one_list);
  ADD ("remove-result", test_remove_result);
  status = g_test_run ();
  inf_gui_test_remove_dir (desktop);
  return status;
}
