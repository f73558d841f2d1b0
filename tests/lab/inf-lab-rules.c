#include "tests/lab/inf-lab-rules.h"

#include "tests/lab/inf-lab-names.h"

static void
append_loss (GString *text, const char *from, double percent)
{
  char number[G_ASCII_DTOSTR_BUF_SIZE];

  g_ascii_formatd (number, sizeof number, "%.6f", percent / 100);
  g_string_append_printf (
      text, "-A PREROUTING -i eth0%s -m statistic --mode random --probability %s -j DROP\n", from,
      number);
}

/**
 * inf_lab_rules_text:
 * @index: a host number, starting at 1
 * @wires: (array length=n_hosts): the faults of all hosts, in order
 *
 * Builds the iptables rules for one host. Packets are dropped at the receiver, because a drop in
 * OUTPUT would give the sender EPERM, and real loss is silent. Senders are matched by MAC address,
 * so the same rules work for IPv4 and IPv6. The rules use the mangle table to leave the filter
 * table free for programs in the host.
 *
 * Returns: (transfer full): input for iptables-restore and ip6tables-restore
 */
char *
inf_lab_rules_text (guint index, const InfLabWire *wires, guint n_hosts)
{
  GString *text = g_string_new ("*mangle\n:PREROUTING ACCEPT [0:0]\n");
  const InfLabWire *own = &wires[index - 1];

  for (guint i = 0; own->blocked_senders && i < own->blocked_senders->len; i++)
    {
      g_autofree char *mac = inf_lab_names_mac (g_array_index (own->blocked_senders, guint, i));
      g_string_append_printf (text, "-A PREROUTING -i eth0 -m mac --mac-source %s -j DROP\n", mac);
    }
  if (own->loss_percent > 0)
    append_loss (text, "", own->loss_percent);
  for (guint i = 1; i <= n_hosts; i++)
    {
      g_autofree char *mac = NULL;
      g_autofree char *from = NULL;

      if (i == index || wires[i - 1].loss_percent <= 0)
        continue;
      mac = inf_lab_names_mac (i);
      from = g_strdup_printf (" -m mac --mac-source %s", mac);
      append_loss (text, from, wires[i - 1].loss_percent);
    }
  g_string_append (text, "COMMIT\n");
  return g_string_free (text, FALSE);
}
