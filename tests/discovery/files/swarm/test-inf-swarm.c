#include "common/inf-error.h"
#include "common/inf-tree.h"
#include "discovery/files/inf-files.h"
#include "discovery/files/inf-store-pins.h"
#include "discovery/files/inf-upload.h"
#include "discovery/files/swarm/inf-chunk-socket.h"
#include "discovery/files/swarm/inf-partial.h"
#include "tests/discovery/link/link-fixture.h"

#include <glib/gstdio.h>
#include <string.h>
#include <sys/resource.h>

/* Large objects between nodes in one process, with real links. The first node has the object. */

#define N_PEERS 13
#define SIZE_BYTES (24 * INF_CHUNK_BYTES + 7)

typedef struct
{
  Node *node;
  InfStore *store;
  InfTraffic *traffic;
  InfFiles *files;
  gboolean is_private;
  GAsyncResult *result;
} Peer;

static char *dir;
static Peer peers[N_PEERS];
static Peer *const origin = &peers[0];
static guint8 content[SIZE_BYTES];
static InfObject object;

#define poll_until(condition)                                                                      \
  while (!(condition))                                                                             \
    if (!g_main_context_iteration (NULL, FALSE))                                                   \
  g_usleep (1000)

static InfEndpoint *
locate (const InfPeerId *peer_id, gpointer user_data)
{
  for (Peer *peer = peers; peer < peers + N_PEERS; peer++)
    if (inf_peer_id_equal (inf_endpoint_get_peer_id (peer->node->endpoint), peer_id))
      return inf_endpoint_ref (peer->node->endpoint);
  return NULL;
}

static gboolean
is_shared (const InfObjectId *id, gpointer peer)
{
  return !((Peer *)peer)->is_private;
}

static GBytes *
make_list (const guint8 *data)
{
  GByteArray *states = g_byte_array_new ();
  g_autoptr (InfSha256) hash = inf_sha256_new_recording (INF_CHUNK_BYTES, states);

  inf_sha256_update (hash, data, SIZE_BYTES);
  inf_sha256_finish (hash, (InfObjectId){ 0 }.bytes);
  memcpy (states->data + states->len - sizeof object.id, &object.id, sizeof object.id);
  return g_byte_array_free_to_bytes (states);
}

/* Makes @data the peer's object, with the list that @listed has; with %NULL it has none yet. */
static void
plant (Peer *peer, const guint8 *data, const guint8 *listed)
{
  g_autoptr (GBytes) list = listed ? make_list (listed) : NULL;
  char *path;
  int fd = inf_store_create_temporary (peer->store, &path, NULL);

  g_assert_cmpint (write (fd, data, SIZE_BYTES), ==, SIZE_BYTES);
  close (fd);
  g_assert_true (inf_store_adopt (peer->store, path, &object.id, list, NULL));
}

static guint8 *
spoil_chunk (guint index)
{
  guint8 *spoilt = g_memdup2 (content, SIZE_BYTES);

  spoilt[index * INF_CHUNK_BYTES] ^= 1;
  return spoilt;
}

static void
set_up (void)
{
  dir = g_dir_make_tmp ("infinity-swarm-XXXXXX", NULL);
  for (guint i = 0; i < SIZE_BYTES; i++)
    content[i] = (guint8)(i * 2654435761u >> 24);
  inf_sha256_of_data (content, SIZE_BYTES, object.id.bytes);
  object.size_bytes = SIZE_BYTES;
  for (Peer *peer = peers; peer < peers + N_PEERS; peer++)
    {
      g_autofree char *path = g_strdup_printf ("%s/%td", dir, peer - peers);
      *peer = (Peer){ node_new (), inf_store_new (path, NULL), inf_traffic_new (NULL) };
      peer->files = inf_files_new (peer->node->links, peer->store,
                                   &(InfFilesOwner){ peer->traffic, is_shared, peer, locate });
    }
  plant (origin, content, content);
}

