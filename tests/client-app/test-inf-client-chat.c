#include "tests/client-app/inf-client-fixture.h"

static void
tell (InfClientFixture *fixture, const char *event)
{
  inf_client_scenario_chat (fixture->node, event);
}

static GtkWidget *
find_entry (InfClientFixture *fixture)
{
  return inf_gui_test_find (fixture->root, GTK_TYPE_ENTRY, NULL);
}

static void
enter_lobby (InfClientFixture *fixture)
{
  inf_client_scenario_ready (fixture->node);
  inf_client_scenario_open_rooms (fixture->node);
  inf_client_fixture_open (fixture, "chat");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "3 members, on oak"));
  gtk_widget_activate_action (fixture->root, "win.show-room", "s", "lobby");
  INF_GUI_WAIT (inf_client_fixture_was_called (fixture, "Chat1.Enter ('lobby'"));
  inf_client_scenario_talk (fixture->node);
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "With ash, elm"));
}

static void
test_rooms_are_listed (InfClientFixture *fixture, gconstpointer data)
{
  inf_client_scenario_ready (fixture->node);
  inf_client_scenario_open_rooms (fixture->node);
  inf_client_fixture_open (fixture, "chat");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "3 members, on oak"));
  g_assert_true (inf_gui_test_shows (fixture->root, "<b>soup"));
  inf_client_fixture_shoot (fixture, "chat-rooms");
}

static void
test_open_first_room (InfClientFixture *fixture, gconstpointer data)
{
  inf_client_scenario_ready (fixture->node);
  inf_client_fixture_open (fixture, "chat");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "No Rooms"));
  inf_client_fixture_shoot (fixture, "chat-empty");
  inf_gui_test_click (fixture->root, "_Create Room");
  INF_GUI_WAIT (inf_client_fixture_was_called (fixture, "Chat1.Open ('lobby'"));
  INF_GUI_WAIT (inf_client_fixture_was_called (fixture, "Chat1.Enter ('lobby'"));
}

static void
test_room_error_shows_reason (InfClientFixture *fixture, gconstpointer data)
{
  inf_client_scenario_ready (fixture->node);
  inf_desktop_node_fail (fixture->node, "Chat1.Open", "this node has 16 rooms");
  inf_client_fixture_open (fixture, "chat");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "No Rooms"));
  inf_gui_test_click (fixture->root, "_Create Room");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "this node has 16 rooms"));
}

static void
test_send_and_receive (InfClientFixture *fixture, gconstpointer data)
{
  GtkWidget *entry;

  enter_lobby (fixture);
  entry = find_entry (fixture);
  g_assert_true (gtk_widget_is_ancestor (gtk_root_get_focus (GTK_ROOT (fixture->root)), entry));
  gtk_editable_set_text (GTK_EDITABLE (entry), "Grüße <i>an alle</i>");
  INF_GUI_WAIT (inf_client_fixture_was_called (fixture, "Chat1.NotifyTyping (7"));
  g_signal_emit_by_name (entry, "activate");
  INF_GUI_WAIT (
      inf_client_fixture_was_called (fixture, "Chat1.Send (7, '', 'Grüße <i>an alle</i>'"));
  g_assert_cmpstr (gtk_editable_get_text (GTK_EDITABLE (entry)), ==, "");
  g_assert_true (inf_gui_test_shows (fixture->root, "Grüße <i>an alle</i>"));
  tell (fixture, "{'event': <'message'>, 'id': <'birchid'>, 'name': <'birch'>, 'own': <true>,"
                 " 'text': <'Grüße <i>an alle</i>'>, 'number': <@t 2>}");
  tell (fixture, "{'event': <'message'>, 'id': <'elmidelmid'>, 'name': <'elm'>, 'own': <false>,"
                 " 'text': <'Thanks. I need it for an hour from ten on,\\nand will say when I am"
                 " done.'>, 'number': <@t 3>}");
  tell (fixture,
        "{'event': <'direct-message'>, 'id': <'elmidelmid'>, 'name': <'elm'>, 'own': <false>,"
        " 'text': <'Lunch?'>}");
  tell (fixture, "{'event': <'typing'>, 'id': <'ashidashid'>, 'name': <'ash'>, 'own': <false>}");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "ash is typing…"));
  INF_GUI_WAIT (inf_gui_test_find (fixture->root, GTK_TYPE_IMAGE, "Delivered"));
  g_assert_true (inf_gui_test_shows (fixture->root, "Direct message to you"));
  inf_client_fixture_shoot (fixture, "chat-room");
}

