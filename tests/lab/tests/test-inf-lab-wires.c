#include "tests/lab/tests/lab-fixture.h"

#include "common/inf-error.h"

#include <fcntl.h>
#include <glib-unix.h>
#include <string.h>
#include <unistd.h>

/* The number of datagrams that safely fit in a receiver's socket buffer. */
#define BURST 100

/* Tests network faults and power failures. To prove that packets were dropped, a test sends a
 * marker after removing the fault. Earlier packets would have arrived before the marker. */

static void
test_cut_and_heal (gconstpointer delay_ms)
{
  g_autoptr (InfLab) lab = lab_fixture_start (3);
  g_autoptr (LabReceiver) oak = lab_fixture_receiver (lab, "oak", NULL);
  g_autoptr (LabReceiver) elm = lab_fixture_receiver (lab, "elm", NULL);
  g_autoptr (GError) error = NULL;

  g_assert_true (
      inf_lab_request_host (lab, "delay", "oak", NULL, GPOINTER_TO_UINT (delay_ms), &error));
  /* Resolve ARP first. Otherwise the kernel would queue packets during the cut and send them
   * later. */
  lab_fixture_send (lab, "elm", oak->address, "before", 10);
  lab_fixture_await (oak, "before");
  lab_fixture_send (lab, "oak", elm->address, "before", 10);
  lab_fixture_await (elm, "before");

  g_assert_true (inf_lab_request_host (lab, "cut", "oak", NULL, 0, &error));
  lab_fixture_send (lab, "elm", oak->address, "cut", 10);
  lab_fixture_send (lab, "oak", elm->address, "cut", 10);
  lab_fixture_send (lab, "ash", elm->address, "others", 10);
  lab_fixture_await (elm, "others");

  g_assert_true (inf_lab_request_host (lab, "heal", "oak", NULL, 0, &error));
  lab_fixture_send (lab, "elm", oak->address, "after", 1);
  lab_fixture_send (lab, "oak", elm->address, "after", 1);
  lab_fixture_await (oak, "after");
  lab_fixture_await (elm, "after");
  g_assert_cmpuint (lab_fixture_count (oak, "before"), ==, 10);
  g_assert_cmpuint (lab_fixture_count (oak, "cut"), ==, 0);
  /* With a delay, the cut is at the bridge, so frames that are still queued may arrive after
   * healing. */
  if (!delay_ms)
    g_assert_cmpuint (lab_fixture_count (elm, "cut"), ==, 0);
}

static void
send_and_expect_echo (int in_fd, int out_fd, const char *line)
{
  char reply[64] = "";

  g_assert_cmpint (write (in_fd, line, strlen (line)), ==, strlen (line));
  if (out_fd >= 0)
    {
      g_assert_cmpint (read (out_fd, reply, sizeof reply), ==, strlen (line));
      g_assert_cmpstr (reply, ==, line);
    }
}

/* A cut must not refuse or reset a connection. */
static void
test_cut_is_silent (void)
{
  g_autoptr (InfLab) lab = lab_fixture_start (2);
  const char *echo[] = { "echo", "9001", NULL };
  const char *talk[] = { "talk", "10.99.0.1", "9001", NULL };
  int ready[2], in[2], out[2];
  char text[6] = "";
  g_autoptr (InfLabProcess) server = NULL;
  g_autoptr (InfLabProcess) client = NULL;

  g_assert_true (g_unix_open_pipe (ready, FD_CLOEXEC, NULL));
  g_assert_true (g_unix_open_pipe (in, FD_CLOEXEC, NULL));
  g_assert_true (g_unix_open_pipe (out, FD_CLOEXEC, NULL));
  server = lab_fixture_net (lab, "oak", echo, -1, ready[1]);
  g_assert_cmpint (read (ready[0], text, sizeof text), ==, 6);
  client = lab_fixture_net (lab, "elm", talk, in[0], out[1]);
  send_and_expect_echo (in[1], out[0], "one\n");

  g_assert_true (inf_lab_request_host (lab, "cut", "elm", NULL, 0, NULL));
  send_and_expect_echo (in[1], -1, "two\n");
  g_assert_true (inf_lab_request_host (lab, "heal", "elm", NULL, 0, NULL));
  g_assert_cmpint (read (out[0], text, sizeof text), ==, 4);
  g_assert_cmpint (memcmp (text, "two\n", 4), ==, 0);
  for (guint i = 0; i < 2; i++)
    {
      close (ready[i]);
      close (in[i]);
      close (out[i]);
    }
}

