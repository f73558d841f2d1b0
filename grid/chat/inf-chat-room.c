#include "grid/chat/inf-chat-room.h"

#include "common/inf-error.h"
#include "common/inf-wire.h"
#include "grid/chat/inf-chat-answer.h"
#include "grid/chat/inf-chat-pace.h"

#include <string.h>

/* One connection to a room:
 *
 *   connect ──CHALLENGE──▶ ASKED ──ENTER──▶ IN ──disconnect──▶ LOST ──not back in time──▶ gone
 *                            │               │
 *                            └──── wrong ────┴── a GOODBYE ──▶ SENT AWAY ───disconnect────▶ gone
 *
 * A member may have several. The others are told of the first that comes and the last that goes,
 * and nothing of one that is lost and comes back by another way. */

#define ANSWER_TIMEOUT_US (10 * G_USEC_PER_SEC)
#define ABSENCE_US (5 * G_USEC_PER_SEC)
#define TYPING_INTERVAL_US G_USEC_PER_SEC
/* What comes too fast waits for its turn, up to so much of one guest: a page that was pasted. */
#define MAX_HELD 64
#define MAX_HELD_BYTES (4 * INF_CHAT_MAX_FRAME_BYTES)
#define HELD_AGAIN_US (G_USEC_PER_SEC / 5)
/* Who goes on after so many refusals in a row is no person, and stays out for a while. */
#define MAX_REFUSALS 100
#define BAN_US (60 * G_USEC_PER_SEC)

typedef enum
{
  ASKED,
  IN,
  LOST,
  SENT_AWAY,
} GuestState;

typedef struct
{
  guint number;
  GuestState state;
  InfPeerId peer;
  InfChatWay way;
  guint8 nonce[INF_CHAT_NONCE_SIZE_BYTES];
  gint64 since_state_us; /* of ASKED and LOST */

  /* from here on of one that is in */
  InfCertificate *certificate;
  guint64 visit;
  gint64 since_unix_us;
  guint64 has; /* it has all entries up to this one */
  guint64 last_said;
  guint64 told_reached;
  gint64 typed_us;
  guint n_refusals;
  GQueue held; /* of InfChatMessage */
  gsize held_bytes;
  gint64 held_until_us;
} Guest;

struct _InfChatRoom
{
  InfChatCharter *charter;
  InfMembership *membership;
  GPtrArray *guests; /* of Guest, in the order in which they came */
  GQueue recent;     /* of InfChatEntry */
  gsize recent_bytes;
  guint64 last_number;
  gint64 last_unix_us;
  gint64 unix_offset_us; /* calendar time minus monotonic time */
  InfChatOrders *orders;
  GHashTable *paces;  /* InfPeerId → InfChatPace: leaving and coming back gains nothing */
  GHashTable *banned; /* InfPeerId → gint64: until when */
  GQueue actions;     /* of InfChatAction */
};

const char *
inf_chat_way_to_text (InfChatWay way)
{
  return way == INF_CHAT_BY_MPI ? "mpi" : "link";
}

void
inf_chat_action_clear (InfChatAction *action)
{
  g_clear_pointer (&action->frame, g_bytes_unref);
  g_clear_pointer (&action->entry, inf_chat_entry_unref);
}

static void
action_free (gpointer data)
{
  inf_chat_action_clear (data);
  g_free (data);
}

static void
guest_free (gpointer data)
{
  Guest *guest = data;

  g_clear_pointer (&guest->certificate, inf_certificate_unref);
  g_queue_clear_full (&guest->held, (GDestroyNotify)inf_chat_message_free);
  g_free (guest);
}

static void
add_action (InfChatRoom *room, guint guest, GBytes *frame, InfChatEntry *entry)
{
  InfChatAction *action = g_new0 (InfChatAction, 1);

  action->guest = guest;
  action->frame = frame ? g_bytes_ref (frame) : NULL;
  action->entry = entry ? inf_chat_entry_ref (entry) : NULL;
  g_queue_push_tail (&room->actions, action);
}

