/* usage: refuse-namespaces PROGRAM [ARGUMENT…]
 *
 * Runs PROGRAM with new namespaces and mounts refused, as Docker's default seccomp profile does
 * for containers without CAP_SYS_ADMIN. */

#include <errno.h>
#include <sched.h>
#include <seccomp.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static const int refused[] = {
  SCMP_SYS (unshare), SCMP_SYS (setns),      SCMP_SYS (mount),
  SCMP_SYS (umount2), SCMP_SYS (pivot_root), SCMP_SYS (fsopen),
  SCMP_SYS (fsmount), SCMP_SYS (open_tree),  SCMP_SYS (move_mount),
};

static const scmp_datum_t namespaces[] = {
  CLONE_NEWNS,   CLONE_NEWCGROUP, CLONE_NEWUTS, CLONE_NEWIPC,
  CLONE_NEWUSER, CLONE_NEWPID,    CLONE_NEWNET,
};

int
main (int argc, char **argv)
{
  scmp_filter_ctx filter = seccomp_init (SCMP_ACT_ALLOW);
  int result = filter ? 0 : -ENOMEM;

  if (argc < 2)
    {
      fprintf (stderr, "usage: refuse-namespaces PROGRAM [ARGUMENT…]\n");
      return 2;
    }
  for (size_t i = 0; i < sizeof refused / sizeof *refused && result == 0; i++)
    result = seccomp_rule_add (filter, SCMP_ACT_ERRNO (EPERM), refused[i], 0);
  for (size_t i = 0; i < sizeof namespaces / sizeof *namespaces && result == 0; i++)
    result = seccomp_rule_add (filter, SCMP_ACT_ERRNO (EPERM), SCMP_SYS (clone), 1,
                               SCMP_A0 (SCMP_CMP_MASKED_EQ, namespaces[i], namespaces[i]));
  /* A filter cannot inspect the flags of clone3(). ENOSYS makes the C library fall back to
   * clone(). */
  if (result == 0)
    result = seccomp_rule_add (filter, SCMP_ACT_ERRNO (ENOSYS), SCMP_SYS (clone3), 0);
  /* For root, keep set-user-ID programs such as sudo working, as they do in a container. */
  if (result == 0 && geteuid () == 0)
    result = seccomp_attr_set (filter, SCMP_FLTATR_CTL_NNP, 0);
  if (result == 0)
    result = seccomp_load (filter);
  if (result < 0)
    {
      fprintf (stderr, "refuse-namespaces: %s\n", strerror (-result));
      return 1;
    }
  execvp (argv[1], argv + 1);
  fprintf (stderr, "refuse-namespaces: %s: %s\n", argv[1], strerror (errno));
  return 127;
}
