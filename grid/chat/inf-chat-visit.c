#include "grid/chat/inf-chat-visit.h"

#include "common/inf-wire.h"
#include "grid/chat/inf-chat-answer.h"
#include "grid/chat/inf-chat-event.h"
#include "grid/chat/inf-chat-outbox.h"
#include "grid/chat/inf-chat-pair.h"
#include "grid/chat/inf-chat-people.h"
#include "grid/chat/inf-chat-wire.h"

#include <sodium.h>
#include <string.h>
#include <sys/socket.h>

/* A visit:
 *
 *   LOOKING ──room found──▶ line, CHALLENGE, ENTER, WELCOME ──▶ IN ──line ends──▶ LOOKING
 *      │                                                        │
 *      │ nobody serves it: whoever came first after its server  │ closed, removed
 *      │ opens it, the next one 3 s later if that one doesn't   ▼
 *      └────────────────── never was in ──────────────────────▶ OVER
 *
 * The first line goes over the link between the two nodes, and is there within a round trip. Once
 * an MPI program runs beside it, the visit goes on through that, and back when it ends. */

#define LOOK_AGAIN_MS 300
/* For the next word of a room that owes one */
#define SILENCE_MS 15000
/* For all that it says before it lets the visit in */
#define ENTERING_US (300 * G_USEC_PER_SEC)
/* For a server that lives, and is slow to say whether it has the room; a muted guest lets others
 * go first for as long */
#define SERVER_PATIENCE_US (120 * G_USEC_PER_SEC)
/* Lines in a row that led nowhere */
#define MAX_FAILURES 5
#define TURN_US (3 * G_USEC_PER_SEC)
/* A visit of one word needs no MPI program. With one server, each further one waits four times as
 * long, up to an hour: where it doesn't work, it is not tried for ever. */
#define PAIR_DELAY_MS 1000
#define MAX_PAIR_DOUBLINGS 12
/* Who is not back so long after the room has moved is told to have left. */
#define ABSENCE_MS 5000
/* Marks for delivered wait for each other a little, as there is one for each message and member. */
#define REACHED_DELAY_MS 30
#define MAX_WAITING 64
#define MAX_CLOCK_LEAD_US (30 * G_TIME_SPAN_DAY)
/* More than a room sends to who comes */
#define MAX_SEEN (2 * INF_CHAT_RECENT_ENTRIES)

/* A connection to a room. */
typedef struct
{
  InfChatVisit *visit;
  InfChatWire *wire;
  InfChatWay way;
  InfEndpoint *server;
  InfChatPeople *people;  /* as the room says it on this line */
  gint64 history_unix_us; /* when the first text was taken that came before WELCOME; 0 for none */
  gint64 began_us;
  gboolean resumes; /* where another line to the same server ends */
  gboolean is_in;
} Line;

/* What was shown is known by its author, as a room's numbers may begin anew with another server. */
typedef struct
{
  InfPeerId author;
  guint64 number;
} Seen;

struct _InfChatVisit
{
  GObject parent;

  InfChat *chat;           /* NULL once it is over */
  char *name;              /* NULL for whatever there is */
  InfChatCharter *charter; /* NULL until the room was found */
  guint64 number;          /* what the room knows this visit by */
  InfChatPeople *people;   /* whom the owner was told to be there */
  GHashTable *known;       /* InfPeerId → InfCertificate: those that were checked */
  GArray *seen;            /* of Seen: a ring */
  guint next_seen;         /* in the ring */
  guint absence_timer;

  Line *line; /* NULL while the room is looked for */
  gboolean was_in;
  gboolean has_asked_again;
  gboolean is_lost; /* it was in, and its owner knows that it isn't */
  gint64 lost_us;
  gint64 turns_begin_us; /* from when on the guests open the room, one after the other */
  gboolean is_muted;
  InfPeerId last_server;
  guint n_failures; /* lines that did not get in, since the last that did */
  guint timer;      /* to look again, or to give up a line that is silent */

  InfChatPair *pair; /* NULL while there is none */
  Line *better;      /* the pair's line on its way in; NULL else */
  guint n_pairs;     /* that were started with this server */
  guint pair_timer;

  InfChatOutbox *outbox;
  guint64 last_said;  /* the number of the last own message */
  guint64 last_entry; /* the room's last */
  guint reached_timer;
};

G_DEFINE_FINAL_TYPE (InfChatVisit, inf_chat_visit, G_TYPE_OBJECT)

enum
{
  SIGNAL_EVENT,
  N_SIGNALS
};