static void
send_frame (InfChatRoom *room, const Guest *guest, InfChatFrame frame, GVariant *body)
{
  g_autoptr (GBytes) bytes = inf_chat_frame_encode (frame, body);

  add_action (room, guest->number, bytes, NULL);
}

/* @except: (nullable): who is not told */
static void
send_to_all (InfChatRoom *room, const Guest *except, GBytes *frame)
{
  for (guint i = 0; i < room->guests->len; i++)
    {
      const Guest *guest = room->guests->pdata[i];
      if (guest != except && guest->state == IN)
        add_action (room, guest->number, frame, NULL);
    }
}

static void
remember (InfChatRoom *room, InfChatEntry *entry)
{
  g_queue_push_tail (&room->recent, inf_chat_entry_ref (entry));
  room->recent_bytes += g_bytes_get_size (entry->frame);
  while (room->recent.length > INF_CHAT_RECENT_ENTRIES
         || room->recent_bytes > INF_CHAT_RECENT_BYTES)
    {
      InfChatEntry *oldest = g_queue_pop_head (&room->recent);
      room->recent_bytes -= g_bytes_get_size (oldest->frame);
      inf_chat_entry_unref (oldest);
    }
}

/**
 * inf_chat_room_new:
 * @charter: the room
 * @membership: who may enter
 * @history: (nullable) (element-type InfChatEntry): the earliest first: verified entries of the
 * room, all of its founder's orders and the latest of the others
 *
 * Returns: (transfer full): the room with nobody in it
 */
InfChatRoom *
inf_chat_room_new (InfChatCharter *charter, InfMembership *membership, GPtrArray *history)
{
  InfChatRoom *room = g_new0 (InfChatRoom, 1);

  room->charter = inf_chat_charter_ref (charter);
  room->membership = inf_membership_ref (membership);
  room->guests = g_ptr_array_new_with_free_func (guest_free);
  room->orders = inf_chat_orders_new ();
  room->paces = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, g_free, g_free);
  room->banned = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, g_free, g_free);
  for (guint i = 0; history && i < history->len; i++)
    {
      InfChatEntry *entry = history->pdata[i];
      inf_chat_orders_take (room->orders, entry);
      remember (room, entry);
      room->last_number = MAX (room->last_number, entry->number);
      room->last_unix_us = MAX (room->last_unix_us, entry->time_unix_us);
    }
  return room;
}

void
inf_chat_room_free (InfChatRoom *room)
{
  if (!room)
    return;
  g_ptr_array_unref (room->guests);
  g_queue_clear_full (&room->recent, (GDestroyNotify)inf_chat_entry_unref);
  g_queue_clear_full (&room->actions, action_free);
  inf_chat_orders_free (room->orders);
  g_hash_table_unref (room->paces);
  g_hash_table_unref (room->banned);
  inf_membership_unref (room->membership);
  inf_chat_charter_unref (room->charter);
  g_free (room);
}

static Guest *
find_guest (const InfChatRoom *room, guint number)
{
  for (guint i = 0; i < room->guests->len; i++)
    if (((Guest *)room->guests->pdata[i])->number == number)
      return room->guests->pdata[i];
  return NULL;
}

static gboolean
is_there (const Guest *guest)
{
  return guest->state == IN || guest->state == LOST;
}

static guint
count_visits (const InfChatRoom *room, const InfPeerId *peer)
{
  guint n = 0;

  for (guint i = 0; i < room->guests->len; i++)
    {
      const Guest *guest = room->guests->pdata[i];
      n += is_there (guest) && inf_peer_id_equal (&guest->peer, peer);
    }
  return n;
}

static guint
count_unanswered (const InfChatRoom *room, const InfPeerId *peer)
{
  guint n = 0;

  for (guint i = 0; i < room->guests->len; i++)
    {
      const Guest *guest = room->guests->pdata[i];
      n += guest->state == ASKED && inf_peer_id_equal (&guest->peer, peer);
    }
  return n;
}