static void
test_direct_message (InfClientFixture *fixture, gconstpointer data)
{
  enter_lobby (fixture);
  GtkWidget *people = inf_gui_test_find (fixture->root, GTK_TYPE_MENU_BUTTON, "Members");
  gtk_menu_button_popup (GTK_MENU_BUTTON (people));
  INF_GUI_WAIT (inf_gui_test_find (people, GTK_TYPE_BUTTON, "Send Direct Message to elm"));
  inf_gui_test_click (people, "Send Direct Message to elm");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Sending only to elm"));
  gtk_editable_set_text (GTK_EDITABLE (find_entry (fixture)), "yes");
  g_signal_emit_by_name (find_entry (fixture), "activate");
  INF_GUI_WAIT (inf_client_fixture_was_called (fixture, "Chat1.Send (7, 'elmidelmid', 'yes'"));
  inf_gui_test_click (fixture->root, "Send to _Everyone");
  g_assert_false (inf_gui_test_shows (fixture->root, "Sending only to elm"));
}

static void
test_display_name (InfClientFixture *fixture, gconstpointer data)
{
  enter_lobby (fixture);
  inf_desktop_node_answer (fixture->node, "Chat1.GetDisplayName",
                           g_variant_new_parsed ("('Ada',)"));
  gtk_widget_activate_action (find_entry (fixture), "chat.set-name", NULL);
  INF_GUI_WAIT (inf_client_fixture_find_dialog ());
  GtkWidget *dialog = inf_client_fixture_find_dialog ();
  GtkEditable *entry = GTK_EDITABLE (inf_gui_test_find (dialog, GTK_TYPE_ENTRY, NULL));
  g_assert_cmpstr (gtk_editable_get_text (entry), ==, "Ada");
  gtk_editable_set_text (entry, "Ada Lovelace");
  inf_gui_test_screenshot (GTK_WINDOW (dialog), "client-chat-name");
  inf_gui_test_click (dialog, "_Save");
  INF_GUI_WAIT (inf_client_fixture_was_called (fixture, "Chat1.SetDisplayName ('Ada Lovelace'"));
}

static void
test_unread_messages_are_counted (InfClientFixture *fixture, gconstpointer data)
{
  enter_lobby (fixture);
  inf_main_window_show_page (INF_MAIN_WINDOW (fixture->window), "jobs");
  inf_gui_test_settle (fixture->root);
  for (guint i = 0; i < 12; i++)
    tell (fixture, "{'event': <'message'>, 'id': <'ashidashid'>, 'name': <'ash'>, 'own': <false>,"
                   " 'text': <'Is anybody there?'>, 'number': <@t 2>}");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "12"));
  inf_gui_test_screenshot (GTK_WINDOW (fixture->window), "client-chat-unread");
}

static void
test_closed_room (InfClientFixture *fixture, gconstpointer data)
{
  enter_lobby (fixture);
  tell (fixture, "{'event': <'closed'>, 'text': <'the room was closed'>}");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "the room was closed"));
  inf_client_fixture_shoot (fixture, "chat-over");
  inf_desktop_node_forget_calls (fixture->node);
  inf_gui_test_click (fixture->root, "_Rejoin");
  INF_GUI_WAIT (inf_client_fixture_was_called (fixture, "Chat1.Enter ('lobby'"));
}

