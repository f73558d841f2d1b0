#include "tests/client-app/inf-client-fixture.h"
#include "tests/widgets/inf-keyboard-walk.h"
#include "widgets/files/inf-files-page.h"
#include "widgets/files/inf-transfer-list.h"

#define HASH "aaaabbbbccccddddeeeeffff0000111122223333444455556666777788889999"
#define MIB ((guint64)1024 * 1024)

#define SHOWS(text) inf_gui_test_shows (f->root, text)
#define WAIT_CALL(call) INF_GUI_WAIT (inf_client_fixture_was_called (f, call))

static GVariant *
make_file (const char *sha256, const char *name, gboolean is_shared, gint64 age_us)
{
  return g_variant_new_parsed (
      "{'sha256': <%s>, 'name': <%s>, 'size': <%t>, 'added-unix': <%x>, 'shared': <%b>}", sha256,
      name, 7 * MIB, g_get_real_time () - age_us, is_shared);
}

static GVariant *
make_result (const char *sha256, const char *name, const char *peer)
{
  return g_variant_new_parsed (
      "{'sha256': <%s>, 'name': <%s>, 'size': <%t>, 'peer': <%s>, 'peer-name': <%s>}", sha256, name,
      7 * MIB, peer, peer);
}

static void
emit_file (InfClientFixture *f, GVariant *file)
{
  inf_desktop_node_emit (f->node, "Files1.FileAdded", g_variant_new ("(@a{sv})", file));
}

static void
emit_transfer (InfClientFixture *f, const char *id, const char *name, const char *state)
{
  inf_desktop_node_emit (
      f->node, "Files1.TransferChanged",
      g_variant_new_parsed ("({'id': <%s>, 'name': <%s>, 'state': <%s>, 'size': <%t>,"
                            " 'received': <%t>, 'rate': <%t>, 'from': <'elm'>,"
                            " 'message': <'the disk is full'>},)",
                            id, name, state, 10 * MIB, 5 * MIB, MIB));
}

static void
answer_files (InfClientFixture *f)
{
  inf_desktop_node_answer (
      f->node, "Files1.List",
      g_variant_new_parsed ("([%@a{sv}, %@a{sv}],)",
                            make_file (HASH, "numbers.txt", TRUE, G_TIME_SPAN_HOUR),
                            make_file ("0123", "", FALSE, 0)));
}

static void
answer_search (InfClientFixture *f, gboolean is_truncated)
{
  inf_desktop_node_answer (f->node, "Files1.Search",
                           g_variant_new_parsed ("([%@a{sv}, %@a{sv}, %@a{sv}], %b)",
                                                 make_result ("ff00", "mesh.dat", "elm"),
                                                 make_result ("ff00", "copy.dat", "ash"),
                                                 make_result ("ff11", "<b>a&b.txt", "ash"),
                                                 is_truncated));
}

static void
open_files (InfClientFixture *f)
{
  inf_client_scenario_ready (f->node);
  answer_files (f);
  inf_client_fixture_open (f, "files");
  INF_GUI_WAIT (SHOWS ("numbers.txt"));
}

static GtkWidget *
get_page (InfClientFixture *f)
{
  return inf_gui_test_find (f->root, INF_TYPE_FILES_PAGE, NULL);
}

/* Returns the list row whose title contains @title, or NULL. */
static GtkWidget *
find_row (InfClientFixture *f, const char *title)
{
  GtkWidget *row = inf_gui_test_find (get_page (f), GTK_TYPE_LABEL, title);

  while (row && !GTK_IS_LIST_VIEW (gtk_widget_get_parent (row)))
    row = gtk_widget_get_parent (row);
  return row;
}

static void
search (InfClientFixture *f, const char *text)
{
  gtk_editable_set_text (
      GTK_EDITABLE (inf_gui_test_find (get_page (f), GTK_TYPE_SEARCH_ENTRY, NULL)), text);
}

static void
test_browse_and_search (InfClientFixture *f, gconstpointer data)
{
  answer_search (f, FALSE);
  inf_desktop_node_answer (
      f->node, "Files1.GetSharing",
      g_variant_new_parsed ("({'paths': <['/data/sets']>, 'files': <@u 3>},)"));
  open_files (f);
  WAIT_CALL ("Files1.Search (['/all']");
  INF_GUI_WAIT (SHOWS ("on elm and 1 other node") && SHOWS ("<b>a&b.txt"));
  emit_transfer (f, "1", "mesh.dat", "fetching");
  emit_transfer (f, "2", "photo.png", "offered");
  INF_GUI_WAIT (SHOWS ("photo.png"));
  inf_keyboard_walk_check (f->root, "files");
  inf_client_fixture_shoot (f, "files");

  gtk_widget_activate_action (f->root, "win.browse-files", "(ss)", "ash", "ash");
  WAIT_CALL ("Files1.Search (['/member/ash']");
  INF_GUI_WAIT (SHOWS ("copy.dat"));
  g_assert_false (SHOWS ("numbers.txt") || SHOWS ("/data/sets"));
  answer_search (f, TRUE);
  search (f, "A&B");
  WAIT_CALL ("Files1.Search (['A&B', '/member/ash']");
  INF_GUI_WAIT (SHOWS ("Not all files are listed"));
  g_assert_true (SHOWS ("a&b.txt") && !SHOWS ("copy.dat"));
  search (f, "nothing like it");
  INF_GUI_WAIT (SHOWS ("No Files Found"));
}