gboolean
inf_chat_room_has_guest (const InfChatRoom *room, const InfPeerId *peer)
{
  return count_visits (room, peer) > 0;
}

const InfChatOrders *
inf_chat_room_get_orders (const InfChatRoom *room)
{
  return room->orders;
}

/* Presence */

static GVariant *
describe_person (const Guest *guest, gboolean is_here)
{
  return g_variant_new (
      "(@ayyxb)", inf_wire_variant_from_bytes (inf_certificate_get_bytes (guest->certificate)),
      (guint8)guest->way, guest->since_unix_us, is_here);
}

/* The lowest of what everybody but @author has */
static guint64
count_reached (const InfChatRoom *room, const Guest *author)
{
  guint64 reached = room->last_number;

  for (guint i = 0; i < room->guests->len; i++)
    {
      const Guest *guest = room->guests->pdata[i];
      if (guest != author && guest->state == IN)
        reached = MIN (reached, guest->has);
    }
  return reached;
}

/* Only those hear of it who wait for a mark at something that they have said. */
static void
tell_reached (InfChatRoom *room)
{
  for (guint i = 0; i < room->guests->len; i++)
    {
      Guest *guest = room->guests->pdata[i];
      if (guest->state != IN || guest->told_reached >= guest->last_said)
        continue;
      guint64 reached = count_reached (room, guest);
      if (reached <= guest->told_reached)
        continue;
      guest->told_reached = reached;
      send_frame (room, guest, INF_CHAT_REACHED, g_variant_new ("(t)", reached));
    }
}

/* Nothing more is taken from this guest. One that is lost has no connection that could be closed.
 */
static void
drop (InfChatRoom *room, Guest *guest)
{
  if (guest->state == LOST)
    {
      g_ptr_array_remove (room->guests, guest);
      return;
    }
  add_action (room, guest->number, NULL, NULL);
  guest->state = SENT_AWAY;
}

/* The others see this guest go. */
static void
let_go (InfChatRoom *room, Guest *guest)
{
  gboolean was_there = is_there (guest);
  g_autoptr (GBytes) news
      = was_there ? inf_chat_frame_encode (INF_CHAT_PERSON, describe_person (guest, FALSE)) : NULL;
  InfPeerId peer = guest->peer;

  drop (room, guest);
  if (was_there && count_visits (room, &peer) == 0)
    send_to_all (room, NULL, news);
  if (was_there)
    tell_reached (room);
}

static void
send_away (InfChatRoom *room, Guest *guest, InfError code, const char *why)
{
  if (guest->state == SENT_AWAY)
    return;
  if (guest->state != LOST)
    send_frame (room, guest, INF_CHAT_GOODBYE,
                g_variant_new ("(ss)", inf_error_code_name (code), why));
  let_go (room, guest);
}

static gboolean
is_banned (InfChatRoom *room, const InfPeerId *peer, gint64 now_us)
{
  const gint64 *until = g_hash_table_lookup (room->banned, peer);

  if (until && *until > now_us)
    return TRUE;
  g_hash_table_remove (room->banned, peer);
  return FALSE;
}

/**
 * inf_chat_room_connect:
 * @guest: a number that no other connection has, above 0
 * @peer: who the way says that it is
 * @way: how it came
 * @nonce: random bytes, for the challenge
 * @now_us: the monotonic time
 */
void
inf_chat_room_connect (InfChatRoom *room, guint guest, const InfPeerId *peer, InfChatWay way,
                       const guint8 nonce[INF_CHAT_NONCE_SIZE_BYTES], gint64 now_us)
{
  Guest *new_guest = g_new0 (Guest, 1);

  new_guest->number = guest;
  new_guest->peer = *peer;
  new_guest->way = way;
  new_guest->since_state_us = now_us;
  memcpy (new_guest->nonce, nonce, sizeof new_guest->nonce);
  g_ptr_array_add (room->guests, new_guest);
  if (room->guests->len > INF_CHAT_MAX_GUESTS)
    send_away (room, new_guest, INF_ERROR_REFUSED, "the room is full");
  else if (is_banned (room, peer, now_us) || count_unanswered (room, peer) > INF_CHAT_MAX_VISITS)
    send_away (room, new_guest, INF_ERROR_REFUSED, "too much came from here; wait a minute");
  else
    send_frame (room, new_guest, INF_CHAT_CHALLENGE,
                g_variant_new ("(@ay@ay)", inf_wire_variant_from_bytes (room->charter->bytes),
                               inf_wire_variant_from_data (nonce, INF_CHAT_NONCE_SIZE_BYTES)));
}

