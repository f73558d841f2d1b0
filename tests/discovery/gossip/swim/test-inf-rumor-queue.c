#include "discovery/gossip/swim/inf-rumor-queue.h"

#include <string.h>

#define ROOM_BYTES 1030

typedef struct
{
  InfRumorQueue *rumors;
  GPtrArray *lists[INF_RUMOR_N_CLASSES];
} Fixture;

static void
set_up (Fixture *fixture, gconstpointer data)
{
  fixture->rumors = inf_rumor_queue_new ();
  for (guint i = 0; i < INF_RUMOR_N_CLASSES; i++)
    fixture->lists[i] = g_ptr_array_new_with_free_func ((GDestroyNotify)g_bytes_unref);
}

static void
tear_down (Fixture *fixture, gconstpointer data)
{
  inf_rumor_queue_free (fixture->rumors);
  for (guint i = 0; i < INF_RUMOR_N_CLASSES; i++)
    g_ptr_array_unref (fixture->lists[i]);
}

static GBytes *
bytes_of (guint8 value, gsize size)
{
  guint8 *data = g_malloc (size);

  memset (data, value, size);
  return g_bytes_new_take (data, size);
}

static void
put (Fixture *fixture, InfRumorClass class, guint64 subject, guint64 key, gsize full_size,
     gsize brief_size)
{
  g_autoptr (GBytes) full = full_size > 0 ? bytes_of (0x40, full_size) : NULL;
  g_autoptr (GBytes) brief = brief_size > 0 ? bytes_of (0x50, brief_size) : NULL;
  const InfRumor rumor = {
    .class = class,
    .subject = subject,
    .key = key,
    .full = full,
    .brief = brief,
    .is_urgent = TRUE,
  };

  inf_rumor_queue_put (fixture->rumors, &rumor);
}

static guint
take (Fixture *fixture, guint64 recipient)
{
  for (guint i = 0; i < INF_RUMOR_N_CLASSES; i++)
    g_ptr_array_set_size (fixture->lists[i], 0);
  return inf_rumor_queue_take (fixture->rumors, recipient, 100, ROOM_BYTES, fixture->lists);
}

static gsize
size_of_lists (Fixture *fixture)
{
  gsize size = 0;

  for (guint i = 0; i < INF_RUMOR_N_CLASSES; i++)
    for (guint j = 0; j < fixture->lists[i]->len; j++)
      size += g_bytes_get_size (g_ptr_array_index (fixture->lists[i], j)) + 2;
  return size;
}

static void
test_flood_of_records_does_not_delay_accusations (Fixture *fixture, gconstpointer data)
{
  for (guint64 i = 0; i < 1000; i++)
    put (fixture, INF_RUMOR_RECORDS, i, 0, 300, 0);
  put (fixture, INF_RUMOR_LIVENESS, 7, 1, 87, 0);
  put (fixture, INF_RUMOR_LIVENESS, 7, 2, 87, 0);
  take (fixture, 5000);
  g_assert_cmpuint (fixture->lists[INF_RUMOR_LIVENESS]->len, ==, 2);
  g_assert_cmpuint (fixture->lists[INF_RUMOR_RECORDS]->len, >, 0);
}

static void
test_accusations_have_a_quota (Fixture *fixture, gconstpointer data)
{
  guint n_records = 0, n_lists = 0;

  for (guint64 i = 0; i < 1000; i++)
    put (fixture, INF_RUMOR_LIVENESS, i, 0, 87, 0);
  for (guint64 i = 0; i < 1000; i++)
    put (fixture, INF_RUMOR_RECORDS, i, 0, 640, 0);
  put (fixture, INF_RUMOR_STATEMENT, 0, 0, 640, 0);
  for (guint i = 0; i < 30; i++)
    {
      take (fixture, 5000);
      n_records += fixture->lists[INF_RUMOR_RECORDS]->len;
      n_lists += fixture->lists[INF_RUMOR_STATEMENT]->len;
      g_assert_true (n_records == 0 || n_lists == 16);
      g_assert_cmpuint (size_of_lists (fixture), <=, ROOM_BYTES);
      g_assert_cmpuint (fixture->lists[INF_RUMOR_LIVENESS]->len, >=, 4);
    }
  g_assert_cmpuint (n_lists, ==, 16);
  g_assert_cmpuint (n_records, ==, 14);
}

/* At 50% loss there are always accusations queued. Records must still be sent in full, because
 * requesting them would be slow. */
static void
test_flood_of_accusations_does_not_shorten_records (Fixture *fixture, gconstpointer data)
{
  for (guint64 i = 0; i < 100; i++)
    put (fixture, INF_RUMOR_LIVENESS, i, 0, 87, 0);
  put (fixture, INF_RUMOR_RECORDS, 7, 0, 300, 16);
  take (fixture, 5000);
  GPtrArray *records = fixture->lists[INF_RUMOR_RECORDS];
  g_assert_cmpuint (records->len, ==, 1);
  g_assert_cmpuint (g_bytes_get_size (g_ptr_array_index (records, 0)), ==, 300);
}

static void
test_accusations_alone_fill_the_datagram (Fixture *fixture, gconstpointer data)
{
  for (guint64 i = 0; i < 100; i++)
    put (fixture, INF_RUMOR_LIVENESS, i, 0, 87, 0);
  take (fixture, 5000);
  g_assert_cmpuint (fixture->lists[INF_RUMOR_LIVENESS]->len, >=, 11);
}