static void
test_folders_and_guests (InfClientFixture *f, gconstpointer data)
{
  inf_desktop_node_answer (
      f->node, "Files1.Search",
      g_variant_new_parsed (
          "([{'sha256': <'ff00'>, 'name': <'rain.csv'>, 'folder': <'weather/may'>,"
          " 'peer': <'elm'>, 'peer-name': <'elm'>, 'guest': <'station'>,"
          " 'guest-address': <'192.0.2.7:8001'>}], false)"));
  open_files (f);
  search (f, "ther/MAY");
  INF_GUI_WAIT (SHOWS ("Unknown size · on station (192.0.2.7:8001) · weather/may")
                && !SHOWS ("numbers.txt"));
  g_assert_null (inf_gui_test_find (find_row (f, "rain.csv"), GTK_TYPE_BUTTON, "Download"));
}

/* infinityd reports a downloaded file twice: first without a name, like the file of a job. */
static void
test_downloaded_file_stays_listed (InfClientFixture *f, gconstpointer data)
{
  answer_search (f, FALSE);
  open_files (f);
  search (f, "mesh");
  INF_GUI_WAIT (SHOWS ("mesh.dat") && !SHOWS ("numbers.txt"));
  inf_gui_test_click (find_row (f, "mesh.dat"), "Download");
  WAIT_CALL ("Files1.Fetch ('ff00', 'mesh.dat', '/");
  emit_file (f, make_file ("ff00", "", FALSE, 0));
  emit_file (f, make_file ("ff00", "mesh.dat", TRUE, 0));
  INF_GUI_WAIT (SHOWS ("on this node"));
  g_assert_null (inf_gui_test_find (find_row (f, "mesh.dat"), GTK_TYPE_BUTTON, "Download"));
  search (f, HASH "  some name");
  INF_GUI_WAIT (SHOWS ("numbers.txt"));
}

static void
test_job_files_are_not_listed (InfClientFixture *f, gconstpointer data)
{
  open_files (f);
  emit_file (f, make_file ("4567", "", FALSE, 0));
  emit_file (f, make_file ("ff00", "late.txt", TRUE, 0));
  INF_GUI_WAIT (SHOWS ("late.txt"));
  GtkWidget *view = gtk_widget_get_parent (find_row (f, "late.txt"));
  g_assert_cmpuint (
      g_list_model_get_n_items (G_LIST_MODEL (gtk_list_view_get_model (GTK_LIST_VIEW (view)))), ==,
      2);
  inf_desktop_node_emit (f->node, "Files1.FileRemoved", g_variant_new ("(s)", HASH));
  INF_GUI_WAIT (!SHOWS ("numbers.txt"));
}

static double
get_scroll_position (InfClientFixture *f, const char *title)
{
  GtkWidget *view = gtk_widget_get_parent (find_row (f, title));

  return gtk_adjustment_get_value (gtk_scrollable_get_vadjustment (GTK_SCROLLABLE (view)));
}

static void
test_new_rows_are_visible (InfClientFixture *f, gconstpointer data)
{
  open_files (f);
  for (guint i = 0; i < 20; i++)
    {
      g_autofree char *name = g_strdup_printf ("old-%u", i);
      emit_file (f, make_file (name, name, TRUE, 0));
      emit_transfer (f, name, "old", "done");
    }
  INF_GUI_WAIT (SHOWS ("old-19"));
  inf_gui_test_settle (f->root);
  emit_file (f, make_file ("ff00", "new-file", TRUE, 0));
  emit_transfer (f, "1", "new-transfer", "fetching");
  INF_GUI_WAIT (SHOWS ("new-file") && SHOWS ("new-transfer"));
  inf_gui_test_settle (f->root);
  g_assert_cmpfloat (get_scroll_position (f, "new-file"), ==, 0);
  g_assert_cmpfloat (get_scroll_position (f, "new-transfer"), ==, 0);
}

static void
test_times_advance (InfClientFixture *f, gconstpointer data)
{
  open_files (f);
  emit_file (f, make_file ("ff00", "late.txt", TRUE, 3 * G_TIME_SPAN_MINUTE - G_USEC_PER_SEC / 2));
  INF_GUI_WAIT (SHOWS ("3 minutes ago"));
}

