#include "grid/chat/inf-chat-locator.h"

#include "common/inf-network-advice.h"

/* A new session reopens a room that has no server at once. After a server is lost, the guest that
 * entered first reopens the room. The next guest does so 3 s later if the first has not, and so on.
 */

#define SEARCH_RETRY_MS 300
#define TAKEOVER_TURN_US (3 * G_USEC_PER_SEC)
/* How long to wait for a server that is alive but slow to reply before this node starts serving
 * the room itself. A muted guest waits this much longer, so that other guests go first. */
#define SLOW_SERVER_TIMEOUT_US (120 * G_USEC_PER_SEC)
/* The limit on the attempts of a new session to reopen the room. */
#define MAX_REOPENINGS 5

struct _InfChatLocator
{
  InfChat *chat;                 /* not owned; NULL once the locator is freed */
  char *name;                    /* the room's name, or NULL for the default room */
  InfChatDescriptor *descriptor; /* NULL until the room is found */
  InfChatLocatorFunc func;
  gpointer user_data;
  guint timer;
  gboolean has_retried;
  guint n_reopenings;

  gint64 lost_us; /* when the server was last lost; 0 for a new session */
  InfPeerId lost_server;
  gint64 turns_begin_us; /* start of the turns in which guests replace that server */
  gint64 own_turn_us;    /* how long after that this node's turn begins */
};

static void search (gpointer user_data);

static void
locator_clear (gpointer data)
{
  InfChatLocator *locator = data;

  g_free (locator->name);
  inf_record_unref (locator->descriptor);
}

static void
locator_unref (InfChatLocator *locator)
{
  g_rc_box_release_full (locator, locator_clear);
}

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfChatLocator, locator_unref)

/**
 * inf_chat_locator_new:
 * @chat: (transfer none): must not be stopped before the locator is freed
 * @name: (nullable): as for inf_chat_session_new()
 */
InfChatLocator *
inf_chat_locator_new (InfChat *chat, const char *name, InfChatLocatorFunc func, gpointer user_data)
{
  InfChatLocator locator = { chat, g_strdup (name), .func = func, .user_data = user_data };

  return g_rc_box_dup (sizeof locator, &locator);
}

void
inf_chat_locator_free (InfChatLocator *locator)
{
  locator->chat = NULL;
  g_clear_handle_id (&locator->timer, g_source_remove);
  locator_unref (locator);
}

static void
on_reopened (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfChatLocator) locator = user_data;
  g_autoptr (GError) error = NULL;

  if (!locator->chat)
    return;
  if (inf_chat_open_finish (locator->chat, result, &error))
    search (locator);
  else
    locator->func (NULL, error->message, locator->user_data);
}

static void
reopen (InfChatLocator *locator)
{
  inf_chat_reopen_async (locator->chat, locator->descriptor, on_reopened,
                         g_rc_box_acquire (locator));
}

/* Returns whether this node should now replace the room's lost server. A server that the gossip
 * protocol still reports as alive may just be slow, so it gets more time. */
static gboolean
is_own_turn (InfChatLocator *locator, gboolean is_complete)
{
  g_autoptr (InfPeerInfo) server
      = inf_gossip_lookup (inf_chat_get_context (locator->chat)->gossip, &locator->lost_server);
  gint64 now_us = g_get_monotonic_time ();

  if (!is_complete && server
      && (server->state == INF_PEER_ALIVE || server->state == INF_PEER_SUSPECT)
      && now_us - locator->lost_us < SLOW_SERVER_TIMEOUT_US)
    {
      locator->turns_begin_us = now_us;
      return FALSE;
    }
  return now_us - locator->turns_begin_us >= locator->own_turn_us;
}

