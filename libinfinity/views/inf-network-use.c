#include "libinfinity/views/inf-network-use.h"

#include "common/inf-display.h"
#include "libinfinity/views/inf-job-view.h"

#include <glib/gi18n.h>

const char *const inf_forward_reason_names[]
    = { "none",   "other-transport", "shared-socket", "too-many", "dial-failed", "other-subnet",
        "no-tls", "no-cipher",       "unsupported",   "refused",  NULL };

static const InfField fields[] = {
  { "direct", INF_BOOLEAN (InfNetworkUse, has_direct) },
  { "reason", INF_ENUM (InfNetworkUse, reason, inf_forward_reason_names) },
};
const InfRecordType inf_network_use_type = { "network use", INF_FIELDS (InfNetworkUse, fields) };

/* Adds @other to @use, so reports may arrive in any order. Returns whether @use changed. */
gboolean
inf_network_use_merge (InfNetworkUse *use, InfNetworkUse other)
{
  gboolean is_new = other.has_direct > use->has_direct || other.reason > use->reason;

  *use = (InfNetworkUse){ use->has_direct || other.has_direct, MAX (use->reason, other.reason) };
  return is_new;
}

static const char *const explanations[] = {
  [INF_FORWARD_OTHER_TRANSPORT] = N_ ("only Open MPI's TCP and MPICH's UCX, linked dynamically and "
                                      "not reconfigured, can encrypt direct sockets"),
  [INF_FORWARD_SHARED_SOCKET]
  = N_ ("the program duplicated a socket or added it to epoll before connecting it"),
  [INF_FORWARD_TOO_MANY] = N_ ("the job reached the limit of direct sockets"),
  [INF_FORWARD_DIAL_FAILED] = N_ ("a direct connection failed (check the firewalls)"),
  [INF_FORWARD_OTHER_SUBNET] = N_ ("another host is in a different subnet or behind a relay"),
  [INF_FORWARD_NO_TLS] = N_ ("kernel TLS was not loaded"),
  [INF_FORWARD_NO_CIPHER] = N_ ("encrypted direct sockets need an x86-64 processor with AES "
                                "instructions, and a build with libgcrypt"),
  [INF_FORWARD_UNSUPPORTED]
  = N_ ("direct sockets are not supported (that node's status gives the reason)"),
  [INF_FORWARD_REFUSED]
  = N_ ("the owner has turned off direct sockets (ask them, or use other hosts)"),
};

/**
 * inf_network_use_describe:
 * @usage: (element-type InfUsageView): the hosts of a job
 *
 * Returns: (transfer full): one line with the path between the job's ranks and the reasons for it,
 *   or "" if no host has reported either
 */
char *
inf_network_use_describe (GPtrArray *usage, gboolean is_unencrypted)
{
  InfNetworkUse all = { 0 };

  for (guint i = 0; i < usage->len; i++)
    inf_network_use_merge (&all, ((InfUsageView *)usage->pdata[i])->network);
  GString *text = g_string_new (!all.has_direct  ? (all.reason ? _ ("forwarded") : "")
                                : is_unencrypted ? _ ("direct sockets, unencrypted")
                                                 : _ ("direct sockets, encrypted"));
  if (all.has_direct && all.reason)
    g_string_append_printf (text, "; %s", _ ("partly forwarded"));
  for (InfForwardReason reason = all.reason; reason > INF_FORWARD_NONE; reason--)
    {
      g_autofree const char **hosts = g_new0 (const char *, usage->len + 1);

      for (guint i = 0, n = 0; i < usage->len; i++)
        if (((InfUsageView *)usage->pdata[i])->network.reason == reason)
          hosts[n++] = ((InfUsageView *)usage->pdata[i])->name;
      if (!hosts[0])
        continue;
      g_autofree char *names = inf_display_strv ((char **)hosts);
      g_string_append (text, reason == all.reason ? ": " : "; ");
      /* Translators: a list of node names, and why their connections are forwarded */
      g_string_append_printf (text, _ ("on %s, %s"), names, _ (explanations[reason]));
    }
  return g_string_free (text, FALSE);
}
