#pragma once

#include <glib.h>

/**
 * InfWantList:
 *
 * Tracks the peer records that this node is missing and the requests for them, without doing I/O.
 * Outstanding requests are limited so that the replies cannot overflow socket buffers. Retries go
 * to the peer that most recently announced the record.
 */
typedef struct _InfWantList InfWantList;

InfWantList *inf_want_list_new (void);
void inf_want_list_free (InfWantList *wants);

guint inf_want_list_get_size (const InfWantList *wants);
gint64 inf_want_list_get_deadline_us (const InfWantList *wants);

void inf_want_list_add (InfWantList *wants, guint64 item, guint64 source, gint64 now_us);
void inf_want_list_remove (InfWantList *wants, guint64 item);
gboolean inf_want_list_take (InfWantList *wants, gint64 now_us, guint max_items,
                             guint64 *ret_source, GArray *items);
