#pragma once

#include "discovery/gossip/message/inf-address.h"
#include "discovery/gossip/message/inf-gossip-kinds.h"

#include <glib.h>

#define INF_WANT_MAX 48

/**
 * InfWant:
 * @unknown: (element-type guint64): the short IDs of peers whose certificate and record are needed
 * @outdated: (element-type guint64): the short IDs of peers for which only a newer record is needed
 *
 * A request for the certificates and signed descriptions (records) of some peers. The reply is a
 * list of #InfIntroduction.
 */
typedef struct
{
  GArray *unknown;
  GArray *outdated;
} InfWant;

void inf_want_init (InfWant *want);
void inf_want_clear (InfWant *want);
GBytes *inf_want_encode (const InfWant *want);
gboolean inf_want_decode (GBytes *bytes, InfWant *ret_want);

/**
 * InfIntroduction:
 * @certificate: (nullable): the peer's certificate, or %NULL if the recipient should already have
 *   it
 * @address: an address at which the sender has reached the peer, if @has_address is set; not signed
 *
 * The certificate and signed description (record) of one peer, forwarded by another node.
 */
typedef struct
{
  GBytes *certificate;
  GBytes *record;
  gboolean has_address;
  InfAddress address;
} InfIntroduction;

gsize inf_introduction_count_bytes (const InfIntroduction *introduction);
GBytes *inf_introductions_encode (const InfIntroduction *introductions, guint n_introductions);
GArray *inf_introductions_decode (GBytes *bytes);

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (InfWant, inf_want_clear)
