#include "grid/lease/inf-price.h"

/* Products of a price and a time need up to 105 bits. */
__extension__ typedef unsigned __int128 Wide;

/* Caps @amount at the largest representable amount. That is safe, because no balance covers the
 * maximum, so it can never be reserved or paid. */
static guint64
saturate (Wide amount)
{
  return amount > INF_UCREDITS_MAX ? INF_UCREDITS_MAX : (guint64)amount;
}

static guint64
prorate (guint64 price_ucredits, guint64 part, guint64 total)
{
  return saturate (part >= total ? price_ucredits
                                 : ((Wide)price_ucredits * part + total - 1) / total);
}

/**
 * inf_price_rate:
 * @price_ucredits: the price per second of the whole node
 * @memory_bytes: the leased memory; 0 for the default, which never exceeds the slots' share
 * @memory_total_bytes: the memory that the node shares; 0 if unknown
 *
 * A lease pays for the larger of its shares of the slots and the memory, like Slurm's `MAX_TRES`.
 *
 * Returns: the lease's rate per second, rounded up to a micro-credit; at most @price_ucredits
 */
guint64
inf_price_rate (guint64 price_ucredits, guint slots, guint slots_total, guint64 memory_bytes,
                guint64 memory_total_bytes)
{
  guint64 for_slots = prorate (price_ucredits, slots, slots_total);
  guint64 for_memory = prorate (price_ucredits, memory_bytes, memory_total_bytes);

  return memory_total_bytes > 0 ? MAX (for_slots, for_memory) : for_slots;
}

/**
 * inf_price_add_gpus:
 * @rate_ucredits: from inf_price_rate() with the same @price_ucredits
 * @gpus_total: the cards that the node shares
 *
 * Returns: the rate of a lease that also has @gpus cards, whose share may be the largest
 */
guint64
inf_price_add_gpus (guint64 rate_ucredits, guint64 price_ucredits, guint gpus, guint gpus_total)
{
  return gpus > 0 ? MAX (rate_ucredits, prorate (price_ucredits, gpus, gpus_total)) : rate_ucredits;
}

/**
 * inf_price_served_ms:
 *
 * Returns: @elapsed_us rounded up to milliseconds, or 0 if it is negative
 */
guint64
inf_price_served_ms (gint64 elapsed_us)
{
  if (elapsed_us <= 0)
    return 0;
  return MIN (((guint64)elapsed_us + 999) / 1000, INF_SERVED_MS_MAX);
}

/**
 * inf_price_cost:
 * @price_ucredits: the price per second
 *
 * Converts running time to credits. The submitter and the host both use this function, so they
 * always agree on the amount.
 *
 * Returns: the cost, rounded up to a micro-credit and capped at %INF_UCREDITS_MAX
 */
guint64
inf_price_cost (guint64 price_ucredits, guint64 served_ms)
{
  return saturate (((Wide)price_ucredits * served_ms + 999) / 1000);
}

/**
 * inf_price_affordable_ms:
 * @price_ucredits: the price per second
 *
 * Returns: the longest running time that costs at most @budget_ucredits, capped at
 *   %INF_SERVED_MS_MAX
 */
guint64
inf_price_affordable_ms (guint64 price_ucredits, guint64 budget_ucredits)
{
  if (price_ucredits == 0)
    return INF_SERVED_MS_MAX;
  Wide affordable = (Wide)budget_ucredits * 1000 / price_ucredits;
  return affordable > INF_SERVED_MS_MAX ? INF_SERVED_MS_MAX : (guint64)affordable;
}

/**
 * inf_ucredits_add:
 *
 * Returns: the sum, capped at %INF_UCREDITS_MAX
 */
guint64
inf_ucredits_add (guint64 a, guint64 b)
{
  return saturate ((Wide)a + b);
}

/* Adds signed amounts. The sum saturates at plus or minus %INF_UCREDITS_MAX. */
gint64
inf_balance_add (gint64 a, gint64 b)
{
  gint64 sum;

  if (__builtin_add_overflow (a, b, &sum))
    return a < 0 ? -G_MAXINT64 : G_MAXINT64;
  return MAX (sum, -G_MAXINT64);
}