static void
test_states (InfClientFixture *f, gconstpointer data)
{
  inf_client_scenario_ready (f->node);
  inf_desktop_node_fail (f->node, "Files1.List", "cannot read <store>");
  inf_client_fixture_open (f, "files");
  INF_GUI_WAIT (SHOWS ("cannot read <store>"));
  inf_desktop_node_answer (f->node, "Files1.List", g_variant_new_parsed ("(@aa{sv} [],)"));
  inf_gui_test_click (get_page (f), "Refresh");
  INF_GUI_WAIT (SHOWS ("No Shared Files"));
  inf_client_fixture_shoot (f, "files-empty");
  inf_desktop_node_hold (f->node, "Files1.Search");
  inf_gui_test_click (get_page (f), "Refresh");
  INF_GUI_WAIT (inf_gui_test_find (get_page (f), GTK_TYPE_SPINNER, NULL));
  inf_desktop_node_set (f->node, "Node1.State", "'offline'");
  INF_GUI_WAIT (SHOWS ("Connect this node to see"));
}

static void
test_offer_on_another_page (InfClientFixture *f, gconstpointer data)
{
  inf_client_scenario_ready (f->node);
  inf_client_fixture_open (f, "chat");
  emit_transfer (f, "1", "a&b.png", "offered");
  INF_GUI_WAIT (SHOWS ("elm wants to send you “a&b.png”"));
  g_assert_false (inf_client_fixture_was_called (f, "Files1.Search"));
  inf_gui_test_click (f->root, "_View");
  INF_GUI_WAIT (get_page (f) && find_row (f, "a&b.png"));
  inf_gui_test_click (find_row (f, "a&b.png"), "Accept");
  WAIT_CALL ("Files1.Accept ('1', '/");
  emit_transfer (f, "1", "a&b.png", "fetching");
  INF_GUI_WAIT (SHOWS ("from elm · 1\u00a0MiB/s · 6 seconds left"));
  inf_gui_test_click (find_row (f, "a&b.png"), "Cancel Transfer");
  WAIT_CALL ("Files1.CancelTransfer ('1'");
  emit_transfer (f, "1", "a&b.png", "failed");
  emit_transfer (f, "2", "spam.bin", "offered");
  INF_GUI_WAIT (SHOWS ("Failed: the disk is full") && SHOWS ("spam.bin"));
  inf_gui_test_click (get_page (f), "C_lear Finished");
  g_assert_null (find_row (f, "a&b.png"));
  inf_gui_test_click (find_row (f, "spam.bin"), "Decline");
  WAIT_CALL ("Files1.CancelTransfer ('2'");
}

/* Without a Downloads folder, files are saved in the home folder, where a hidden file can be a
 * startup script. */
static void
test_download_is_never_hidden (InfClientFixture *f, gconstpointer data)
{
  open_files (f);
  emit_transfer (f, "1", ".xsessionrc", "offered");
  INF_GUI_WAIT (find_row (f, ".xsessionrc"));
  inf_gui_test_click (find_row (f, ".xsessionrc"), "Accept");
  WAIT_CALL ("Files1.Accept ('1'");
  g_assert_nonnull (strstr (inf_desktop_node_find_call (f->node, "Files1.Accept"), "/_xsessionrc"));
}

static void
test_sending_survives_navigation (InfClientFixture *f, gconstpointer data)
{
  g_autofree char *id = NULL, *cancel = NULL;

  open_files (f);
  inf_desktop_node_hold (f->node, "Files1.Send");
  inf_transfer_list_send (inf_transfer_list_get (f->service), "/data/big.bin", "elmid", "elm");
  WAIT_CALL ("Files1.Send ('/data/big.bin', 'elmid'");
  id = inf_client_fixture_get_copy_id (f, "Files1.Send ");
  gtk_widget_activate_action (f->root, "win.show-page", "s", "chat");
  inf_desktop_node_emit (f->node, "Files1.SendProgress",
                         g_variant_new ("(stt)", id, (guint64)0, 10 * MIB));
  INF_GUI_WAIT (SHOWS ("big.bin: Waiting for elm"));
  inf_desktop_node_emit (f->node, "Files1.SendProgress",
                         g_variant_new ("(stt)", id, 5 * MIB, 10 * MIB));
  gtk_widget_activate_action (f->root, "win.show-page", "s", "files");
  INF_GUI_WAIT (SHOWS ("5\u00a0MiB of 10\u00a0MiB to elm"));
  inf_gui_test_click (find_row (f, "big.bin"), "Cancel Transfer");
  cancel = g_strdup_printf ("Copies1.Cancel ('%s'", id);
  WAIT_CALL (cancel);
  inf_desktop_node_cancel_held (f->node, "Files1.Send");
  INF_GUI_WAIT (SHOWS ("Cancelled"));
}