static void
test_full_rumor_precedes_briefs (Fixture *fixture, gconstpointer data)
{
  guint n_full = 0, n_brief = 0;

  put (fixture, INF_RUMOR_RECORDS, 1, 0, 300, 16);
  while (take (fixture, 2) > 0)
    {
      gsize size = g_bytes_get_size (g_ptr_array_index (fixture->lists[INF_RUMOR_RECORDS], 0));
      if (size == 300)
        n_full++;
      else
        n_brief++;
      g_assert_true (size == 300 || size == 17);
      g_assert_true (size == 17 || n_brief == 0);
    }
  g_assert_cmpuint (n_full, ==, 10);
  g_assert_cmpuint (n_brief, ==, 6);
  g_assert_cmpuint (inf_rumor_queue_get_size (fixture->rumors), ==, 0);
}

static void
test_backlog_is_sent_as_briefs (Fixture *fixture, gconstpointer data)
{
  for (guint64 i = 0; i < 29; i++)
    put (fixture, INF_RUMOR_RECORDS, i, 0, 300, 16);
  g_assert_cmpuint (inf_rumor_queue_count_unsent (fixture->rumors), ==, 29);
  g_assert_cmpuint (take (fixture, 100), ==, 1);
  g_assert_cmpuint (g_bytes_get_size (g_ptr_array_index (fixture->lists[INF_RUMOR_RECORDS], 0)), ==,
                    1 + 29 * 16);
  g_assert_cmpuint (inf_rumor_queue_count_unsent (fixture->rumors), ==, 0);
}

static void
test_newer_replaces_older (Fixture *fixture, gconstpointer data)
{
  put (fixture, INF_RUMOR_RECORDS, 1, 0, 300, 0);
  take (fixture, 2);
  put (fixture, INF_RUMOR_RECORDS, 1, 0, 310, 0);
  put (fixture, INF_RUMOR_LIVENESS, 1, 4, 87, 0);
  put (fixture, INF_RUMOR_LIVENESS, 1, 5, 87, 0);
  put (fixture, INF_RUMOR_LIVENESS, 1, 4, 88, 0);
  g_assert_cmpuint (inf_rumor_queue_get_size (fixture->rumors), ==, 3);
  take (fixture, 2);
  g_assert_cmpuint (fixture->lists[INF_RUMOR_RECORDS]->len, ==, 1);
  g_assert_cmpuint (g_bytes_get_size (g_ptr_array_index (fixture->lists[INF_RUMOR_RECORDS], 0)), ==,
                    310);
}

static void
test_own_record_is_skipped (Fixture *fixture, gconstpointer data)
{
  put (fixture, INF_RUMOR_RECORDS, 1, 0, 300, 16);
  put (fixture, INF_RUMOR_LIVENESS, 1, 2, 87, 0);
  take (fixture, 1);
  g_assert_cmpuint (fixture->lists[INF_RUMOR_RECORDS]->len, ==, 0);
  g_assert_cmpuint (fixture->lists[INF_RUMOR_LIVENESS]->len, ==, 1);
}

static void
test_removed_rumor_is_not_sent (Fixture *fixture, gconstpointer data)
{
  for (guint64 key = 0; key < 5; key++)
    put (fixture, INF_RUMOR_LIVENESS, 1, key, 87, 0);
  put (fixture, INF_RUMOR_RECORDS, 1, 0, 300, 16);
  put (fixture, INF_RUMOR_RECORDS, 2, 0, 300, 16);
  inf_rumor_queue_drop (fixture->rumors, INF_RUMOR_LIVENESS, 1);
  g_assert_cmpuint (inf_rumor_queue_get_size (fixture->rumors), ==, 2);
  inf_rumor_queue_drop_subject (fixture->rumors, 1);
  g_assert_cmpuint (inf_rumor_queue_get_size (fixture->rumors), ==, 1);
  g_assert_cmpuint (inf_rumor_queue_count_urgent (fixture->rumors), ==, 1);
  g_assert_cmpuint (take (fixture, 3), ==, 1);
}

#define ADD(path, func) g_test_add (path, Fixture, NULL, set_up, func, tear_down)

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  ADD ("/rumor-queue/flood-of-records-does-not-delay-accusations",
       test_flood_of_records_does_not_delay_accusations);
  ADD ("/rumor-queue/accusations-have-a-quota", test_accusations_have_a_quota);
  ADD ("/rumor-queue/flood-of-accusations-does-not-shorten-records",
       test_flood_of_accusations_does_not_shorten_records);
  ADD ("/rumor-queue/accusations-alone-fill-the-datagram",
       test_accusations_alone_fill_the_datagram);
  ADD ("/rumor-queue/full-rumor-precedes-briefs", test_full_rumor_precedes_briefs);
  ADD ("/rumor-queue/backlog-is-sent-as-briefs", test_backlog_is_sent_as_briefs);
  ADD ("/rumor-queue/newer-replaces-older", test_newer_replaces_older);
  ADD ("/rumor-queue/own-record-is-skipped", test_own_record_is_skipped);
  ADD ("/rumor-queue/removed-rumor-is-not-sent", test_removed_rumor_is_not_sent);
  return g_test_run ();
}
