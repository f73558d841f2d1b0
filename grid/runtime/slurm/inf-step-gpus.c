#include "grid/runtime/slurm/inf-step-gpus.h"

#include "grid/runtime/mpi/inf-step-protocol.h"
#include "grid/runtime/step/inf-step-env.h"
#include "grid/runtime/step/inf-step-error.h"
#include "grid/runtime/step/inf-step-slots.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Shares a job's cards among its steps, through CUDA_VISIBLE_DEVICES. This keeps steps out of each
 * other's way, but does not confine them: all of the cards are the job's own. */

#define MAX_CARDS 8
/* The cards are locked like the slots of one more host. */
#define CARDS_POSITION INF_STEP_MAX_HOSTS
/* Tells srun's ranks how to share the step's cards: "RANKS:CARDS" gives that many consecutive ranks
 * that many cards. */
#define BINDING_VARIABLE "INFINITY_GPU_BINDING"

static unsigned
count_cards (unsigned set)
{
  return (unsigned)__builtin_popcount (set);
}

static unsigned
read_set (const char *variable)
{
  unsigned set = 0;

  for (const char *next = getenv (variable); next && *next; next++)
    if (*next >= '0' && *next < '0' + MAX_CARDS)
      set |= 1u << (*next - '0');
  return set;
}

static void
write_set (const char *variable, unsigned set)
{
  char list[2 * MAX_CARDS] = "";

  for (unsigned i = 0; i < MAX_CARDS; i++)
    if (set & 1u << i)
      sprintf (list + strlen (list), "%s%u", *list ? "," : "", i);
  setenv (variable, list, 1);
}

/* Returns the first @count cards of @set, or all of them if it has fewer. */
static unsigned
take_first (unsigned set, unsigned count)
{
  unsigned taken = 0;

  for (unsigned i = 0; i < MAX_CARDS && count_cards (taken) < count; i++)
    taken |= set & 1u << i;
  return taken;
}

/* Returns all of the job's cards. */
unsigned
inf_step_gpus_get_all (void)
{
  return read_set (INF_STEP_GPUS_VARIABLE);
}

/* Returns the cards of the calling script, which may be a workflow's step. */
unsigned
inf_step_gpus_get_own (void)
{
  return read_set ("SLURM_JOB_GPUS");
}

/* Returns 0 if the user has chosen to run on processors. */
unsigned
inf_step_gpus_count_wanted (const InfSlurmOptions *options)
{
  if (getenv (INF_STEP_IGNORE_GPUS_VARIABLE))
    return 0;
  return inf_slurm_gpus_count (&options->gpus, options->n_ranks);
}

/* Returns false after printing an error, if @options request more than the @available cards. */
bool
inf_step_gpus_check (const InfSlurmOptions *options, unsigned available)
{
  unsigned n_wanted = inf_step_gpus_count_wanted (options);

  errno = 0;
  if (n_wanted > 0 && options->gpus.refusal)
    inf_step_fail ("--%s: %s", options->gpus.option, options->gpus.refusal);
  else if (n_wanted > count_cards (available))
    inf_step_fail (
        "--%s requests %u GPU%s, but the job has %u; submit it with '--gpus %u', or with "
        "'--gpus 0' to run on processors",
        options->gpus.option, n_wanted, n_wanted == 1 ? "" : "s", count_cards (available),
        n_wanted);
  else
    return true;
  return false;
}

/**
 * inf_step_gpus_choose:
 * @slots_fd: from inf_step_slots_open(), or -1 to count all of the @available cards as free
 *
 * Returns: whether @count cards are free
 */
bool
inf_step_gpus_choose (int slots_fd, unsigned available, unsigned count, unsigned *ret_chosen)
{
  for (unsigned i = 0; slots_fd >= 0 && count > 0 && i < MAX_CARDS; i++)
    if (!inf_step_slots_is_free (slots_fd, CARDS_POSITION, i))
      available &= ~(1u << i);
  *ret_chosen = take_first (available, count);
  return count_cards (*ret_chosen) == count;
}

/* Keeps the @chosen cards for as long as the step's slots. */
void
inf_step_gpus_take (int slots_fd, unsigned chosen)
{
  for (unsigned i = 0; i < MAX_CARDS; i++)
    if (chosen & 1u << i)
      inf_step_slots_take_one (slots_fd, CARDS_POSITION, i);
}

/* As in Slurm, a workflow's step that has requested no card sees none. */
void
inf_step_gpus_set_for_script (unsigned chosen)
{
  if (inf_step_gpus_get_all () == 0)
    return;
  inf_step_unset_variables ("SLURM_GPUS SLURM_JOB_GPUS= " BINDING_VARIABLE);
  write_set ("CUDA_VISIBLE_DEVICES", chosen);
  if (chosen == 0)
    return;
  write_set ("SLURM_JOB_GPUS", chosen);
  inf_step_set_number ("SLURM_GPUS", count_cards (chosen));
  inf_step_set_number ("SLURM_GPUS_ON_NODE", count_cards (chosen));
}

/* An srun that has requested no card shares those of its script. */
void
inf_step_gpus_set_for_srun (const InfSlurmOptions *options, unsigned chosen)
{
  char binding[32];

  unsetenv (BINDING_VARIABLE);
  if (chosen == 0)
    return;
  write_set ("CUDA_VISIBLE_DEVICES", chosen);
  write_set ("SLURM_STEP_GPUS", chosen);
  inf_step_set_number ("SLURM_GPUS_ON_NODE", count_cards (chosen));
  if (options->gpus.is_per_rank)
    snprintf (binding, sizeof binding, "1:%u", options->gpus.count);
  else if (options->gpus.ranks_per_gpu > 0)
    snprintf (binding, sizeof binding, "%u:1", options->gpus.ranks_per_gpu);
  else
    return;
  setenv (BINDING_VARIABLE, binding, 1);
}

/* Applies --gpus-per-task and --ntasks-per-gpu in a rank of srun. */
void
inf_step_gpus_set_for_rank (unsigned rank)
{
  const char *binding = getenv (BINDING_VARIABLE);
  unsigned cards = read_set ("SLURM_STEP_GPUS");
  unsigned n_ranks, n_cards;

  if (!binding || sscanf (binding, "%u:%u", &n_ranks, &n_cards) != 2 || n_ranks == 0 || cards == 0)
    return;
  unsigned n_skipped = rank / n_ranks * n_cards % count_cards (cards);
  unsigned rest = cards & ~take_first (cards, n_skipped);
  write_set ("CUDA_VISIBLE_DEVICES", take_first (rest, n_cards));
}