static void
test_share_by_dropping (InfClientFixture *f, gconstpointer data)
{
  g_autoptr (GFile) file = g_file_new_for_path ("/data/dropped.txt");
  g_autoptr (GFile) folder = g_file_new_for_path (f->dir);

  open_files (f);
  inf_client_fixture_drop (get_page (f), file);
  WAIT_CALL ("Files1.Add ('/data/dropped.txt'");
  INF_GUI_WAIT (SHOWS ("Shared with the grid"));

  inf_desktop_node_answer (f->node, "Files1.GetSharing",
                           g_variant_new_parsed ("({'paths': <['/data/sets']>, 'busy': <true>},)"));
  inf_client_fixture_drop (get_page (f), folder);
  WAIT_CALL ("Files1.SetShared");
  INF_GUI_WAIT (SHOWS ("Indexing"));
  inf_desktop_node_answer (
      f->node, "Files1.GetSharing",
      g_variant_new_parsed ("({'paths': <['/data/sets']>, 'files': <@u 3>, 'skipped': <@u 1>},)"));
  INF_GUI_WAIT (SHOWS ("Sharing 3 files, 1 skipped"));
  inf_desktop_node_answer (f->node, "Files1.GetSharing",
                           g_variant_new_parsed ("({'paths': <@as []>},)"));
  inf_gui_test_click (find_row (f, "sets"), "Stop Sharing");
  WAIT_CALL ("Files1.SetShared ('/data/sets', false");
  INF_GUI_WAIT (!SHOWS ("/data/sets"));
}

static void
test_remove (InfClientFixture *f, gconstpointer data)
{
  open_files (f);
  inf_gui_test_click (find_row (f, "numbers.txt"), "Remove");
  INF_GUI_WAIT (SHOWS ("Removed numbers.txt") && !find_row (f, "numbers.txt"));
  inf_gui_test_click (f->root, "_Undo");
  INF_GUI_WAIT (find_row (f, "numbers.txt") && !SHOWS ("Removed numbers.txt"));
  inf_gui_test_settle (f->root);
  g_assert_false (inf_client_fixture_was_called (f, "Files1.Remove"));

  inf_desktop_node_fail (f->node, "Files1.Remove", "it is in use");
  inf_gui_test_click (find_row (f, "numbers.txt"), "Remove");
  WAIT_CALL ("Files1.Remove ('" HASH "'");
  INF_GUI_WAIT (SHOWS ("it is in use") && find_row (f, "numbers.txt"));

  inf_desktop_node_forget_calls (f->node);
  inf_gui_test_click (find_row (f, "numbers.txt"), "Remove");
  gtk_window_destroy (GTK_WINDOW (g_steal_pointer (&f->window)));
  WAIT_CALL ("Files1.Remove ('" HASH "'");
}

static void
test_copy_hash (InfClientFixture *f, gconstpointer data)
{
  g_auto (GValue) value = G_VALUE_INIT;

  open_files (f);
  inf_gui_test_click (find_row (f, "numbers.txt"), "Copy Hash");
  g_value_init (&value, G_TYPE_STRING);
  g_assert_true (gdk_content_provider_get_value (
      gdk_clipboard_get_content (gtk_widget_get_clipboard (f->root)), &value, NULL));
  g_assert_cmpstr (g_value_get_string (&value), ==, HASH);
}

int
main (int argc, char **argv)
{
  inf_client_fixture_init (&argc, &argv);
  INF_CLIENT_TEST ("/files/browse-and-search", test_browse_and_search);
  INF_CLIENT_TEST ("/files/folders-and-guests", test_folders_and_guests);
  INF_CLIENT_TEST ("/files/downloaded-file-stays-listed", test_downloaded_file_stays_listed);
  INF_CLIENT_TEST ("/files/job-files-are-not-listed", test_job_files_are_not_listed);
  INF_CLIENT_TEST ("/files/new-rows-are-visible", test_new_rows_are_visible);
  INF_CLIENT_TEST ("/files/times-advance", test_times_advance);
  INF_CLIENT_TEST ("/files/states", test_states);
  INF_CLIENT_TEST ("/files/offer-on-another-page", test_offer_on_another_page);
  INF_CLIENT_TEST ("/files/download-is-never-hidden", test_download_is_never_hidden);
  INF_CLIENT_TEST ("/files/sending-survives-navigation", test_sending_survives_navigation);
  INF_CLIENT_TEST ("/files/share-by-dropping", test_share_by_dropping);
  INF_CLIENT_TEST ("/files/remove", test_remove);
  INF_CLIENT_TEST ("/files/copy-hash", test_copy_hash);
  return g_test_run ();
}
