#include "discovery/gossip/swim/inf-suspicion.h"

/* Suspicion timeouts. In Lifeguard (Dadgar, Phillips, Currey, 2018, section IV-B), the timeout
 * starts long and shrinks with each independent suspicion. Here accusations are signed and there
 * are only two timeouts: a short one for a confirmed suspicion, and a long one when only this
 * node's own probe has failed. Fewer than @n_needed accusations from other nodes never cause a
 * death. */
#define N_ACCUSERS_NEEDED 3
#define SECOND_US G_GINT64_CONSTANT (1000000)

/* Spreading an accusation and its refutation takes logarithmic time, so above 127 nodes the
 * timeouts grow by PER_DOUBLING_US each time the grid doubles. */
#define CONFIRMED_TIMEOUT_US (3 * SECOND_US / 2)
#define UNCONFIRMED_TIMEOUT_US (4 * SECOND_US)
#define PER_DOUBLING_US (4 * SECOND_US / 10)
#define FREE_DOUBLINGS 7

/* Probes that fail for the same reason fail within this interval. */
#define CONFIRMATION_WINDOW_US (3 * SECOND_US)

/**
 * inf_suspicion_get_rules:
 *
 * Computes the suspicion parameters for a grid of @n_live nodes, including this one.
 */
void
inf_suspicion_get_rules (guint n_live, InfSuspicionRules *ret_rules)
{
  guint n_doublings = MAX (g_bit_storage (n_live), FREE_DOUBLINGS) - FREE_DOUBLINGS;

  /* The suspect cannot be one of the accusers. */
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

/* Drops the accusations that were made before @created_us. */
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

/* Returns whether an accusation made at @created_us is too old to count together with the stored
 * ones. */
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
 * @accusation: must be verified and match the subject and incarnation of @suspect
 * @created_us: when the accusation was made
 * @n_needed: the number of accusers that confirm a suspicion
 *
 * Adds an accusation. Until the suspicion is confirmed, only accusations made at about the same
 * time count together.
 *
 * Returns: %FALSE if the accusation is a duplicate or too old, or the list is full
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
 * Extends the timeouts by @late_us, during which this node was stalled and could not receive a
 * refutation.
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
 * Returns whether the suspicion has enough accusers to be gossiped to all nodes.
 */
gboolean
inf_suspect_is_public (const InfSuspect *suspect, const InfSuspicionRules *rules)
{
  return suspect->n_accusers >= rules->n_needed;
}

/* Returns the time of the accusation that confirmed the suspicion. The timeout starts there,
 * because earlier accusations were not gossiped and the suspect may not have seen them. */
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
 * @rules: the timeouts, already scaled by the local health multiplier
 *
 * Returns: when the suspect is declared dead unless it refutes, or %G_MAXINT64 for never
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
  /* A node that learns of the suspicion late still waits for a refutation that may be in flight. */
  gint64 confirmed_timeout_us = MAX (public_us + rules->confirmed_timeout_us,
                                     suspect->last_accused_us + rules->confirmed_timeout_us / 2);
  return MIN (deadline_us, confirmed_timeout_us);
}
