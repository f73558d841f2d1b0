#include "grid/folder/inf-folder-readahead.h"

/* Each piece of a file holds one number: its offset plus the version of the file. */

#define PIECE_BYTES (128 * 1024)

typedef struct
{
  guint64 unique;
  guint64 content;
} Asked;

typedef struct
{
  InfFolderReadahead *readahead;
  GArray *asked;
  guint n_answered;
  guint64 version;
  gboolean is_waiting; /* the kernel */
  guint64 content;     /* the last that it got */
  gint64 now_us;
  gint64 piece_us; /* how long the network takes for one */
} Fixture;

static void
to_server (const void *head, gsize head_bytes, const void *body, gsize body_bytes, gpointer data)
{
  const struct fuse_in_header *header = head;
  const struct fuse_read_in *in = body;
  Fixture *f = data;
  Asked asked = { header->unique, in->offset + f->version };

  g_array_append_val (f->asked, asked);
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
  f->asked = g_array_new (FALSE, FALSE, sizeof (Asked));
}

static void
tear_down (Fixture *f, gconstpointer data)
{
  inf_folder_readahead_free (f->readahead);
  g_array_unref (f->asked);
}

static gboolean
answer_next (Fixture *f, int result)
{
  g_assert_cmpuint (f->n_answered, <, f->asked->len);
  const Asked *next = &g_array_index (f->asked, Asked, f->n_answered++);

  f->now_us += f->piece_us;
  return inf_folder_readahead_take_answer (f->readahead, next->unique, result, &next->content);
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
        g_assert_true (answer_next (f, sizeof f->content));
      g_assert_cmpuint (f->content, ==, i * PIECE_BYTES + f->version);
    }
}

static void
test_ranks_share_a_run (Fixture *f, gconstpointer data)
{
  for (guint i = 0; i < 100; i++)
    read_pieces (f, i % 3, i, 1);
  g_assert_cmpuint (f->asked->len, ==, 100 + INF_FOLDER_AHEAD_BYTES / PIECE_BYTES);
}

static void
test_a_crowd_is_bounded (Fixture *f, gconstpointer data)
{
  for (guint i = 0; i < 100; i++)
    for (guint rank = 0; rank < 20; rank++)
      read_pieces (f, rank, 1000 * rank + i, 1);
  g_assert_cmpuint (f->asked->len, ==, 2000 + INF_FOLDER_ALL_AHEAD_BYTES / PIECE_BYTES);
}

static void
test_jumps_cost_nothing (Fixture *f, gconstpointer data)
{
  for (guint i = 0; i < 100; i++)
    read_pieces (f, 1, 2 * i, 1);
  g_assert_cmpuint (f->asked->len, ==, 100);
}

static void
test_slow_network_is_not_filled (Fixture *f, gconstpointer data)
{
  f->piece_us = G_USEC_PER_SEC;
  for (guint i = 0; i < 100; i++)
    {
      read_pieces (f, 1, i, 1);
      g_assert_cmpuint (f->asked->len - f->n_answered, <=, 2);
    }
}

static void
test_nothing_outlives_its_lease (Fixture *f, gconstpointer data)
{
  read_pieces (f, 1, 0, 10);
  g_assert_true (answer_next (f, sizeof f->content));
  inf_folder_readahead_forget (f->readahead, 1);
  f->version++;
  read_pieces (f, 2, 10, 10);
}

static void
test_wrong_answers_are_refused (Fixture *f, gconstpointer data)
{
  read_pieces (f, 1, 0, 10);
  g_assert_false (answer_next (f, PIECE_BYTES + 1));
  g_assert_false (answer_next (f, sizeof f->content)); /* out of turn */
}

#define ADD(name, func) g_test_add ("/readahead/" name, Fixture, NULL, set_up, func, tear_down)

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  ADD ("ranks-share-a-run", test_ranks_share_a_run);
  ADD ("a-crowd-is-bounded", test_a_crowd_is_bounded);
  ADD ("jumps-cost-nothing", test_jumps_cost_nothing);
  ADD ("slow-network-is-not-filled", test_slow_network_is_not_filled);
  ADD ("nothing-outlives-its-lease", test_nothing_outlives_its_lease);
  ADD ("wrong-answers-are-refused", test_wrong_answers_are_refused);
  return g_test_run ();
}
