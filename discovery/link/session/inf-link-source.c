#include "discovery/link/session/inf-link-session-private.h"

#include <sys/epoll.h>
#include <unistd.h>

/* The one main loop source that serves all sessions of a node. In each iteration, it
 *
 *   1. sends the requests and replies of the previous iteration, which therefore share packets,
 *   2. reads the sockets that sessions have added to its epoll set (see inf-link-loop.c),
 *   3. delivers the events that sessions have posted, in order.
 *
 * One thread times the keepalives of all sessions, so that links survive a stalled main loop. */

#define MAX_READY_SOCKETS 16

typedef struct
{
  GList link;
  InfLinkSession *session;
  InfLinkEventFunc func;
  gpointer data;
} Event;

struct _InfLinkSource
{
  GSource parent;
  gatomicrefcount ref_count; /* does not count the main context's references */
  GMainContext *context;
  int epoll_fd;
  gpointer epoll_tag;
  GQueue unflushed; /* of InfLinkSession, owned; used only in the main context */
  GMutex lock;
  GQueue events;       /* of Event; guarded by @lock */
  GHashTable *budgets; /* InfPeerId → InfLinkBudget; guarded by @lock */
  GMutex tick_lock;    /* guards the fields below */
  GCond tick_cond;
  GThread *ticker;
  GQueue ticked; /* of InfLinkSession, not owned */
  gboolean is_stopping;
};

static guint
count_events (InfLinkSource *self)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&self->lock);

  return self->events.length;
}

static Event *
pop_event (InfLinkSource *self)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&self->lock);
  GList *link = g_queue_pop_head_link (&self->events);

  return link ? link->data : NULL;
}

static gboolean
check (GSource *source)
{
  return count_events ((InfLinkSource *)source) > 0;
}

static gboolean
prepare (GSource *source, int *ret_timeout_ms)
{
  InfLinkSource *self = (InfLinkSource *)source;
  InfLinkSession *session;

  while ((session = g_queue_pop_head (&self->unflushed)))
    {
      inf_link_loop_step (session, 0);
      inf_link_session_unref (session);
    }
  *ret_timeout_ms = -1;
  return check (source);
}

/* The sessions stay valid in this loop, because it runs no callback that could finish one. */
static void
read_sockets (InfLinkSource *self)
{
  struct epoll_event ready[MAX_READY_SOCKETS];
  int n_ready = epoll_wait (self->epoll_fd, ready, MAX_READY_SOCKETS, 0);

  for (int i = 0; i < n_ready; i++)
    inf_link_loop_step (ready[i].data.ptr, ready[i].events);
}

static gboolean
dispatch (GSource *source, GSourceFunc callback, gpointer user_data)
{
  InfLinkSource *self = (InfLinkSource *)source;
  Event *event;

  if (self->epoll_tag && g_source_query_unix_fd (source, self->epoll_tag))
    read_sockets (self);
  /* Later events wait for the next iteration, so that they cannot starve other sources. */
  for (guint n = count_events (self); n > 0 && (event = pop_event (self)); n--)
    {
      event->func (event->session, event->data);
      inf_link_session_unref (event->session);
      g_free (event);
    }
  return G_SOURCE_CONTINUE;
}

static void
finalize (GSource *source)
{
  InfLinkSource *self = (InfLinkSource *)source;

  if (self->epoll_fd >= 0)
    close (self->epoll_fd);
  g_hash_table_unref (self->budgets);
  g_mutex_clear (&self->lock);
  g_mutex_clear (&self->tick_lock);
  g_cond_clear (&self->tick_cond);
}

/* Returns: (transfer full): a source that is attached to @context until its last unref */
InfLinkSource *
inf_link_source_new (GMainContext *context)
{
  static GSourceFuncs funcs
      = { .prepare = prepare, .check = check, .dispatch = dispatch, .finalize = finalize };
  InfLinkSource *self = (InfLinkSource *)g_source_new (&funcs, sizeof *self);

  g_atomic_ref_count_init (&self->ref_count);
  g_mutex_init (&self->lock);
  g_mutex_init (&self->tick_lock);
  g_cond_init (&self->tick_cond);
  self->budgets = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, g_free,
                                         g_atomic_rc_box_release);
  self->context = g_main_context_ref (context);
  self->epoll_fd = epoll_create1 (EPOLL_CLOEXEC);
  if (self->epoll_fd >= 0)
    self->epoll_tag = g_source_add_unix_fd (&self->parent, self->epoll_fd, G_IO_IN);
  g_source_set_can_recurse (&self->parent, TRUE);
  g_source_attach (&self->parent, context);
  return self;
}

