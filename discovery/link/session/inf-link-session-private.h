#pragma once

#include "discovery/link/session/inf-link-connection.h"
#include "discovery/link/session/inf-link-session.h"

/**
 * InfLinkCommandFunc:
 * @is_alive: %FALSE if the session has ended, in which case the command must only clean up @data
 *
 * Runs with the loop lock held, or in the calling thread if the session has already ended.
 */
typedef void (*InfLinkCommandFunc) (InfLinkSession *session, gpointer data, gboolean is_alive);

typedef enum
{
  INF_LINK_THREAD_RUNNING,
  INF_LINK_THREAD_WOKEN,  /* must run another round before it may exit */
  INF_LINK_THREAD_PARKED, /* has exited, although the session continues */
} InfLinkThreadState;

/* The files in this folder call each other. inf-link-session.c initializes this struct, and writes
 * the fields that are not listed here. It also shares those marked with an asterisk.
 *
 *   inf-link-auth.c             public_name*
 *   inf-link-replacement.c      connection*, offered, retired, newest_generation,
 *                               earlier_transferred_bytes
 *   inf-link-exchange-stream.c  exchanges, waiting_exchanges, deferred_bytes, n_opened
 *   inf-link-port-stream.c      ports, released, window_budget_bytes
 *   inf-link-port-commands.c    n_opened
 *   inf-link-loop.c             is_hung_up, is_reset, is_tick_due, hold_timeout_ms, n_opened,
 *                               thread_state*, wake_fd*, and all from is_in_main to n_trickles
 *                               except the queues of exchanges and ports
 */
struct _InfLinkSession
{
  gatomicrefcount ref_count;

  /* The fields below are set before the session thread starts. */
  InfKeypair *keypair;
  InfEndpoint *endpoint; /* the peer to connect to; NULL if incoming */
  char *peer_name;       /* for error messages; NULL if incoming */
  gboolean is_dialed;
  GBytes *credential; /* our certificate or invite secret; outgoing only */
  InfLinkLogin login; /* complete only after the handshake */
  InfLinkRoute first_route;
  guint64 rekey_bytes;
  struct in6_addr remote_host; /* the peer's address; incoming sessions only */
  GMainContext *context;
  InfLinkSource *source;
  InfLinkSessionFuncs funcs;

  /* Shared between threads */
  GMutex lock;
  GCond cond;
  GQueue commands;
  gboolean needs_thread; /* @commands has one that only the session thread may run */
  gboolean is_ending;    /* set before the open calls and channels fail */
  gboolean is_ended;
  gboolean is_closing;
  char *close_reason;
  int hold_timeout_ms;  /* extended keepalive timeout; accessed atomically */
  gboolean is_hung_up;  /* the peer has closed its end; accessed atomically */
  gboolean is_reset;    /* the connection was reset and has no replacement yet; likewise */
  gboolean is_tick_due; /* likewise */
  guint n_opened;       /* streams of both sides so far; likewise */
  GThread *thread;
  InfLinkThreadState thread_state;
  int wake_fd;                       /* -1 while no thread runs the loop */
  InfLinkConnection *connection;     /* set only by the session thread; NULL once handed over */
  guint64 earlier_transferred_bytes; /* on the connections that were replaced */
  InfLinkConnection *offered;        /* a replacement that the session thread has yet to take */

  /* Used only in the main context */
  gpointer owner;
  GSource *handshake_timer;
  gboolean is_up;
  InfPeerId peer_id;
  InfPublicKey public_key;
  InfLinkName public_name;
  guint newest_generation; /* of the connections that either side has dialed */

  /* Used by the session thread, and by other threads while @is_in_main is set. In
   * inf_link_loop(), they are guarded by @loop_lock, which is taken before @lock. */
  GMutex loop_lock;
  gboolean is_in_main; /* the socket is in the epoll set of @source instead of @epoll_fd */
  gboolean is_lost;    /* the connection has ended and has no replacement yet; set atomically */
  GQueue retired;      /* earlier connections, which the peer may still be using */
  InfLinkMux *mux;
  int epoll_fd;
  gboolean is_readable;
  GByteArray *arrived; /* decrypted bytes not yet passed to @mux */
  guint8 *chunk;       /* the frames that are being assembled; points into the #InfLinkReplay */
  gsize chunk_bytes;
  gsize deferred_bytes; /* control bytes that can wait for the next packet */
  GQueue senders;
  GQueue waiting_exchanges;
  GQueue ports;          /* of InfLinkPort: all unfinished channels */
  GQueue exchanges;      /* of InfLinkExchange: all unfinished calls */
  GPtrArray *released;   /* finished channels, freed after this loop iteration */
  InfLinkBudget *budget; /* owned by @source */
  gsize window_budget_bytes;
  guint n_silent_ticks;
  int previous_hold_timeout_ms; /* at the last tick */
  int recovery_timeout_ms;      /* replaces a hold that ended while the link was silent */
  guint64 in_bytes_at_tick;
  gboolean has_new_packet; /* since the last tick */
  guint n_trickle_ticks;   /* with bytes from a relay, since the last whole packet */
  guint n_trickles;        /* how often those ticks reached their limit */
  GError *error;
  GError *version_error; /* set before is_ended, and constant afterward */
};

