#include "common/inf-db.h"
#include "common/inf-error.h"
#include "common/inf-tree.h"
#include "grid/chat/inf-chat-frame.h"
#include "grid/chat/inf-chat-mailbox.h"
#include "tests/grid/chat/chat-fixture.h"

typedef struct
{
  ChatGrid *grid;
  char *dir;
  InfChatMailbox *mailbox;
} Fixture;

static void
open_mailbox (Fixture *f)
{
  g_autofree char *path = g_build_filename (f->dir, "mailbox.db", NULL);

  f->mailbox = inf_chat_mailbox_open (path, NULL);
  g_assert_nonnull (f->mailbox);
}

static void
set_up (Fixture *f, gconstpointer data)
{
  f->grid = chat_grid_new ();
  f->dir = g_dir_make_tmp ("infinity-chat-XXXXXX", NULL);
  open_mailbox (f);
}

static void
tear_down (Fixture *f, gconstpointer data)
{
  inf_chat_mailbox_close (f->mailbox);
  inf_db_wait_closed ();
  g_assert_true (inf_tree_remove (f->dir, NULL));
  g_free (f->dir);
  chat_grid_free (f->grid);
}

/* Returns whether member 0 stores a message from @sender. */
static gboolean
receive (Fixture *f, guint sender, guint64 number, const char *text, gboolean is_read)
{
  g_autoptr (InfChatMessage) message
      = chat_message (f->grid, sender, INF_CHAT_DIRECT_MESSAGE, 0, number, text);
  g_autoptr (GError) error = NULL;
  g_autoptr (InfChatMail) mail = inf_chat_mailbox_add (f->mailbox, message, FALSE, "elm", &error);

  if (!mail)
    g_assert_error (error, INF_ERROR, INF_ERROR_REFUSED);
  else if (is_read)
    g_assert_true (inf_chat_mailbox_complete (f->mailbox, mail));
  return mail != NULL;
}

static gboolean
has_received (Fixture *f, guint sender, guint64 number)
{
  g_autoptr (InfChatMessage) message
      = chat_message (f->grid, sender, INF_CHAT_DIRECT_MESSAGE, 0, number, "");

  return inf_chat_mailbox_has_received (f->mailbox, message);
}

static void
test_unread_messages_are_limited_per_sender (Fixture *f, gconstpointer data)
{
  g_autofree char *large = g_strnfill (INF_CHAT_MAX_TEXT_BYTES, 'x');
  guint n = 0;

  for (guint i = 1; i <= INF_CHAT_MAILBOX_MESSAGES; i++)
    g_assert_true (receive (f, 1, i, "spam", FALSE));
  g_assert_false (receive (f, 1, 1000, "spam", FALSE));
  while (receive (f, 2, n + 1, large, FALSE))
    n++;
  g_assert_cmpuint (n, ==, INF_CHAT_MAILBOX_BYTES / INF_CHAT_MAX_TEXT_BYTES - 1);
  g_assert_true (receive (f, 3, 1, "hello", FALSE));
}

static void
test_duplicate_is_known_after_restart (Fixture *f, gconstpointer data)
{
  const guint last = INF_CHAT_MAILBOX_MESSAGES + 10;

  for (guint i = 1; i <= last; i++)
    g_assert_true (receive (f, 1, i, "hello", TRUE));
  inf_chat_mailbox_close (f->mailbox);
  open_mailbox (f);
  g_assert_true (has_received (f, 1, last));
  g_assert_false (has_received (f, 2, last));
  g_assert_false (has_received (f, 1, 1));
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add ("/chat-mailbox/limits", Fixture, NULL, set_up,
              test_unread_messages_are_limited_per_sender, tear_down);
  g_test_add ("/chat-mailbox/duplicate", Fixture, NULL, set_up,
              test_duplicate_is_known_after_restart, tear_down);
  return g_test_run ();
}