static gboolean
has_leftovers (const Peer *peer)
{
  g_autofree char *path = g_strdup_printf ("%s/%td/tmp", dir, peer - peers);
  g_autoptr (GDir) tmp = g_dir_open (path, 0, NULL);

  return g_dir_read_name (tmp) != NULL;
}

static void
run_case (gconstpointer test)
{
  set_up ();
  ((GTestFunc)test) ();
  for (Peer *peer = peers; peer < peers + N_PEERS; peer++)
    inf_links_stop (peer->node->links);
  for (Peer *peer = peers; peer < peers + N_PEERS; peer++)
    {
      poll_until (!has_leftovers (peer));
      let_go (peer->files);
      node_free (peer->node);
      inf_store_unref (peer->store);
      inf_traffic_unref (peer->traffic);
    }
  g_assert_true (inf_tree_remove (dir, NULL));
  g_free (dir);
}

static guint
begin_fetch (Peer *peer, Peer *holder)
{
  inf_store_pin (peer->store, &object.id);
  return inf_files_fetch_async (peer->files, holder->node->endpoint, &object, 1, NULL, NULL, NULL,
                                on_result, &peer->result);
}

static GError *
await_fetch (Peer *peer)
{
  GError *error = NULL;

  wait_until (peer->result);
  inf_files_fetch_finish (peer->files, peer->result, &error);
  g_clear_object (&peer->result);
  return error;
}

static void
assert_arrives (Peer *peer)
{
  g_autoptr (GError) error = await_fetch (peer);
  g_autofree char *path = inf_store_get_path (peer->store, &object.id);
  g_autoptr (GMappedFile) file = g_mapped_file_new (path, FALSE, NULL);

  g_assert_no_error (error);
  g_assert_cmpmem (g_mapped_file_get_contents (file), g_mapped_file_get_length (file), content,
                   SIZE_BYTES);
}

static void
assert_fails (Peer *peer, InfError code)
{
  g_autoptr (GError) error = await_fetch (peer);

  g_assert_error (error, INF_ERROR, (int)code);
  g_assert_false (inf_store_has (peer->store, &object.id));
}

static guint
count_moved_mib (Peer *peer)
{
  return (guint)(inf_traffic_get_month_bytes (peer->traffic) / INF_CHUNK_BYTES);
}

static void
limit_upload (Peer *peer, guint64 bytes_s)
{
  inf_traffic_set_limits (peer->traffic, &(InfTrafficLimits){ .up_bytes_s = bytes_s });
}

static void
test_twelve_take_from_each_other (void)
{
  limit_upload (origin, 8 * INF_CHUNK_BYTES);
  for (guint i = 1; i < N_PEERS; i++)
    {
      peers[i].is_private = TRUE;
      begin_fetch (&peers[i], origin);
    }
  for (guint i = 1; i < N_PEERS; i++)
    assert_arrives (&peers[i]);
  g_assert_cmpuint (count_moved_mib (origin), <, 6 * 24);
}

/* As an interrupted transfer leaves it. */
static void
leave_chunks (Peer *peer, guint from, guint to)
{
  g_autoptr (GBytes) list = make_list (content);
  g_autoptr (InfPartial) partial = inf_partial_open (peer->store, &object, list, TRUE, NULL);

  for (guint i = from; i < to; i++)
    g_assert_true (inf_partial_put (partial, list, i, content + i * INF_CHUNK_BYTES, NULL));
  inf_partial_save (partial);
}

static void
test_two_halves_make_a_whole_without_the_origin (void)
{
  leave_chunks (&peers[1], 0, 12);
  leave_chunks (&peers[2], 12, 25);
  limit_upload (origin, 200 * 1024);
  for (guint i = 1; i <= 2; i++)
    {
      limit_upload (&peers[i], 4 * INF_CHUNK_BYTES);
      inf_files_make_resumable (peers[i].files, begin_fetch (&peers[i], origin));
    }
  for (guint i = 1; i <= 2; i++)
    poll_until (inf_files_get_served_us (peers[i].files,
                                         inf_endpoint_get_peer_id (peers[3 - i].node->endpoint)));
  inf_links_stop (origin->node->links);
  assert_arrives (&peers[1]);
  assert_arrives (&peers[2]);
}

