#include "daemon/owner/inf-load-rules.h"

/* The two shares are of the leased cores. The gap between them prevents flapping.
 *
 *            less than half are free for 30 s
 *   running ─────────────────────────────────▶ starved
 *           ◀─────────────────────────────────
 *            three quarters are free for 60 s
 */
#define STARVED_SHARE 0.5
#define RESUME_SHARE 0.75
#define MIN_AVAILABLE_MEMORY_SHARE 0.1
/* A burst of a few seconds should not change the offer. */
#define AVERAGING_US (15 * G_TIME_SPAN_SECOND)
/* A core counts as the owner's from the first fraction on, and until its use is below the second.
 */
#define CORE_TAKEN 0.7
#define CORE_RELEASED 0.5

static void
update_owner_cores (InfLoadRules *self, const InfLoadSample *sample)
{
  double weight = MIN ((double)(sample->end_us - sample->begin_us) / AVERAGING_US, 1);

  self->average_cores += weight * (sample->owner_cores - self->average_cores);
  guint at_least = (guint)(self->average_cores + 1 - CORE_TAKEN);
  guint at_most = (guint)(self->average_cores + 1 - CORE_RELEASED);
  self->owner_cores = CLAMP (self->owner_cores, at_least, at_most);
}

/* Toggles whether @lease is starved once @should_change has held for @delay_us. */
static void
debounce (InfLoadLease *lease, gboolean should_change, const InfLoadSample *sample, gint64 delay_us)
{
  lease->pending_us = should_change ? lease->pending_us + sample->end_us - sample->begin_us : 0;
  if (lease->pending_us < delay_us)
    return;
  lease->is_starved = !lease->is_starved;
  lease->pending_us = 0;
}

/**
 * inf_load_rules_add_sample:
 * @leases: (element-type InfLoadLease): oldest first
 *
 * Updates the owner's cores, and which leases are starved. A lease competes only with older ones
 * that run, so the newest is suspended first and resumed last.
 */
void
inf_load_rules_add_sample (InfLoadRules *self, const InfLoadSample *sample, GPtrArray *leases)
{
  g_autoptr (GPtrArray) starved = g_ptr_array_new ();
  double free_cores = sample->cores - sample->owner_cores;
  guint leased = 0;

  update_owner_cores (self, sample);
  for (guint i = 0; i < leases->len; i++)
    {
      InfLoadLease *lease = leases->pdata[i];

      if (lease->is_starved)
        g_ptr_array_add (starved, lease);
      if (lease->is_starved || lease->is_exempt)
        continue;
      /* Leases exceed the cores after the owner has lowered the slots. That is not load. */
      guint wanted = MIN (leased + lease->slots, sample->cores);
      debounce (lease, free_cores < STARVED_SHARE * wanted, sample, self->suspend_after_us);
      leased += lease->is_starved ? 0 : lease->slots;
    }
  for (guint i = 0; i < starved->len; i++)
    {
      InfLoadLease *lease = starved->pdata[i];
      gboolean fits = free_cores >= RESUME_SHARE * MIN (leased + lease->slots, sample->cores);

      debounce (lease, fits, sample, self->resume_after_us);
      leased += fits ? lease->slots : 0;
    }
}

/**
 * inf_load_rules_count_offered:
 * @cores: as in #InfLoadSample
 * @slots: the slots that the owner shares
 *
 * Returns: how many slots other nodes may lease in total; 0 until all starved leases have resumed
 */
guint
inf_load_rules_count_offered (const InfLoadRules *self, guint cores, guint slots, GPtrArray *leases)
{
  for (guint i = 0; i < leases->len; i++)
    if (((InfLoadLease *)leases->pdata[i])->is_starved)
      return 0;
  return MIN (slots, cores - MIN (self->owner_cores, cores));
}

/**
 * inf_load_rules_evict:
 * @available_share: the part of the machine's memory that is available, from 0 to 1
 *
 * Frozen jobs cannot be swapped out, so the largest must end when memory is short. The next one is
 * chosen only when that one has gone, because its memory may be enough. What a GPU's driver
 * allocates escapes the job's limit and cannot be measured, so the newest such lease ends first.
 *
 * Returns: the index of the lease to stop now, or -1
 */
int
inf_load_rules_evict (GPtrArray *leases, double available_share)
{
  InfLoadLease *largest = NULL;
  int index = -1;

  if (available_share >= MIN_AVAILABLE_MEMORY_SHARE)
    return -1;
  for (guint i = 0; i < leases->len; i++)
    {
      InfLoadLease *lease = leases->pdata[i];

      if (lease->is_evicted)
        return -1;
      gboolean is_larger
          = !largest || (!largest->has_gpus && lease->memory_bytes > largest->memory_bytes);
      if (lease->has_gpus || (lease->is_frozen && is_larger))
        {
          largest = lease;
          index = (int)i;
        }
    }
  if (largest)
    largest->is_evicted = TRUE;
  return index;
}