static guint signals[N_SIGNALS];

static void connect_to (InfChatVisit *self, InfEndpoint *server, gboolean resumes);
static void look_for_room (InfChatVisit *self);
static void lose (InfChatVisit *self);
static void start_pair_later (InfChatVisit *self);

static void
line_free (Line *line)
{
  inf_chat_wire_close (line->wire);
  inf_chat_people_free (line->people);
  inf_endpoint_unref (line->server);
  g_free (line);
}

static void
send_frame (Line *line, InfChatFrame kind, GVariant *body)
{
  g_autoptr (GBytes) frame = inf_chat_frame_encode (kind, body);

  inf_chat_wire_send (line->wire, frame);
}

static const InfPeerId *
own_id (InfChatVisit *self)
{
  return inf_keypair_get_peer_id (inf_chat_get_context (self->chat)->keypair);
}

static const InfGrid *
get_grid (InfChatVisit *self)
{
  return inf_membership_get_grid (inf_chat_get_membership (self->chat));
}

/* @event: (transfer floating) */
static void
emit (InfChatVisit *self, GVariant *event)
{
  g_autoptr (GVariant) value = g_variant_ref_sink (event);

  g_signal_emit (self, signals[SIGNAL_EVENT], 0, value);
}

/* Returns: (transfer full) (nullable): what gossip knows of @peer */
static InfPeerInfo *
look_up (InfChatVisit *self, const InfPeerId *peer)
{
  return inf_gossip_lookup (inf_chat_get_context (self->chat)->gossip, peer);
}

/* The end */

static void
drop_pair (InfChatVisit *self)
{
  g_clear_pointer (&self->better, line_free);
  g_clear_pointer (&self->pair, inf_chat_pair_free);
}

static void
end_visit (InfChatVisit *self)
{
  guint *timers[] = { &self->timer, &self->pair_timer, &self->absence_timer, &self->reached_timer };

  if (!self->chat)
    return;
  for (guint i = 0; i < G_N_ELEMENTS (timers); i++)
    g_clear_handle_id (timers[i], g_source_remove);
  if (self->line && self->line->is_in)
    send_frame (self->line, INF_CHAT_GOODBYE,
                g_variant_new ("(ss)", inf_error_code_name (INF_ERROR_CANCELLED), "left"));
  g_clear_pointer (&self->line, line_free);
  drop_pair (self);
  inf_chat_direct_remove_listener (inf_chat_get_direct (self->chat), self);
  g_clear_pointer (&self->chat, inf_chat_unref);
}

/* Not by the owner, who hears why */
static void
end_with_reason (InfChatVisit *self, const char *why)
{
  end_visit (self);
  emit (self, inf_chat_event_new_closed (why));
}

static void
inf_chat_visit_dispose (GObject *object)
{
  end_visit (INF_CHAT_VISIT (object));
  G_OBJECT_CLASS (inf_chat_visit_parent_class)->dispose (object);
}

static void
inf_chat_visit_finalize (GObject *object)
{
  InfChatVisit *self = INF_CHAT_VISIT (object);

  g_free (self->name);
  g_clear_pointer (&self->charter, inf_chat_charter_unref);
  inf_chat_people_free (self->people);
  g_hash_table_unref (self->known);
  g_array_unref (self->seen);
  inf_chat_outbox_free (self->outbox);
  G_OBJECT_CLASS (inf_chat_visit_parent_class)->finalize (object);
}

static void
inf_chat_visit_class_init (InfChatVisitClass *klass)
{
  GObjectClass *object_class = G_OBJECT_CLASS (klass);

  object_class->dispose = inf_chat_visit_dispose;
  object_class->finalize = inf_chat_visit_finalize;
  signals[SIGNAL_EVENT] = g_signal_new ("event", G_TYPE_FROM_CLASS (klass), G_SIGNAL_RUN_LAST, 0,
                                        NULL, NULL, NULL, G_TYPE_NONE, 1, G_TYPE_VARIANT);
}

static void
inf_chat_visit_init (InfChatVisit *self)
{
  randombytes_buf (&self->number, sizeof self->number);
  self->people = inf_chat_people_new ();
  self->outbox = inf_chat_outbox_new ();
  self->known = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, g_free,
                                       (GDestroyNotify)inf_certificate_unref);
  self->seen = g_array_new (FALSE, TRUE, sizeof (Seen));
}

/* Entering */

