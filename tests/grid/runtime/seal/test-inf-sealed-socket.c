/* sender ⇄ relay ⇄ receiver. The test plays the relay, and so decides when each byte arrives. */

#include "grid/runtime/seal/inf-sealed-socket.h"

#include <errno.h>
#include <fcntl.h>
#include <glib.h>
#include <poll.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#define N_SEEDS 4
#define STREAM_BYTES (3 << 20)
#define MAX_SIZE_BITS 19
#define MAX_PIECES 4
#define N_THREADS 3
#define N_MESSAGES 2000

static const InfSealKeys sender_keys = { true, { 1 }, { 2 } };
static const InfSealKeys receiver_keys = { true, { 2 }, { 1 } };
static const InfAead *real_aead;
static InfAead watched_aead;
static GHashTable *nonces; /* set of GBytes */

typedef struct
{
  InfSealedSocket *sender;
  InfSealedSocket *receiver;
  int relay_in;
  int relay_out;
} Fixture;

typedef enum
{
  WAIT_POLL,
  WAIT_EPOLL,
  WAIT_EDGE,
} Wait;

static void
encrypt_once (InfAeadState *state, const uint8_t nonce[INF_AEAD_NONCE_BYTES], void *to,
              const void *from, size_t size_bytes, uint8_t tag[INF_AEAD_TAG_BYTES])
{
  g_assert_true (g_hash_table_add (nonces, g_bytes_new (nonce, INF_AEAD_NONCE_BYTES)));
  real_aead->encrypt (state, nonce, to, from, size_bytes, tag);
}

static InfSealedSocket *
open_end (const InfSealKeys *keys, int *ret_relay_fd)
{
  InfSealedSocket *end = g_new0 (InfSealedSocket, 1);
  int fds[2];

  g_assert_no_errno (socketpair (AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, fds));
  g_assert_true (inf_sealed_socket_open (end, fds[0], &watched_aead, keys));
  *ret_relay_fd = fds[1];
  return end;
}

static void
free_end (InfSealedSocket *end)
{
  close (end->fd);
  inf_seal_cipher_clear (&end->writer.cipher);
  inf_seal_cipher_clear (&end->reader.cipher);
  g_free (end);
}

static void
set_up (Fixture *fixture, gconstpointer data)
{
  nonces = g_hash_table_new_full (g_bytes_hash, g_bytes_equal, (GDestroyNotify)g_bytes_unref, NULL);
  fixture->sender = open_end (&sender_keys, &fixture->relay_in);
  fixture->receiver = open_end (&receiver_keys, &fixture->relay_out);
}

static void
tear_down (Fixture *fixture, gconstpointer data)
{
  free_end (fixture->sender);
  free_end (fixture->receiver);
  close (fixture->relay_in);
  close (fixture->relay_out);
  g_hash_table_unref (nonces);
}

/* Returns whether it has moved any bytes. */
static gboolean
relay (Fixture *fixture, gsize max_bytes)
{
  static char bytes[1 << MAX_SIZE_BITS];
  gssize size = recv (fixture->relay_in, bytes, MIN (max_bytes, sizeof bytes), MSG_PEEK);

  if (size > 0)
    size = send (fixture->relay_out, bytes, size, 0);
  if (size > 0)
    g_assert_cmpint (recv (fixture->relay_in, bytes, size, 0), ==, size);
  return size > 0;
}

static gssize
send_bytes (Fixture *fixture, const void *data, gsize size_bytes, int flags)
{
  const struct iovec buffer = { (void *)data, size_bytes };

  return inf_sealed_socket_send (fixture->sender, inf_seal_cursor_of (&buffer, 1), flags);
}

static gssize
receive_bytes (Fixture *fixture, void *space, gsize size_bytes, int flags)
{
  const struct iovec buffer = { space, size_bytes };

  return inf_sealed_socket_receive (fixture->receiver, inf_seal_cursor_of (&buffer, 1), flags);
}

/* Each order of magnitude is equally likely. */
static gsize
pick_size (GRand *random)
{
  return 1 + g_rand_int_range (random, 0, 1 << g_rand_int_range (random, 0, MAX_SIZE_BITS + 1));
}

/* Makes one call for the rest of @stream, with buffers of random sizes, some of them empty. Returns
 * %FALSE after EAGAIN. */
