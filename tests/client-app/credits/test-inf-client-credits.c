#include "client-app/credits/inf-client-credits.h"

#include "client-app/credits/inf-transaction-row.h"
#include "tests/client-app/inf-client-fixture.h"
#include "widgets/inf-credits-button.h"

/* The mock account: a grant, then jobs of which every fourth was hosted. */
typedef struct
{
  guint n_rows;
  guint running; /* the row of a running job, or 0 */
  guint settled; /* the row of a job that was paid for after all others, or 0 */
} Statement;

static Statement statement;

static GVariant *
make_row (guint index)
{
  g_autofree char *name = g_strdup_printf ("taskmult-%u", index);
  gboolean is_hosted = index % 4 == 0;
  guint64 number = index == statement.settled ? statement.n_rows + 1 : index;
  gint64 time_unix = g_get_real_time () - (statement.n_rows - index) * 7 * G_TIME_SPAN_MINUTE;

  if (index == 1)
    return g_variant_new_parsed ("{'id': <'grant'>, 'number': <@t 1>, 'kind': <'grant'>,"
                                 " 'amount': <@x 1000000000000>, 'balance': <@x 1000000000000>,"
                                 " 'time-unix': <%x>}",
                                 time_unix);
  return g_variant_new_parsed (
      "{'id': <%s>, 'number': <%t>, 'kind': <%s>, 'name': <%s>, 'amount': <%x>,"
      " 'balance': <@x 999988600000>, 'pending': <%b>, 'reserved': <@x 10788600000>,"
      " 'time-unix': <%x>, 'nodes': %v}",
      name, number, is_hosted ? "hosted" : "job", is_hosted ? "<b>heat</b>" : name,
      (gint64)(is_hosted ? 3800000 : -11400000), index == statement.running, time_unix,
      g_variant_new_parsed (is_hosted ? "[{'name': <'oak'>, 'amount': <@x 3800000>}]"
                                      : "[{'name': <'elm'>, 'amount': <@x -3800000>},"
                                        " {'name': <'ash'>, 'amount': <@x -7600000>}]"));
}

static void
on_call (InfDesktopNode *node, const char *method, GVariant *arguments, gpointer user_data)
{
  GVariantBuilder rows;
  guint offset;
  guint limit;

  if (!g_str_equal (method, "Credits1.History"))
    return;
  g_variant_get (arguments, "(uu)", &offset, &limit);
  g_variant_builder_init (&rows, G_VARIANT_TYPE ("aa{sv}"));
  if (statement.settled)
    g_variant_builder_add_value (&rows, make_row (statement.settled));
  for (guint i = offset; i < MIN (offset + limit, statement.n_rows); i++)
    if (statement.n_rows - i != statement.settled)
      g_variant_builder_add_value (&rows, make_row (statement.n_rows - i));
  inf_desktop_node_answer (node, "Credits1.History", g_variant_new ("(aa{sv})", &rows));
}

static void
open_page (InfClientFixture *fixture, const char *page, Statement initial)
{
  statement = initial;
  inf_client_scenario_ready (fixture->node);
  inf_desktop_node_set (fixture->node, "Credits1.Balance", "@x 999988600000");
  inf_desktop_node_set (fixture->node, "Credits1.Available", "@x 989200000000");
  inf_desktop_node_set (fixture->node, "Credits1.Escrowed", "@x 10788600000");
  inf_desktop_node_set_hook (fixture->node, on_call, NULL);
  inf_client_fixture_open (fixture, page);
}

static GtkWidget *
find_top_row (InfClientFixture *fixture)
{
  return inf_gui_test_find (fixture->root, INF_TYPE_TRANSACTION_ROW, NULL);
}

static gboolean
top_row_shows (InfClientFixture *fixture, const char *text)
{
  return find_top_row (fixture) && inf_gui_test_shows (find_top_row (fixture), text);
}

static void
test_header_balance (InfClientFixture *fixture, gconstpointer data)
{
  GtkWidget *button;

  open_page (fixture, "chat", (Statement){ .n_rows = 1 });
  INF_GUI_WAIT ((button = inf_gui_test_find (fixture->root, INF_TYPE_CREDITS_BUTTON, NULL)));
  g_assert_true (inf_gui_test_shows (button, "999,988.6"));
  g_assert_false (inf_gui_test_shows (button, "/s"));
  inf_desktop_node_set (fixture->node, "Credits1.Rate", "@x -3000000");
  inf_desktop_node_set (fixture->node, "Credits1.Balance", "@x 999985600000");
  INF_GUI_WAIT (inf_gui_test_shows (button, "999,985.6") && inf_gui_test_shows (button, "−3/s"));
  gtk_test_accessible_assert_property (button, GTK_ACCESSIBLE_PROPERTY_LABEL,
                                       "Balance: 999,985.6 credits, spending 3 credits per second");
  g_assert_false (inf_client_fixture_was_called (fixture, "Credits1.History"));
  g_signal_emit_by_name (button, "clicked");
  INF_GUI_WAIT (top_row_shows (fixture, "Welcome Grant"));
  inf_desktop_node_set (fixture->node, "Node1.State", "'no-grid'");
  INF_GUI_WAIT (!gtk_widget_get_visible (button));
}