static void
send_message (Line *line, const InfChatMessage *message)
{
  send_frame (line, INF_CHAT_SAY,
              g_variant_new ("(@ay)", inf_wire_variant_from_bytes (message->bytes)));
}

static gboolean
answer_challenge (Line *line, GVariant *body, GError **error)
{
  InfChatVisit *self = line->visit;
  InfCertificate *own = inf_membership_get_certificate (inf_chat_get_membership (self->chat));
  g_autoptr (GVariant) charter = g_variant_get_child_value (body, 0);
  g_autoptr (GVariant) nonce = g_variant_get_child_value (body, 1);
  g_autoptr (GBytes) charter_bytes = inf_wire_bytes_from_variant (charter);
  InfChatAnswer answer = {
    .server = *inf_endpoint_get_peer_id (line->server),
    .visit = self->number,
    .after = line->resumes ? self->last_entry : 0,
  };
  gsize nonce_size;
  const void *nonce_data = g_variant_get_fixed_array (nonce, &nonce_size, 1);

  if (!g_bytes_equal (charter_bytes, self->charter->bytes) || nonce_size != sizeof answer.nonce)
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID, "another room answers");
      return FALSE;
    }
  memcpy (answer.room, self->charter->id, sizeof answer.room);
  memcpy (answer.nonce, nonce_data, sizeof answer.nonce);
  g_autoptr (GBytes) signed_answer
      = inf_chat_answer_sign (&answer, inf_chat_get_context (self->chat)->keypair);
  send_frame (line, INF_CHAT_ENTER,
              g_variant_new ("(@ay@ay)",
                             inf_wire_variant_from_bytes (inf_certificate_get_bytes (own)),
                             inf_wire_variant_from_bytes (signed_answer)));
  return TRUE;
}

static void
show_member (InfChatVisit *self, const InfChatMember *member)
{
  gboolean is_new = !inf_chat_people_get (self->people, &member->id);

  inf_chat_people_put (self->people, &member->id, member->name, member->since_unix_us);
  if (is_new)
    emit (self, inf_chat_event_new_here (member, own_id (self)));
}

static void
show_gone (InfChatVisit *self, const InfPeerId *id)
{
  const InfChatMember *member = inf_chat_people_get (self->people, id);

  if (!member)
    return;
  emit (self, inf_chat_event_new_gone (member, own_id (self)));
  inf_chat_people_remove (self->people, id);
}

/* When a room moves, its guests come back one by one, and have not left before. */
static gboolean
on_absence_over (gpointer user_data)
{
  InfChatVisit *self = user_data;
  g_autoptr (GPtrArray) shown = inf_chat_people_list (self->people);

  self->absence_timer = 0;
  for (guint i = 0; self->line && self->line->is_in && i < shown->len; i++)
    {
      const InfPeerId id = ((InfChatMember *)shown->pdata[i])->id;
      if (!inf_chat_people_get (self->line->people, &id))
        show_gone (self, &id);
    }
  return G_SOURCE_REMOVE;
}

static void
come_in (Line *line, GVariant *body)
{
  InfChatVisit *self = line->visit;
  g_autoptr (GPtrArray) members = inf_chat_people_list (line->people);
  gboolean is_back = self->was_in && !self->is_lost, may_write;
  gboolean is_other_server
      = !inf_peer_id_equal (&self->last_server, inf_endpoint_get_peer_id (line->server));

  g_variant_get (body, "(b)", &may_write);
  if (is_other_server)
    self->n_pairs = 0;
  if (line == self->better)
    {
      g_clear_pointer (&self->line, line_free);
      self->line = g_steal_pointer (&self->better);
    }
  else
    start_pair_later (self);
  line->is_in = self->was_in = TRUE;
  self->is_lost = FALSE;
  self->is_muted = !may_write;
  self->n_failures = 0;
  self->last_server = *inf_endpoint_get_peer_id (line->server);
  g_clear_handle_id (&self->timer, g_source_remove);
  inf_chat_store_put_room (inf_chat_get_store (self->chat), self->charter,
                           inf_peer_id_equal (&self->last_server, own_id (self)));
  if (is_back)
    emit (self, inf_chat_event_new_way (line->way));
  else
    {
      g_autoptr (InfPeerInfo) server = look_up (self, &self->last_server);

      inf_chat_hand_over_orders (self->chat, self->charter, &self->last_server);
      emit (self, inf_chat_event_new_entered (self->charter, server ? server->name : "", line->way,
                                              self->is_muted, own_id (self)));
    }
  for (guint i = 0; i < members->len; i++)
    show_member (self, members->pdata[i]);
  if (!self->absence_timer)
    self->absence_timer = g_timeout_add (ABSENCE_MS, on_absence_over, self);
  g_autoptr (GPtrArray) again
      = inf_chat_outbox_list (self->outbox, is_other_server ? line->history_unix_us : G_MAXINT64);
  for (guint i = 0; i < again->len; i++)
    send_message (line, again->pdata[i]);
}

