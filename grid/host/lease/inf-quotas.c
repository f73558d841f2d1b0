#include "grid/host/lease/inf-quotas.h"

/* Each quota is a leaky bucket. Unpaid time fills it; elapsed time and paid time drain it. A
 * full bucket blocks until RESUME_US have drained, so that the next turn is long enough to use. */

#define RESUME_US G_TIME_SPAN_MINUTE

static const struct
{
  gint64 size_us;
  gint64 elapsed_divisor;
  gint64 paid_divisor;
} rules[INF_UNPAID_N_KINDS] = {
  [INF_UNPAID_RESERVING] = { 5 * G_TIME_SPAN_MINUTE, 10, 1 },
  [INF_UNPAID_TRANSFERRING] = { G_TIME_SPAN_HOUR, 20, 1 },
  [INF_UNPAID_WAITING] = { 3 * G_TIME_SPAN_MINUTE, 20, 1 },
  [INF_UNPAID_RUNNING] = { 5 * G_TIME_SPAN_MINUTE, 60, 10 },
  [INF_UNPAID_STORING] = { INF_QUOTA_STORING_US, 20, 1 },
};

typedef struct
{
  gint64 level_us;
  gint64 added_us; /* the time that was charged at the account's @updated_us */
  gboolean is_blocked;
} Bucket;

typedef struct
{
  gint64 updated_us;
  Bucket buckets[INF_UNPAID_N_KINDS];
} Account;

struct _InfQuotas
{
  InfPeerId own_id;
  GHashTable *accounts; /* InfPeerId → Account; at most one for each member */
};

/* @own_id: this node, whose own jobs are not limited */
InfQuotas *
inf_quotas_new (const InfPeerId *own_id)
{
  InfQuotas *self = g_new (InfQuotas, 1);

  self->own_id = *own_id;
  self->accounts = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, g_free, g_free);
  return self;
}

void
inf_quotas_free (InfQuotas *self)
{
  g_hash_table_unref (self->accounts);
  g_free (self);
}

/**
 * inf_quotas_charge:
 * @used: the time that one lease or reservation has used since it was last charged
 *
 * Unpaid times that are charged with the same @now_us overlap, so only the longest one counts.
 */
void
inf_quotas_charge (InfQuotas *self, const InfPeerId *submitter, const InfUsedTime *used,
                   gint64 now_us)
{
  Account *account = g_hash_table_lookup (self->accounts, submitter);

  if (inf_peer_id_equal (submitter, &self->own_id))
    return;
  if (!account)
    {
      account = g_new0 (Account, 1);
      g_hash_table_insert (self->accounts, inf_peer_id_copy (submitter), account);
    }
  gint64 elapsed_us = now_us - account->updated_us;
  for (guint kind = 0; kind < INF_UNPAID_N_KINDS; kind++)
    {
      Bucket *bucket = &account->buckets[kind];
      gint64 size_us = rules[kind].size_us, overlap_us = elapsed_us > 0 ? 0 : bucket->added_us;
      gint64 drained_us
          = elapsed_us / rules[kind].elapsed_divisor + used->paid_us / rules[kind].paid_divisor;

      bucket->level_us = MAX (bucket->level_us - drained_us, 0);
      bucket->is_blocked &= bucket->level_us > size_us - RESUME_US;
      bucket->added_us = MAX (used->unpaid_us[kind], overlap_us);
      /* A blocked submitter yields its slots and disk space, so only its programs still cost. */
      if (!bucket->is_blocked || kind == INF_UNPAID_RUNNING)
        bucket->level_us += bucket->added_us - overlap_us;
      bucket->is_blocked |= bucket->level_us >= size_us;
    }
  account->updated_us = now_us;
}

/* Returns: how long the quota remains used up if nothing is paid; 0 if it is not used up */
gint64
inf_quotas_get_blocked_us (const InfQuotas *self, const InfPeerId *submitter, InfUnpaidKind kind,
                           gint64 now_us)
{
  const Account *account = g_hash_table_lookup (self->accounts, submitter);

  if (!account || !account->buckets[kind].is_blocked)
    return 0;
  gint64 excess_us = account->buckets[kind].level_us - (rules[kind].size_us - RESUME_US);
  return MAX (account->updated_us + excess_us * rules[kind].elapsed_divisor - now_us, 0);
}

/* Returns: whether other submitters may take the slots that @submitter holds without a program */
gboolean
inf_quotas_must_yield (const InfQuotas *self, const InfPeerId *submitter, gint64 now_us)
{
  return inf_quotas_get_blocked_us (self, submitter, INF_UNPAID_WAITING, now_us) > 0
         || inf_quotas_get_blocked_us (self, submitter, INF_UNPAID_TRANSFERRING, now_us) > 0;
}