/* The liar is first, and all but its last chunk pass by its own list. */
static void
test_a_false_list_is_disproved_and_true_chunks_stay (void)
{
  g_autofree guint8 *spoilt = spoil_chunk (6);
  Peer *liar = &peers[1], *fetcher = &peers[2];

  plant (liar, spoilt, spoilt);
  limit_upload (liar, 4 * INF_CHUNK_BYTES);
  guint fetch = begin_fetch (fetcher, liar);
  poll_until (count_moved_mib (fetcher) >= 9);
  limit_upload (liar, 1024);
  inf_files_add_source (fetcher->files, fetch, origin->node->endpoint);
  assert_arrives (fetcher);
  g_assert_cmpuint (count_moved_mib (origin), <=, 24 - 6);
}

static void
test_a_liar_spoils_nothing_that_came_before (void)
{
  g_autofree guint8 *spoilt = spoil_chunk (0);

  plant (&peers[1], spoilt, spoilt);
  leave_chunks (&peers[2], 0, 20);
  inf_files_make_resumable (peers[2].files, begin_fetch (&peers[2], &peers[1]));
  assert_fails (&peers[2], INF_ERROR_CORRUPT);
  inf_files_make_resumable (peers[2].files, begin_fetch (&peers[2], origin));
  assert_arrives (&peers[2]);
  g_assert_cmpuint (count_moved_mib (origin), <=, 4);
}

static void
test_what_is_removed_is_sent_no_further (void)
{
  limit_upload (origin, 4 * INF_CHUNK_BYTES);
  begin_fetch (&peers[1], origin);
  poll_until (count_moved_mib (&peers[1]) >= 1);
  g_assert_true (inf_store_remove_unneeded (origin->store, &object.id, NULL));
  assert_fails (&peers[1], INF_ERROR_NOT_FOUND);
}

static void
test_a_liar_alone_leaves_nothing (void)
{
  g_autofree guint8 *spoilt = spoil_chunk (6);

  plant (&peers[1], spoilt, spoilt);
  begin_fetch (&peers[2], &peers[1]);
  assert_fails (&peers[2], INF_ERROR_CORRUPT);
}

static void
test_a_damaged_holder_hears_of_it_and_is_avoided (void)
{
  g_autofree guint8 *spoilt = spoil_chunk (3);
  Peer *damaged = &peers[1], *fetcher = &peers[2];

  plant (damaged, spoilt, content);
  begin_fetch (fetcher, damaged);
  assert_fails (fetcher, INF_ERROR_CORRUPT);
  poll_until (!inf_store_has (damaged->store, &object.id));
  plant (damaged, content, content);
  inf_files_add_source (fetcher->files, begin_fetch (fetcher, damaged), origin->node->endpoint);
  assert_arrives (fetcher);
  poll_until (count_moved_mib (origin) == 24);
}

static void
test_a_lost_list_is_made_again (void)
{
  plant (&peers[1], content, NULL);
  begin_fetch (&peers[2], &peers[1]);
  assert_arrives (&peers[2]);
}

static void
test_a_broken_link_loses_nothing (void)
{
  limit_upload (origin, 16 * INF_CHUNK_BYTES);
  begin_fetch (&peers[1], origin);
  poll_until (count_moved_mib (&peers[1]) >= 12);
  inf_links_disconnect (peers[1].node->links, inf_endpoint_get_peer_id (origin->node->endpoint));
  assert_arrives (&peers[1]);
  g_assert_cmpuint (count_moved_mib (&peers[1]), <, 34);
}

