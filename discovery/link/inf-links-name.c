#include "discovery/link/inf-links-private.h"

#include "discovery/identity/inf-name.h"

/**
 * inf_links_set_name_func:
 * @func: (nullable): looks up a peer's name for error messages; called in the main context
 */
void
inf_links_set_name_func (InfLinks *links, InfLinksNameFunc func, gpointer user_data)
{
  links->find_name = func;
  links->find_name_data = user_data;
}

/**
 * inf_links_dup_peer_name:
 *
 * Returns: (transfer full): the peer's name, or its short id if the name is unknown or not safe to
 *   print
 */
char *
inf_links_dup_peer_name (InfLinks *links, const InfPeerId *peer_id)
{
  g_autofree char *name
      = links->find_name ? links->find_name (peer_id, links->find_name_data) : NULL;

  return name && inf_name_is_valid (name) ? g_steal_pointer (&name)
                                          : inf_peer_id_to_short (peer_id);
}