/* The view follows new messages unless the user has scrolled up. */
static void
test_scrolls_to_newest_message (InfClientFixture *fixture, gconstpointer data)
{
  GtkAdjustment *adjustment;
  GtkWidget *last;
  GtkWidget *scrolled;
  graphene_rect_t bounds;

  enter_lobby (fixture);
  for (guint i = 0; i < 100; i++)
    tell (fixture, "{'event': <'message'>, 'id': <'ashidashid'>, 'name': <'ash'>, 'own': <false>,"
                   " 'text': <'one more\\nline'>, 'number': <@t 2>}");
  tell (fixture, "{'event': <'message'>, 'id': <'ashidashid'>, 'name': <'ash'>, 'own': <false>,"
                 " 'text': <'the last one'>, 'number': <@t 3>}");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "the last one"));
  inf_gui_test_settle (fixture->root);
  last = inf_gui_test_find (fixture->root, GTK_TYPE_LABEL, "the last one");
  scrolled = gtk_widget_get_ancestor (last, GTK_TYPE_SCROLLED_WINDOW);
  adjustment = gtk_scrolled_window_get_vadjustment (GTK_SCROLLED_WINDOW (scrolled));
  g_assert_cmpfloat (gtk_adjustment_get_upper (adjustment), >,
                     2 * gtk_adjustment_get_page_size (adjustment));
  g_assert_cmpfloat (gtk_adjustment_get_value (adjustment)
                         + gtk_adjustment_get_page_size (adjustment),
                     >=, gtk_adjustment_get_upper (adjustment) - 1);
  inf_client_fixture_shoot (fixture, "chat-long");
  g_assert_true (gtk_widget_compute_bounds (last, scrolled, &bounds));
  g_assert_cmpfloat (bounds.origin.y, >, 0);
  g_assert_cmpfloat (bounds.origin.y, <, gtk_widget_get_height (scrolled));
  gtk_adjustment_set_value (adjustment, 100);
  tell (fixture, "{'event': <'message'>, 'id': <'ashidashid'>, 'name': <'ash'>, 'own': <false>,"
                 " 'text': <'unseen'>, 'number': <@t 4>}");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "unseen"));
  inf_gui_test_settle (fixture->root);
  g_assert_cmpfloat (gtk_adjustment_get_value (adjustment), ==, 100);
}

/* The app rejoins its rooms after infinityd restarts. */
static void
test_rooms_are_rejoined (InfClientFixture *fixture, gconstpointer data)
{
  enter_lobby (fixture);
  inf_desktop_node_free (fixture->node);
  INF_GUI_WAIT (inf_service_get_state (fixture->service) == INF_SERVICE_DOWN);
  fixture->node = inf_desktop_node_new (fixture->dir);
  inf_client_scenario_ready (fixture->node);
  inf_client_scenario_open_rooms (fixture->node);
  INF_GUI_WAIT (inf_client_fixture_was_called (fixture, "Chat1.Enter ('lobby'"));
}

#define ADD(path, function) INF_CLIENT_TEST ("/client-chat/" path, function)

int
main (int argc, char **argv)
{
  inf_client_fixture_init (&argc, &argv);
  ADD ("rooms-are-listed", test_rooms_are_listed);
  ADD ("open-first-room", test_open_first_room);
  ADD ("room-error-shows-reason", test_room_error_shows_reason);
  ADD ("send-and-receive", test_send_and_receive);
  ADD ("direct-message", test_direct_message);
  ADD ("display-name", test_display_name);
  ADD ("unread-messages-are-counted", test_unread_messages_are_counted);
  ADD ("closed-room", test_closed_room);
  ADD ("scrolls-to-newest-message", test_scrolls_to_newest_message);
  ADD ("rooms-are-rejoined", test_rooms_are_rejoined);
  return g_test_run ();
}
