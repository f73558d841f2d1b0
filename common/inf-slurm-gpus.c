#include "common/inf-slurm-gpus.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

/* Keeps products with a number of ranks far from overflowing. */
#define MAX_COUNT_DIGITS 3

static bool
starts_with (const char *text, const char *prefix)
{
  return strncasecmp (text, prefix, strlen (prefix)) == 0;
}

/* NVIDIA names the parts of a card (MIG) like "1g.5gb". */
static bool
names_part (const char *type)
{
  for (const char *next = type; *next; next++)
    if (isdigit ((unsigned char)next[0]) && starts_with (next + 1, "g.")
        && isdigit ((unsigned char)next[3]))
      return true;
  return strcasecmp (type, "mps") == 0 || strcasecmp (type, "shard") == 0;
}

static bool
names_other_vendor (const char *type)
{
  if (starts_with (type, "mi") && isdigit ((unsigned char)type[2]))
    return true;
  return starts_with (type, "amd") || starts_with (type, "radeon") || starts_with (type, "intel");
}

/**
 * inf_slurm_gpus_add:
 * @item: its first @length bytes are "2", "a100:2" or "a100=2"
 * @needs_count: if false, "" and "a100" mean one card, as they do after "--gres=gpu"
 */
void
inf_slurm_gpus_add (InfSlurmGpus *gpus, const char *item, size_t length, bool needs_count)
{
  size_t start = length;

  while (start > 0 && isdigit ((unsigned char)item[start - 1]))
    start--;
  bool has_count = start < length && (start == 0 || strchr (":=", item[start - 1]));
  size_t type_length = !has_count ? length : start > 0 ? start - 1 : 0;
  bool is_too_many = has_count && length - start > MAX_COUNT_DIGITS;
  unsigned count = has_count && !is_too_many ? (unsigned)atoi (item + start) : 1;

  if (count == 0)
    return;
  gpus->count += count;
  snprintf (gpus->type, sizeof gpus->type, "%.*s", (int)type_length, item);
  if (names_part (gpus->type))
    gpus->refusal = "hosts share whole cards, not parts of one";
  else if (names_other_vendor (gpus->type))
    gpus->refusal = "hosts share only NVIDIA's cards";
  else if (is_too_many || (needs_count && !has_count) || strpbrk (gpus->type, ":=$")
           || strspn (gpus->type, "0123456789.") == (type_length ?: 1))
    gpus->refusal = "expected a whole number of cards, such as 2 or a100:2";
}

bool
inf_slurm_gpus_are_requested (const InfSlurmGpus *gpus)
{
  return gpus->option && (gpus->count > 0 || gpus->ranks_per_gpu > 0);
}

/* Returns the number of cards for a job or step with @n_ranks, which may be 0 for one. */
unsigned
inf_slurm_gpus_count (const InfSlurmGpus *gpus, unsigned n_ranks)
{
  if (n_ranks == 0)
    n_ranks = 1;
  if (gpus->count == 0 && gpus->ranks_per_gpu > 0)
    return (n_ranks + gpus->ranks_per_gpu - 1) / gpus->ranks_per_gpu;
  unsigned count = gpus->is_per_rank ? gpus->count * n_ranks : gpus->count;
  return count > gpus->min_total ? count : gpus->min_total;
}
