#pragma once

#include <glib.h>

/**
 * InfChatWire:
 *
 * Sends and receives frames on a stream socket, in the main context that created it. It never
 * blocks. If the other side stops reading and too much output accumulates, the stream is ended.
 */
typedef struct _InfChatWire InfChatWire;

/**
 * InfChatWireFunc:
 * @wire: may be closed from this callback
 * @frame: (nullable): a received frame, or %NULL in a last call when the stream ends; @wire must
 *   then still be freed with inf_chat_wire_close()
 */
typedef void (*InfChatWireFunc) (InfChatWire *wire, GBytes *frame, gpointer user_data);

InfChatWire *inf_chat_wire_new (int fd, InfChatWireFunc func, gpointer user_data);
void inf_chat_wire_close (InfChatWire *wire);

void inf_chat_wire_send (InfChatWire *wire, GBytes *frame);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfChatWire, inf_chat_wire_close)
