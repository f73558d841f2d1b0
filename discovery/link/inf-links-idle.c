#include "discovery/link/inf-links-private.h"

#include "common/inf-error.h"

/* Closes links that neither side uses. Only the side that dialed a link proposes that:
 *
 *   dialing side                           accepting side
 *   idle and not held ─── link.close ───→  refuses, or retires the link: new streams use another
 *   closes the link   ←───── reply ──────
 *     or, if it has been used or held meanwhile:
 *                     ──── link.keep ───→  uses the link again, as after any new stream
 *
 * Every stream that the accepting side has opened arrives before its reply. The dialing side
 * therefore knows all streams when it decides, and none is cut off or has to be repeated. */

#define CLOSE_METHOD "link.close"
#define KEEP_METHOD "link.keep"
#define CHECK_INTERVAL_S 10
#define IDLE_CHECKS 3

typedef struct
{
  guint n_opened; /* the session's count of streams at the last check or proposal */
  guint n_idle_checks;
  gboolean is_proposing;
  gboolean is_retired; /* only while @n_opened is current */
} Usage;

static gboolean
is_unchanged (const Usage *usage, InfLinkSession *link)
{
  return usage->n_opened == inf_link_session_count_opened (link);
}

static gboolean
is_held (InfLinks *links, InfLinkSession *link)
{
  return inf_links_is_held (links, inf_link_session_get_peer_id (link));
}

/* Returns whether both sides have agreed to close @link. No stream may start on it, and its end is
 * not a loss. */
gboolean
inf_links_is_retired (InfLinks *links, InfLinkSession *link)
{
  const Usage *usage = g_hash_table_lookup (links->usages, link);

  return usage && usage->is_retired && is_unchanged (usage, link);
}

/* @finished: gets a reference to @link as its data */
static void
call_on (InfLinkSession *link, const char *method, InfLinkExchangeFunc finished)
{
  g_autoptr (GBytes) request = g_bytes_new (NULL, 0);
  g_autoptr (InfLinkExchange) exchange
      = inf_link_exchange_new (method, request, finished, inf_link_session_ref (link));

  inf_link_session_send (link, exchange);
}

static void
on_keep_reply (InfLinkExchange *exchange, GBytes *reply, const GError *error, gpointer link)
{
  inf_link_session_unref (link);
}

static void
on_close_reply (InfLinkExchange *exchange, GBytes *reply, const GError *error, gpointer user_data)
{
  g_autoptr (InfLinkSession) link = user_data;
  InfLinks *links = inf_link_session_get_owner (link);
  Usage *usage = links ? g_hash_table_lookup (links->usages, link) : NULL;

  if (!usage)
    return;
  usage->is_proposing = FALSE;
  if (error)
    return;
  usage->is_retired = is_unchanged (usage, link) && !is_held (links, link);
  if (usage->is_retired)
    inf_link_session_close (link, "the link was idle");
  else
    call_on (link, KEEP_METHOD, on_keep_reply);
}

static void
check_link (gpointer link, gpointer value, gpointer links)
{
  Usage *usage = value;

  if (!inf_link_session_is_dialed (link) || usage->is_proposing || usage->is_retired)
    return;
  if (!is_unchanged (usage, link) || is_held (links, link) || !inf_link_session_is_idle (link, 0))
    {
      *usage = (Usage){ inf_link_session_count_opened (link) };
      return;
    }
  usage->n_idle_checks++;
  /* A link that was never used is a duplicate, or has only shown that the peer can be dialed. */
  if (usage->n_idle_checks < IDLE_CHECKS && usage->n_opened > 0)
    return;
  /* Count only the proposal: a stream of the peer can arrive at any moment. */
  *usage = (Usage){ usage->n_opened + 1, .is_proposing = TRUE };
  call_on (link, CLOSE_METHOD, on_close_reply);
}

/* Proposes to close the links that have been idle for IDLE_CHECKS calls of this #GSourceFunc. */
gboolean
inf_links_check_idle (gpointer links)
{
  g_hash_table_foreach (INF_LINKS (links)->usages, check_link, links);
  return G_SOURCE_CONTINUE;
}

static void
dial_back (InfLinks *links, const InfPeerId *peer_id)
{
  g_autoptr (InfEndpoint) endpoint = inf_links_locate (links, peer_id);

  for (guint i = 0; i < links->dials->len; i++)
    {
      InfLinksDial *pending = links->dials->pdata[i];

      if (!pending->link
          && inf_peer_id_equal (inf_endpoint_get_peer_id (pending->endpoint), peer_id))
        return;
    }
  inf_links_dial_add_relays (inf_links_dial (links, endpoint));
}

static gboolean
try_retire (InfLinks *links, InfLinkSession *link)
{
  Usage *usage = g_hash_table_lookup (links->usages, link);

  if (!usage || inf_link_session_is_dialed (link) || is_held (links, link)
      || !inf_link_session_is_idle (link, 1))
    return FALSE;
  /* This link may be the only way to reach a peer behind a firewall. */
  if (!g_hash_table_contains (links->dialable, inf_link_session_get_peer_id (link)))
    {
      dial_back (links, inf_link_session_get_peer_id (link));
      return FALSE;
    }
  *usage = (Usage){ inf_link_session_count_opened (link), .is_retired = TRUE };
  return TRUE;
}

/* Replies to @exchange if it is a call about @link itself, and returns whether it was. */
gboolean
inf_links_handle_idle_call (InfLinks *links, InfLinkSession *link, InfLinkExchange *exchange)
{
  gboolean is_close = g_str_equal (exchange->method, CLOSE_METHOD);
  g_autoptr (GError) error = NULL;

  if (!is_close && !g_str_equal (exchange->method, KEEP_METHOD))
    return FALSE;
  if (is_close && !try_retire (links, link))
    inf_error_set (&error, INF_ERROR_DENIED, "the link is still needed");
  inf_link_session_reply (link, exchange, NULL, error);
  return TRUE;
}

/* Starts tracking the use of @link, a new link between members. */
void
inf_links_track_usage (InfLinks *links, InfLinkSession *link)
{
  g_hash_table_insert (links->usages, link, g_new0 (Usage, 1));
  if (inf_link_session_is_dialed (link))
    g_hash_table_insert (links->dialable,
                         g_memdup2 (inf_link_session_get_peer_id (link), sizeof (InfPeerId)),
                         g_new0 (InfLinkRoute, 1));
}

void
inf_links_idle_init (InfLinks *links)
{
  g_autoptr (GSource) timer = g_timeout_source_new_seconds (CHECK_INTERVAL_S);

  links->usages = g_hash_table_new_full (NULL, NULL, NULL, g_free);
  links->dialable = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, g_free, g_free);
  links->idle_timer = timer;
  g_source_set_callback (timer, inf_links_check_idle, links, NULL);
  g_source_attach (timer, links->context);
}