static gboolean
transfer_some (InfSealedSocket *end, typeof (inf_sealed_socket_send) *function, GRand *random,
               guint8 *stream, gsize *position)
{
  struct iovec pieces[MAX_PIECES];
  int n_pieces = g_rand_int_range (random, 1, MAX_PIECES + 1);
  gsize offered = *position;

  for (int i = 0; i < n_pieces; i++)
    {
      gsize size = i < n_pieces - 1 && g_rand_boolean (random) ? 0 : pick_size (random);

      pieces[i] = (struct iovec){ stream + offered, MIN (size, STREAM_BYTES - offered) };
      offered += pieces[i].iov_len;
    }
  gssize done = function (end, inf_seal_cursor_of (pieces, n_pieces), 0);
  if (done == -1 && errno == EAGAIN)
    return FALSE;
  g_assert_cmpint (done, >, 0);
  g_assert_cmpuint (*position + done, <=, offered);
  *position += done;
  return TRUE;
}

typedef struct
{
  Wait wait;
  struct pollfd socket;
  int epoll_fd;
  gboolean has_edge; /* whether an edge has come since the last EAGAIN */
} Watch;

static Watch
watch_socket (int fd, short events, Wait wait)
{
  Watch watch = { wait, { fd, events }, epoll_create1 (0) };
  struct epoll_event event = { events | (wait == WAIT_EDGE ? EPOLLET : 0) };

  g_assert_no_errno (epoll_ctl (watch.epoll_fd, EPOLL_CTL_ADD, fd, &event));
  return watch;
}

static gboolean
is_ready (Watch *watch)
{
  struct epoll_event event;

  if (watch->wait == WAIT_POLL)
    return poll (&watch->socket, 1, 0) == 1;
  gboolean has_event = epoll_wait (watch->epoll_fd, &event, 1, 0) == 1;
  watch->has_edge |= has_event;
  return watch->wait == WAIT_EDGE ? watch->has_edge : has_event;
}

/* Each end makes a call only if its socket is ready. Data that waited unseen would stall them. */
static void
stream_with_seed (Wait wait, guint32 seed)
{
  g_autoptr (GRand) random = g_rand_new_with_seed (seed);
  g_autofree guint8 *sent = g_malloc (STREAM_BYTES);
  g_autofree guint8 *received = g_malloc0 (STREAM_BYTES);
  gsize n_sent = 0, n_received = 0;
  guint n_full = 0;
  Fixture fixture;

  set_up (&fixture, NULL);
  for (gsize i = 0; i < STREAM_BYTES; i++)
    sent[i] = g_rand_int (random);
  setsockopt (fixture.sender->fd, SOL_SOCKET, SO_SNDBUF, &(int){ 2048 << (2 * seed) },
              sizeof (int));
  Watch writable = watch_socket (fixture.sender->fd, POLLOUT, wait);
  Watch readable = watch_socket (fixture.receiver->fd, POLLIN, wait);
  while (n_received < STREAM_BYTES)
    {
      gboolean can_send = n_sent < STREAM_BYTES && is_ready (&writable);
      gboolean can_receive = is_ready (&readable);
      gboolean has_relayed = relay (&fixture, pick_size (random));

      g_assert_true (can_send || can_receive || has_relayed);
      if (can_send && g_rand_boolean (random))
        writable.has_edge
            = transfer_some (fixture.sender, inf_sealed_socket_send, random, sent, &n_sent);
      if (can_receive && g_rand_boolean (random))
        readable.has_edge = transfer_some (fixture.receiver, inf_sealed_socket_receive, random,
                                           received, &n_received);
      n_full += fixture.sender->writer.record_bytes > 0;
    }
  g_assert_cmpmem (received, n_received, sent, STREAM_BYTES);
  g_assert_cmpuint (n_full, >, 0);
  close (writable.epoll_fd);
  close (readable.epoll_fd);
  tear_down (&fixture, NULL);
}

static void
test_every_byte_arrives (gconstpointer wait)
{
  for (guint32 seed = 0; seed < N_SEEDS; seed++)
    stream_with_seed (GPOINTER_TO_INT (wait), seed);
}

static void
test_readable_exactly_while_data_waits (Fixture *fixture, gconstpointer data)
{
  struct pollfd readable = { fixture->receiver->fd, POLLIN };
  guint8 byte;

  g_assert_cmpint (send_bytes (fixture, "abc", 3, 0), ==, 3);
  g_assert_cmpint (send_bytes (fixture, "d", 1, 0), ==, 1);
  relay (fixture, G_MAXSIZE);
  for (int expected = 'a'; expected <= 'd'; expected++)
    {
      g_assert_cmpint (poll (&readable, 1, 0), ==, 1);
      g_assert_cmpint (receive_bytes (fixture, &byte, 1, 0), ==, 1);
      g_assert_cmpint (byte, ==, expected);
    }
  g_assert_cmpint (poll (&readable, 1, 0), ==, 0);
  shutdown (fixture->relay_out, SHUT_WR);
  g_assert_cmpint (receive_bytes (fixture, &byte, 1, 0), ==, 0);
}

