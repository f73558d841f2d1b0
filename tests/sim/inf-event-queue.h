#pragma once

#include <glib.h>

/**
 * InfEvent:
 * @at_us: the time of the event
 * @order: set by inf_event_queue_push()
 *
 * The meaning of the other fields is up to the user of the queue.
 */
typedef struct
{
  gint64 at_us;
  guint64 order;
  guint32 to;
  guint32 from : 24;
  guint32 kind : 8;
  gpointer data;
} InfEvent;

/**
 * InfEventQueue:
 *
 * A priority queue ordered by time. Simultaneous events are first in, first out, so that runs are
 * reproducible.
 */
typedef struct _InfEventQueue InfEventQueue;

InfEventQueue *inf_event_queue_new (void);
void inf_event_queue_free (InfEventQueue *queue);

void inf_event_queue_push (InfEventQueue *queue, const InfEvent *event);
const InfEvent *inf_event_queue_peek (const InfEventQueue *queue);
gboolean inf_event_queue_pop (InfEventQueue *queue, InfEvent *ret_event);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfEventQueue, inf_event_queue_free)