static void
test_row_expands_to_nodes (InfClientFixture *fixture, gconstpointer data)
{
  open_page (fixture, "credits", (Statement){ .n_rows = 6, .running = 6 });
  inf_desktop_node_set (fixture->node, "Credits1.Rate", "@x -3000000");
  INF_GUI_WAIT (top_row_shows (fixture, "In progress"));
  g_assert_true (inf_gui_test_shows (fixture->root, "<b>heat</b> for oak"));
  g_assert_false (top_row_shows (fixture, "ash"));
  gtk_widget_activate (find_top_row (fixture));
  INF_GUI_WAIT (top_row_shows (fixture, "ash") && top_row_shows (fixture, "−7.6"));
  g_assert_true (top_row_shows (fixture, "10,788.6"));
  inf_client_fixture_shoot (fixture, "credits");

  statement.running = 0;
  inf_desktop_node_set (fixture->node, "Credits1.Escrowed", "@x 0");
  INF_GUI_WAIT (top_row_shows (fixture, "999,988.6"));
  g_assert_true (top_row_shows (fixture, "ash"));
  g_assert_false (top_row_shows (fixture, "Still reserved"));
}

static void
test_new_row_is_visible (InfClientFixture *fixture, gconstpointer data)
{
  graphene_rect_t bounds;

  open_page (fixture, "credits", (Statement){ .n_rows = 50 });
  INF_GUI_WAIT (top_row_shows (fixture, "taskmult-50"));
  statement.n_rows = 51;
  inf_desktop_node_set (fixture->node, "Credits1.Escrowed", "@x 1");
  INF_GUI_WAIT (top_row_shows (fixture, "taskmult-51"));
  inf_gui_test_settle (fixture->root);
  g_assert_true (gtk_widget_compute_bounds (find_top_row (fixture), fixture->root, &bounds));
  g_assert_cmpfloat (bounds.origin.y, >, 100);
  g_assert_cmpfloat (bounds.origin.y, <, gtk_widget_get_height (fixture->root));

  statement.settled = 47;
  inf_desktop_node_set (fixture->node, "Credits1.Escrowed", "@x 0");
  INF_GUI_WAIT (top_row_shows (fixture, "taskmult-47"));
}

static void
test_older_rows_and_search (InfClientFixture *fixture, gconstpointer data)
{
  GtkEditable *search;

  open_page (fixture, "credits", (Statement){ .n_rows = 99 });
  INF_GUI_WAIT (top_row_shows (fixture, "taskmult-99"));
  g_assert_false (inf_gui_test_shows (fixture->root, "taskmult-41"));
  inf_gui_test_click (fixture->root, "Show _Older");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "taskmult-41"));

  search = GTK_EDITABLE (inf_gui_test_find (fixture->root, GTK_TYPE_SEARCH_ENTRY, NULL));
  gtk_editable_set_text (search, "welcome");
  INF_GUI_WAIT (top_row_shows (fixture, "Welcome Grant"));
  gtk_editable_set_text (search, "nothing like it");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "No Transactions Found"));
}

static void
test_empty_account (InfClientFixture *fixture, gconstpointer data)
{
  open_page (fixture, "credits", (Statement){ 0 });
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "No Transactions Yet"));
  inf_client_fixture_shoot (fixture, "credits-empty");
}

static void
test_load_error_and_retry (InfClientFixture *fixture, gconstpointer data)
{
  inf_desktop_node_fail (fixture->node, "Credits1.History", "there is no ledger");
  inf_client_scenario_ready (fixture->node);
  inf_client_fixture_open (fixture, "credits");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "there is no ledger"));
  inf_client_fixture_shoot (fixture, "credits-problem");
  statement = (Statement){ .n_rows = 1 };
  inf_desktop_node_set_hook (fixture->node, on_call, NULL);
  inf_gui_test_click (fixture->root, "_Try Again");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Welcome Grant"));
}

static void
test_says_what_balance_buys (InfClientFixture *fixture, gconstpointer data)
{
  inf_desktop_node_answer (fixture->node, "Credits1.GetUsualPrice",
                           g_variant_new_parsed ("(@t 2000000,)"));
  open_page (fixture, "credits", (Statement){ .n_rows = 4 });
  inf_desktop_node_set (fixture->node, "Credits1.Balance", "@x 86400000000");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "buys 12 hours on this grid’s usual node"));
  g_assert_true (inf_gui_test_shows (fixture->root, "You earn what you spend"));
  inf_client_fixture_shoot (fixture, "credits-earned");
  inf_desktop_node_set (fixture->node, "Credits1.Allowance", "@x 500000000");
  INF_GUI_WAIT (
      inf_gui_test_shows (fixture->root, "You compute freely. Next daily allowance: 500"));
}

static void
test_loading_state (InfClientFixture *fixture, gconstpointer data)
{
  inf_client_scenario_ready (fixture->node);
  inf_desktop_node_hold (fixture->node, "Credits1.History");
  inf_client_fixture_open (fixture, "credits");
  INF_GUI_WAIT (inf_client_fixture_was_called (fixture, "Credits1.History"));
  g_assert_nonnull (inf_gui_test_find (fixture->root, GTK_TYPE_SPINNER, NULL));
  inf_client_fixture_shoot (fixture, "credits-loading");
}

#define ADD(path, function) INF_CLIENT_TEST ("/client-credits/" path, function)

int
main (int argc, char **argv)
{
  inf_client_fixture_init (&argc, &argv);
  ADD ("header-balance", test_header_balance);
  ADD ("row-expands-to-nodes", test_row_expands_to_nodes);
  ADD ("new-row-is-visible", test_new_row_is_visible);
  ADD ("older-rows-and-search", test_older_rows_and_search);
  ADD ("empty-account", test_empty_account);
  ADD ("load-error-and-retry", test_load_error_and_retry);
  ADD ("loading-state", test_loading_state);
  ADD ("says-what-balance-buys", test_says_what_balance_buys);
  return g_test_run ();
}