/* What is said */

static gboolean
was_seen (InfChatVisit *self, const InfChatMessage *message)
{
  const Seen seen = { message->author_id, message->number };

  for (guint i = 0; i < self->seen->len; i++)
    if (memcmp (&g_array_index (self->seen, Seen, i), &seen, sizeof seen) == 0)
      return TRUE;
  if (self->seen->len < MAX_SEEN)
    g_array_append_val (self->seen, seen);
  else
    g_array_index (self->seen, Seen, self->next_seen++ % MAX_SEEN) = seen;
  return FALSE;
}

static gboolean
tell_reached (gpointer user_data)
{
  InfChatVisit *self = user_data;

  self->reached_timer = 0;
  if (self->line && self->line->is_in)
    send_frame (self->line, INF_CHAT_REACHED, g_variant_new ("(t)", self->last_entry));
  return G_SOURCE_REMOVE;
}

static void
show_entry (InfChatVisit *self, const InfChatEntry *entry)
{
  const InfChatMessage *message = entry->message;
  g_autoptr (InfPeerInfo) subject
      = message->verb != INF_CHAT_SAID ? look_up (self, &message->subject) : NULL;

  if ((message->verb == INF_CHAT_MUTED || message->verb == INF_CHAT_UNMUTED)
      && inf_peer_id_equal (&message->subject, own_id (self)))
    self->is_muted = message->verb == INF_CHAT_MUTED;
  emit (self, inf_chat_event_new_entry (entry, subject ? subject->name : NULL, !self->was_in,
                                        own_id (self)));
}

static gboolean
take_entry (Line *line, GBytes *frame, GError **error)
{
  InfChatVisit *self = line->visit;
  g_autoptr (InfChatEntry) entry = inf_chat_entry_parse (frame, error);

  if (!entry)
    return FALSE;
  /* A time far ahead would age the whole history here, and so high a number leave none for a
   * successor. No room counts faster than the clock. */
  gint64 latest_unix_us = g_get_real_time () + MAX_CLOCK_LEAD_US;
  if (entry->time_unix_us <= 0 || entry->time_unix_us > latest_unix_us
      || entry->number > (guint64)entry->time_unix_us)
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID,
                           "the room's clock or count is far off");
      return FALSE;
    }
  self->last_entry = entry->number;
  if (!line->is_in && !line->history_unix_us && entry->message->verb == INF_CHAT_SAID)
    line->history_unix_us = entry->time_unix_us;
  if (self->reached_timer == 0)
    self->reached_timer = g_timeout_add (REACHED_DELAY_MS, tell_reached, self);
  if (was_seen (self, entry->message))
    return TRUE;
  if (!inf_chat_entry_verify (entry, self->charter, get_grid (self), self->known, error))
    return FALSE;
  if (inf_peer_id_equal (&entry->message->author_id, own_id (self)))
    {
      inf_chat_outbox_note_taken (self->outbox, entry->message->number, entry->time_unix_us);
      /* so that an order counts as later than those before, whatever the clock has done */
      self->last_said = MAX (self->last_said, entry->message->number);
    }
  inf_chat_store_add (inf_chat_get_store (self->chat), entry);
  show_entry (self, entry);
  return TRUE;
}

static gboolean
take_person (Line *line, GVariant *body, GError **error)
{
  InfChatVisit *self = line->visit;
  g_autoptr (GVariant) field = g_variant_get_child_value (body, 0);
  g_autoptr (GBytes) bytes = inf_wire_bytes_from_variant (field);
  g_autoptr (InfCertificate) certificate = inf_certificate_from_bytes (bytes, error);
  g_autoptr (GError) reason = NULL;
  gint64 since_unix_us;
  gboolean is_here;

  if (!certificate)
    return FALSE;
  const InfPeerId *id = inf_certificate_get_peer_id (certificate);
  g_variant_get_child (body, 2, "x", &since_unix_us);
  g_variant_get_child (body, 3, "b", &is_here);
  if (!is_here)
    {
      inf_chat_people_remove (line->people, id);
      if (line->is_in)
        show_gone (self, id);
      return TRUE;
    }
  /* This node may know before the room that somebody is no member any more. */
  if (!inf_membership_check_certificate (inf_chat_get_membership (self->chat), certificate,
                                         g_get_real_time (), &reason))
    {
      g_debug ("chat: somebody there is not shown: %s", reason->message);
      return TRUE;
    }
  inf_chat_people_put (line->people, id, inf_certificate_get_name (certificate), since_unix_us);
  if (line->is_in)
    show_member (self, inf_chat_people_get (line->people, id));
  return TRUE;
}

