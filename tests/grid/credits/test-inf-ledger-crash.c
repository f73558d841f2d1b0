#include "grid/credits/inf-ledger.h"

#include "common/inf-db.h"
#include "tests/common/inf-crash-vfs.h"
#include "tests/grid/credits/inf-ledger-fixture.h"

#include <signal.h>
#include <spawn.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

/* A process runs a script of operations and is killed at one of its writes; then the ledger must be
 * exactly as after the operations that were said to be saved, or after some of those that followed,
 * none left out. */

/* One step of the script. Every one is an operation of its own that changes what is stored. */
static gboolean
do_step (InfLedger *ledger, guint step)
{
  InfLedgerEscrow pair[] = { fixture_escrow (1, 300), fixture_escrow (2, 200) };
  g_autoptr (InfPairRecord) income = fixture_income (ledger);
  InfLeaseTerms hosted;

  switch (step)
    {
    case 0:
      return inf_ledger_set_granted (ledger, 1000, 1, NULL);
    case 1:
      return inf_ledger_escrow (ledger, pair, 2, 2, NULL);
    case 2:
      return inf_ledger_note_signed (ledger, fixture_lease_id (1), 120, NULL);
    case 3:
      fixture_claim (ledger, 1, 0, 0);
      return TRUE;
    case 4:
      return inf_ledger_note_signed (ledger, fixture_lease_id (1), 150, NULL);
    case 5:
      return inf_ledger_settle_paid (ledger, fixture_lease_id (1), 111, 4, NULL);
    case 6:
      return inf_ledger_settle_paid (ledger, fixture_lease_id (2), 0, 5, NULL);
    case 7:
      inf_pair_make_lease_id (&income->pair, 1, hosted.lease_id);
      fixture_pay (ledger, &hosted, 2000, 1999);
      return TRUE;
    case 8:
      return inf_ledger_end_all_claims (ledger, 6, NULL);
    case 9:
      return inf_ledger_settlement_confirmed (ledger, fixture_lease_id (1), NULL);
    default:
      g_assert_not_reached ();
    }
}

#define N_STEPS 10
#define SCRIPT "--script"

/* All that is stored, as text. */
static char *
describe (InfLedger *ledger)
{
  g_autoptr (GPtrArray) escrows = inf_ledger_list_escrows (ledger, NULL);
  g_autoptr (GPtrArray) settlements = inf_ledger_list_settlements (ledger, NULL);
  g_autoptr (InfPairRecord) income = fixture_income (ledger);
  GString *text = g_string_new (NULL);

  g_string_append_printf (
      text,
      "balance %lu escrowed %lu paid %lu earned %lu:", (gulong)inf_ledger_get_balance (ledger),
      (gulong)inf_ledger_get_escrowed (ledger), (gulong)inf_ledger_get_paid (ledger),
      (gulong)inf_ledger_get_earned (ledger));
  for (guint i = 0; i < escrows->len; i++)
    {
      const InfLedgerEscrow *escrow = g_ptr_array_index (escrows, i);
      g_string_append_printf (text, ", escrow %u %lu/%lu", escrow->lease_id[0],
                              (gulong)escrow->signed_ucredits, (gulong)escrow->amount_ucredits);
    }
  if (income)
    g_string_append_printf (text, ", %u claims %lu", income->leases->len,
                            (gulong)inf_pair_record_sum (income).reserved_ucredits);
  g_string_append_printf (text, ", %u settlements", settlements->len);
  return g_string_free (text, FALSE);
}

/* What the ledger is after 0, 1, … N_STEPS operations. */
static GPtrArray *
expected_states (void)
{
  GPtrArray *states = g_ptr_array_new_with_free_func (g_free);
  Fixture f = { 0 };

  fixture_set_up (&f, NULL);
  g_ptr_array_add (states, describe (f.ledger));
  for (guint step = 0; step < N_STEPS; step++)
    {
      g_assert_true (do_step (f.ledger, step));
      g_ptr_array_add (states, describe (f.ledger));
    }
  fixture_tear_down (&f, NULL);
  for (guint i = 1; i < states->len; i++)
    g_assert_cmpstr (states->pdata[i], !=, states->pdata[i - 1]);
  return states;
}

/* In a process of its own: runs the script from a step on and writes a byte for every step that is
 * said to be saved. It asks after each, or after N_AT_ONCE. */
static int
run_script (char **words)
{
  guint first_step = (guint)atoi (words[1]), n_at_once = (guint)atoi (words[4]),
        n_told = first_step;
  int done_fd = atoi (words[5]);
  g_autoptr (InfKeypair) owner = fixture_keypair (1);

  inf_crash_vfs_install ((guint)atoi (words[2]), (guint32)strtoul (words[3], NULL, 10));
  InfLedger *ledger = inf_ledger_open (words[0], owner, NULL);
  if (!ledger)
    return 2;
  for (guint step = first_step; step < N_STEPS; step++)
    {
      if (!do_step (ledger, step))
        return 3;
      if ((step + 1 - first_step) % n_at_once != 0 && step + 1 < N_STEPS)
        continue;
      if (!inf_db_wait_saved ())
        return 4;
      for (; n_told <= step; n_told++)
        if (write (done_fd, "", 1) != 1)
          return 5;
    }
  inf_ledger_close (ledger);
  _exit (0);
}