/* Entering */

static gboolean
check_answer (const InfChatRoom *room, const Guest *guest, const InfChatAnswer *answer,
              GError **error)
{
  const InfPeerId *own = inf_keypair_get_peer_id (inf_membership_get_keypair (room->membership));

  if (memcmp (answer->room, room->charter->id, sizeof answer->room) == 0
      && memcmp (answer->nonce, guest->nonce, sizeof answer->nonce) == 0
      && inf_peer_id_equal (&answer->server, own))
    return TRUE;
  g_set_error_literal (error, INF_ERROR, INF_ERROR_DENIED, "an answer to another question");
  return FALSE;
}

/* Returns: (transfer full) (nullable): the certificate of a guest that has shown who it is */
static InfCertificate *
identify (const InfChatRoom *room, const Guest *guest, GVariant *body, gint64 now_us,
          InfChatAnswer *ret_answer, GError **error)
{
  g_autoptr (GVariant) certificate_field = g_variant_get_child_value (body, 0);
  g_autoptr (GVariant) answer_field = g_variant_get_child_value (body, 1);
  g_autoptr (GBytes) certificate_bytes = inf_wire_bytes_from_variant (certificate_field);
  g_autoptr (GBytes) answer_bytes = inf_wire_bytes_from_variant (answer_field);
  g_autoptr (InfCertificate) certificate = inf_membership_check (
      room->membership, certificate_bytes, now_us + room->unix_offset_us, error);

  if (!certificate
      || !inf_chat_answer_verify (ret_answer, answer_bytes,
                                  inf_certificate_get_subject (certificate), error)
      || !check_answer (room, guest, ret_answer, error))
    return NULL;
  if (!inf_peer_id_equal (inf_certificate_get_peer_id (certificate), &guest->peer))
    g_set_error_literal (error, INF_ERROR, INF_ERROR_DENIED, "the certificate is somebody else's");
  else if (inf_chat_orders_is_removed (room->orders, &guest->peer))
    g_set_error_literal (error, INF_ERROR, INF_ERROR_DENIED, "the founder has removed you");
  else
    return g_steal_pointer (&certificate);
  return NULL;
}

/* A guest whose way broke, or who found a better one, is not gone and back to the others. */
static Guest *
find_former (const InfChatRoom *room, const Guest *guest)
{
  for (guint i = 0; i < room->guests->len; i++)
    {
      Guest *other = room->guests->pdata[i];
      if (other != guest && is_there (other) && other->visit == guest->visit
          && inf_peer_id_equal (&other->peer, &guest->peer))
        return other;
    }
  return NULL;
}

static void
replace (InfChatRoom *room, Guest *former, Guest *guest)
{
  guest->since_unix_us = former->since_unix_us;
  guest->last_said = former->last_said;
  guest->told_reached = former->told_reached;
  drop (room, former);
}

static void
tell_people (InfChatRoom *room, const Guest *newcomer)
{
  g_autoptr (GHashTable) told = g_hash_table_new (inf_peer_id_hash, inf_peer_id_equal);

  for (guint i = 0; i < room->guests->len; i++)
    {
      Guest *guest = room->guests->pdata[i];
      if (guest->state == IN && g_hash_table_add (told, &guest->peer))
        send_frame (room, newcomer, INF_CHAT_PERSON, describe_person (guest, TRUE));
    }
}