static void
test_cut_holds_while_others_boot (void)
{
  g_autoptr (InfLab) lab = lab_fixture_start (3);
  g_autoptr (LabReceiver) elm = lab_fixture_receiver (lab, "elm", NULL);

  lab_fixture_send (lab, "oak", elm->address, "before", 1);
  lab_fixture_await (elm, "before");
  g_assert_true (inf_lab_request_host (lab, "cut", "oak", NULL, 0, NULL));
  g_assert_true (inf_lab_request_host (lab, "kill", "ash", NULL, 0, NULL));
  g_assert_true (inf_lab_request_host (lab, "boot", "ash", NULL, 0, NULL));
  lab_fixture_send (lab, "oak", elm->address, "cut", 10);
  g_assert_true (inf_lab_request_host (lab, "heal", "oak", NULL, 0, NULL));
  lab_fixture_send (lab, "oak", elm->address, "after", 1);
  lab_fixture_await (elm, "after");
  g_assert_cmpuint (lab_fixture_count (elm, "cut"), ==, 0);
}

static void
test_block_is_one_way (void)
{
  g_autoptr (InfLab) lab = lab_fixture_start (3);
  g_autoptr (LabReceiver) oak = lab_fixture_receiver (lab, "oak", NULL);
  g_autoptr (LabReceiver) elm = lab_fixture_receiver (lab, "elm", NULL);
  g_autoptr (GError) error = NULL;

  inf_lab_request_host (lab, "block", "oak", "elm", 0, &error);
  g_assert_no_error (error);
  lab_fixture_send (lab, "oak", elm->address, "blocked", 10);
  lab_fixture_send (lab, "elm", oak->address, "other way", 1);
  lab_fixture_await (oak, "other way");
  lab_fixture_send (lab, "ash", elm->address, "from ash", 1);
  lab_fixture_await (elm, "from ash");
  inf_lab_request_host (lab, "unblock", "oak", "elm", 0, &error);
  g_assert_no_error (error);
  lab_fixture_send (lab, "oak", elm->address, "after", 1);
  lab_fixture_await (elm, "after");
  g_assert_cmpuint (lab_fixture_count (elm, "blocked"), ==, 0);
}

static void
test_loss_of_everything (void)
{
  g_autoptr (InfLab) lab = lab_fixture_start (2);
  g_autoptr (LabReceiver) oak = lab_fixture_receiver (lab, "oak", NULL);
  g_autoptr (LabReceiver) elm = lab_fixture_receiver (lab, "elm", NULL);
  g_autoptr (GError) error = NULL;

  inf_lab_request_host (lab, "loss", "oak", NULL, 100, &error);
  g_assert_no_error (error);
  lab_fixture_send (lab, "elm", oak->address, "lost", 10);
  lab_fixture_send (lab, "oak", elm->address, "lost", 10);
  inf_lab_request_host (lab, "loss", "oak", NULL, 0, &error);
  g_assert_no_error (error);
  lab_fixture_send (lab, "elm", oak->address, "after", 1);
  lab_fixture_send (lab, "oak", elm->address, "after", 1);
  lab_fixture_await (oak, "after");
  lab_fixture_await (elm, "after");
  g_assert_cmpuint (lab_fixture_count (oak, "lost"), ==, 0);
  g_assert_cmpuint (lab_fixture_count (elm, "lost"), ==, 0);
}

/* Of 1,000 packets, 500 are lost, with a standard deviation of 16. The limits are nine standard
 * deviations away. */
static void
test_loss_of_half (void)
{
  g_autoptr (InfLab) lab = lab_fixture_start (2);
  g_autoptr (LabReceiver) oak = lab_fixture_receiver (lab, "oak", NULL);
  g_autoptr (LabReceiver) elm = lab_fixture_receiver (lab, "elm", NULL);

  for (guint round = 0; round < 10; round++)
    {
      g_autofree char *marker = g_strdup_printf ("round %u", round);

      g_assert_true (inf_lab_request_host (lab, "loss", "oak", NULL, 50, NULL));
      lab_fixture_send (lab, "elm", oak->address, "half", BURST);
      lab_fixture_send (lab, "oak", elm->address, "half", BURST);
      g_assert_true (inf_lab_request_host (lab, "loss", "oak", NULL, 0, NULL));
      lab_fixture_send (lab, "elm", oak->address, marker, 1);
      lab_fixture_send (lab, "oak", elm->address, marker, 1);
      lab_fixture_await (oak, marker);
      lab_fixture_await (elm, marker);
    }
  g_assert_cmpuint (lab_fixture_count (oak, "half"), >, 350);
  g_assert_cmpuint (lab_fixture_count (oak, "half"), <, 650);
  g_assert_cmpuint (lab_fixture_count (elm, "half"), >, 350);
  g_assert_cmpuint (lab_fixture_count (elm, "half"), <, 650);
}