static void
test_what_is_not_shared_goes_to_grantees_alone (void)
{
  g_autoptr (InfStorePins) pins = inf_store_pins_new (origin->store);
  g_autoptr (GBytes) secret = g_bytes_new_static ("secret", 6);

  origin->is_private = TRUE;
  inf_store_pin (origin->store, &object.id);
  inf_store_pins_add (pins, &object.id);
  inf_store_pins_grant (pins, inf_endpoint_get_peer_id (peers[1].node->endpoint));
  begin_fetch (&peers[1], origin);
  begin_fetch (&peers[2], origin);
  assert_arrives (&peers[1]);
  assert_fails (&peers[2], INF_ERROR_NOT_FOUND);

  object.size_bytes = g_bytes_get_size (secret);
  g_assert_true (inf_store_add_bytes (origin->store, secret, &object.id, NULL));
  begin_fetch (&peers[1], origin);
  assert_fails (&peers[1], INF_ERROR_NOT_FOUND);
}

static gboolean
move_out (Peer *peer, gint64 patience_us)
{
  g_autofree char *path = g_build_filename (dir, "moved", NULL);

  return inf_store_move_out (peer->store, &object.id, path, patience_us);
}

static gboolean
has_served (Peer *peer, Peer *other)
{
  return inf_files_get_served_us (peer->files, inf_endpoint_get_peer_id (other->node->endpoint))
         > 0;
}

static void
limit_download (Peer *peer, guint64 bytes_s)
{
  inf_traffic_set_limits (peer->traffic, &(InfTrafficLimits){ .down_bytes_s = bytes_s });
}

/* One peer is held back by its own limit, and reads from a holder and from a fellow. */
static void
test_what_others_read_is_not_moved (void)
{
  Peer *fellow = &peers[1], *slow = &peers[2];

  inf_store_pin (origin->store, &object.id);
  limit_download (fellow, 100 * 1024);
  limit_download (slow, 100 * 1024);
  begin_fetch (fellow, origin);
  begin_fetch (slow, origin);
  poll_until (has_served (fellow, slow));
  limit_download (fellow, 0);
  assert_arrives (fellow);
  g_assert_cmpuint (count_moved_mib (slow), <, 12);
  g_assert_false (move_out (origin, 0));
  g_assert_false (move_out (fellow, 0));
  limit_download (slow, 0);
  assert_arrives (slow);
  poll_until (move_out (fellow, 0));
}

static void
test_what_is_sent_whole_moves_afterwards (void)
{
  g_autoptr (GArray) ids = g_array_new (FALSE, FALSE, sizeof (InfObjectId));
  guint8 first;
  int fd;

  inf_store_pin (origin->store, &object.id);
  g_array_append_val (ids, object.id);
  inf_upload_unref (inf_upload_start (origin->store, origin->traffic, ids, FALSE, &fd, NULL));
  g_assert_cmpint (read (fd, &first, 1), ==, 1);
  g_assert_false (move_out (origin, 0));
  close (fd);
  g_assert_true (move_out (origin, G_TIME_SPAN_MINUTE));
}

/* The host's first swarm, for another submitter, gets nowhere. Its second has what a fellow lacks.
 */
static void
test_a_fellow_joins_the_swarm_of_its_own_holder (void)
{
  Peer *host = &peers[1], *fellow = &peers[2], *other = &peers[3];
  g_autoptr (InfFiles) for_other
      = inf_files_ref_for_peer (host->files, inf_endpoint_get_peer_id (other->node->endpoint));
  g_autoptr (GCancellable) cancellable = g_cancellable_new ();
  g_autoptr (GAsyncResult) result = NULL;

  plant (other, content, content);
  limit_upload (other, 10 * 1024);
  limit_upload (origin, 10 * 1024);
  inf_files_fetch_async (for_other, other->node->endpoint, &object, 1, cancellable, NULL, NULL,
                         on_result, &result);
  poll_until (inf_traffic_get_month_bytes (other->traffic) > 0);
  leave_chunks (host, 1, 25);
  inf_files_make_resumable (host->files, begin_fetch (host, origin));
  begin_fetch (fellow, origin);
  poll_until (count_moved_mib (fellow) >= 12);
  limit_upload (origin, 0);
  assert_arrives (fellow);
  assert_arrives (host);
  g_cancellable_cancel (cancellable);
  wait_until (result);
}

