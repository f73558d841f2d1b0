#include "grid/submit/job/inf-sent-files.h"

#include <string.h>

#define MIB ((guint64)1 << 20)
#define HOUR G_TIME_SPAN_HOUR

static const InfPeerId ash = { { 1 } }, elm = { { 2 } };
static const InfDbSchema schema = { "test", 1, INF_SENT_FILES_TABLE };

typedef struct
{
  InfDb *db;
  InfSentFiles *sent;
  gint64 now_unix_us;
} Fixture;

static void
set_up (Fixture *f, gconstpointer data)
{
  f->db = inf_db_open_in_memory (&schema, NULL);
  f->sent = inf_sent_files_load (f->db);
  f->now_unix_us = 1000 * HOUR;
}

static void
tear_down (Fixture *f, gconstpointer data)
{
  inf_sent_files_free (f->sent);
  inf_db_close (f->db);
}

static void
restart (Fixture *f)
{
  inf_sent_files_free (f->sent);
  f->sent = inf_sent_files_load (f->db);
}

/* Returns files whose contents are numbered from @first. */
static InfTree *
make_tree (guint first, guint n_files, guint64 size_bytes)
{
  InfTree *tree = inf_tree_new ();

  for (guint number = first; number < first + n_files; number++)
    {
      InfTreeEntry file = { .path = "file", .object.size_bytes = size_bytes };

      inf_sha256_of_data (&number, sizeof number, file.object.id.bytes);
      inf_tree_add (tree, &file);
    }
  return tree;
}

static void
download (Fixture *f, const InfPeerId *host, const InfTree *software)
{
  g_autofree guint8 *is_requested = g_malloc (software->len);

  memset (is_requested, TRUE, software->len);
  inf_sent_files_note_software (f->sent, host, software, is_requested, f->now_unix_us);
}

static void
send_data (Fixture *f, const InfPeerId *host, const InfTree *tree)
{
  g_autoptr (InfFileSample) sample = inf_file_sample_new ();

  inf_file_sample_add_tree (sample, tree);
  inf_sent_files_note_data (f->sent, host, sample, f->now_unix_us);
}

static guint64
count_mib (Fixture *f, const InfPeerId *host, const InfTree *tree)
{
  g_autoptr (InfFileSample) sample = inf_file_sample_new ();

  inf_file_sample_add_tree (sample, tree);
  g_autoptr (GBytes) bytes = inf_file_sample_encode (sample);
  return inf_sent_files_count_bytes (f->sent, host, bytes, f->now_unix_us) / MIB;
}

static void
test_shared_files_are_estimated (Fixture *f, gconstpointer data)
{
  g_autoptr (InfTree) old = make_tree (0, 20000, 32 * 1024);
  g_autoptr (InfTree) new = make_tree (10000, 20000, 32 * 1024);
  g_autoptr (InfTree) other = make_tree (20000, 20000, 32 * 1024);

  download (f, &ash, old);
  restart (f);
  g_assert_cmpfloat_with_epsilon ((double)count_mib (f, &ash, old), 625, 100);
  g_assert_cmpfloat_with_epsilon ((double)count_mib (f, &ash, new), 312, 70);
  g_assert_cmpuint (count_mib (f, &ash, other), ==, 0);
  g_assert_cmpuint (count_mib (f, &elm, old), ==, 0);
}

static void
test_only_downloaded_software_counts (Fixture *f, gconstpointer data)
{
  g_autoptr (InfTree) software = make_tree (0, 3, 10 * MIB);

  inf_sent_files_note_software (f->sent, &ash, software, NULL, f->now_unix_us);
  g_assert_cmpuint (count_mib (f, &ash, software), ==, 0);
  inf_sent_files_note_software (f->sent, &ash, software, (guint8[]){ 0, 1, 0 }, f->now_unix_us);
  g_assert_cmpuint (count_mib (f, &ash, software), ==, 10);
}