/* With the orders that still hold, however old: the newcomer may have to take the room over. */
static void
tell_history (InfChatRoom *room, const Guest *newcomer, guint64 after)
{
  g_autoptr (GList) orders = inf_chat_orders_list (room->orders);

  for (GList *link = orders; link; link = link->next)
    {
      InfChatEntry *order = link->data;
      if (order->number > after && !g_queue_find (&room->recent, order))
        add_action (room, newcomer->number, order->frame, NULL);
    }
  for (GList *link = room->recent.head; link; link = link->next)
    {
      InfChatEntry *entry = link->data;
      if (entry->number > after)
        add_action (room, newcomer->number, entry->frame, NULL);
    }
}

static void
enter (InfChatRoom *room, Guest *guest, GVariant *body, gint64 now_us)
{
  g_autoptr (GError) error = NULL;
  InfChatAnswer answer;
  InfCertificate *certificate = identify (room, guest, body, now_us, &answer, &error);

  if (!certificate)
    {
      send_away (room, guest, error->domain == INF_ERROR ? error->code : INF_ERROR_DENIED,
                 error->message);
      return;
    }
  gboolean was_here = count_visits (room, &guest->peer) > 0;
  guest->certificate = certificate;
  guest->visit = answer.visit;
  guest->since_unix_us = now_us + room->unix_offset_us;
  guest->has = MIN (answer.after, room->last_number);
  Guest *former = find_former (room, guest);
  if (former)
    replace (room, former, guest);
  else if (count_visits (room, &guest->peer) >= INF_CHAT_MAX_VISITS)
    {
      send_away (room, guest, INF_ERROR_REFUSED, "you are here too often already");
      return;
    }
  guest->state = IN;
  tell_history (room, guest, answer.after);
  tell_people (room, guest);
  send_frame (room, guest, INF_CHAT_WELCOME,
              g_variant_new ("(b)", !inf_chat_orders_is_muted (room->orders, &guest->peer)));
  if (was_here && !former)
    return;
  g_autoptr (GBytes) news = inf_chat_frame_encode (INF_CHAT_PERSON, describe_person (guest, TRUE));
  send_to_all (room, guest, news);
}

/* Saying */

static InfChatPace *
ensure_pace (InfChatRoom *room, const InfPeerId *peer, gint64 now_us)
{
  InfChatPace *pace = g_hash_table_lookup (room->paces, peer);

  if (pace)
    return pace;
  pace = g_new (InfChatPace, 1);
  inf_chat_pace_init (pace, now_us);
  g_hash_table_insert (room->paces, inf_peer_id_copy (peer), pace);
  return pace;
}

/* One that was sent again, as its author didn't hear that it had arrived */
static gboolean
is_known (const InfChatRoom *room, const InfChatMessage *message)
{
  for (GList *link = room->recent.tail; link; link = link->prev)
    {
      const InfChatMessage *other = ((InfChatEntry *)link->data)->message;
      if (other->number == message->number
          && inf_peer_id_equal (&other->author_id, &message->author_id))
        return TRUE;
    }
  return FALSE;
}

static gboolean
may_say (const InfChatRoom *room, const Guest *guest, const InfChatMessage *message, GError **error)
{
  const InfPeerId *founder = &room->charter->founder_id;

  if (memcmp (message->room, room->charter->id, sizeof message->room) != 0
      || !inf_peer_id_equal (&message->author_id, &guest->peer) || message->verb == INF_CHAT_TOLD)
    g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID, "this message belongs elsewhere");
  else if (message->verb == INF_CHAT_SAID && inf_chat_orders_is_muted (room->orders, &guest->peer))
    g_set_error_literal (error, INF_ERROR, INF_ERROR_DENIED, "the founder has muted you");
  else if (message->verb != INF_CHAT_SAID && !inf_peer_id_equal (&guest->peer, founder))
    g_set_error_literal (error, INF_ERROR, INF_ERROR_DENIED,
                         "only the room's founder mutes and removes");
  else if (message->verb != INF_CHAT_SAID && inf_peer_id_equal (&message->subject, founder))
    g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID, "a founder can't remove itself");
  else
    return inf_chat_message_verify (message, error);
  return FALSE;
}

