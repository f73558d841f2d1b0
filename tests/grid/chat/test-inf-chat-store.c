#include "common/inf-tree.h"
#include "grid/chat/inf-chat-frame.h"
#include "grid/chat/inf-chat-store.h"
#include "tests/grid/chat/chat-fixture.h"

#include <string.h>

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
  inf_db_wait_closed ();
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

  inf_chat_store_add (f->store, entry, TRUE);
}

static void
test_search_after_restart (Fixture *f, gconstpointer data)
{
  add (f, 1, 1, "Die Äpfel sind reif");
  add (f, 2, 2, "which apples?");
  add (f, 2, 2, "which apples?");
  inf_chat_store_put_room (f->store, &(InfChatKnownRoom){ f->grid->descriptor, .is_served = TRUE });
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
  g_assert_true (inf_chat_store_get_room (f->store, f->grid->descriptor->id)->is_served);
  g_assert_nonnull (inf_chat_store_find_room (f->store, "lobby"));
  g_assert_null (inf_chat_store_find_room (f->store, "attic"));
}

static void
moderate (Fixture *f, InfChatVerb verb, guint64 number)
{
  g_autoptr (InfChatEntry) entry = inf_chat_entry_new (
      number, CHAT_NOW_UNIX_US, chat_message (f->grid, 0, verb, 1, number, ""),
      inf_membership_get_certificate (f->grid->members[0]));

  inf_chat_store_add (f->store, entry, TRUE);
}

static void
test_backdated_descriptor_cannot_cancel_removal (Fixture *f, gconstpointer data)
{
  InfChatDescriptor *room = f->grid->descriptor;
  g_autoptr (InfChatDescriptor) older = inf_chat_descriptor_new (
      chat_keypair (f->grid, 1), &room->grid, room->name, room->created_unix_us - 1, NULL);

  inf_chat_store_put_room (f->store, &(InfChatKnownRoom){ room });
  add (f, 2, 1, "hello");
  g_assert_false (inf_chat_store_accepts (f->store, older, NULL));
  g_assert_false (inf_chat_store_accepts (f->store, older, &older->moderator_id));
  moderate (f, INF_CHAT_REMOVED, 2);
  g_assert_false (inf_chat_store_accepts (f->store, older, &room->moderator_id));
  inf_chat_store_close (f->store);
  open_store (f);
  g_assert_false (inf_chat_store_accepts (f->store, older, &room->moderator_id));

  moderate (f, INF_CHAT_READMITTED, 3);
  g_assert_true (inf_chat_store_accepts (f->store, older, &room->moderator_id));
  inf_chat_store_put_room (f->store, &(InfChatKnownRoom){ older });
  g_assert_false (inf_chat_store_accepts (f->store, room, chat_id (f->grid, 2)));
  moderate (f, INF_CHAT_REMOVED, 4);
  g_assert_false (inf_chat_store_is_removed (f->store, room->id, chat_id (f->grid, 1)));
  g_autoptr (GPtrArray) remaining = search (f, "", 10);
  g_assert_cmpuint (remaining->len, ==, 1);
}