static void
take_typing (Line *line, GVariant *body)
{
  g_autoptr (GVariant) field = g_variant_get_child_value (body, 0);
  const InfChatMember *member = NULL;
  InfPeerId id;

  if (inf_peer_id_from_variant (field, &id))
    member = inf_chat_people_get (line->people, &id);
  if (member)
    emit (line->visit, inf_chat_event_new_typing (member, own_id (line->visit)));
}

static void
take_reached (InfChatVisit *self, GVariant *body)
{
  guint64 number;

  g_variant_get (body, "(t)", &number);
  emit (self, inf_chat_event_new_reached (number));
}

static void
take_refusal (InfChatVisit *self, GVariant *body)
{
  guint64 number;
  const char *why;

  g_variant_get (body, "(t&s)", &number, &why);
  g_autoptr (InfChatMessage) message = inf_chat_outbox_steal (self->outbox, number);
  if (message)
    emit (self, inf_chat_event_new_refused (message, why));
}

/* Lines come and go */

static gboolean
look_again (gpointer user_data)
{
  InfChatVisit *self = user_data;

  self->timer = 0;
  look_for_room (self);
  return G_SOURCE_REMOVE;
}

static gboolean
on_silence (gpointer user_data)
{
  InfChatVisit *self = user_data;

  self->timer = 0;
  lose (self);
  return G_SOURCE_REMOVE;
}

/* A room owes a word until the visit is in. Nobody pings an MPI program, so there it also does
 * until it has taken what was said. */
static void
watch_line (InfChatVisit *self)
{
  if (!self->line
      || (self->timer && !self->line->is_in
          && g_get_monotonic_time () - self->line->began_us > ENTERING_US))
    return;
  g_clear_handle_id (&self->timer, g_source_remove);
  if (!self->line->is_in
      || (self->line->way == INF_CHAT_BY_MPI && inf_chat_outbox_count_waiting (self->outbox) > 0))
    self->timer = g_timeout_add (SILENCE_MS, on_silence, self);
}

/* A room lets go of a visit's former line as soon as it has the better one, which may say so
 * later. */
static void
wait_for_better (InfChatVisit *self)
{
  line_free (self->line);
  self->line = g_steal_pointer (&self->better);
  watch_line (self);
}

/* The line has ended, or did not get in. */
static void
lose (InfChatVisit *self)
{
  if (self->line && self->better)
    {
      wait_for_better (self);
      return;
    }
  Line *line = g_steal_pointer (&self->line);
  gboolean was_in = line && line->is_in;
  gboolean was_by_mpi = line && line->way == INF_CHAT_BY_MPI;
  g_autoptr (InfEndpoint) server = line ? inf_endpoint_ref (line->server) : NULL;

  g_clear_handle_id (&self->timer, g_source_remove);
  g_clear_pointer (&line, line_free);
  drop_pair (self);
  if (was_by_mpi)
    {
      connect_to (self, server, TRUE);
      return;
    }
  if (!self->was_in && ++self->n_failures >= MAX_FAILURES)
    {
      end_with_reason (self, "the room's server does not let anybody in");
      return;
    }
  if (self->was_in && !self->is_lost)
    {
      self->is_lost = TRUE;
      self->lost_us = self->turns_begin_us = g_get_monotonic_time ();
      emit (self, inf_chat_event_new_lost ());
    }
  self->timer = g_timeout_add (was_in ? 0 : LOOK_AGAIN_MS, look_again, self);
}

static void
take_goodbye (InfChatVisit *self, GVariant *body)
{
  const char *code_name, *why;
  InfError code = INF_ERROR_FAILED;

  g_variant_get (body, "(&s&s)", &code_name, &why);
  inf_error_code_parse (code_name, &code);
  if (code == INF_ERROR_UNREACHABLE)
    lose (self);
  else
    end_with_reason (self, why);
}

