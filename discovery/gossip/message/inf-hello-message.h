#pragma once

#include <glib.h>

/**
 * InfHelloType:
 * @INF_HELLO_REPLY: a reply to a hello; it gets no reply itself
 * @INF_HELLO_IF_NEEDED: requests a reply if the summaries differ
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
 * @summary: the sender's roster summary, as in #InfProbe
 * @recipient_session: the recipient's current session, or 0 if unknown; a match proves that the
 *   hello is not a replay from an earlier session
 * @certificate: the sender's certificate
 * @record: the sender's record
 */
typedef struct
{
  InfHelloType type;
  guint64 summary;
  guint64 recipient_session;
  GBytes *certificate;
  GBytes *record;
} InfHello;

GBytes *inf_hello_encode (const InfHello *hello);
gboolean inf_hello_decode (GBytes *bytes, InfHello *ret_hello);
void inf_hello_clear (InfHello *hello);

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (InfHello, inf_hello_clear)
