#include "discovery/gossip/message/inf-peer-info.h"

#include "discovery/gossip/message/inf-address.h"

/**
 * inf_peer_state_to_text:
 *
 * Returns: (transfer none): the name of @state, as used in text and JSON output
 */
const char *
inf_peer_state_to_text (InfPeerState state)
{
  switch (state)
    {
    case INF_PEER_ALIVE:
      return "alive";
    case INF_PEER_SUSPECT:
      return "suspect";
    case INF_PEER_DEAD:
      return "dead";
    case INF_PEER_LEFT:
      return "left";
    case INF_PEER_AWAY:
      return "away";
    }
  return "unknown";
}

/**
 * inf_peer_info_new:
 *
 * Creates an empty info. Strings are "" and lists are empty rather than %NULL, so free the old
 * value when you set a field.
 *
 * Returns: (transfer full): the new info
 */
InfPeerInfo *
inf_peer_info_new (void)
{
  InfPeerInfo *info = g_new0 (InfPeerInfo, 1);

  g_atomic_ref_count_init (&info->ref_count);
  info->name = g_strdup ("");
  info->addresses = g_new0 (char *, 1);
  info->observed_address = g_strdup ("");
  info->arch = g_strdup ("");
  info->os = g_strdup ("");
  info->open_mpi_version = g_strdup ("");
  info->protocols = *inf_protocols_get_own ();
  info->offers = g_new0 (char *, 1);
  info->neighbors = g_array_new (FALSE, FALSE, sizeof (InfNeighbor));
  info->loss_permille = INF_LOSS_UNKNOWN;
  return info;
}

/**
 * inf_peer_info_copy:
 *
 * Returns: (transfer full): a deep copy that the caller may modify
 */
InfPeerInfo *
inf_peer_info_copy (const InfPeerInfo *info)
{
  InfPeerInfo *copy = g_memdup2 (info, sizeof *info);

  g_atomic_ref_count_init (&copy->ref_count);
  copy->certificate = info->certificate ? inf_record_ref (info->certificate) : NULL;
  copy->name = g_strdup (info->name);
  copy->addresses = g_strdupv (info->addresses);
  copy->observed_address = g_strdup (info->observed_address);
  copy->arch = g_strdup (info->arch);
  copy->os = g_strdup (info->os);
  copy->open_mpi_version = g_strdup (info->open_mpi_version);
  copy->offers = g_strdupv (info->offers);
  copy->neighbors = g_array_copy (info->neighbors);
  return copy;
}

InfPeerInfo *
inf_peer_info_ref (InfPeerInfo *info)
{
  g_atomic_ref_count_inc (&info->ref_count);
  return info;
}

void
inf_peer_info_unref (InfPeerInfo *info)
{
  if (!info || !g_atomic_ref_count_dec (&info->ref_count))
    return;
  g_clear_pointer (&info->certificate, inf_record_unref);
  g_free (info->name);
  g_strfreev (info->addresses);
  g_free (info->observed_address);
  g_free (info->arch);
  g_free (info->os);
  g_free (info->open_mpi_version);
  g_strfreev (info->offers);
  g_array_unref (info->neighbors);
  g_free (info);
}

static gboolean
has_network_address (const InfPeerInfo *info)
{
  InfAddress address;

  for (char **text = info->addresses; *text; text++)
    if (!inf_address_from_text (*text, 0, &address) || !inf_address_is_loopback (&address))
      return TRUE;
  return FALSE;
}

/**
 * inf_peer_info_has_usable_address:
 * @own: the description of this node
 *
 * A node whose network interface is not up yet publishes only a loopback address. Such an address
 * works only from the same machine, so it counts only if this node has nothing but loopback
 * addresses too.
 *
 * Returns: whether this node knows an address at which it can connect to the peer @info
 */
gboolean
inf_peer_info_has_usable_address (const InfPeerInfo *info, const InfPeerInfo *own)
{
  return info->is_self || has_network_address (info)
         || (info->addresses[0] && !has_network_address (own));
}

/* Returns whether the owner's programs use every core, which suspends the peer's jobs. */
gboolean
inf_peer_info_is_owner_using_all (const InfPeerInfo *info)
{
  return info->owner_cores > 0 && info->owner_cores >= info->cores;
}
