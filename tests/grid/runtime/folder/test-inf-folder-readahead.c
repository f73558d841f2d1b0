#include "grid/runtime/folder/inf-folder-readahead.h"

/* Each piece contains one number: its offset plus the file's version. */

#define PIECE_BYTES (128 * 1024)

typedef struct
{
  guint64 unique;
  guint64 content;
} SentRequest;

typedef struct
{
  InfFolderReadahead *readahead;
  GArray *requests;
  guint n_replied;
  guint64 version;
  gboolean is_waiting; /* whether the kernel awaits a reply */
  guint64 content;     /* the kernel's last received piece */
  gint64 now_us;
  gint64 piece_us; /* network delay per piece */
} Fixture;

static void
to_server (const void *head, gsize head_bytes, const void *body, gsize body_bytes, gpointer data)
{
  const struct fuse_in_header *header = head;
  const struct fuse_read_in *in = body;
  Fixture *f = data;
  SentRequest requests = { header->unique, in->offset + f->version };

  g_array_append_val (f->requests, requests);
}

static void
to_kernel (guint64 unique, int result, const void *body, gpointer data)
{
  Fixture *f = data;

  g_assert_true (f->is_waiting);
  f->is_waiting = FALSE;
  f->content = *(const guint64 *)body;
}

static void
set_up (Fixture *f, gconstpointer data)
{
  f->readahead = inf_folder_readahead_new (to_server, to_kernel, f);
  f->requests = g_array_new (FALSE, FALSE, sizeof (SentRequest));
}

static void
tear_down (Fixture *f, gconstpointer data)
{
  inf_folder_readahead_free (f->readahead);
  g_array_unref (f->requests);
}

static gboolean
reply_to_next (Fixture *f, int result)
{
  g_assert_cmpuint (f->n_replied, <, f->requests->len);
  const SentRequest *next = &g_array_index (f->requests, SentRequest, f->n_replied++);

  f->now_us += f->piece_us;
  return inf_folder_readahead_handle_reply (f->readahead, next->unique, result, &next->content);
}

static void
read_pieces (Fixture *f, guint64 handle_id, guint64 first, guint n_pieces)
{
  for (guint64 i = first; i < first + n_pieces; i++)
    {
      InfFolderRequest request
          = { .header.unique = 2, .in.read = { handle_id, i * PIECE_BYTES, PIECE_BYTES } };

      f->is_waiting = TRUE;
      inf_folder_readahead_read (f->readahead, &request, f->now_us);
      while (f->is_waiting)
        g_assert_true (reply_to_next (f, sizeof f->content));
      g_assert_cmpuint (f->content, ==, i * PIECE_BYTES + f->version);
    }
}

static void
test_ranks_share_a_run (Fixture *f, gconstpointer data)
{
  for (guint i = 0; i < 100; i++)
    read_pieces (f, i % 3, i, 1);
  g_assert_cmpuint (f->requests->len, ==, 100 + INF_FOLDER_AHEAD_BYTES / PIECE_BYTES);
}

static void
test_total_prefetch_is_bounded (Fixture *f, gconstpointer data)
{
  for (guint i = 0; i < 100; i++)
    for (guint rank = 0; rank < 20; rank++)
      read_pieces (f, rank, 1000 * rank + i, 1);
  g_assert_cmpuint (f->requests->len, ==, 2000 + INF_FOLDER_ALL_AHEAD_BYTES / PIECE_BYTES);
}

static void
test_jumps_cost_nothing (Fixture *f, gconstpointer data)
{
  for (guint i = 0; i < 100; i++)
    read_pieces (f, 1, 2 * i, 1);
  g_assert_cmpuint (f->requests->len, ==, 100);
}

static void
test_slow_network_is_not_filled (Fixture *f, gconstpointer data)
{
  f->piece_us = G_USEC_PER_SEC;
  for (guint i = 0; i < 100; i++)
    {
      read_pieces (f, 1, i, 1);
      g_assert_cmpuint (f->requests->len - f->n_replied, <=, 2);
    }
}

static void
test_nothing_outlives_its_lease (Fixture *f, gconstpointer data)
{
  read_pieces (f, 1, 0, 10);
  g_assert_true (reply_to_next (f, sizeof f->content));
  inf_folder_readahead_forget (f->readahead, 1);
  f->version++;
  read_pieces (f, 2, 10, 10);
}

static void
test_invalid_replies_are_rejected (Fixture *f, gconstpointer data)
{
  read_pieces (f, 1, 0, 10);
  g_assert_false (reply_to_next (f, PIECE_BYTES + 1));
  g_assert_false (reply_to_next (f, sizeof f->content)); /* out of order */
}

#define ADD(name, func) g_test_add ("/readahead/" name, Fixture, NULL, set_up, func, tear_down)

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  ADD ("ranks-share-a-run", test_ranks_share_a_run);
  ADD ("total-prefetch-is-bounded", test_total_prefetch_is_bounded);
  ADD ("jumps-cost-nothing", test_jumps_cost_nothing);
  ADD ("slow-network-is-not-filled", test_slow_network_is_not_filled);
  ADD ("nothing-outlives-its-lease", test_nothing_outlives_its_lease);
  ADD ("invalid-replies-are-rejected", test_invalid_replies_are_rejected);
  return g_test_run ();
}
