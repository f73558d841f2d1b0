#include "discovery/gossip/swim/inf-suspicion.h"

/* Decides when a peer that is suspected of having failed is declared dead. In Lifeguard (Dadgar,
 * Phillips, Currey, 2018, section IV-B), the timeout starts long and shrinks with each
 * independent failure report. Here the reports (accusations) are signed, and there are only two
 * timeouts. The short one applies once enough nodes have confirmed the failure, and the long one
 * when only this node's own probe has failed. Fewer than @n_needed reports from other nodes
 * never get a peer declared dead. */
#define N_ACCUSERS_NEEDED 3
#define SECOND_US G_GINT64_CONSTANT (1000000)

/* The time that a suspected peer has to prove that it is alive. Spreading a failure report and
 * the peer's denial takes logarithmic time, so above 127 nodes the timeouts grow by
 * PER_DOUBLING_US each time the grid doubles. */
#define CONFIRMED_TIMEOUT_US (3 * SECOND_US / 2)
#define UNCONFIRMED_TIMEOUT_US (4 * SECOND_US)
#define PER_DOUBLING_US (4 * SECOND_US / 10)
#define FREE_DOUBLINGS 7

/* Failure reports about a peer count together only if they were made within this time of each
 * other. Reports of the same failure are made at about the same time. */
#define CONFIRMATION_WINDOW_US (3 * SECOND_US)

/**
 * inf_suspicion_get_rules:
 *
 * Computes how many failure reports and how much time it takes to declare a peer dead in a grid of
 * @n_live nodes, including this one.
 */
void
inf_suspicion_get_rules (guint n_live, InfSuspicionRules *ret_rules)
{
  guint n_doublings = MAX (g_bit_storage (n_live), FREE_DOUBLINGS) - FREE_DOUBLINGS;

  /* The suspected peer does not report itself, so at most n_live - 1 reports are possible. */
  ret_rules->n_needed = CLAMP (n_live, 2, N_ACCUSERS_NEEDED + 1) - 1;
  ret_rules->confirmed_timeout_us = CONFIRMED_TIMEOUT_US + n_doublings * PER_DOUBLING_US;
  ret_rules->unconfirmed_timeout_us = UNCONFIRMED_TIMEOUT_US + n_doublings * PER_DOUBLING_US;
}

gboolean
inf_suspect_is_accused_by (const InfSuspect *suspect, guint64 accuser)
{
  for (guint i = 0; i < suspect->n_accusers; i++)
    if (suspect->accusations[i].accuser == accuser)
      return TRUE;
  return FALSE;
}

/* Drops the failure reports that were made before @created_us. */
static void
drop_before (InfSuspect *suspect, gint64 created_us)
{
  for (guint i = suspect->n_accusers; i-- > 0;)
    if (suspect->created_us[i] < created_us)
      {
        suspect->n_accusers--;
        suspect->accusations[i] = suspect->accusations[suspect->n_accusers];
        suspect->created_us[i] = suspect->created_us[suspect->n_accusers];
      }
}

/* Returns whether a failure report made at @created_us is too old to count together with the
 * reports in @suspect. */
static gboolean
is_outdated (const InfSuspect *suspect, gint64 created_us)
{
  for (guint i = 0; i < suspect->n_accusers; i++)
    if (suspect->created_us[i] - CONFIRMATION_WINDOW_US > created_us)
      return TRUE;
  return FALSE;
}

/**
 * inf_suspect_accuse:
 * @accusation: a verified failure report with the same peer and incarnation number as @suspect
 * @created_us: when the report was made
 * @n_needed: how many nodes must report the failure to confirm it
 *
 * Adds a failure report to @suspect. Until the failure is confirmed, only reports made at about the
 * same time count together.
 *
 * Returns: %FALSE if the report is a duplicate or too old, or the list is full
 */
gboolean
inf_suspect_accuse (InfSuspect *suspect, const InfAccusation *accusation, gint64 created_us,
                    guint n_needed, gint64 now_us)
{
  created_us = MIN (created_us, now_us);
  if (suspect->n_accusers < n_needed && is_outdated (suspect, created_us))
    return FALSE;
  if (suspect->n_accusers < n_needed)
    drop_before (suspect, created_us - CONFIRMATION_WINDOW_US);
  if (suspect->n_accusers == INF_SUSPICION_MAX_ACCUSERS
      || inf_suspect_is_accused_by (suspect, accusation->accuser))
    return FALSE;
  if (suspect->n_accusers < n_needed)
    suspect->last_accused_us = now_us;
  suspect->accusations[suspect->n_accusers] = *accusation;
  suspect->created_us[suspect->n_accusers] = created_us;
  suspect->n_accusers++;
  return TRUE;
}

/**
 * inf_suspect_postpone:
 *
 * Postpones declaring the peer dead by @late_us. This node was stalled for that long and could not
 * receive the peer's proof that it is alive.
 */
void
inf_suspect_postpone (InfSuspect *suspect, gint64 late_us)
{
  suspect->last_accused_us += late_us;
  if (suspect->failed_us != 0)
    suspect->failed_us += late_us;
  for (guint i = 0; i < suspect->n_accusers; i++)
    suspect->created_us[i] += late_us;
}

/**
 * inf_suspect_is_public:
 *
 * Returns whether enough nodes have reported the peer as failed. From then on, the reports are
 * gossiped to all nodes.
 */
gboolean
inf_suspect_is_public (const InfSuspect *suspect, const InfSuspicionRules *rules)
{
  return suspect->n_accusers >= rules->n_needed;
}

/* Returns when the number of failure reports reached @n_needed. The timeout starts then, because
 * the reports were not gossiped earlier and the suspected peer may not have seen them. */
static gint64
get_public_us (const InfSuspect *suspect, guint n_needed)
{
  gint64 latest_us = G_MAXINT64;

  for (guint i = 0; i < suspect->n_accusers; i++)
    {
      guint n_until = 0;
      for (guint j = 0; j < suspect->n_accusers; j++)
        n_until += suspect->created_us[j] <= suspect->created_us[i];
      if (n_until >= n_needed)
        latest_us = MIN (latest_us, suspect->created_us[i]);
    }
  return latest_us;
}

/**
 * inf_suspect_get_deadline_us:
 * @rules: the timeouts, already lengthened with inf_local_health_scale()
 *
 * Returns: when the peer will be declared dead unless it proves that it is alive, or %G_MAXINT64
 *   for never
 */
gint64
inf_suspect_get_deadline_us (const InfSuspect *suspect, const InfSuspicionRules *rules)
{
  gint64 deadline_us
      = suspect->failed_us != 0 ? suspect->failed_us + rules->unconfirmed_timeout_us : G_MAXINT64;

  /* In a grid of two, no other node can confirm the suspicion. */
  if (suspect->n_accusers < MAX (rules->n_needed, 2))
    return deadline_us;
  gint64 public_us = get_public_us (suspect, rules->n_needed);
  /* If the failure reports reached this node late, still wait half the timeout, because the
   * peer's proof that it is alive may be on its way. */
  gint64 confirmed_timeout_us = MAX (public_us + rules->confirmed_timeout_us,
                                     suspect->last_accused_us + rules->confirmed_timeout_us / 2);
  return MIN (deadline_us, confirmed_timeout_us);
}
