#include "grid/chat/inf-chat-frame.h"
#include "grid/chat/inf-chat-wire.h"

#include <sys/socket.h>
#include <unistd.h>

static void
note_end (InfChatWire *wire, GBytes *frame, gpointer has_ended)
{
  *(gboolean *)has_ended = frame == NULL;
}

static void
test_stalled_reader_is_disconnected (void)
{
  g_autoptr (GBytes) frame
      = g_bytes_new_take (g_malloc0 (INF_CHAT_MAX_TEXT_BYTES), INF_CHAT_MAX_TEXT_BYTES);
  gboolean has_ended = FALSE;
  guint n_sent = 0;
  int fds[2];

  g_assert_no_errno (socketpair (AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, fds));
  g_autoptr (InfChatWire) wire = inf_chat_wire_new (fds[0], note_end, &has_ended);
  for (; !has_ended && n_sent < 1000; n_sent++)
    {
      inf_chat_wire_send (wire, frame);
      g_main_context_iteration (NULL, FALSE);
    }
  g_assert_true (has_ended);
  g_assert_cmpuint (n_sent, >=, 64);
  close (fds[1]);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/chat-wire/stops-reading", test_stalled_reader_is_disconnected);
  return g_test_run ();
}
