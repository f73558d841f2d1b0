#include "common/inf-tree.h"
#include "grid/chat/inf-chat-store.h"
#include "tests/grid/chat/chat-fixture.h"

typedef struct
{
  ChatGrid *grid;
  char *dir;
  InfChatStore *store;
} Fixture;

static void
open_store (Fixture *f)
{
  g_autofree char *path = g_build_filename (f->dir, "chat.db", NULL);
  g_autoptr (GError) error = NULL;

  f->store = inf_chat_store_open (path, inf_membership_get_grid (f->grid->members[0]), &error);
  g_assert_no_error (error);
}

static void
set_up (Fixture *f, gconstpointer data)
{
  f->grid = chat_grid_new ();
  f->dir = g_dir_make_tmp ("infinity-chat-XXXXXX", NULL);
  open_store (f);
}

static void
tear_down (Fixture *f, gconstpointer data)
{
  inf_chat_store_close (f->store);
  g_assert_true (inf_tree_remove (f->dir, NULL));
  g_free (f->dir);
  chat_grid_free (f->grid);
}

static void
on_read (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GError) error = NULL;

  *(GPtrArray **)user_data = inf_chat_store_read_finish (result, &error);
  g_assert_no_error (error);
}

static GPtrArray *
search (Fixture *f, const char *text, guint limit)
{
  GPtrArray *found = NULL;

  inf_chat_store_search_async (f->store, f->grid->descriptor, text, G_MAXINT64, limit, on_read,
                               &found);
  while (!found)
    g_main_context_iteration (NULL, TRUE);
  return found;
}

static void
add (Fixture *f, guint author, guint64 number, const char *text)
{
  g_autoptr (InfChatEntry) entry = chat_entry (f->grid, author, number, text);

  inf_chat_store_add (f->store, entry);
}

static void
test_search_after_restart (Fixture *f, gconstpointer data)
{
  add (f, 1, 1, "Die Äpfel sind reif");
  add (f, 2, 2, "which apples?");
  add (f, 2, 2, "which apples?");
  inf_chat_store_put_room (f->store, f->grid->descriptor, TRUE);
  inf_chat_store_close (f->store);
  open_store (f);

  g_autoptr (GPtrArray) found = search (f, "äPFEL", 10);
  g_assert_cmpuint (found->len, ==, 1);
  g_assert_cmpstr (((InfChatEntry *)found->pdata[0])->message->text, ==, "Die Äpfel sind reif");
  g_autoptr (GPtrArray) all = search (f, "", 10);
  g_assert_cmpuint (all->len, ==, 2);
  g_assert_cmpuint (((InfChatEntry *)all->pdata[1])->number, ==, 2);
  g_autoptr (GPtrArray) last = search (f, "", 1);
  g_assert_cmpuint (((InfChatEntry *)last->pdata[0])->number, ==, 2);
  g_autoptr (GPtrArray) served = inf_chat_store_list_served (f->store);
  g_assert_cmpuint (served->len, ==, 1);
  g_assert_nonnull (inf_chat_store_find_room (f->store, "lobby"));
  g_assert_null (inf_chat_store_find_room (f->store, "attic"));
}

static void
test_moderation_is_always_loaded (Fixture *f, gconstpointer data)
{
  InfChatMessage *message = chat_message (f->grid, 0, INF_CHAT_MUTED, 1, 1, "");
  g_autoptr (InfChatEntry) mod_entry = inf_chat_entry_new (
      1, CHAT_NOW_UNIX_US, message, inf_membership_get_certificate (f->grid->members[0]));
  GPtrArray *history = NULL;

  inf_chat_store_add (f->store, mod_entry);
  for (guint i = 2; i < 400; i++)
    add (f, 1, i, "and so on");
  inf_chat_store_load_async (f->store, f->grid->descriptor, 200, on_read, &history);
  while (!history)
    g_main_context_iteration (NULL, TRUE);
  g_assert_cmpuint (history->len, ==, 201);
  g_assert_cmpint (((InfChatEntry *)history->pdata[0])->message->verb, ==, INF_CHAT_MUTED);
  g_assert_cmpuint (((InfChatEntry *)history->pdata[200])->number, ==, 399);
  g_ptr_array_unref (history);
}

static void
test_old_entries_expire (Fixture *f, gconstpointer data)
{
  const guint64 year_us = G_GUINT64_CONSTANT (366) * 24 * 3600 * G_USEC_PER_SEC;

  add (f, 1, 1, "long ago");
  for (guint i = 0; i < 256; i++)
    add (f, 1, year_us + i, "now");
  g_autoptr (GPtrArray) former = search (f, "long ago", 10);
  g_assert_cmpuint (former->len, ==, 0);
  g_autoptr (GPtrArray) latest = search (f, "now", 10);
  g_assert_cmpuint (latest->len, ==, 10);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add ("/chat-store/restart", Fixture, NULL, set_up, test_search_after_restart, tear_down);
  g_test_add ("/chat-store/moderation", Fixture, NULL, set_up, test_moderation_is_always_loaded,
              tear_down);
  g_test_add ("/chat-store/old", Fixture, NULL, set_up, test_old_entries_expire, tear_down);
  return g_test_run ();
}