static void
test_only_data_expires (Fixture *f, gconstpointer data)
{
  g_autoptr (InfTree) software = make_tree (0, 1, 50 * MIB);
  g_autoptr (InfTree) inputs = make_tree (1, 1, 70 * MIB);

  download (f, &ash, software);
  send_data (f, &ash, inputs);
  f->now_unix_us += 23 * HOUR;
  g_assert_cmpuint (count_mib (f, &ash, inputs), ==, 70);
  f->now_unix_us += 2 * HOUR;
  g_assert_cmpuint (count_mib (f, &ash, inputs), ==, 0);
  g_assert_cmpuint (count_mib (f, &ash, software), ==, 50);
}

static void
test_eviction_forgets_older_files (Fixture *f, gconstpointer data)
{
  g_autoptr (InfTree) older = make_tree (0, 1, 50 * MIB);
  g_autoptr (InfTree) evicted = make_tree (1, 1, 50 * MIB);
  g_autoptr (InfTree) newer = make_tree (2, 1, 50 * MIB);
  const InfTree *jobs[] = { older, evicted, newer, evicted };

  for (guint i = 0; i < G_N_ELEMENTS (jobs); i++)
    {
      download (f, &ash, jobs[i]);
      f->now_unix_us += HOUR;
    }
  g_assert_cmpuint (count_mib (f, &ash, older), ==, 0);
  g_assert_cmpuint (count_mib (f, &ash, evicted), ==, 50);
  g_assert_cmpuint (count_mib (f, &ash, newer), ==, 50);
}

static void
test_host_that_keeps_nothing_gains_nothing (Fixture *f, gconstpointer data)
{
  g_autoptr (InfTree) software = make_tree (0, 1, 50 * MIB);

  for (guint i = 0; i < 3; i++)
    {
      download (f, &ash, software);
      send_data (f, &ash, software);
    }
  g_assert_cmpuint (count_mib (f, &ash, software), ==, 0);
  inf_sent_files_note_software (f->sent, &ash, software, NULL, f->now_unix_us);
  g_assert_cmpuint (count_mib (f, &ash, software), ==, 50);
}

static void
test_files_and_hosts_are_limited (Fixture *f, gconstpointer data)
{
  g_autoptr (InfTree) first = make_tree (0, 1, 50 * MIB);
  g_autoptr (InfTree) last = make_tree (1, 1, 50 * MIB);

  download (f, &ash, first);
  for (guint i = 1; i <= 4; i++)
    {
      g_autoptr (InfTree) many = make_tree (1000 * i, 1000, 2 * MIB);

      f->now_unix_us += HOUR;
      download (f, &ash, many);
    }
  download (f, &ash, last);
  g_assert_cmpuint (count_mib (f, &ash, first), ==, 0);
  g_assert_cmpuint (count_mib (f, &ash, last), ==, 50);

  download (f, &elm, last);
  for (guint i = 0; i < 255; i++)
    download (f, &(InfPeerId){ { 3, (guint8)i } }, last);
  g_assert_cmpuint (count_mib (f, &ash, last), ==, 0);
  restart (f);
  g_assert_cmpuint (count_mib (f, &ash, last), ==, 0);
  g_assert_cmpuint (count_mib (f, &elm, last), ==, 50);
}

#define ADD(name, function)                                                                        \
  g_test_add ("/sent-files/" name, Fixture, NULL, set_up, function, tear_down)

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  ADD ("shared-files-are-estimated", test_shared_files_are_estimated);
  ADD ("only-downloaded-software-counts", test_only_downloaded_software_counts);
  ADD ("only-data-expires", test_only_data_expires);
  ADD ("eviction-forgets-older-files", test_eviction_forgets_older_files);
  ADD ("host-that-keeps-nothing-gains-nothing", test_host_that_keeps_nothing_gains_nothing);
  ADD ("files-and-hosts-are-limited", test_files_and_hosts_are_limited);
  return g_test_run ();
}