/* Sends a 120 kB burst at 0.1 Mbit/s. Packets that exceed the token bucket are dropped. */
static void
test_rate_limits_bursts (void)
{
  g_autoptr (InfLab) lab = lab_fixture_start (2);
  g_autoptr (LabReceiver) oak = lab_fixture_receiver (lab, "oak", NULL);
  g_autoptr (LabReceiver) elm = lab_fixture_receiver (lab, "elm", NULL);
  g_autoptr (GError) error = NULL;

  lab_fixture_send (lab, "elm", oak->address, "free", BURST);
  lab_fixture_send (lab, "elm", oak->address, "before", 1);
  lab_fixture_await (oak, "before");
  g_assert_cmpuint (lab_fixture_count (oak, "free"), ==, BURST);
  inf_lab_request_host (lab, "rate", "oak", NULL, 0.1, &error);
  g_assert_no_error (error);
  lab_fixture_send (lab, "elm", oak->address, "limited", BURST);
  lab_fixture_send (lab, "oak", elm->address, "limited", BURST);
  inf_lab_request_host (lab, "rate", "oak", NULL, 0, &error);
  g_assert_no_error (error);
  lab_fixture_send (lab, "elm", oak->address, "after", 1);
  lab_fixture_send (lab, "oak", elm->address, "after", 1);
  lab_fixture_await (oak, "after");
  lab_fixture_await (elm, "after");
  g_assert_cmpuint (lab_fixture_count (oak, "limited"), >, 0);
  g_assert_cmpuint (lab_fixture_count (oak, "limited"), <, BURST / 2);
  g_assert_cmpuint (lab_fixture_count (elm, "limited"), >, 0);
  g_assert_cmpuint (lab_fixture_count (elm, "limited"), <, BURST / 2);
}

/* Measures a round trip with a 100 ms delay, then sends enough data to get frames larger than
 * the MTU. */
static void
test_delay_counts_each_way (void)
{
  g_autoptr (InfLab) lab = lab_fixture_start (2);
  const char *echo[] = { "echo", "9001", NULL };
  const char *talk[] = { "talk", "10.99.0.1", "9001", NULL };
  g_autofree char *payload = g_strnfill (1 << 20, 'x');
  g_autofree char *back = g_malloc (1 << 20);
  int ready[2], in[2], out[2];
  char text[6] = "";
  gsize received = 0;

  g_assert_true (g_unix_open_pipe (ready, FD_CLOEXEC, NULL));
  g_assert_true (g_unix_open_pipe (in, FD_CLOEXEC, NULL));
  g_assert_true (g_unix_open_pipe (out, FD_CLOEXEC, NULL));
  g_autoptr (InfLabProcess) server = lab_fixture_net (lab, "oak", echo, -1, ready[1]);
  g_assert_cmpint (read (ready[0], text, sizeof text), ==, 6);
  g_assert_true (inf_lab_request_host (lab, "delay", "oak", NULL, 100, NULL));
  g_autoptr (InfLabProcess) client = lab_fixture_net (lab, "elm", talk, in[0], out[1]);
  send_and_expect_echo (in[1], out[0], "connected\n");
  gint64 start_us = g_get_monotonic_time ();
  send_and_expect_echo (in[1], out[0], "there and back\n");
  g_assert_cmpint (g_get_monotonic_time () - start_us, >=, 200000);

  g_assert_true (inf_lab_request_host (lab, "delay", "oak", NULL, 1, NULL));
  for (gsize sent = 0; sent < 1 << 20; sent += 65536)
    {
      g_assert_cmpint (write (in[1], payload + sent, 65536), ==, 65536);
      for (gsize until = sent + 65536; received < until;)
        {
          gssize n = read (out[0], back + received, until - received);
          g_assert_cmpint (n, >, 0);
          received += (gsize)n;
        }
    }
  g_assert_cmpint (memcmp (payload, back, 1 << 20), ==, 0);

  /* These frames become due while the delay process is computing its timeout. */
  for (double delay_ms = 0.0005; delay_ms < 0.003; delay_ms *= 2)
    {
      g_assert_true (inf_lab_request_host (lab, "delay", "oak", NULL, delay_ms, NULL));
      for (guint i = 0; i < 200; i++)
        send_and_expect_echo (in[1], out[0], "again\n");
    }
  for (guint i = 0; i < 2; i++)
    {
      close (ready[i]);
      close (in[i]);
      close (out[i]);
    }
}