static void
test_moderation_is_always_loaded (Fixture *f, gconstpointer data)
{
  InfChatMessage *message = chat_message (f->grid, 0, INF_CHAT_MUTED, 1, 1, "");
  g_autoptr (InfChatEntry) mod_entry = inf_chat_entry_new (
      1, CHAT_NOW_UNIX_US, message, inf_membership_get_certificate (f->grid->members[0]));
  GPtrArray *history = NULL;

  inf_chat_store_add (f->store, mod_entry, TRUE);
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

/* A batch that @sender offers to the store, and the outcome. */
typedef struct
{
  ChatGrid *grid;
  guint sender;
  GPtrArray *changes;
  GPtrArray *merged;
  guint n_rejected;
  gboolean is_done;
} Exchange;

static void
on_exchanged (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_assert_true (inf_chat_store_run_finish (result, NULL));
  ((Exchange *)user_data)->is_done = TRUE;
}

static void
run (Fixture *f, InfChatStoreFunc func, Exchange *exchange)
{
  exchange->is_done = FALSE;
  inf_chat_store_run_async (f->store, func, on_exchanged, exchange);
  while (!exchange->is_done)
    g_main_context_iteration (NULL, TRUE);
}

static gboolean
merge (InfDb *db, gpointer data, GError **error)
{
  Exchange *exchange = data;
  ChatGrid *grid = exchange->grid;

  return inf_chat_history_merge (db, grid->descriptor, inf_membership_get_grid (grid->members[0]),
                                 chat_id (grid, exchange->sender), exchange->changes,
                                 exchange->merged, &exchange->n_rejected, error);
}

/* Returns whether the store accepts @frame from member @sender as a new entry. */
static gboolean
offer_frame (Fixture *f, guint sender, GBytes *frame)
{
  g_autoptr (GPtrArray) changes = inf_record_list_new ();
  g_autoptr (GPtrArray) merged
      = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_chat_entry_unref);
  Exchange exchange = { f->grid, sender, changes, merged };

  inf_record_list_add (changes, &inf_chat_change_type, &(InfChatChange){ .frame = frame });
  run (f, merge, &exchange);
  return merged->len == 1;
}

/* Takes ownership of @message. */
static gboolean
offer (Fixture *f, guint sender, InfChatMessage *message, InfMembership *author,
       gint64 time_unix_us)
{
  g_autoptr (InfChatEntry) entry
      = inf_chat_entry_new (1, time_unix_us, message, inf_membership_get_certificate (author));

  return offer_frame (f, sender, entry->frame);
}

static gboolean
offer_verb (Fixture *f, guint sender, guint author, InfChatVerb verb, int subject, guint64 number)
{
  return offer (f, sender, chat_message (f->grid, author, verb, subject, number, "text"),
                f->grid->members[author], CHAT_NOW_UNIX_US);
}

static void
test_forged_entries_are_rejected (Fixture *f, gconstpointer data)
{
  g_autoptr (ChatGrid) other = chat_grid_new ();
  g_autoptr (InfChatEntry) entry = chat_entry (f->grid, 1, 1, "pay 100");
  gsize size;
  char *bytes = g_bytes_unref_to_data (g_bytes_ref (entry->frame), &size);

  ((char *)memmem (bytes, size, "pay 100", 7))[4] = '9';
  g_autoptr (GBytes) altered = g_bytes_new_take (bytes, size);
  g_assert_false (offer_frame (f, 2, altered));
  g_assert_false (offer (f, 2, chat_message (f->grid, 2, INF_CHAT_MESSAGE, -1, 1, "as elm"),
                         f->grid->members[1], CHAT_NOW_UNIX_US));
  g_assert_false (offer (f, 2,
                         inf_chat_message_new (chat_keypair (other, 1), f->grid->descriptor->id,
                                               INF_CHAT_MESSAGE, NULL, 1, NULL, "outsider", NULL),
                         other->members[1], CHAT_NOW_UNIX_US));
  g_assert_false (offer (f, 2,
                         inf_chat_message_new (chat_keypair (f->grid, 1), other->descriptor->id,
                                               INF_CHAT_MESSAGE, NULL, 1, NULL, "other room", NULL),
                         f->grid->members[1], CHAT_NOW_UNIX_US));
  g_assert_false (offer_verb (f, 2, 2, INF_CHAT_REMOVED, 1, 1));
  g_assert_false (offer_verb (f, 2, 1, INF_CHAT_DIRECT_MESSAGE, 2, 1));

  g_assert_true (offer_frame (f, 2, entry->frame));
  g_assert_false (offer_frame (f, 2, entry->frame));
  g_autoptr (GPtrArray) all = search (f, "", 10);
  g_assert_cmpuint (all->len, ==, 1);
}