static void
test_other_data_than_the_held_byte_is_fatal (Fixture *fixture, gconstpointer data)
{
  char byte = 'a';

  while (send_bytes (fixture, &byte, 1, 0) == 1)
    continue;
  g_assert_cmpint (errno, ==, EAGAIN);
  byte++;
  g_assert_cmpint (send_bytes (fixture, &byte, 1, 0), ==, -1);
  g_assert_cmpint (send_bytes (fixture, "a", 1, 0), ==, -1);
  g_assert_cmpint (send_bytes (fixture, "b", 1, 0), ==, INF_SEALED_BYTE_CHANGED);
}

static void
test_send_error_is_repeated (Fixture *fixture, gconstpointer data)
{
  shutdown (fixture->relay_in, SHUT_RD);
  g_assert_cmpint (send_bytes (fixture, "hello", 5, MSG_NOSIGNAL), ==, -1);
  g_assert_cmpint (send_bytes (fixture, "bye", 3, MSG_NOSIGNAL), ==, -1);
  g_assert_cmpint (errno, ==, EPIPE);
}

static void
test_end_within_a_record_is_fatal (Fixture *fixture, gconstpointer data)
{
  char byte;

  g_assert_cmpint (send_bytes (fixture, "a", 1, 0), ==, 1);
  relay (fixture, INF_SEAL_HEADER_BYTES + 1);
  g_assert_cmpint (receive_bytes (fixture, &byte, 1, 0), ==, -1);
  shutdown (fixture->relay_out, SHUT_WR);
  g_assert_cmpint (receive_bytes (fixture, &byte, 1, 0), ==, INF_SEALED_INCOMPLETE);
}

static void
test_damage_is_fatal (Fixture *fixture, gconstpointer data)
{
  char bytes[INF_SEAL_HEADER_BYTES] = "";

  g_assert_cmpint (send (fixture->relay_out, bytes, sizeof bytes, 0), ==, sizeof bytes);
  g_assert_cmpint (receive_bytes (fixture, bytes, 1, 0), ==, INF_SEALED_DAMAGED);
  g_assert_cmpint (receive_bytes (fixture, bytes, 1, 0), ==, INF_SEALED_DAMAGED);
}

static void
test_reflected_record_is_fatal (Fixture *fixture, gconstpointer data)
{
  char record[1 + INF_SEAL_OVERHEAD_BYTES], byte = 0;
  const struct iovec space = { &byte, 1 };

  g_assert_cmpint (send_bytes (fixture, "a", 1, 0), ==, 1);
  g_assert_cmpint (recv (fixture->relay_in, record, sizeof record, 0), ==, sizeof record);
  g_assert_cmpint (send (fixture->relay_in, record, sizeof record, 0), ==, sizeof record);
  g_assert_cmpint (inf_sealed_socket_receive (fixture->sender, inf_seal_cursor_of (&space, 1), 0),
                   ==, INF_SEALED_DAMAGED);
  g_assert_cmpint ((guchar)byte, ==, 0);
}

/* A descriptor's next connection reuses the structure. Its keys differ in one bit. */
static void
test_record_of_another_connection_is_fatal (Fixture *fixture, gconstpointer data)
{
  char record[1 + INF_SEAL_OVERHEAD_BYTES], byte = 0;

  g_assert_cmpint (send_bytes (fixture, "a", 1, 0), ==, 1);
  g_assert_cmpint (recv (fixture->relay_in, record, sizeof record, 0), ==, sizeof record);
  for (gsize i = 0; i < INF_SEAL_KEY_BYTES; i++)
    {
      InfSealKeys keys = receiver_keys;

      keys.receive[i] ^= 1;
      g_assert_true (
          inf_sealed_socket_open (fixture->receiver, fixture->receiver->fd, real_aead, &keys));
      g_assert_cmpint (send (fixture->relay_out, record, sizeof record, 0), ==, sizeof record);
      g_assert_cmpint (receive_bytes (fixture, &byte, 1, 0), ==, INF_SEALED_DAMAGED);
      g_assert_cmpint ((guchar)byte, ==, 0);
    }
}

