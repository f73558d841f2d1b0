#include "common/inf-error.h"
#include "common/inf-tree.h"
#include "discovery/files/inf-file-messages.h"
#include "discovery/files/inf-transfer-queue.h"
#include "tests/discovery/link/link-fixture.h"

#include <fcntl.h>
#include <glib-unix.h>
#include <glib/gstdio.h>
#include <string.h>
#include <unistd.h>

#define TEXT "what is looked for"
#define N_PEERS 3
#define SAVED_SLOWLY_BYTES (64 * 1024 * 1024)

/* The first peer fetches from the others over real links. */
typedef struct
{
  Node *node;
  InfStore *store;
  InfOwnerFiles *owner_files;
  InfFiles *files;
  InfTransferQueue *transfers;
  char *dir;
} Peer;

typedef struct
{
  Peer peers[N_PEERS];
  guint n_listed; /* how many other peers list_peers() returns */
  char *states;   /* the sequence of states of the transfer */
  guint n_arrived;
} Fixture;

static GPtrArray *
list_peers (gpointer user_data)
{
  Fixture *f = user_data;
  GPtrArray *list = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_transfer_peer_free);

  for (guint i = 1; i <= f->n_listed; i++)
    {
      g_autofree char *name = g_strdup_printf ("peer%u", i);
      g_ptr_array_add (list, inf_transfer_peer_new (f->peers[i].node->id, name));
    }
  return list;
}

static void
open_peer (Fixture *f, guint index)
{
  Peer *peer = &f->peers[index];
  g_autofree char *objects = NULL, *list = NULL;
  g_autoptr (GError) error = NULL;

  peer->node = node_new ();
  peer->dir = g_dir_make_tmp ("infinity-transfers-XXXXXX", NULL);
  objects = g_build_filename (peer->dir, "objects", NULL);
  list = g_build_filename (peer->dir, "files", NULL);
  peer->store = inf_store_new (objects, &error);
  g_assert_no_error (error);
  peer->owner_files = inf_owner_files_new (list, peer->store);
  peer->files = inf_files_new (peer->node->links, peer->store, NULL);
  peer->transfers = inf_transfer_queue_new (peer->store, peer->owner_files);
  inf_transfer_queue_open (peer->transfers, peer->node->links, peer->files, list_peers, f);
}

static void
on_changed (InfTransferQueue *transfers, const InfTransfer *transfer, gpointer user_data)
{
  Fixture *f = user_data;
  const char *state = inf_transfer_state_names[transfer->state];
  g_autofree char *before = f->states;

  f->states = before && g_str_has_suffix (before, state)
                  ? g_strdup (before)
                  : g_strconcat (before ? before : "", before ? " " : "", state, NULL);
}

static void
on_arrived (InfTransferQueue *transfers, const InfObjectId *id, gpointer user_data)
{
  ((Fixture *)user_data)->n_arrived++;
}

static void
set_up (Fixture *f, gconstpointer data)
{
  for (guint i = 0; i < N_PEERS; i++)
    open_peer (f, i);
  f->n_listed = N_PEERS - 1;
  g_signal_connect (f->peers[0].transfers, "changed", G_CALLBACK (on_changed), f);
  g_signal_connect (f->peers[0].transfers, "arrived", G_CALLBACK (on_arrived), f);
}

static void
tear_down (Fixture *f, gconstpointer data)
{
  for (guint i = 0; i < N_PEERS; i++)
    {
      inf_transfer_queue_close (f->peers[i].transfers, "over");
      inf_links_stop (f->peers[i].node->links);
    }
  settle_main_context ();
  for (guint i = 0; i < N_PEERS; i++)
    {
      Peer *peer = &f->peers[i];
      unref_and_wait (peer->transfers);
      unref_and_wait (peer->files);
      node_free (peer->node);
      inf_owner_files_free (peer->owner_files);
      inf_store_unref (peer->store);
      g_assert_true (inf_tree_remove (peer->dir, NULL));
      g_free (peer->dir);
    }
  g_free (f->states);
}

static InfObjectId
id_of (const char *text)
{
  InfObjectId id;

  inf_sha256_of_data (text, strlen (text), id.bytes);
  return id;
}