static gboolean
take_frame (Line *line, GBytes *frame, GError **error)
{
  InfChatVisit *self = line->visit;
  InfChatFrame kind;
  g_autoptr (GVariant) body = inf_chat_frame_decode (frame, &kind, error);

  if (!body)
    return FALSE;
  switch (kind)
    {
    case INF_CHAT_CHALLENGE:
      return answer_challenge (line, body, error);
    case INF_CHAT_ENTRY:
      return take_entry (line, frame, error);
    case INF_CHAT_PERSON:
      return take_person (line, body, error);
    case INF_CHAT_WELCOME:
      if (!line->is_in)
        come_in (line, body);
      return TRUE;
    case INF_CHAT_TYPING:
      take_typing (line, body);
      return TRUE;
    case INF_CHAT_REACHED:
      take_reached (self, body);
      return TRUE;
    case INF_CHAT_REFUSED:
      take_refusal (self, body);
      return TRUE;
    case INF_CHAT_GOODBYE:
      if (line == self->better)
        return FALSE;
      take_goodbye (self, body);
      return TRUE;
    default:
      g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID, "a room doesn't say this");
      return FALSE;
    }
}

static void
on_frame (InfChatWire *wire, GBytes *frame, gpointer user_data)
{
  Line *line = user_data;
  g_autoptr (InfChatVisit) self = g_object_ref (line->visit);
  g_autoptr (GError) error = NULL;

  if (frame && take_frame (line, frame, &error))
    {
      watch_line (self);
      return;
    }
  if (line == self->better)
    {
      drop_pair (self);
      start_pair_later (self);
    }
  else if (error)
    end_with_reason (self, error->message);
  else
    lose (self);
}

static Line *
line_new (InfChatVisit *self, int fd, InfChatWay way, InfEndpoint *server)
{
  Line *line = g_new0 (Line, 1);

  line->visit = self;
  line->began_us = g_get_monotonic_time ();
  line->way = way;
  line->server = inf_endpoint_ref (server);
  line->people = inf_chat_people_new ();
  line->wire = inf_chat_wire_new (fd, on_frame, line);
  return line;
}

static void
connect_to (InfChatVisit *self, InfEndpoint *server, gboolean resumes)
{
  g_autoptr (GBytes) header = g_bytes_new (self->charter->id, sizeof self->charter->id);
  int fds[2];

  if (socketpair (AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, fds) != 0)
    {
      end_with_reason (self, "this node has too many connections");
      return;
    }
  const InfSplice splice = { fds[1], fds[1], -1 };
  self->line = line_new (self, fds[0], INF_CHAT_BY_LINK, server);
  self->line->resumes = resumes;
  watch_line (self);
  /* When it can't be opened, the line ends: no other answer is needed. */
  inf_links_open_channel_async (inf_chat_get_context (self->chat)->links, server, INF_SERVICE_CHAT,
                                header, &splice, NULL, NULL, NULL);
}

/* By MPI */

static void
on_pair (int fd, gpointer user_data)
{
  InfChatVisit *self = user_data;

  if (fd >= 0)
    {
      self->better = line_new (self, fd, INF_CHAT_BY_MPI, self->line->server);
      self->better->resumes = TRUE;
      return;
    }
  /* of one that carries the visit, the line ends as well */
  if (self->line && self->line->way == INF_CHAT_BY_MPI)
    lose (self);
  else
    drop_pair (self);
  start_pair_later (self);
}

static gboolean
start_pair (gpointer user_data)
{
  InfChatVisit *self = user_data;
  g_autoptr (GError) error = NULL;

  self->pair_timer = 0;
  if (self->pair || !self->line || !self->line->is_in)
    return G_SOURCE_REMOVE;
  self->pair = inf_chat_pair_new (inf_chat_get_context (self->chat),
                                  inf_endpoint_get_peer_id (self->line->server), self->charter->id,
                                  on_pair, self, &error);
  self->n_pairs++;
  if (!self->pair)
    g_debug ("chat: no MPI: %s", error->message);
  return G_SOURCE_REMOVE;
}

static void
start_pair_later (InfChatVisit *self)
{
  guint wait_ms = PAIR_DELAY_MS << MIN (2 * self->n_pairs, MAX_PAIR_DOUBLINGS);

  if (self->chat && !self->pair_timer)
    self->pair_timer = g_timeout_add (wait_ms, start_pair, self);
}

/* Looking for the room */

static void
on_taken_over (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfChatVisit) self = user_data;
  g_autoptr (GError) error = NULL;

  if (!self->chat)
    return;
  if (inf_chat_open_finish (self->chat, result, &error))
    look_for_room (self);
  else
    end_with_reason (self, error->message);
}

