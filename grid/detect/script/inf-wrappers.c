#include "grid/detect/script/inf-wrappers.h"

#include "grid/detect/script/inf-pattern.h"

#include <string.h>

#define MPIRUN "^(mpirun|mpiexec|orterun|oshrun)(\\.(openmpi|mpich|hydra))?$"
#define HAS_TWO_VALUES "^--?(\\w*mca|g?env)$"
#define AMOUNT "^[\\d.,:-]+[smhd]?$"

/* Each wrapper's options whose value is the next word. */
static const struct
{
  const char *names;
  const char *options;
} wrappers[] = {
  { "^(nohup|setsid|chrt|flock|valgrind|command|builtin)$", NULL },
  { "^(nice|ionice|stdbuf|taskset|numactl)$", "^-[CNceimno]$" },
  { "^exec$", "^-a$" },
  { "^env$", "^(-[uC]|--(unset|chdir))$" },
  { "^time$", "^(-[fo]|--(format|output))$" },
  { "^timeout$", "^(-[ks]|--signal)$" },
  { "^strace$", "^-[eoP]$" },
  { "^(xargs|parallel)$", "^(-[adEIjLnP]|--(arg-file|joblog|results))$" },
  { "^xvfb-run$", "^-[efs]$" },
  { "^srun$", "^(-[ADGJNceimnoptwx]|--(account|chdir|cpu.bind|cpus-per-task|distribution|error"
              "|exclude|export|gres|hint|input|job-name|mem(-.*)?|mpi|nodelist|nodes|ntasks(-.*)?"
              "|open-mode|output|partition))$" },
  { MPIRUN, "^--?([fHNcnx]|np|ppn|npernode|hosts?|\\w*(file|list|mca)|g?env|\\w+-(by|to|filename)"
            "|app|prefix|stdin|wd|wdir)$" },
};

/* Returns: the index of @name in the table, or -1 */
static int
find (const char *name)
{
  for (guint i = 0; i < G_N_ELEMENTS (wrappers); i++)
    if (inf_pattern_matches (wrappers[i].names, name))
      return (int)i;
  return -1;
}

bool
inf_wrapper_is_known (const char *name)
{
  return find (name) >= 0;
}

/* Returns: whether @name starts ranks. A ":" among its arguments starts another program's options
 */
bool
inf_wrapper_is_launcher (const char *name)
{
  return g_str_equal (name, "srun") || inf_pattern_matches (MPIRUN, name);
}

/* Returns: whether @arg, which points into the @args of a wrapper, is an amount or an option's
 * value
 */
bool
inf_wrapper_is_value (const char *name, const char *const *args, const char *const *arg)
{
  int index = find (name);
  const char *options = index >= 0 ? wrappers[index].options : NULL;

  return inf_pattern_matches (AMOUNT, *arg)
         || (options && arg - args > 0 && inf_pattern_matches (options, arg[-1]))
         || (arg - args > 1 && inf_pattern_matches (HAS_TWO_VALUES, arg[-2]));
}

bool
inf_wrapper_is_shell (const char *name)
{
  return inf_pattern_matches ("^(|ba|da|k|mk|z|t?c)sh$", name);
}

/* Returns: the first of a shell's @args that is its script, or its code if that is inline */
const char *const *
inf_wrapper_skip_shell_options (const char *const *args, bool *ret_is_inline)
{
  *ret_is_inline = false;
  for (; *args && (**args == '-' || **args == '+'); args++)
    {
      if ((*args)[1] == '-')
        continue;
      *ret_is_inline |= strchr (*args, 'c') != NULL;
      /* These options have a value, as in "-o pipefail". */
      if (strpbrk (*args, "oO") && args[1])
        args++;
    }
  return args;
}