void inf_link_session_run (InfLinkSession *session, InfLinkCommandFunc func, gpointer data);
void inf_link_session_run_anywhere (InfLinkSession *session, InfLinkCommandFunc func,
                                    gpointer data);
void inf_link_session_wake (InfLinkSession *session);
gboolean inf_link_session_run_commands_in_main (InfLinkSession *session);
void inf_link_session_post (InfLinkSession *session, InfLinkEventFunc func, gpointer data);
gboolean inf_link_session_run_commands (InfLinkSession *session);
gboolean inf_link_session_authorize (const InfLinkLogin *login, GBytes *credential,
                                     gpointer session);
GError *inf_link_session_new_ended_error (InfLinkSession *session);
void inf_link_session_fail (InfLinkSession *session, GError *error);
void inf_link_session_schedule (InfLinkSession *session, InfLinkEnd *end);

/* Defined in inf-link-replacement.c. */
void inf_link_session_hand_over (InfLinkSession *session);

/* Defined in inf-link-loop.c. */
gboolean inf_link_loop (InfLinkSession *session);
void inf_link_loop_tick (InfLinkSession *session);
void inf_link_loop_step (InfLinkSession *session, guint32 socket_events);
void inf_link_loop_attach (InfLinkSession *session);
void inf_link_loop_detach (InfLinkSession *session);
void inf_link_loop_free (InfLinkSession *session);

/* Handling of calls, defined in inf-link-exchange-stream.c. */
void inf_link_exchange_opened (InfLinkSession *session, InfLinkStream *stream,
                               const InfLinkOpen *open, GError **error);
void inf_link_exchange_data (InfLinkSession *session, InfLinkExchange *exchange, const guint8 *data,
                             gsize size_bytes);
void inf_link_exchange_ended (InfLinkSession *session, InfLinkExchange *exchange);
void inf_link_exchange_closed (InfLinkSession *session, InfLinkExchange *exchange,
                               const GError *error);
gsize inf_link_exchange_fill (InfLinkSession *session, InfLinkExchange *exchange, guint8 *buffer,
                              gsize capacity);
void inf_link_exchange_start_waiting (InfLinkSession *session);
void inf_link_exchange_fail_all (InfLinkSession *session, const GError *error);

/* Channel helpers for inf-link-port-commands.c, defined in inf-link-port-stream.c. */
void inf_link_port_hold (InfLinkSession *session, InfLinkPort *port, InfLinkStream *stream);
void inf_link_port_attach (InfLinkSession *session, InfLinkPort *port, const InfSplice *splice);
void inf_link_port_widen (InfLinkSession *session, InfLinkPort *port);
void inf_link_port_flush (InfLinkSession *session, InfLinkPort *port);
void inf_link_port_check_finished (InfLinkSession *session, InfLinkPort *port);
void inf_link_port_finish (InfLinkSession *session, InfLinkPort *port, gboolean is_abort,
                           const GError *error);
void inf_link_port_abort (InfLinkSession *session, InfLinkPort *port, const GError *error);
void inf_link_port_post_opened (InfLinkSession *session, InfLinkPort *port, const GError *error);
void inf_link_port_post_closed (InfLinkSession *session, InfLinkPort *port);

/* Handling of channel events, defined in inf-link-port-stream.c. */
void inf_link_port_opened (InfLinkSession *session, InfLinkStream *stream, const InfLinkOpen *open,
                           GError **error);
void inf_link_port_accepted (InfLinkSession *session, InfLinkPort *port);
void inf_link_port_data (InfLinkSession *session, InfLinkPort *port, const guint8 *data,
                         gsize size_bytes);
void inf_link_port_ended (InfLinkSession *session, InfLinkPort *port);
void inf_link_port_closed (InfLinkSession *session, InfLinkPort *port, const GError *error);
void inf_link_port_ready (InfLinkSession *session, InfLinkDescriptor *descriptor, guint32 events);
gsize inf_link_port_fill (InfLinkSession *session, InfLinkPort *port, guint8 *buffer,
                          gsize capacity);
void inf_link_port_fail_all (InfLinkSession *session, const GError *error);