static InfObjectId
give (Peer *peer, const char *text, const char *name)
{
  g_autofree char *path = g_build_filename (peer->dir, "input", NULL);
  g_autoptr (GError) error = NULL;
  InfObjectId id;

  g_assert_true (g_file_set_contents (path, text, -1, NULL));
  g_assert_true (inf_store_add_file (peer->store, path, NULL, &id, NULL, NULL));
  inf_owner_files_put (peer->owner_files, &id, name, 1, &error);
  g_assert_no_error (error);
  inf_store_unpin (peer->store, &id);
  return id;
}

static const InfTransfer *
begin (Fixture *f, const InfObjectId *id, const char *name, const char *to)
{
  g_autoptr (GError) error = NULL;
  const InfTransfer *transfer
      = inf_transfer_queue_begin (f->peers[0].transfers, id, name, to, &error);

  g_assert_no_error (error);
  return transfer;
}

static const InfTransfer *
end (const InfTransfer *transfer)
{
  wait_until (transfer->ended_unix_us);
  return transfer;
}

static gboolean
has (Fixture *f, const InfObjectId *id)
{
  return inf_store_has (f->peers[0].store, id);
}

static void
test_downloads_from_peer (Fixture *f, gconstpointer data)
{
  InfObjectId id = give (&f->peers[2], TEXT, "told.txt");
  const InfTransfer *transfer = end (begin (f, &id, "", NULL));

  g_assert_cmpstr (f->states, ==, "searching fetching done");
  g_assert_cmpstr (transfer->from, ==, "peer2");
  g_assert_cmpstr (transfer->name, ==, "told.txt");
  g_assert_cmpuint (transfer->size_bytes, ==, strlen (TEXT));
  g_assert_cmpuint (transfer->got_bytes, ==, strlen (TEXT));
  g_assert_null (transfer->message);
  g_assert_cmpuint (f->n_arrived, ==, 1);
  g_assert_true (has (f, &id));
  g_assert_cmpstr (inf_owner_files_lookup (f->peers[0].owner_files, &id)->name, ==, "told.txt");
}

