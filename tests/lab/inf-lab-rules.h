#pragma once

#include <glib.h>

/**
 * InfLabWire:
 * @loss_percent: packet loss to and from this host, 0 to 100
 * @blocked_senders: (element-type guint) (nullable): numbers of the hosts whose packets this host
 *   drops
 *
 * The network faults of one host that are implemented with iptables rules.
 */
typedef struct
{
  double loss_percent;
  GArray *blocked_senders;
} InfLabWire;

char *inf_lab_rules_text (guint index, const InfLabWire *wires, guint n_hosts);
