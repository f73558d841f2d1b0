#include "daemon/owner/inf-machine-claim.h"

#include <sched.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#define ANOTHER_UID 65534

/* Starts a process of another user that holds the claim. */
static pid_t
start_another (void)
{
  int fds[2];
  char byte;

  g_assert_cmpint (pipe (fds), ==, 0);
  pid_t pid = fork ();
  if (pid == 0)
    {
      g_autoptr (InfMachineClaim) claim = inf_machine_claim_new (FALSE, NULL, NULL);
      if (setuid (ANOTHER_UID) != 0 || !inf_machine_claim_hold (claim)
          || write (fds[1], "", 1) != 1)
        _exit (1);
      pause ();
      _exit (0);
    }
  close (fds[1]);
  g_assert_cmpint (read (fds[0], &byte, 1), ==, 1);
  close (fds[0]);
  return pid;
}

static void
test_one_user_at_a_time (void)
{
  g_autoptr (InfMachineClaim) claim = inf_machine_claim_new (FALSE, NULL, NULL);

  /* Use a private network namespace, because nodes of other tests may hold a claim. */
  if (getuid () != 0 || unshare (CLONE_NEWNET) != 0)
    {
      g_test_skip ("only root can switch users");
      return;
    }
  pid_t another = start_another ();
  g_assert_false (inf_machine_claim_hold (claim));
  kill (another, SIGKILL);
  g_assert_cmpint (waitpid (another, NULL, 0), ==, another);
  g_assert_true (inf_machine_claim_hold (claim));
}

static void
test_same_user_can_run_several_nodes (void)
{
  g_autoptr (InfMachineClaim) claim = inf_machine_claim_new (FALSE, NULL, NULL);
  g_autoptr (InfMachineClaim) second = inf_machine_claim_new (FALSE, NULL, NULL);

  g_assert_true (inf_machine_claim_hold (claim));
  g_assert_true (inf_machine_claim_hold (second));
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/machine-claim/one-user-at-a-time", test_one_user_at_a_time);
  g_test_add_func ("/machine-claim/same-user-can-run-several-nodes",
                   test_same_user_can_run_several_nodes);
  return g_test_run ();
}