static void
test_numbers_out_of_range (void)
{
  g_autoptr (InfLab) lab = lab_fixture_start (1);
  g_autoptr (GError) error = NULL;

  g_assert_false (inf_lab_request_host (lab, "loss", "oak", NULL, 101, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_INVALID);
  g_clear_error (&error);
  g_assert_false (inf_lab_request_host (lab, "rate", "oak", NULL, -1, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_INVALID);
  g_clear_error (&error);
  g_assert_false (inf_lab_request_host (lab, "delay", "oak", NULL, -1, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_INVALID);
}

static void
test_kill_and_boot (void)
{
  g_autoptr (InfLab) lab = lab_fixture_start (2);
  g_autoptr (LabReceiver) oak = lab_fixture_receiver (lab, "oak", NULL);
  g_autoptr (LabReceiver) rebooted = NULL;
  g_autoptr (GError) error = NULL;
  const char *argv[] = { "true", NULL };

  lab_fixture_sh (lab, "oak", "touch /tmp/temporary $HOME/kept", NULL);
  g_assert_true (inf_lab_request_host (lab, "kill", "oak", NULL, 0, &error));
  g_assert_cmpint (inf_lab_count_processes (lab, "oak", &error), ==, 0);
  g_assert_no_error (error);
  g_assert_false (inf_lab_process_wait (oak->process, LAB_FIXTURE_TIMEOUT_MS, NULL, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_UNREACHABLE);
  g_clear_error (&error);
  g_assert_false (inf_lab_run (lab, "oak", argv, LAB_FIXTURE_TIMEOUT_MS, NULL, NULL, NULL, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_UNREACHABLE);
  g_clear_error (&error);

  g_assert_true (inf_lab_request_host (lab, "boot", "oak", NULL, 0, &error));
  g_assert_cmpint (lab_fixture_sh (lab, "oak", "test ! -e /tmp/temporary -a -e $HOME/kept", NULL),
                   ==, 0);
  rebooted = lab_fixture_receiver (lab, "oak", NULL);
  lab_fixture_send (lab, "elm", rebooted->address, "hello", 1);
  lab_fixture_await (rebooted, "hello");
}

static void
test_wire_survives_boot (void)
{
  g_autoptr (InfLab) lab = lab_fixture_start (2);
  g_autoptr (GPtrArray) status = NULL;
  g_autoptr (LabReceiver) oak = NULL;
  InfLabHostStatus *host;

  g_assert_true (inf_lab_request_host (lab, "cut", "oak", NULL, 0, NULL));
  g_assert_true (inf_lab_request_host (lab, "loss", "oak", NULL, 12.5, NULL));
  g_assert_true (inf_lab_request_host (lab, "rate", "oak", NULL, 5, NULL));
  g_assert_true (inf_lab_request_host (lab, "delay", "oak", NULL, 20, NULL));
  g_assert_true (inf_lab_request_host (lab, "kill", "oak", NULL, 0, NULL));
  g_assert_true (inf_lab_request_host (lab, "boot", "oak", NULL, 0, NULL));
  status = inf_lab_get_status (lab, NULL);
  host = status->pdata[0];
  g_assert_true (host->up && host->cut);
  g_assert_cmpfloat (host->loss_percent, ==, 12.5);
  g_assert_cmpfloat (host->rate_mbit, ==, 5);
  g_assert_cmpfloat (host->delay_ms, ==, 20);
  g_assert_true (inf_lab_request_host (lab, "loss", "oak", NULL, 0, NULL));
  g_assert_true (inf_lab_request_host (lab, "rate", "oak", NULL, 0, NULL));
  oak = lab_fixture_receiver (lab, "oak", NULL);
  g_assert_true (inf_lab_request_host (lab, "heal", "oak", NULL, 0, NULL));
  lab_fixture_send (lab, "elm", oak->address, "hello", 1);
  lab_fixture_await (oak, "hello");
}

static void
add_tests (void)
{
  g_test_add_data_func ("/lab/wires/cut-and-heal", NULL, test_cut_and_heal);
  g_test_add_data_func ("/lab/wires/cut-and-heal/with-delay", GUINT_TO_POINTER (5),
                        test_cut_and_heal);
  g_test_add_func ("/lab/wires/cut-is-silent", test_cut_is_silent);
  g_test_add_func ("/lab/wires/cut-holds-while-others-boot", test_cut_holds_while_others_boot);
  g_test_add_func ("/lab/wires/block-is-one-way", test_block_is_one_way);
  g_test_add_func ("/lab/wires/loss-of-everything", test_loss_of_everything);
  g_test_add_func ("/lab/wires/loss-of-half", test_loss_of_half);
  g_test_add_func ("/lab/wires/rate-limits-bursts", test_rate_limits_bursts);
  g_test_add_func ("/lab/wires/delay-counts-each-way", test_delay_counts_each_way);
  g_test_add_func ("/lab/wires/numbers-out-of-range", test_numbers_out_of_range);
  g_test_add_func ("/lab/wires/kill-and-boot", test_kill_and_boot);
  g_test_add_func ("/lab/wires/wire-survives-boot", test_wire_survives_boot);
}

int
main (int argc, char **argv)
{
  return lab_fixture_main (argc, argv, add_tests);
}