static void
answer_with_frame (InfLinkIncoming *incoming, gpointer user_data)
{
  const InfChunkFrame *frame = user_data;
  g_autoptr (GBytes) list = make_list (content);
  InfSplice splice;
  int fd = inf_chunk_socket_open (&splice, NULL);

  inf_chunk_socket_write_head (fd, INF_CHUNK_LIST, 1, g_bytes_get_size (list));
  inf_chunk_socket_write (fd, g_bytes_get_data (list, NULL), g_bytes_get_size (list));
  inf_chunk_socket_write_head (fd, frame->type, frame->number, frame->body_bytes);
  close (fd);
  splice.out_fd = -1;
  g_object_unref (inf_link_incoming_accept (incoming, &splice));
}

static void
test_frames_out_of_place_end_a_source (void)
{
  static InfChunkFrame frames[] = { { INF_CHUNK_HOLE, 5 },
                                    { INF_CHUNK_HAVE, 1 },
                                    { INF_CHUNK_SEAT, 0, 4096 },
                                    { INF_CHUNK_LIST, 1, 25 * 32 },
                                    { 99 } };

  for (guint i = 0; i < G_N_ELEMENTS (frames); i++)
    {
      inf_links_add_service (peers[2 + i].node->links, INF_SERVICE_CHUNKS, answer_with_frame,
                             &frames[i], NULL);
      begin_fetch (&peers[1], &peers[2 + i]);
      assert_fails (&peers[1], INF_ERROR_CORRUPT);
    }
}

int
main (int argc, char **argv)
{
  struct rlimit limit;

  g_test_init (&argc, &argv, NULL);
  /* A dozen nodes in one process need more than the usual 1,024 descriptors. */
  g_assert_no_errno (getrlimit (RLIMIT_NOFILE, &limit));
  limit.rlim_cur = limit.rlim_max;
  g_assert_no_errno (setrlimit (RLIMIT_NOFILE, &limit));
  g_test_add_data_func ("/swarm/twelve-take-from-each-other", test_twelve_take_from_each_other,
                        run_case);
  g_test_add_data_func ("/swarm/two-halves-make-a-whole-without-the-origin",
                        test_two_halves_make_a_whole_without_the_origin, run_case);
  g_test_add_data_func ("/swarm/a-false-list-is-disproved-and-true-chunks-stay",
                        test_a_false_list_is_disproved_and_true_chunks_stay, run_case);
  g_test_add_data_func ("/swarm/a-liar-alone-leaves-nothing", test_a_liar_alone_leaves_nothing,
                        run_case);
  g_test_add_data_func ("/swarm/a-damaged-holder-hears-of-it-and-is-avoided",
                        test_a_damaged_holder_hears_of_it_and_is_avoided, run_case);
  g_test_add_data_func ("/swarm/a-lost-list-is-made-again", test_a_lost_list_is_made_again,
                        run_case);
  g_test_add_data_func ("/swarm/a-broken-link-loses-nothing", test_a_broken_link_loses_nothing,
                        run_case);
  g_test_add_data_func ("/swarm/what-is-not-shared-goes-to-grantees-alone",
                        test_what_is_not_shared_goes_to_grantees_alone, run_case);
  g_test_add_data_func ("/swarm/frames-out-of-place-end-a-source",
                        test_frames_out_of_place_end_a_source, run_case);
  g_test_add_data_func ("/swarm/a-liar-spoils-nothing-that-came-before",
                        test_a_liar_spoils_nothing_that_came_before, run_case);
  g_test_add_data_func ("/swarm/what-is-removed-is-sent-no-further",
                        test_what_is_removed_is_sent_no_further, run_case);
  g_test_add_data_func ("/swarm/what-others-read-is-not-moved", test_what_others_read_is_not_moved,
                        run_case);
  g_test_add_data_func ("/swarm/what-is-sent-whole-moves-afterwards",
                        test_what_is_sent_whole_moves_afterwards, run_case);
  g_test_add_data_func ("/swarm/a-fellow-joins-the-swarm-of-its-own-holder",
                        test_a_fellow_joins_the_swarm_of_its_own_holder, run_case);
  return g_test_run ();
}
