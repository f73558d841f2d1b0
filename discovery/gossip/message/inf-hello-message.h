#pragma once

#include <glib.h>

/**
 * InfHelloType:
 * @INF_HELLO_REPLY: a reply to a hello; it gets no reply itself
 * @INF_HELLO_IF_NEEDED: requests a reply only if the two nodes' peer lists differ
 * @INF_HELLO_REQUEST: always requests a reply
 */
typedef enum
{
  INF_HELLO_REPLY = 0,
  INF_HELLO_IF_NEEDED = 1,
  INF_HELLO_REQUEST = 2,
} InfHelloType;

/**
 * InfHello:
 * @summary: a hash of the sender's peer list
 * @recipient_session: the number of the recipient's current run, or 0 if unknown; a match proves
 *   that the message is not a replay from an earlier run
 * @sent_unix_us: the time by the sender's clock
 * @recipient_tag: the low half of the recipient's short ID, or 0 if unknown
 * @address_tag: a hash of the destination address, or 0 for a multicast
 * @certificate: the sender's certificate
 * @record: the sender's signed description of itself
 *
 * The message with which a node introduces itself to another node.
 */
typedef struct
{
  InfHelloType type;
  guint64 summary;
  guint64 recipient_session;
  gint64 sent_unix_us;
  guint32 recipient_tag;
  guint32 address_tag;
  GBytes *certificate;
  GBytes *record;
} InfHello;

GBytes *inf_hello_encode (const InfHello *hello);
gboolean inf_hello_decode (GBytes *bytes, InfHello *ret_hello);
void inf_hello_clear (InfHello *hello);

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (InfHello, inf_hello_clear)