static void
test_muted_member_cannot_merge_messages (Fixture *f, gconstpointer data)
{
  g_assert_true (offer_verb (f, 2, 0, INF_CHAT_MUTED, 1, 1));
  g_assert_false (offer_verb (f, 1, 1, INF_CHAT_MESSAGE, -1, 1));
  g_assert_true (offer_verb (f, 1, 2, INF_CHAT_MESSAGE, -1, 1));
  g_assert_true (offer_verb (f, 2, 1, INF_CHAT_MESSAGE, -1, 1));
}

static gboolean
read_all (InfDb *db, gpointer data, GError **error)
{
  Exchange *exchange = data;
  ChatGrid *grid = exchange->grid;

  return (exchange->changes->len > 0
          || inf_chat_history_list_changes (db, grid->descriptor, chat_id (grid, exchange->sender),
                                            0, exchange->changes, error))
         && inf_chat_history_read_frames (db, grid->descriptor, chat_id (grid, exchange->sender),
                                          exchange->changes, error);
}

static void
test_removed_member_cannot_read (Fixture *f, gconstpointer data)
{
  g_autoptr (GPtrArray) changes = inf_record_list_new ();

  add (f, 2, 1, "secret");
  g_assert_true (offer_verb (f, 2, 0, INF_CHAT_REMOVED, 1, 1));
  run (f, read_all, &(Exchange){ f->grid, 3, changes });
  g_assert_cmpuint (changes->len, ==, 2);
  g_assert_nonnull (((InfChatChange *)changes->pdata[0])->frame);
  run (f, read_all, &(Exchange){ f->grid, 1, changes });
  g_assert_null (((InfChatChange *)changes->pdata[0])->frame);
  g_ptr_array_set_size (changes, 0);
  run (f, read_all, &(Exchange){ f->grid, 1, changes });
  g_assert_cmpuint (changes->len, ==, 1);
}

/* The sweep after 256 entries finds 255 of the largest size, which exceed one author's quota. */
static void
test_flood_displaces_only_its_author (Fixture *f, gconstpointer data)
{
  g_autofree char *large = g_strnfill (INF_CHAT_MAX_TEXT_BYTES, 'x');
  g_autoptr (GPtrArray) changes = inf_record_list_new ();

  add (f, 2, 1, "honest");
  for (guint i = 2; i <= 256; i++)
    add (f, 1, i, large);
  run (f, read_all, &(Exchange){ f->grid, 3, changes });
  g_assert_cmpuint (changes->len, <=, 5);
  g_assert_cmpuint (((InfChatChange *)changes->pdata[0])->number, ==, 1);
  g_assert_cmpuint (((InfChatChange *)changes->pdata[1])->number, >, 2);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add ("/chat-store/backdated-descriptor-cannot-cancel-removal", Fixture, NULL, set_up,
              test_backdated_descriptor_cannot_cancel_removal, tear_down);
  g_test_add ("/chat-store/restart", Fixture, NULL, set_up, test_search_after_restart, tear_down);
  g_test_add ("/chat-store/moderation", Fixture, NULL, set_up, test_moderation_is_always_loaded,
              tear_down);
  g_test_add ("/chat-store/old", Fixture, NULL, set_up, test_old_entries_expire, tear_down);
  g_test_add ("/chat-store/forged-entries-are-rejected", Fixture, NULL, set_up,
              test_forged_entries_are_rejected, tear_down);
  g_test_add ("/chat-store/muted-member-cannot-merge-messages", Fixture, NULL, set_up,
              test_muted_member_cannot_merge_messages, tear_down);
  g_test_add ("/chat-store/removed-member-cannot-read", Fixture, NULL, set_up,
              test_removed_member_cannot_read, tear_down);
  g_test_add ("/chat-store/flood-displaces-only-its-author", Fixture, NULL, set_up,
              test_flood_displaces_only_its_author, tear_down);
  return g_test_run ();
}
