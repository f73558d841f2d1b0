#pragma once

#include "discovery/gossip/message/inf-accusation.h"

#include <glib.h>

#define INF_SUSPICION_MAX_ACCUSERS 4

/**
 * InfSuspicionRules:
 * @n_needed: how many nodes must report a peer as failed to confirm the suspicion, which makes it
 *   public
 * @confirmed_timeout_us: the time until the peer is declared dead, once the suspicion is confirmed
 * @unconfirmed_timeout_us: the time until the peer is declared dead, if only this node's probe has
 *   failed
 */
typedef struct
{
  guint n_needed;
  gint64 confirmed_timeout_us;
  gint64 unconfirmed_timeout_us;
} InfSuspicionRules;

/**
 * InfSuspect:
 * @subject: the short ID (hint) of the suspected peer
 * @failed_us: when this node's own probe of the peer failed, or 0 if it has not
 * @last_accused_us: when the last report that counted toward confirming the suspicion arrived
 * @n_accusers: the number of distinct reporting nodes, which may include this node
 * @created_us: (array length=n_accusers): when each report was made, by this node's clock
 *
 * The failure reports (accusations) about one peer. They all name the same incarnation number,
 * which the peer raises to prove that it is alive.
 */
typedef struct
{
  guint64 subject;
  guint32 incarnation;
  gint64 failed_us;
  gint64 last_accused_us;
  guint n_accusers;
  InfAccusation accusations[INF_SUSPICION_MAX_ACCUSERS];
  gint64 created_us[INF_SUSPICION_MAX_ACCUSERS];
} InfSuspect;

void inf_suspicion_get_rules (guint n_live, InfSuspicionRules *ret_rules);

gboolean inf_suspect_is_accused_by (const InfSuspect *suspect, guint64 accuser);
gboolean inf_suspect_accuse (InfSuspect *suspect, const InfAccusation *accusation,
                             gint64 created_us, guint n_needed, gint64 now_us);
void inf_suspect_postpone (InfSuspect *suspect, gint64 late_us);
gboolean inf_suspect_is_public (const InfSuspect *suspect, const InfSuspicionRules *rules);
gint64 inf_suspect_get_deadline_us (const InfSuspect *suspect, const InfSuspicionRules *rules);