/* Whether this node is to open the room that was lost. A server that gossip still hears may only be
 * slow. */
static gboolean
is_own_turn (InfChatVisit *self, gboolean is_sure)
{
  g_autoptr (InfPeerInfo) server = look_up (self, &self->last_server);
  guint n_before = inf_chat_people_count_before (self->people, own_id (self), &self->last_server);
  gint64 now_us = g_get_monotonic_time ();

  if (!is_sure && server && (server->state == INF_PEER_ALIVE || server->state == INF_PEER_SUSPECT)
      && now_us - self->lost_us < SERVER_PATIENCE_US)
    {
      self->turns_begin_us = now_us;
      return FALSE;
    }
  return now_us - self->turns_begin_us
         >= n_before * TURN_US + (self->is_muted ? SERVER_PATIENCE_US : 0);
}

/* @is_sure: whether everybody has answered; a busy server may not have. */
static void
find_nothing (InfChatVisit *self, gboolean is_sure)
{
  if (!self->was_in && !is_sure && !self->has_asked_again)
    {
      self->has_asked_again = TRUE;
      self->timer = g_timeout_add (LOOK_AGAIN_MS, look_again, self);
      return;
    }
  if (!self->was_in && !is_sure)
    {
      end_with_reason (self, "no room was found, but not every member has answered; try again");
      return;
    }
  if (!self->was_in)
    {
      g_autofree char *why
          = self->name ? g_strdup_printf ("no room “%s” is open; “infinity chat serve %s” "
                                          "opens one",
                                          self->name, self->name)
                       : g_strdup ("no room is open; “infinity chat serve” opens one");
      end_with_reason (self, why);
      return;
    }
  if (is_own_turn (self, is_sure))
    inf_chat_reopen_async (self->chat, self->charter, on_taken_over, g_object_ref (self));
  else
    self->timer = g_timeout_add (LOOK_AGAIN_MS, look_again, self);
}

static void
on_found (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfChatVisit) self = user_data;
  gboolean is_sure;
  g_autoptr (GPtrArray) places = inf_chat_find_finish (result, &is_sure);

  if (!self->chat || self->line)
    return;
  for (guint i = places->len; self->charter && i-- > 0;)
    if (!g_bytes_equal (((InfChatPlace *)places->pdata[i])->charter->bytes, self->charter->bytes))
      g_ptr_array_remove_index (places, i);
  InfChatPlace *place
      = inf_chat_places_choose (places, self->name ? self->name : INF_CHAT_DEFAULT_ROOM);
  if (!place && !self->name)
    place = inf_chat_places_choose (places, NULL);
  if (!place)
    {
      find_nothing (self, is_sure);
      return;
    }
  if (!self->charter)
    self->charter = inf_chat_charter_ref (place->charter);
  connect_to (self, place->server, FALSE);
}

static void
look_for_room (InfChatVisit *self)
{
  const char *name = self->charter ? self->charter->name
                     : self->name  ? self->name
                                   : INF_CHAT_DEFAULT_ROOM;
  /* Of a room that was lost, the table names the server that is gone. */
  InfDht *table = self->charter ? NULL : inf_chat_get_table (self->chat);

  inf_chat_find_async (inf_chat_get_context (self->chat), table, inf_grid_get_id (get_grid (self)),
                       name, on_found, g_object_ref (self));
}

/* What others tell this node alone */

static gboolean
on_told (const InfChatMessage *message, gpointer user_data)
{
  InfChatVisit *self = user_data;

  if (!message)
    {
      g_autoptr (InfChatVisit) keep = g_object_ref (self);
      end_with_reason (self, "this node is no longer connected to its grid");
      return FALSE;
    }
  /* the room has introduced them, or not */
  const InfChatMember *member = inf_chat_people_get (self->people, &message->author_id);
  if (!member || memcmp (message->room, self->charter->id, sizeof message->room) != 0)
    return FALSE;
  emit (self, inf_chat_event_new_told_by (message, member->name, own_id (self)));
  return TRUE;
}

/**
 * inf_chat_visit_new:
 * @chat: a chat that is not stopped
 * @room: (nullable): the name of a room; %NULL for “lobby”, else the oldest there is
 *
 * Returns: (transfer full): a visit that tells how it goes on
 */
