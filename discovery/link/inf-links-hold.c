#include "discovery/link/inf-links-private.h"

/* A hold extends the keepalive timeout of the links to a peer, so that they survive a network
 * outage. */

struct _InfLinkHold
{
  InfLinks *links;
  InfPeerId peer_id;
  int hold_timeout_ms;
};

static int
get_hold_timeout_ms (InfLinks *links, const InfPeerId *peer_id)
{
  int longest_ms = 0;

  for (GList *each = links->holds; each; each = each->next)
    {
      const InfLinkHold *hold = each->data;

      if (inf_peer_id_equal (&hold->peer_id, peer_id))
        longest_ms = MAX (longest_ms, hold->hold_timeout_ms);
    }
  return longest_ms;
}

void
inf_links_apply_holds (InfLinks *links, const InfPeerId *peer_id)
{
  for (guint i = 0; i < links->sessions->len; i++)
    if (inf_peer_id_equal (inf_link_session_get_peer_id (links->sessions->pdata[i]), peer_id))
      inf_link_session_set_hold_timeout (links->sessions->pdata[i],
                                         get_hold_timeout_ms (links, peer_id));
}

/**
 * inf_links_hold:
 * @peer_id: a peer whose links carry streams that cannot be reopened
 * @timeout_us: how long the links may stay silent, at most one day
 *
 * Extends the keepalive timeout of the links to @peer_id, and keeps both sides from closing them as
 * idle. A link that the peer closes still ends immediately.
 *
 * Returns: (transfer full): the hold; release it with inf_link_hold_release()
 */
InfLinkHold *
inf_links_hold (InfLinks *links, const InfPeerId *peer_id, gint64 timeout_us)
{
  InfLinkHold *hold = g_new (InfLinkHold, 1);

  *hold = (InfLinkHold){ g_object_ref (links), *peer_id, (int)(timeout_us / 1000) };
  links->holds = g_list_prepend (links->holds, hold);
  inf_links_apply_holds (links, peer_id);
  return hold;
}

/**
 * inf_link_hold_release:
 * @hold: (nullable) (transfer full): the result of inf_links_hold()
 *
 * Ends the extension of the keepalive timeout. A link that is silent now gets as much time again to
 * recover, but no more than the hold allowed.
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
  return get_hold_timeout_ms (links, peer_id) > 0;
}