static void
refuse (InfChatRoom *room, Guest *guest, guint64 number, const char *why, gint64 now_us)
{
  if (++guest->n_refusals < MAX_REFUSALS)
    {
      send_frame (room, guest, INF_CHAT_REFUSED, g_variant_new ("(ts)", number, why));
      return;
    }
  gint64 until_us = now_us + BAN_US;
  g_hash_table_replace (room->banned, inf_peer_id_copy (&guest->peer),
                        g_memdup2 (&until_us, sizeof until_us));
  send_away (room, guest, INF_ERROR_REFUSED, "too much came from here; wait a minute");
}

static void
send_away_all_of (InfChatRoom *room, const InfPeerId *peer)
{
  for (guint i = room->guests->len; i-- > 0;)
    {
      Guest *guest = room->guests->pdata[i];
      if (inf_peer_id_equal (&guest->peer, peer))
        send_away (room, guest, INF_ERROR_DENIED, "the founder has removed you");
    }
}

static void
add_entry (InfChatRoom *room, InfChatEntry *entry)
{
  room->last_number = entry->number;
  room->last_unix_us = entry->time_unix_us;
  remember (room, entry);
  send_to_all (room, NULL, entry->frame);
  add_action (room, 0, NULL, entry);
  inf_chat_orders_take (room->orders, entry);
  if (entry->message->verb == INF_CHAT_REMOVED
      && inf_chat_orders_is_removed (room->orders, &entry->message->subject))
    send_away_all_of (room, &entry->message->subject);
  tell_reached (room);
}

/* @message: (transfer full) */
static InfChatEntry *
make_entry (const InfChatRoom *room, InfChatMessage *message, InfCertificate *author, gint64 now_us)
{
  return inf_chat_entry_new (room->last_number + 1,
                             MAX (room->last_unix_us, now_us + room->unix_offset_us), message,
                             author);
}

/**
 * inf_chat_room_take_order:
 * @order: from anyone: an entry of whichever server
 * @now_us: the monotonic time
 *
 * The founder's pace holds for these too: what is beyond it comes again with the next who enters.
 *
 * Returns: whether it is an order of the founder's that this server had missed; it is an entry here
 * then
 */
gboolean
inf_chat_room_take_order (InfChatRoom *room, const InfChatEntry *order, gint64 now_us)
{
  if (!inf_chat_orders_is_news (room->orders, order->message))
    return FALSE;
  g_autoptr (InfChatEntry) entry = make_entry (
      room, inf_chat_message_parse (order->message->bytes, NULL), order->author, now_us);
  if (!inf_chat_entry_verify (entry, room->charter, inf_membership_get_grid (room->membership),
                              NULL, NULL))
    return FALSE;
  if (!inf_membership_check_certificate (room->membership, entry->author,
                                         now_us + room->unix_offset_us, NULL)
      || !inf_chat_pace_take (ensure_pace (room, &entry->message->author_id, now_us),
                              strlen (entry->message->text), now_us))
    return FALSE;
  add_entry (room, entry);
  return TRUE;
}

/* Takes @said, whose turn it is. */
static void
publish (InfChatRoom *room, Guest *guest, InfChatMessage *said, gint64 now_us)
{
  g_autoptr (InfChatMessage) message = said;
  g_autoptr (GError) error = NULL;

  /* Others would take this room for a false one if it passed on what no member has said. */
  if (!inf_membership_check_certificate (room->membership, guest->certificate,
                                         now_us + room->unix_offset_us, &error))
    {
      send_away (room, guest, error->code, error->message);
      return;
    }
  if (!may_say (room, guest, message, &error))
    {
      refuse (room, guest, message->number, error->message, now_us);
      return;
    }
  guest->n_refusals = 0;
  g_autoptr (InfChatEntry) entry
      = make_entry (room, g_steal_pointer (&message), guest->certificate, now_us);
  guest->last_said = guest->has = entry->number;
  guest->typed_us = 0;
  add_entry (room, entry);
}