InfLinkSource *
inf_link_source_ref (InfLinkSource *source)
{
  g_atomic_ref_count_inc (&source->ref_count);
  return source;
}

void
inf_link_source_unref (InfLinkSource *source)
{
  if (!g_atomic_ref_count_dec (&source->ref_count))
    return;
  g_mutex_lock (&source->tick_lock);
  source->is_stopping = TRUE;
  g_cond_signal (&source->tick_cond);
  g_mutex_unlock (&source->tick_lock);
  if (source->ticker)
    g_thread_join (source->ticker);
  g_autoptr (GMainContext) context = source->context;
  g_source_destroy (&source->parent);
  g_source_unref (&source->parent);
}

/**
 * inf_link_source_get_epoll_fd:
 *
 * Returns: the epoll set for sockets that the main context reads, or -1 if it could not be created.
 *   An entry's data is its session, which must remove the entry before it ends.
 */
int
inf_link_source_get_epoll_fd (InfLinkSource *source)
{
  return source->epoll_fd;
}

/**
 * inf_link_source_post:
 * @session: (nullable): passed to @func; if it is %NULL, @data must keep @source alive
 * @data: passed to @func, which must free it
 *
 * Queues @func to run in the main context, after all events that were posted earlier. This function
 * is thread-safe.
 */
void
inf_link_source_post (InfLinkSource *source, InfLinkSession *session, InfLinkEventFunc func,
                      gpointer data)
{
  Event *event = g_new (Event, 1);

  *event = (Event){ { event }, session ? inf_link_session_ref (session) : NULL, func, data };
  g_mutex_lock (&source->lock);
  gboolean was_empty = g_queue_is_empty (&source->events);
  g_queue_push_tail_link (&source->events, &event->link);
  g_mutex_unlock (&source->lock);
  if (was_empty && !g_main_context_is_owner (source->context))
    g_main_context_wakeup (source->context);
}

/* Runs the queued commands of @session before the main loop polls again. Call this in the main
 * context. */
void
inf_link_source_flush_later (InfLinkSource *source, InfLinkSession *session)
{
  g_queue_push_tail (&source->unflushed, inf_link_session_ref (session));
}

/* Returns: (transfer none): the budget of an authenticated @peer. This function is thread-safe. */
InfLinkBudget *
inf_link_source_get_budget (InfLinkSource *source, const InfPeerId *peer)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&source->lock);

  if (!g_hash_table_contains (source->budgets, peer))
    g_hash_table_insert (source->budgets, g_memdup2 (peer, sizeof *peer),
                         g_atomic_rc_box_new0 (InfLinkBudget));
  return g_hash_table_lookup (source->budgets, peer);
}

static gpointer
run_ticker (gpointer data)
{
  InfLinkSource *self = data;
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&self->tick_lock);

  while (!self->is_stopping)
    {
      gint64 due_us = g_get_monotonic_time () + INF_LINK_TICK_MS * G_TIME_SPAN_MILLISECOND;

      while (!self->is_stopping && g_cond_wait_until (&self->tick_cond, &self->tick_lock, due_us))
        ;
      for (GList *each = self->ticked.head; each; each = each->next)
        inf_link_loop_tick (each->data);
    }
  return NULL;
}

/* Starts the keepalive checks of @session. This function is thread-safe. */
void
inf_link_source_add_ticked (InfLinkSource *source, InfLinkSession *session)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&source->tick_lock);

  g_queue_push_tail (&source->ticked, session);
  if (!source->ticker)
    source->ticker = g_thread_new ("link-keepalive", run_ticker, source);
}

/* Stops the keepalive checks of @session, and waits for one that is running. */
void
inf_link_source_remove_ticked (InfLinkSource *source, InfLinkSession *session)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&source->tick_lock);

  g_queue_remove (&source->ticked, session);
}
