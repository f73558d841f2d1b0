#include "discovery/link/inf-links-private.h"

/* Which links outlast an outage. */

struct _InfLinkHold
{
  InfLinks *links;
  InfPeerId peer_id;
  int patience_ms;
};

static int
find_patience_ms (InfLinks *links, const InfPeerId *peer_id)
{
  int longest_ms = 0;

  for (GList *each = links->holds; each; each = each->next)
    {
      const InfLinkHold *hold = each->data;

      if (inf_peer_id_equal (&hold->peer_id, peer_id))
        longest_ms = MAX (longest_ms, hold->patience_ms);
    }
  return longest_ms;
}

void
inf_links_apply_holds (InfLinks *links, const InfPeerId *peer_id)
{
  for (guint i = 0; i < links->sessions->len; i++)
    if (inf_peer_id_equal (inf_link_session_get_peer_id (links->sessions->pdata[i]), peer_id))
      inf_link_session_set_patience (links->sessions->pdata[i], find_patience_ms (links, peer_id));
}

/**
 * inf_links_hold:
 * @peer_id: a peer whose links carry streams that can't be made anew
 * @patience_us: how long they may be silent; a day at most
 *
 * A link that the peer closes still ends at once.
 *
 * Returns: (transfer full): the hold, for inf_link_hold_release()
 */
InfLinkHold *
inf_links_hold (InfLinks *links, const InfPeerId *peer_id, gint64 patience_us)
{
  InfLinkHold *hold = g_new (InfLinkHold, 1);

  *hold = (InfLinkHold){ g_object_ref (links), *peer_id, (int)(patience_us / 1000) };
  links->holds = g_list_prepend (links->holds, hold);
  inf_links_apply_holds (links, peer_id);
  return hold;
}

/**
 * inf_link_hold_release:
 * @hold: (nullable) (transfer full): a hold
 *
 * A link that has been silent for too long without it ends within seconds.
 */
void
inf_link_hold_release (InfLinkHold *hold)
{
  if (!hold)
    return;
  hold->links->holds = g_list_remove (hold->links->holds, hold);
  inf_links_apply_holds (hold->links, &hold->peer_id);
  g_object_unref (hold->links);
  g_free (hold);
}

gboolean
inf_links_is_held (InfLinks *links, const InfPeerId *peer_id)
{
  return find_patience_ms (links, peer_id) > 0;
}