/* The pace comes before the signature, which costs more than all the rest. */
static void
publish_held (InfChatRoom *room, Guest *guest, gint64 now_us)
{
  InfChatPace *pace = ensure_pace (room, &guest->peer, now_us);
  InfChatMessage *message;

  while (guest->state == IN && (message = g_queue_peek_head (&guest->held)))
    {
      gboolean is_new = !is_known (room, message);

      if (is_new && !inf_chat_pace_take (pace, strlen (message->text), now_us))
        break;
      g_queue_pop_head (&guest->held);
      guest->held_bytes -= g_bytes_get_size (message->bytes);
      if (is_new)
        publish (room, guest, message, now_us);
      else
        inf_chat_message_free (message);
    }
  guest->held_until_us = now_us + HELD_AGAIN_US;
}

static void
say (InfChatRoom *room, Guest *guest, GVariant *body, gint64 now_us)
{
  g_autoptr (GVariant) field = g_variant_get_child_value (body, 0);
  g_autoptr (GBytes) bytes = inf_wire_bytes_from_variant (field);
  g_autoptr (GError) error = NULL;
  g_autoptr (InfChatMessage) message = inf_chat_message_parse (bytes, &error);

  if (!message)
    send_away (room, guest, INF_ERROR_INVALID, error->message);
  else if (guest->held.length >= MAX_HELD
           || guest->held_bytes + g_bytes_get_size (bytes) > MAX_HELD_BYTES)
    refuse (room, guest, message->number, "you are too fast; wait a moment", now_us);
  else
    {
      guest->held_bytes += g_bytes_get_size (bytes);
      g_queue_push_tail (&guest->held, g_steal_pointer (&message));
      publish_held (room, guest, now_us);
    }
}

static void
type (InfChatRoom *room, Guest *guest, gint64 now_us)
{
  if (ABS (now_us - guest->typed_us) < TYPING_INTERVAL_US
      || inf_chat_orders_is_muted (room->orders, &guest->peer))
    return;
  guest->typed_us = now_us;
  g_autoptr (GBytes) frame = inf_chat_frame_encode (
      INF_CHAT_TYPING, g_variant_new ("(@ay)", inf_peer_id_to_variant (&guest->peer)));
  send_to_all (room, guest, frame);
}

static void
reach (InfChatRoom *room, Guest *guest, GVariant *body)
{
  guint64 number;

  g_variant_get (body, "(t)", &number);
  if (number <= guest->has)
    return;
  guest->has = MIN (number, room->last_number);
  tell_reached (room);
}

/**
 * inf_chat_room_receive:
 * @guest: who sent it
 * @frame: from anyone
 * @now_us: the monotonic time
 */
void
inf_chat_room_receive (InfChatRoom *room, guint guest, GBytes *frame, gint64 now_us)
{
  Guest *sender = find_guest (room, guest);
  g_autoptr (GError) error = NULL;
  InfChatFrame kind;

  if (!sender || sender->state == SENT_AWAY)
    return;
  g_autoptr (GVariant) body = inf_chat_frame_decode (frame, &kind, &error);
  if (body && sender->state == ASKED && kind == INF_CHAT_ENTER)
    enter (room, sender, body, now_us);
  else if (body && sender->state == IN && kind == INF_CHAT_SAY)
    say (room, sender, body, now_us);
  else if (body && sender->state == IN && kind == INF_CHAT_TYPING)
    type (room, sender, now_us);
  else if (body && sender->state == IN && kind == INF_CHAT_REACHED)
    reach (room, sender, body);
  else if (body && sender->state == IN && kind == INF_CHAT_GOODBYE)
    let_go (room, sender);
  else
    send_away (room, sender, INF_ERROR_INVALID, "this makes no sense here");
}

/**
 * inf_chat_room_disconnect:
 * @guest: whose connection has ended, for whatever reason
 * @now_us: the monotonic time
 */
void
inf_chat_room_disconnect (InfChatRoom *room, guint guest, gint64 now_us)
{
  Guest *gone = find_guest (room, guest);

  if (!gone)
    return;
  if (gone->state != IN)
    {
      g_ptr_array_remove (room->guests, gone);
      return;
    }
  gone->state = LOST;
  gone->since_state_us = now_us;
  tell_reached (room);
}