static void
report_not_found (InfChatLocator *locator, gboolean is_complete)
{
  g_autofree char *reason = NULL;

  if (!is_complete)
    reason = g_strdup ("no room was found, but some nodes did not reply; " INF_NETWORK_ADVICE);
  else if (locator->name)
    reason = g_strdup_printf ("no room named '%s' is open; open it with 'infinity chat serve %s'",
                              locator->name, locator->name);
  else
    reason = g_strdup ("no room is open; open one with 'infinity chat serve'");
  locator->func (NULL, reason, locator->user_data);
}

/* Handles a search that found no server. @is_complete is whether all nodes replied, and @is_open
 * whether one of them knows the room. */
static void
handle_no_server (InfChatLocator *locator, gboolean is_complete, gboolean is_open)
{
  if (locator->lost_us ? !is_own_turn (locator, is_complete)
                       : !is_complete && !locator->has_retried)
    {
      locator->has_retried = TRUE;
      inf_chat_locator_start (locator, TRUE);
    }
  else if (locator->lost_us || (is_open && locator->n_reopenings++ < MAX_REOPENINGS))
    reopen (locator);
  else
    report_not_found (locator, is_complete);
}

static const char *
get_room_name (const InfChatLocator *locator)
{
  return locator->descriptor ? locator->descriptor->name
         : locator->name     ? locator->name
                             : INF_CHAT_DEFAULT_ROOM;
}

static void
on_found (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfChatLocator) locator = user_data;
  gboolean is_complete;
  g_autoptr (GPtrArray) listings = inf_chat_find_finish (result, &is_complete);

  if (!locator->chat)
    return;
  InfChatStore *store = inf_chat_get_store (locator->chat);
  const char *name = get_room_name (locator);
  InfChatListing *best = inf_chat_listings_choose (listings, name);
  /* The DHT can lead to a different room of this name. Search all nodes for the stored one. */
  if (best && !locator->descriptor && !inf_chat_store_accepts (store, best->descriptor, NULL))
    {
      locator->descriptor = inf_record_ref (inf_chat_store_find_room (store, name));
      search (locator);
      return;
    }
  inf_chat_filter_listings (locator->chat, listings);
  InfChatListing *listing = inf_chat_listings_choose (listings, name);
  if (!listing && !locator->name && !locator->descriptor)
    listing = inf_chat_listings_choose (listings, NULL);
  if (listing && !locator->descriptor)
    locator->descriptor = inf_record_ref (listing->descriptor);
  if (listing && listing->state == INF_CHAT_ROOM_SERVED)
    locator->func (listing, NULL, locator->user_data);
  else
    handle_no_server (locator, is_complete, listing != NULL);
}

static void
search (gpointer user_data)
{
  InfChatLocator *locator = user_data;
  InfChat *chat = locator->chat;
  /* Skip the DHT when searching for a room whose server was lost, because the DHT still names
   * the old server. */
  InfDht *dht = locator->descriptor ? NULL : inf_chat_get_dht (chat);

  locator->timer = 0;
  inf_chat_find_async (inf_chat_get_context (chat), dht,
                       &inf_membership_get_grid (inf_chat_get_membership (chat))->id,
                       get_room_name (locator), on_found, g_rc_box_acquire (locator));
}

/**
 * inf_chat_locator_set_lost:
 * @n_before: the number of guests that may replace @server before this node
 *
 * Records that the session has just lost its connection to @server.
 */
void
inf_chat_locator_set_lost (InfChatLocator *locator, const InfPeerId *server, guint n_before,
                           gboolean is_muted)
{
  locator->lost_us = locator->turns_begin_us = g_get_monotonic_time ();
  locator->lost_server = *server;
  locator->own_turn_us
      = (gint64)n_before * TAKEOVER_TURN_US + (is_muted ? SLOW_SERVER_TIMEOUT_US : 0);
}

/* Starts a search, after a short delay if @is_retry. No other search may be running. */
void
inf_chat_locator_start (InfChatLocator *locator, gboolean is_retry)
{
  locator->timer = g_timeout_add_once (is_retry ? SEARCH_RETRY_MS : 0, search, locator);
}