static void
test_is_saved_under_the_wanted_name (Fixture *f, gconstpointer data)
{
  InfObjectId id = give (&f->peers[1], TEXT, "told.txt");
  g_autofree char *to = g_build_filename (f->peers[0].dir, "saved.txt", NULL);
  const InfTransfer *transfer = end (begin (f, &id, "mine.txt", to));
  g_autofree char *text = NULL;
  g_autoptr (GError) error = NULL;

  g_assert_cmpstr (transfer->message, ==, NULL);
  g_assert_cmpint (transfer->state, ==, INF_TRANSFER_DONE);
  g_assert_cmpstr (inf_owner_files_lookup (f->peers[0].owner_files, &id)->name, ==, "mine.txt");
  g_assert_true (g_file_get_contents (to, &text, NULL, NULL));
  g_assert_cmpstr (text, ==, TEXT);
  g_assert_null (inf_transfer_queue_begin (f->peers[0].transfers, &id, "", to, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_EXISTS);
}

/* The downloaded file stays in the store, and the partial copy is removed. */
static void
test_saving_is_cancelled (Fixture *f, gconstpointer data)
{
  g_autofree char *large = g_strnfill (SAVED_SLOWLY_BYTES, '7');
  InfObjectId id = give (&f->peers[0], large, "large.txt");
  g_autofree char *folder = g_build_filename (f->peers[0].dir, "folder", NULL);
  g_autofree char *to = g_build_filename (folder, "saved.txt", NULL);
  g_autoptr (GError) error = NULL;
  const InfTransfer *transfer;

  g_assert_cmpint (g_mkdir (folder, 0700), ==, 0);
  transfer = begin (f, &id, "", to);
  wait_until (f->n_arrived == 1);
  inf_transfer_queue_cancel (f->peers[0].transfers, transfer->id, &error);
  g_assert_no_error (error);
  end (transfer);
  g_assert_cmpint (transfer->state, ==, INF_TRANSFER_CANCELLED);
  g_assert_true (has (f, &id));
  /* The folder must be empty. */
  g_assert_cmpint (g_rmdir (folder), ==, 0);
}

static void
test_skips_local_file (Fixture *f, gconstpointer data)
{
  InfObjectId id = give (&f->peers[0], TEXT, "mine.txt");
  const InfTransfer *transfer = end (begin (f, &id, "", NULL));

  g_assert_cmpint (transfer->state, ==, INF_TRANSFER_DONE);
  g_assert_cmpstr (transfer->from, ==, "");
  g_assert_cmpstr (inf_owner_files_lookup (f->peers[0].owner_files, &id)->name, ==, "mine.txt");
}

static void
assert_fails (Fixture *f, const InfObjectId *id, const char *part)
{
  const InfTransfer *transfer = end (begin (f, id, "", NULL));

  g_assert_cmpint (transfer->state, ==, INF_TRANSFER_FAILED);
  if (!strstr (transfer->message, part))
    g_error ("“%s” does not say “%s”", transfer->message, part);
  g_assert_false (has (f, id));
  g_assert_null (inf_owner_files_lookup (f->peers[0].owner_files, id));
}

static void
test_fails_without_source (Fixture *f, gconstpointer data)
{
  InfObjectId id = id_of ("what nobody has");

  assert_fails (f, &id, "no connected peer");
  f->n_listed = 0;
  assert_fails (f, &id, "no connected peer");
}

/* Claims to have every file. */
static void
on_find_lie (InfRpcCall *call, gpointer request, gpointer user_data)
{
  const InfFileFound found = { .is_present = TRUE, .size_bytes = strlen (TEXT), .name = "lie.txt" };

  inf_rpc_return (call, &found);
}

static void
on_fetch_lie (InfLinkIncoming *incoming, gpointer user_data)
{
  char lie[] = TEXT;
  int fds[2];

  lie[0] = 'W';
  g_assert_true (g_unix_open_pipe (fds, FD_CLOEXEC, NULL));
  g_assert_cmpint (write (fds[1], lie, strlen (lie)), ==, (gssize)strlen (lie));
  close (fds[1]);
  InfSplice splice = { .in_fd = fds[0], .out_fd = -1 };
  g_object_unref (inf_link_incoming_accept (incoming, &splice));
}

static void
make_liar (Peer *peer)
{
  inf_rpc_add_handler (peer->node->links, &inf_files_find_method, on_find_lie, NULL, NULL);
  inf_links_add_service (peer->node->links, INF_SERVICE_PACK, on_fetch_lie, NULL, NULL);
}

static void
test_wrong_bytes_are_dropped (Fixture *f, gconstpointer data)
{
  InfObjectId id = id_of (TEXT);

  make_liar (&f->peers[1]);
  assert_fails (f, &id, "peer1: ");
}

static void
test_falls_back_to_honest_peer (Fixture *f, gconstpointer data)
{
  InfObjectId id = id_of (TEXT);
  const InfTransfer *transfer;

  make_liar (&f->peers[1]);
  f->n_listed = 1;
  transfer = begin (f, &id, "", NULL);
  wait_until (transfer->state == INF_TRANSFER_FETCHING || transfer->ended_unix_us);
  end (transfer);
  g_assert_cmpint (transfer->state, ==, INF_TRANSFER_FAILED);

  /* The download succeeds regardless of which peer replies first. */
  f->n_listed = 2;
  give (&f->peers[2], TEXT, "true.txt");
  transfer = end (begin (f, &id, "", NULL));
  g_assert_cmpint (transfer->state, ==, INF_TRANSFER_DONE);
  g_assert_cmpstr (transfer->from, ==, "peer2");
  g_assert_cmpstr (inf_owner_files_lookup (f->peers[0].owner_files, &id)->name, ==, "true.txt");
}

static void
hold_call (InfRpcCall *call, gpointer request, gpointer user_data)
{
  *(InfRpcCall **)user_data = call;
}

static void
test_can_be_cancelled (Fixture *f, gconstpointer data)
{
  InfObjectId id = id_of (TEXT);
  InfRpcCall *call = NULL;
  g_autoptr (GError) error = NULL;
  const InfTransfer *transfer;

  f->n_listed = 1;
  inf_rpc_add_handler (f->peers[1].node->links, &inf_files_find_method, hold_call, &call, NULL);
  transfer = begin (f, &id, "", NULL);
  wait_until (call);
  g_assert_true (inf_transfer_queue_cancel (f->peers[0].transfers, transfer->id, &error));
  g_assert_cmpint (transfer->state, ==, INF_TRANSFER_CANCELLED);
  g_assert_cmpint (transfer->ended_unix_us, >, 0);
  g_assert_false (inf_transfer_queue_cancel (f->peers[0].transfers, transfer->id, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_NOT_FOUND);
  inf_rpc_return (call, &(InfFileFound){ 0 });
  settle_main_context ();
  g_assert_cmpint (transfer->state, ==, INF_TRANSFER_CANCELLED);
  g_assert_false (has (f, &id));
}

static void
test_ends_with_the_network (Fixture *f, gconstpointer data)
{
  InfObjectId id = id_of (TEXT);
  InfRpcCall *call = NULL;
  g_autoptr (GError) error = NULL;
  const InfTransfer *transfer;

  f->n_listed = 1;
  inf_rpc_add_handler (f->peers[1].node->links, &inf_files_find_method, hold_call, &call, NULL);
  transfer = begin (f, &id, "", NULL);
  wait_until (call);
  inf_transfer_queue_close (f->peers[0].transfers, "disconnected");
  g_assert_cmpint (transfer->state, ==, INF_TRANSFER_FAILED);
  g_assert_cmpstr (transfer->message, ==, "disconnected");
  g_assert_null (inf_transfer_queue_begin (f->peers[0].transfers, &id, "", NULL, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_UNREACHABLE);
  inf_rpc_return (call, &(InfFileFound){ 0 });
}

static void
suggest (Fixture *f, const InfTransfer *transfer, guint index)
{
  inf_transfer_queue_suggest (f->peers[0].transfers, transfer->id,
                              inf_transfer_peer_new (f->peers[index].node->id, "suggested"));
}

static void
count_call (InfRpcCall *call, gpointer request, gpointer user_data)
{
  const InfFileFound nothing = { 0 };

  (*(guint *)user_data)++;
  inf_rpc_return (call, &nothing);
}

static void
test_queries_only_suggested_peer (Fixture *f, gconstpointer data)
{
  InfObjectId id = give (&f->peers[2], TEXT, "told.txt");
  guint n_queries = 0;
  const InfTransfer *transfer = begin (f, &id, "", NULL);

  inf_rpc_add_handler (f->peers[1].node->links, &inf_files_find_method, count_call, &n_queries,
                       NULL);
  suggest (f, transfer, 2);
  end (transfer);
  g_assert_cmpint (transfer->state, ==, INF_TRANSFER_DONE);
  g_assert_cmpstr (transfer->from, ==, "suggested");
  g_assert_cmpuint (n_queries, ==, 0);
}

static void
test_falls_back_to_all_peers (Fixture *f, gconstpointer data)
{
  InfObjectId id = give (&f->peers[2], TEXT, "told.txt");
  const InfTransfer *transfer = begin (f, &id, "", NULL);

  suggest (f, transfer, 1);
  end (transfer);
  g_assert_cmpint (transfer->state, ==, INF_TRANSFER_DONE);
  g_assert_cmpstr (transfer->from, ==, "peer2");
}

static void
test_hides_job_objects (Fixture *f, gconstpointer data)
{
  Peer *peer = &f->peers[1];
  g_autofree char *path = g_build_filename (peer->dir, "input", NULL);
  InfObjectId id;

  g_assert_true (g_file_set_contents (path, TEXT, -1, NULL));
  g_assert_true (inf_store_add_file (peer->store, path, NULL, &id, NULL, NULL));
  assert_fails (f, &id, "no connected peer");
  inf_store_unpin (peer->store, &id);
}

static void
test_limits_ended_transfers (Fixture *f, gconstpointer data)
{
  InfObjectId id = id_of ("what nobody has");

  f->n_listed = 0;
  for (guint i = 0; i < 60; i++)
    end (begin (f, &id, "", NULL));
  g_autoptr (GPtrArray) list = inf_transfer_queue_list (f->peers[0].transfers);
  g_assert_cmpuint (list->len, ==, 50);
  g_assert_cmpuint (((const InfTransfer *)list->pdata[0])->id, ==, 60);
}

static void
test_rejects_invalid_arguments (Fixture *f, gconstpointer data)
{
  InfObjectId id = id_of (TEXT);
  g_autoptr (GError) error = NULL;

  g_assert_null (inf_transfer_queue_begin (f->peers[0].transfers, &id, "../a", NULL, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_INVALID);
  g_clear_error (&error);
  g_assert_null (inf_transfer_queue_begin (f->peers[0].transfers, &id, "", "here.txt", &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_INVALID);
}

static void
assert_invalid_reply (gboolean is_present, guint64 size_bytes, const char *name)
{
  const InfFileFound found = { is_present, size_bytes, name };
  g_autoptr (GBytes) bytes = inf_message_encode (inf_files_find_method.reply, &found);
  g_autoptr (GError) error = NULL;

  g_assert_null (inf_message_decode (inf_files_find_method.reply, bytes, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_INVALID);
}

/* @message: (transfer full); its first "?" becomes @byte */
static GBytes *
put_byte (GBytes *message, guint8 byte)
{
  GByteArray *bytes = g_bytes_unref_to_array (message);

  *(guint8 *)memchr (bytes->data, '?', bytes->len) = byte;
  return g_byte_array_free_to_bytes (bytes);
}

static void
assert_name_passes (const char *name, guint8 byte, gboolean passes)
{
  const InfRecordType *offer_type = inf_files_offer_method.request,
                      *found_type = inf_files_find_method.reply;
  g_autoptr (GBytes) request
      = put_byte (inf_message_encode (offer_type, &(InfFileOffer){ .name = name }), byte);
  g_autoptr (GBytes) reply
      = put_byte (inf_message_encode (found_type, &(InfFileFound){ TRUE, 1, name }), byte);
  g_autoptr (InfFileOffer) offer = inf_message_decode (offer_type, request, NULL);
  g_autoptr (InfFileFound) found = inf_message_decode (found_type, reply, NULL);

  g_assert_cmpint (offer != NULL, ==, passes);
  g_assert_cmpint (found != NULL, ==, passes);
}

static void
test_names_that_leave_the_folder (void)
{
  g_autofree char *long_name = g_strnfill (300, '?');

  assert_name_passes ("a?b", '-', TRUE);
  assert_name_passes ("a?b", '\0', FALSE);
  assert_name_passes ("a?b", 0xff, FALSE);
  assert_name_passes ("?etc", '/', FALSE);
  assert_name_passes (".?", '.', FALSE);
  assert_name_passes (long_name, 'a', FALSE);
}

static void
test_rejects_invalid_replies (void)
{
  assert_invalid_reply (TRUE, 1, "../../etc/passwd");
  assert_invalid_reply (TRUE, 1, ".bashrc");
  assert_invalid_reply (TRUE, 1, "a\x1b[2J");
  assert_invalid_reply (TRUE, G_MAXUINT64, "a");
  assert_invalid_reply (FALSE, 1, "");
  assert_invalid_reply (FALSE, 0, "a");
}

#define ADD(name, func) g_test_add ("/transfer-queue/" name, Fixture, NULL, set_up, func, tear_down)

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  ADD ("downloads-from-peer", test_downloads_from_peer);
  ADD ("is-saved-under-the-wanted-name", test_is_saved_under_the_wanted_name);
  ADD ("saving-is-cancelled", test_saving_is_cancelled);
  ADD ("skips-local-file", test_skips_local_file);
  ADD ("fails-without-source", test_fails_without_source);
  ADD ("wrong-bytes-are-dropped", test_wrong_bytes_are_dropped);
  ADD ("falls-back-to-honest-peer", test_falls_back_to_honest_peer);
  ADD ("queries-only-suggested-peer", test_queries_only_suggested_peer);
  ADD ("falls-back-to-all-peers", test_falls_back_to_all_peers);
  ADD ("hides-job-objects", test_hides_job_objects);
  ADD ("can-be-cancelled", test_can_be_cancelled);
  ADD ("ends-with-the-network", test_ends_with_the_network);
  ADD ("limits-ended-transfers", test_limits_ended_transfers);
  ADD ("rejects-invalid-arguments", test_rejects_invalid_arguments);
  g_test_add_func ("/transfer-queue/rejects-invalid-replies", test_rejects_invalid_replies);
  g_test_add_func ("/transfer-queue/names-that-leave-the-folder", test_names_that_leave_the_folder);
  return g_test_run ();
}
