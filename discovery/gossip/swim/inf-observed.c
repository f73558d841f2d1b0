/* A malicious peer could report a false address to make this node unreachable. An address is
 * therefore accepted only when several peers agree on it, with one vote per peer. */
#include "discovery/gossip/swim/inf-observed.h"

#define LIFETIME_US (G_GINT64_CONSTANT (30) * 60 * G_USEC_PER_SEC)

static void
remove_report (InfObserved *observed, guint index)
{
  observed->reports[index] = observed->reports[--observed->n_reports];
}

static void
remove_witness (InfObserved *observed, guint64 witness)
{
  for (guint i = 0; i < observed->n_reports; i++)
    if (observed->reports[i].witness == witness)
      {
        remove_report (observed, i);
        return;
      }
}

static void
remove_oldest (InfObserved *observed)
{
  guint oldest = 0;

  for (guint i = 1; i < observed->n_reports; i++)
    if (observed->reports[i].seen_us < observed->reports[oldest].seen_us)
      oldest = i;
  remove_report (observed, oldest);
}

/**
 * inf_observed_add:
 * @witness: the short ID (hint) of the reporting peer
 * @address: (nullable): the source address that the peer saw, or %NULL if that is one of this
 *   node's interface addresses
 *
 * Records the address at which a peer sees this node, replacing any earlier report from @witness.
 */
void
inf_observed_add (InfObserved *observed, guint64 witness, const InfAddress *address, gint64 now_us)
{
  remove_witness (observed, witness);
  if (!address)
    return;
  if (observed->n_reports == INF_OBSERVED_MAX_WITNESSES)
    remove_oldest (observed);
  guint i = observed->n_reports++;
  observed->reports[i].witness = witness;
  observed->reports[i].address = *address;
  observed->reports[i].seen_us = now_us;
}

static guint
count_witnesses (const InfObserved *observed, const InfAddress *address, gint64 now_us)
{
  guint n = 0;

  for (guint i = 0; i < observed->n_reports; i++)
    n += now_us - observed->reports[i].seen_us < LIFETIME_US
         && inf_address_equal (&observed->reports[i].address, address);
  return n;
}

/**
 * inf_observed_find:
 *
 * Finds the address at which most peers see this node. Returns %FALSE, leaving @ret_address
 * unchanged, if fewer than @n_witnesses peers agree on an address.
 */
gboolean
inf_observed_find (const InfObserved *observed, guint n_witnesses, gint64 now_us,
                   InfAddress *ret_address)
{
  guint best = 0;

  for (guint i = 0; i < observed->n_reports; i++)
    {
      const InfAddress *address = &observed->reports[i].address;
      guint n = count_witnesses (observed, address, now_us);
      if (n < n_witnesses || n <= best)
        continue;
      best = n;
      *ret_address = *address;
    }
  return best > 0;
}
