#pragma once

#include "discovery/table/inf-dht-message.h"

#include <glib.h>

/* Wire kinds of discovery/table: 120 to 139, 220 and 221. */
#define INF_KIND_DHT_ITEM 120
#define INF_KIND_DHT_REQUEST 121
#define INF_KIND_DHT_REPLY 122
#define INF_KIND_DHT_EPOCH 123
#define INF_KIND_DHT_ORDER 124
#define INF_KIND_DHT_OUTCOME 125
#define INF_KIND_DHT_NEWS 126
#define INF_KIND_DHT_PAGE_REQUEST 220
#define INF_KIND_DHT_PAGE 221
/* Rows of a node's store */
#define INF_KIND_DHT_EPOCH_ROW 130
#define INF_KIND_DHT_NUMBER_ROW 131
#define INF_KIND_DHT_REGISTER_ROW 132

GBytes *inf_dht_request_encode (const InfDhtRequest *request);
gboolean inf_dht_request_decode (InfDhtRequest *ret, GBytes *bytes, GError **error);
GBytes *inf_dht_reply_encode (const InfDhtReply *reply);
gboolean inf_dht_reply_decode (InfDhtReply *ret, GBytes *bytes, GError **error);

GBytes *inf_dht_register_encode (guint64 accepted, const InfDhtState *state);
gboolean inf_dht_register_decode (GBytes *bytes, guint64 *ret_accepted, InfDhtState *ret_state,
                                  GError **error);

/* number, members, former members; a member is its id and its store */
#define INF_DHT_EPOCH_TYPE "(ta(ayt)a(ayt))"
GVariant *inf_dht_epoch_to_variant (const InfDhtEpoch *epoch);
gboolean inf_dht_epoch_from_variant (GVariant *value, InfDhtEpoch *ret);