/* Returns: whether the process was killed; @ret_done: how many steps returned before */
static gboolean
crash_once (Fixture *f, guint first_step, guint crash_at, guint32 seed, guint n_at_once,
            guint *ret_done)
{
  int fds[2], status;
  char done;

  g_assert_cmpint (pipe (fds), ==, 0);
  g_autofree char *words
      = g_strdup_printf ("%u %u %u %u %d", first_step, crash_at, seed, n_at_once, fds[1]);
  g_auto (GStrv) numbers = g_strsplit (words, " ", -1);
  const char *argv[] = { "ledger-crash", SCRIPT,     f->path,    numbers[0], numbers[1],
                         numbers[2],     numbers[3], numbers[4], NULL };
  pid_t child;
  /* Under the sanitizers, fork() would take most of the test's time. */
  g_assert_cmpint (posix_spawn (&child, "/proc/self/exe", NULL, NULL, (char **)argv, environ), ==,
                   0);
  close (fds[1]);
  *ret_done = 0;
  while (read (fds[0], &done, 1) == 1)
    (*ret_done)++;
  close (fds[0]);
  g_assert_cmpint (waitpid (child, &status, 0), ==, child);
  g_assert_true ((WIFSIGNALED (status) && WTERMSIG (status) == SIGKILL)
                 || (WIFEXITED (status) && WEXITSTATUS (status) == 0));
  return WIFSIGNALED (status);
}

/* Returns: how many steps the ledger shows to be done: N_DONE, or at most N_AT_ONCE more */
static guint
assert_consistent (Fixture *f, GPtrArray *states, guint n_done, guint n_at_once)
{
  fixture_reopen (f);
  g_autofree char *state = describe (f->ledger);
  g_clear_pointer (&f->ledger, inf_ledger_close);
  for (guint i = n_done; i <= MIN (n_done + n_at_once, N_STEPS); i++)
    if (g_str_equal (state, states->pdata[i]))
      return i;
  g_error ("after %u steps that were saved: %s", n_done, state);
}

static void
test_every_write_can_be_the_last (void)
{
  g_autoptr (GPtrArray) states = expected_states ();
  gboolean goes_on = TRUE;
  guint crash_at = 0;

  while (goes_on)
    {
      goes_on = FALSE;
      crash_at++;
      for (guint32 seed = 0; seed < 4; seed++)
        {
          Fixture f = { 0 };
          guint n_done, n_at_once = seed % 2 ? 3 : 1;
          fixture_set_up (&f, NULL);
          g_clear_pointer (&f.ledger, inf_ledger_close);
          goes_on |= crash_once (&f, 0, crash_at, seed, n_at_once, &n_done);
          assert_consistent (&f, states, n_done, n_at_once);
          fixture_tear_down (&f, NULL);
        }
    }
  g_test_message ("%u points", crash_at - 1);
  g_assert_cmpuint (crash_at, >, 2 * N_STEPS);
}

/* Killed while it recovers from being killed, again and again until the script is through. */
static void
test_crashes_while_recovering (void)
{
  g_autoptr (GPtrArray) states = expected_states ();

  for (guint32 seed = 0; seed < 20; seed++)
    {
      g_autoptr (GRand) random = g_rand_new_with_seed (seed);
      guint first_step = 0, n_crashes = 0;
      Fixture f = { 0 };
      fixture_set_up (&f, NULL);
      g_clear_pointer (&f.ledger, inf_ledger_close);
      while (first_step < N_STEPS)
        {
          guint n_done;
          guint crash_at = (guint)g_rand_int_range (random, 1, 20);
          n_crashes += crash_once (&f, first_step, crash_at, g_rand_int (random), 1, &n_done);
          first_step = assert_consistent (&f, states, first_step + n_done, 1);
        }
      g_assert_cmpuint (n_crashes, >, 0);
      fixture_tear_down (&f, NULL);
    }
}

/* The file is new, and the first thing ever written to it is cut short. */
static void
test_crashes_while_it_is_made (void)
{
  g_autoptr (GPtrArray) states = expected_states ();
  gboolean is_made = FALSE;

  for (guint crash_at = 1; !is_made; crash_at++)
    {
      Fixture f = { 0 };
      guint n_done;
      fixture_set_up (&f, NULL);
      g_clear_pointer (&f.ledger, inf_ledger_close);
      g_assert_cmpint (g_unlink (f.path), ==, 0);
      crash_once (&f, 0, crash_at, crash_at, 1, &n_done);
      is_made = n_done > 0;
      assert_consistent (&f, states, n_done, 1);
      fixture_tear_down (&f, NULL);
    }
}

int
main (int argc, char **argv)
{
  if (argc == 8 && g_str_equal (argv[1], SCRIPT))
    return run_script (argv + 2);
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/ledger-crash/every-write-can-be-the-last", test_every_write_can_be_the_last);
  g_test_add_func ("/ledger-crash/crashes-while-recovering", test_crashes_while_recovering);
  g_test_add_func ("/ledger-crash/crashes-while-it-is-made", test_crashes_while_it_is_made);
  return g_test_run ();
}