/**
 * inf_chat_room_close:
 * @reason: #INF_ERROR_NOT_FOUND when there will be no such room; #INF_ERROR_UNREACHABLE when
 * another node may go on with it
 *
 * Sends everybody away.
 */
void
inf_chat_room_close (InfChatRoom *room, const GError *reason)
{
  for (guint i = 0; i < room->guests->len; i++)
    {
      Guest *guest = room->guests->pdata[i];
      if (guest->state == SENT_AWAY)
        continue;
      guest->state = SENT_AWAY;
      send_frame (room, guest, INF_CHAT_GOODBYE,
                  g_variant_new ("(ss)", inf_error_code_name (reason->code), reason->message));
      add_action (room, guest->number, NULL, NULL);
    }
}

static gint64
deadline_of (const Guest *guest)
{
  if (guest->state == IN && guest->held.length > 0)
    return guest->held_until_us;
  return guest->state == ASKED  ? guest->since_state_us + ANSWER_TIMEOUT_US
         : guest->state == LOST ? guest->since_state_us + ABSENCE_US
                                : G_MAXINT64;
}

/* Sets the calendar clock, which is used for timestamps and certificates but never for timeouts. */
void
inf_chat_room_set_calendar (InfChatRoom *room, gint64 now_unix_us, gint64 now_us)
{
  room->unix_offset_us = now_unix_us - now_us;
}

/**
 * inf_chat_room_get_deadline:
 *
 * Returns: when to call inf_chat_room_expire(), in monotonic time; %G_MAXINT64 for never
 */
gint64
inf_chat_room_get_deadline (const InfChatRoom *room)
{
  gint64 deadline = G_MAXINT64;

  for (guint i = 0; i < room->guests->len; i++)
    deadline = MIN (deadline, deadline_of (room->guests->pdata[i]));
  return deadline;
}

void
inf_chat_room_expire (InfChatRoom *room, gint64 now_us)
{
  /* An order that is published may take several guests off the list. */
  for (guint i = room->guests->len; i-- > 0;)
    {
      Guest *guest = i < room->guests->len ? room->guests->pdata[i] : NULL;

      if (!guest || deadline_of (guest) > now_us)
        continue;
      if (guest->state == IN)
        publish_held (room, guest, now_us);
      else
        send_away (room, guest, INF_ERROR_TIMED_OUT, "no answer came");
    }
}

/**
 * inf_chat_room_take:
 * @ret_action: (out) (transfer full): the next thing to be done; left alone when there is none
 *
 * Returns: whether there was one
 */
gboolean
inf_chat_room_take (InfChatRoom *room, InfChatAction *ret_action)
{
  g_autofree InfChatAction *action = g_queue_pop_head (&room->actions);

  if (!action)
    return FALSE;
  *ret_action = *action;
  return TRUE;
}

static void
person_clear (gpointer data)
{
  inf_certificate_unref (((InfChatAttendee *)data)->certificate);
}

/**
 * inf_chat_room_list_people:
 *
 * Returns: (transfer full) (element-type InfChatAttendee): who is there, in the order in which they
 *   came; each member once
 */
GArray *
inf_chat_room_list_people (const InfChatRoom *room)
{
  g_autoptr (GHashTable) listed = g_hash_table_new (inf_peer_id_hash, inf_peer_id_equal);
  GArray *people = g_array_new (FALSE, FALSE, sizeof (InfChatAttendee));

  g_array_set_clear_func (people, person_clear);
  for (guint i = 0; i < room->guests->len; i++)
    {
      Guest *guest = room->guests->pdata[i];
      if (guest->state != IN || !g_hash_table_add (listed, &guest->peer))
        continue;
      InfChatAttendee person
          = { inf_certificate_ref (guest->certificate), guest->way, guest->since_unix_us };
      g_array_append_val (people, person);
    }
  return people;
}