InfChatVisit *
inf_chat_visit_new (InfChat *chat, const char *room)
{
  InfChatVisit *self = g_object_new (INF_TYPE_CHAT_VISIT, NULL);

  self->chat = inf_chat_ref (chat);
  self->name = g_strdup (room);
  inf_chat_direct_add_listener (inf_chat_get_direct (chat), on_told, self);
  look_for_room (self);
  return self;
}

/**
 * inf_chat_visit_end:
 *
 * Leaves the room. No event follows.
 */
void
inf_chat_visit_end (InfChatVisit *visit)
{
  end_visit (visit);
}

/* One to one */

typedef struct
{
  InfChatVisit *visit;
  InfChatMessage *message;
  char *name;
} Telling;

static void
on_delivered (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autofree Telling *telling = user_data;
  g_autoptr (InfChatVisit) self = telling->visit;
  g_autoptr (InfChatMessage) message = telling->message;
  g_autofree char *name = telling->name;
  g_autoptr (GError) error = NULL;
  InfChatWay way;

  if (!self->chat)
    return;
  if (inf_chat_direct_send_finish (result, &way, &error))
    emit (self, inf_chat_event_new_told_to (message, name, way));
  else
    emit (self, inf_chat_event_new_refused (message, error->message));
}

static void
send_privately (InfChatVisit *self, InfChatMessage *message, const char *name)
{
  Telling *telling = g_new (Telling, 1);

  *telling = (Telling){ g_object_ref (self), message, g_strdup (name) };
  inf_chat_direct_send_async (inf_chat_get_direct (self->chat), message, on_delivered, telling);
}

/* An order may be about a member of the grid who is not in the room. */
static gboolean
find_subject (InfChatVisit *self, InfChatVerb verb, const char *whom, InfPeerId *ret_id,
              GError **error)
{
  if (verb == INF_CHAT_TOLD)
    return inf_chat_people_find (self->people, whom, ret_id, error);
  if (inf_chat_people_find (self->people, whom, ret_id, NULL))
    return TRUE;
  g_autoptr (GPtrArray) peers = inf_gossip_list (inf_chat_get_context (self->chat)->gossip);
  g_autoptr (InfChatPeople) members = inf_chat_people_new ();
  for (guint i = 0; i < peers->len; i++)
    {
      const InfPeerInfo *info = peers->pdata[i];
      inf_chat_people_put (members, &info->id, info->name, 0);
    }
  return inf_chat_people_find (members, whom, ret_id, error);
}

/**
 * inf_chat_visit_say:
 * @verb: what is done
 * @whom: (nullable): the name or id of a member, for all but %INF_CHAT_SAID
 * @text: valid UTF-8
 * @error: #INF_ERROR_REFUSED while too much waits for the room, #INF_ERROR_NOT_FOUND for @whom,
 *   #INF_ERROR_TOO_LARGE, #INF_ERROR_CANCELLED once the visit is over
 *
 * What becomes of it is told by an event.
 */
gboolean
inf_chat_visit_say (InfChatVisit *visit, InfChatVerb verb, const char *whom, const char *text,
                    GError **error)
{
  InfPeerId subject;

  if (!visit->chat || !visit->was_in)
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_CANCELLED, "you are in no room");
      return FALSE;
    }
  if (inf_chat_outbox_count_waiting (visit->outbox) >= MAX_WAITING)
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_REFUSED,
                           "the room has not taken what was said before; wait a moment");
      return FALSE;
    }
  if (verb != INF_CHAT_SAID && !find_subject (visit, verb, whom, &subject, error))
    return FALSE;
  guint64 number = MAX ((guint64)g_get_real_time (), visit->last_said + 1);
  InfChatMessage *message
      = inf_chat_message_new (inf_chat_get_context (visit->chat)->keypair, visit->charter->id, verb,
                              verb != INF_CHAT_SAID ? &subject : NULL, number, text, error);
  if (!message)
    return FALSE;
  visit->last_said = number;
  if (verb == INF_CHAT_TOLD)
    {
      send_privately (visit, message, whom);
      return TRUE;
    }
  inf_chat_outbox_add (visit->outbox, message);
  if (visit->line && visit->line->is_in)
    send_message (visit->line, message);
  if (!visit->timer)
    watch_line (visit);
  return TRUE;
}

/**
 * inf_chat_visit_type:
 *
 * Tells the others that something is being written.
 */
void
inf_chat_visit_type (InfChatVisit *visit)
{
  if (visit->line && visit->line->is_in)
    send_frame (visit->line, INF_CHAT_TYPING,
                g_variant_new ("(@ay)", inf_wire_variant_from_data (NULL, 0)));
}
