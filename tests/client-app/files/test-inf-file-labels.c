#include "client-app/files/inf-file-labels.h"

#define HASH "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"
#define OTHER "ffff456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"
#define NOW (G_GINT64_CONSTANT (1700000000) * G_USEC_PER_SEC)

static void
check (char *words, const char *expected)
{
  g_assert_cmpstr (words, ==, expected);
  g_free (words);
}

static void
test_hashes (void)
{
  g_autofree char *upper = g_ascii_strup (HASH, -1);

  check (inf_file_labels_parse_hash (HASH), HASH);
  check (inf_file_labels_parse_hash (upper), HASH);
  check (inf_file_labels_parse_hash (" " HASH "  numbers.txt\n"), HASH);
  check (inf_file_labels_parse_hash (HASH " *numbers.txt"), HASH);
  check (inf_file_labels_parse_hash (""), NULL);
  check (inf_file_labels_parse_hash ("0123"), NULL);
  check (inf_file_labels_parse_hash (HASH "0"), NULL);
  check (inf_file_labels_parse_hash ("g" HASH), NULL);
  check (inf_file_labels_parse_hash (HASH " " OTHER), NULL);
}

static void
test_files (void)
{
  InfFileDetails details = { .sha256 = (char *)HASH,
                             .name = (char *)"numbers.txt",
                             .size_bytes = 1536,
                             .added_unix = NOW - 2 * G_TIME_SPAN_HOUR,
                             .is_shared = TRUE };

  check (inf_file_labels_subtitle (&details, NOW), "1.5\u00a0KiB · 2 hours ago · 0123456789ab…");
  details.is_shared = FALSE;
  details.is_in_use = TRUE;
  details.name = (char *)"";
  details.added_unix = 0;
  check (inf_file_labels_subtitle (&details, NOW), "1.5\u00a0KiB · in use · cached from a job");
  check (inf_file_labels_name ("", HASH), "0123456789ab…");
  details.source = (char *)"oak";
  details.n_sources = 1;
  details.is_in_use = FALSE;
  check (inf_file_labels_subtitle (&details, NOW), "1.5\u00a0KiB · shared by oak");
  details.n_sources = 3;
  check (inf_file_labels_subtitle (&details, NOW),
         "1.5\u00a0KiB · shared by oak and 2 other nodes");
}

static void
test_copies (void)
{
  InfTransferDetails details = { .name = (char *)"numbers.txt",
                                 .state = (char *)"adding",
                                 .started_unix = NOW - 10 * G_TIME_SPAN_SECOND };

  g_assert_true (inf_file_labels_is_active (&details));
  check (inf_file_labels_transfer (&details, NOW), "Adding…");
  check (inf_file_labels_cancel (&details), "Cancel Adding numbers.txt");
  details.state = (char *)"saving";
  check (inf_file_labels_transfer (&details, NOW), "Saving…");
  check (inf_file_labels_cancel (&details), "Cancel Saving numbers.txt");
  details.size_bytes = 4 * 1024 * 1024;
  check (inf_file_labels_transfer (&details, NOW), "0 bytes of 4.0\u00a0MiB");
  details.received_bytes = 1024 * 1024;
  g_assert_cmpfloat (inf_file_labels_fraction (&details), ==, 0.25);
  check (inf_file_labels_transfer (&details, NOW), "1.0\u00a0MiB of 4.0\u00a0MiB, 30 seconds left");
}

static void
test_transfers (void)
{
  InfTransferDetails details = { .state = (char *)"searching",
                                 .from = (char *)"oak",
                                 .message = (char *)"nobody has it",
                                 .started_unix = NOW - 10 * G_TIME_SPAN_SECOND };

  g_assert_true (inf_file_labels_is_active (&details));
  g_assert_cmpfloat (inf_file_labels_fraction (&details), <, 0);
  check (inf_file_labels_transfer (&details, NOW), "Searching for sources…");
  details.state = (char *)"fetching";
  details.received_bytes = 1024 * 1024;
  check (inf_file_labels_transfer (&details, NOW), "1.0\u00a0MiB from oak");
  details.size_bytes = 4 * 1024 * 1024;
  check (inf_file_labels_transfer (&details, NOW),
         "1.0\u00a0MiB of 4.0\u00a0MiB from oak, 30 seconds left");
  g_assert_cmpfloat (inf_file_labels_fraction (&details), ==, 0.25);
  /* It is too early to estimate the remaining time. */
  check (inf_file_labels_transfer (&details, details.started_unix + 1),
         "1.0\u00a0MiB of 4.0\u00a0MiB from oak");
  /* a peer that sends more than the announced size */
  details.received_bytes = 5 * 1024 * 1024;
  g_assert_cmpfloat (inf_file_labels_fraction (&details), ==, 1);
  details.state = (char *)"failed";
  g_assert_false (inf_file_labels_is_active (&details));
  check (inf_file_labels_transfer (&details, NOW), "Failed: nobody has it");
  details.state = (char *)"cancelled";
  check (inf_file_labels_transfer (&details, NOW), "Cancelled");
  details.state = (char *)"done";
  check (inf_file_labels_transfer (&details, NOW), "Downloaded 4.0\u00a0MiB from oak");
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/file-labels/copies", test_copies);
  g_test_add_func ("/file-labels/hashes", test_hashes);
  g_test_add_func ("/file-labels/files", test_files);
  g_test_add_func ("/file-labels/transfers", test_transfers);
  return g_test_run ();
}
