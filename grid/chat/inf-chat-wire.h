#pragma once

#include <glib.h>

/**
 * InfChatWire:
 *
 * Frames over a stream, in the main context that made it; both sides of a room have one for each
 * connection. It never blocks: who sends faster than the other side reads is cut off.
 */
typedef struct _InfChatWire InfChatWire;

/**
 * InfChatWireFunc:
 * @wire: a wire, which may be closed from here
 * @frame: (nullable): what came; %NULL once, when the stream has ended: the wire is still to be
 *   closed
 */
typedef void (*InfChatWireFunc) (InfChatWire *wire, GBytes *frame, gpointer user_data);

InfChatWire *inf_chat_wire_new (int fd, InfChatWireFunc func, gpointer user_data);
void inf_chat_wire_close (InfChatWire *wire);

void inf_chat_wire_send (InfChatWire *wire, GBytes *frame);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfChatWire, inf_chat_wire_close)