/* Neither unread data nor an unsent record may reach the descriptor's next connection. */
static void
test_next_connection_starts_empty (Fixture *fixture, gconstpointer data)
{
  const InfSealKeys keys = { true, { 3 }, { 3 } };
  char bytes[8];

  g_assert_cmpint (send_bytes (fixture, "old", 3, 0), ==, 3);
  relay (fixture, G_MAXSIZE);
  g_assert_cmpint (receive_bytes (fixture, bytes, 1, 0), ==, 1);
  while (send_bytes (fixture, "o", 1, 0) == 1)
    continue;
  while (recv (fixture->relay_in, bytes, sizeof bytes, 0) > 0)
    continue;
  g_assert_cmpint (recv (fixture->receiver->fd, bytes, sizeof bytes, 0), ==,
                   INF_SEAL_TRAILER_BYTES);

  g_assert_true (inf_sealed_socket_open (fixture->sender, fixture->sender->fd, real_aead, &keys));
  g_assert_true (
      inf_sealed_socket_open (fixture->receiver, fixture->receiver->fd, real_aead, &keys));
  g_assert_cmpint (send_bytes (fixture, "new", 3, 0), ==, 3);
  relay (fixture, G_MAXSIZE);
  g_assert_cmpint (receive_bytes (fixture, bytes, sizeof bytes, 0), ==, 3);
  g_assert_cmpmem (bytes, 3, "new", 3);
}

static void
test_unknown_flags_fail (Fixture *fixture, gconstpointer data)
{
  char byte;

  g_assert_cmpint (send_bytes (fixture, "a", 1, MSG_OOB), ==, -1);
  g_assert_cmpint (errno, ==, EOPNOTSUPP);
  g_assert_false (relay (fixture, 1));
  g_assert_cmpint (receive_bytes (fixture, &byte, 1, MSG_PEEK), ==, -1);
  g_assert_cmpint (errno, ==, EOPNOTSUPP);
}

static gpointer
send_messages (gpointer fixture)
{
  for (guint64 i = 0; i < N_MESSAGES; i++)
    g_assert_cmpint (send_bytes (fixture, &i, sizeof i, 0), ==, sizeof i);
  return NULL;
}

static gpointer
sum_messages (gpointer fixture)
{
  gsize sum = 0;
  guint64 number;

  for (guint i = 0; i < N_MESSAGES; i++)
    {
      g_assert_cmpint (receive_bytes (fixture, &number, sizeof number, 0), ==, sizeof number);
      sum += number;
    }
  return GSIZE_TO_POINTER (sum);
}

static void
test_threads_block_and_take_turns (Fixture *fixture, gconstpointer data)
{
  GThread *senders[N_THREADS], *receivers[N_THREADS];
  gsize sum = 0;

  g_assert_no_errno (dup2 (fixture->relay_in, fixture->receiver->fd));
  g_assert_no_errno (fcntl (fixture->sender->fd, F_SETFL, 0));
  g_assert_no_errno (fcntl (fixture->receiver->fd, F_SETFL, 0));
  for (guint i = 0; i < N_THREADS; i++)
    {
      receivers[i] = g_thread_new ("receiver", sum_messages, fixture);
      senders[i] = g_thread_new ("sender", send_messages, fixture);
    }
  for (guint i = 0; i < N_THREADS; i++)
    {
      g_thread_join (senders[i]);
      sum += GPOINTER_TO_SIZE (g_thread_join (receivers[i]));
    }
  g_assert_cmpuint (sum, ==, N_THREADS * N_MESSAGES * (N_MESSAGES - 1) / 2);
}

#define ADD(name, test) g_test_add ("/sealed-socket/" name, Fixture, NULL, set_up, test, tear_down)
#define ADD_STREAM(name, wait)                                                                     \
  g_test_add_data_func ("/sealed-socket/every-byte-arrives/" name, GINT_TO_POINTER (wait),         \
                        test_every_byte_arrives)

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  real_aead = inf_aead_load ();
  watched_aead = *real_aead;
  watched_aead.encrypt = encrypt_once;
  ADD_STREAM ("poll", WAIT_POLL);
  ADD_STREAM ("epoll", WAIT_EPOLL);
  ADD_STREAM ("edge-triggered", WAIT_EDGE);
  ADD ("readable-exactly-while-data-waits", test_readable_exactly_while_data_waits);
  ADD ("other-data-than-the-held-byte-is-fatal", test_other_data_than_the_held_byte_is_fatal);
  ADD ("send-error-is-repeated", test_send_error_is_repeated);
  ADD ("end-within-a-record-is-fatal", test_end_within_a_record_is_fatal);
  ADD ("damage-is-fatal", test_damage_is_fatal);
  ADD ("reflected-record-is-fatal", test_reflected_record_is_fatal);
  ADD ("record-of-another-connection-is-fatal", test_record_of_another_connection_is_fatal);
  ADD ("next-connection-starts-empty", test_next_connection_starts_empty);
  ADD ("unknown-flags-fail", test_unknown_flags_fail);
  ADD ("threads-block-and-take-turns", test_threads_block_and_take_turns);
  return g_test_run ();
}
