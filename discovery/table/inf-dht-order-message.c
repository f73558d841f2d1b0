#include "discovery/table/inf-dht-order-message.h"

#include "common/inf-error.h"
#include "common/inf-wire.h"
#include "discovery/table/inf-dht-codec.h"
#include "discovery/table/inf-dht-item.h"

#include <string.h>

#define ORDER_TYPE G_VARIANT_TYPE ("(ysbtay)")
#define OUTCOME_TYPE G_VARIANT_TYPE ("(ytayyy)")
#define NEWS_TYPE G_VARIANT_TYPE ("(ayttay)")
#define MAX_SIZE_BYTES (INF_DHT_ITEM_MAX_BYTES + INF_DHT_KEY_MAX_BYTES + 256)
#define NEWS_MAX_SIZE_BYTES (17 * 1024)

static gboolean
fail_as_invalid (GError **error)
{
  g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID, "malformed DHT message");
  return FALSE;
}

GBytes *
inf_dht_order_encode (const InfDhtOrder *order)
{
  return inf_wire_encode (INF_KIND_DHT_ORDER,
                          g_variant_new ("(ysbt@ay)", (guint8)order->action, order->key,
                                         order->is_conditional, order->if_version,
                                         inf_wire_variant_from_bytes (order->item)));
}

/**
 * inf_dht_order_decode:
 * @ret: (out): the order, to be cleared; left alone on failure
 * @bytes: from a member
 * @error: #INF_ERROR_INVALID, #INF_ERROR_TOO_LARGE
 */
gboolean
inf_dht_order_decode (InfDhtOrder *ret, GBytes *bytes, GError **error)
{
  g_autoptr (GVariant) body
      = inf_wire_decode (bytes, INF_KIND_DHT_ORDER, ORDER_TYPE, MAX_SIZE_BYTES, error);
  g_autoptr (GVariant) field = NULL;
  g_auto (InfDhtOrder) order = { 0 };
  guint8 action;

  if (!body)
    return FALSE;
  g_variant_get (body, "(ysbt@ay)", &action, &order.key, &order.is_conditional, &order.if_version,
                 &field);
  order.action = action;
  g_autoptr (GBytes) item = inf_wire_bytes_from_variant (field);
  if (action >= INF_DHT_N_ACTIONS || (action == INF_DHT_PUT) != (g_bytes_get_size (item) > 0))
    return fail_as_invalid (error);
  if (!inf_dht_key_check (order.key, error))
    return FALSE;
  if (action == INF_DHT_PUT)
    {
      if (!inf_dht_item_peek (item, &order.writer, &order.ttl_s, error))
        return FALSE;
      order.item = g_steal_pointer (&item);
    }
  *ret = order;
  memset (&order, 0, sizeof order);
  return TRUE;
}

GBytes *
inf_dht_outcome_encode (const InfDhtOutcome *outcome)
{
  return inf_wire_encode (INF_KIND_DHT_OUTCOME,
                          g_variant_new ("(yt@ayyy)", (guint8)outcome->result,
                                         outcome->state.version,
                                         inf_wire_variant_from_bytes (outcome->state.item),
                                         (guint8)outcome->n_owners, (guint8)outcome->n_answering));
}

/**
 * inf_dht_outcome_decode:
 * @ret: (out): the outcome, whose state is to be cleared; left alone on failure
 * @bytes: from a member
 * @error: #INF_ERROR_INVALID, #INF_ERROR_TOO_LARGE
 */
gboolean
inf_dht_outcome_decode (InfDhtOutcome *ret, GBytes *bytes, GError **error)
{
  g_autoptr (GVariant) body
      = inf_wire_decode (bytes, INF_KIND_DHT_OUTCOME, OUTCOME_TYPE, MAX_SIZE_BYTES, error);
  g_autoptr (GVariant) field = NULL;
  InfDhtOutcome outcome = { 0 };
  guint8 result, n_owners, n_answering;

  if (!body)
    return FALSE;
  g_variant_get (body, "(yt@ayyy)", &result, &outcome.state.version, &field, &n_owners,
                 &n_answering);
  g_autoptr (GBytes) item = inf_wire_bytes_from_variant (field);
  if (result >= INF_DHT_N_RESULTS)
    return fail_as_invalid (error);
  if (g_bytes_get_size (item) > 0)
    {
      if (!inf_dht_item_peek (item, &outcome.state.writer, &outcome.state.ttl_s, error))
        return FALSE;
      outcome.state.item = g_steal_pointer (&item);
    }
  outcome.result = result;
  outcome.n_owners = n_owners;
  outcome.n_answering = n_answering;
  *ret = outcome;
  return TRUE;
}

/**
 * inf_dht_news_encode:
 * @proof: (nullable): that the sender's epoch was decided on; %NULL in the first
 * @report: the sender's
 */
GBytes *
inf_dht_news_encode (GBytes *proof, const InfDhtReport *report)
{
  return inf_wire_encode (
      INF_KIND_DHT_NEWS,
      g_variant_new ("(@aytt@ay)", inf_wire_variant_from_bytes (proof), report->epoch,
                     report->store,
                     inf_wire_variant_from_data (report->ready, sizeof report->ready)));
}

/**
 * inf_dht_news_decode:
 * @ret_proof: (out) (nullable): a proof, not looked at
 * @ret_report: (out): the report; its id is left for the caller to fill in
 * @bytes: from a member
 * @error: #INF_ERROR_INVALID, #INF_ERROR_TOO_LARGE
 */
gboolean
inf_dht_news_decode (GBytes **ret_proof, InfDhtReport *ret_report, GBytes *bytes, GError **error)
{
  g_autoptr (GVariant) body
      = inf_wire_decode (bytes, INF_KIND_DHT_NEWS, NEWS_TYPE, NEWS_MAX_SIZE_BYTES, error);
  g_autoptr (GVariant) proof_field = NULL, ready_field = NULL;
  InfDhtReport report = { 0 };
  gsize size;

  if (!body)
    return FALSE;
  g_variant_get (body, "(@aytt@ay)", &proof_field, &report.epoch, &report.store, &ready_field);
  const void *ready = g_variant_get_fixed_array (ready_field, &size, 1);
  if (size != sizeof report.ready)
    return fail_as_invalid (error);
  memcpy (report.ready, ready, size);
  *ret_report = report;
  g_autoptr (GBytes) proof = inf_wire_bytes_from_variant (proof_field);
  *ret_proof = g_bytes_get_size (proof) > 0 ? g_steal_pointer (&proof) : NULL;
  return TRUE;
}
