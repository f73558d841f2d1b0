#include "discovery/table/inf-dht-codec.h"

#include "common/inf-error.h"
#include "common/inf-wire.h"
#include "discovery/table/inf-dht-item.h"

#include <string.h>

/* A state is (version, item); no item is no bytes. Writer and time to live are in the item. */
#define STATE_TYPE "(tay)"
#define REQUEST_TYPE G_VARIANT_TYPE ("(ytstty" STATE_TYPE ")")
#define REQUEST_MAX_BYTES (INF_DHT_ITEM_MAX_BYTES + INF_DHT_KEY_MAX_BYTES + 256)
#define ROWS_TYPE "a(st" STATE_TYPE ")"
#define REPLY_TYPE G_VARIANT_TYPE ("(yttty" STATE_TYPE "t" ROWS_TYPE ")")
#define REPLY_MAX_BYTES (1024 * 1024)

enum
{
  FLAG_VOTE = 1,
  FLAG_LAST = 2,
  FLAG_WHOLE = 4,
  FLAG_ROWS = 8,
  FLAG_LEFTOVER = 16,
};

void
inf_dht_state_copy (InfDhtState *state, const InfDhtState *other)
{
  GBytes *item = other->item ? g_bytes_ref (other->item) : NULL;

  inf_dht_state_clear (state);
  *state = *other;
  state->item = item;
}

void
inf_dht_state_clear (InfDhtState *state)
{
  g_clear_pointer (&state->item, g_bytes_unref);
  memset (state, 0, sizeof *state);
}

void
inf_dht_row_free (InfDhtRow *row)
{
  inf_dht_state_clear (&row->state);
  g_free (row->key);
  g_free (row);
}

void
inf_dht_request_clear (InfDhtRequest *request)
{
  g_clear_pointer (&request->key, g_free);
  inf_dht_state_clear (&request->state);
}

void
inf_dht_reply_clear (InfDhtReply *reply)
{
  g_clear_pointer (&reply->rows, g_ptr_array_unref);
  inf_dht_state_clear (&reply->state);
}

static GVariant *
state_to_variant (const InfDhtState *state)
{
  return g_variant_new ("(t@ay)", state->version, inf_wire_variant_from_bytes (state->item));
}

static gboolean
state_from_variant (GVariant *value, InfDhtState *ret, GError **error)
{
  g_autoptr (GVariant) field = g_variant_get_child_value (value, 1);
  g_autoptr (GBytes) item = inf_wire_bytes_from_variant (field);

  if (g_bytes_get_size (item) > 0)
    {
      if (!inf_dht_item_peek (item, &ret->writer, &ret->ttl_s, error))
        return FALSE;
      ret->item = g_steal_pointer (&item);
    }
  g_variant_get_child (value, 0, "t", &ret->version);
  return TRUE;
}

static gboolean
fail_as_invalid (GError **error)
{
  g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID, "malformed DHT message");
  return FALSE;
}

GBytes *
inf_dht_request_encode (const InfDhtRequest *request)
{
  return inf_wire_encode (INF_KIND_DHT_REQUEST,
                          g_variant_new ("(ytstty@" STATE_TYPE ")", (guint8)request->verb,
                                         request->epoch, request->key, request->number,
                                         request->known, request->shard,
                                         state_to_variant (&request->state)));
}

/**
 * inf_dht_request_decode:
 * @ret: (out): the request, to be cleared; left alone on failure
 * @bytes: from a member
 * @error: #INF_ERROR_INVALID, #INF_ERROR_TOO_LARGE
 */
gboolean
inf_dht_request_decode (InfDhtRequest *ret, GBytes *bytes, GError **error)
{
  g_autoptr (GVariant) body
      = inf_wire_decode (bytes, INF_KIND_DHT_REQUEST, REQUEST_TYPE, REQUEST_MAX_BYTES, error);
  g_autoptr (GVariant) state = NULL;
  g_auto (InfDhtRequest) request = { 0 };
  guint8 verb;

  if (!body)
    return FALSE;
  g_variant_get (body, "(ytstty@" STATE_TYPE ")", &verb, &request.epoch, &request.key,
                 &request.number, &request.known, &request.shard, &state);
  request.verb = verb;
  gboolean is_first_page = request.verb == INF_DHT_COPY && !*request.key;
  if (verb >= INF_DHT_N_VERBS || !(is_first_page || inf_dht_key_check (request.key, NULL)))
    return fail_as_invalid (error);
  if (!state_from_variant (state, &request.state, error))
    return FALSE;
  *ret = request;
  memset (&request, 0, sizeof request);
  return TRUE;
}

static GVariant *
rows_to_variant (GPtrArray *rows)
{
  GVariantBuilder builder = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE (ROWS_TYPE));

  for (guint i = 0; rows && i < rows->len; i++)
    {
      const InfDhtRow *row = rows->pdata[i];
      g_variant_builder_add (&builder, "(st@" STATE_TYPE ")", row->key, row->accepted,
                             state_to_variant (&row->state));
    }
  return g_variant_builder_end (&builder);
}

static GPtrArray *
rows_from_variant (GVariant *value, GError **error)
{
  g_autoptr (GPtrArray) rows = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_dht_row_free);

  for (gsize i = 0; i < g_variant_n_children (value); i++)
    {
      InfDhtRow *row = g_new0 (InfDhtRow, 1);
      g_autoptr (GVariant) state = NULL;

      g_ptr_array_add (rows, row);
      g_variant_get_child (value, i, "(st@" STATE_TYPE ")", &row->key, &row->accepted, &state);
      if (!inf_dht_key_check (row->key, error) || !state_from_variant (state, &row->state, error))
        return NULL;
    }
  return g_steal_pointer (&rows);
}

GBytes *
inf_dht_reply_encode (const InfDhtReply *reply)
{
  guint8 flags = (guint8)((reply->is_vote ? FLAG_VOTE : 0) | (reply->is_last ? FLAG_LAST : 0)
                          | (reply->is_whole ? FLAG_WHOLE : 0) | (reply->rows ? FLAG_ROWS : 0)
                          | (reply->is_leftover ? FLAG_LEFTOVER : 0));

  return inf_wire_encode (INF_KIND_DHT_REPLY,
                          g_variant_new ("(yttty@" STATE_TYPE "t@" ROWS_TYPE ")",
                                         (guint8)reply->verdict, reply->epoch, reply->clock,
                                         reply->accepted, flags, state_to_variant (&reply->state),
                                         reply->floor, rows_to_variant (reply->rows)));
}

/**
 * inf_dht_reply_decode:
 * @ret: (out): the reply, to be cleared; left alone on failure
 * @bytes: from a member
 * @error: #INF_ERROR_INVALID, #INF_ERROR_TOO_LARGE
 */
gboolean
inf_dht_reply_decode (InfDhtReply *ret, GBytes *bytes, GError **error)
{
  g_autoptr (GVariant) body
      = inf_wire_decode (bytes, INF_KIND_DHT_REPLY, REPLY_TYPE, REPLY_MAX_BYTES, error);
  g_autoptr (GVariant) state = NULL, rows = NULL;
  g_auto (InfDhtReply) reply = { 0 };
  guint8 verdict, flags;

  if (!body)
    return FALSE;
  g_variant_get (body, "(yttty@" STATE_TYPE "t@" ROWS_TYPE ")", &verdict, &reply.epoch,
                 &reply.clock, &reply.accepted, &flags, &state, &reply.floor, &rows);
  if (verdict >= INF_DHT_N_VERDICTS
      || flags > (FLAG_VOTE | FLAG_LAST | FLAG_WHOLE | FLAG_ROWS | FLAG_LEFTOVER))
    return fail_as_invalid (error);
  reply.verdict = verdict;
  reply.is_vote = (flags & FLAG_VOTE) != 0;
  reply.is_last = (flags & FLAG_LAST) != 0;
  reply.is_leftover = (flags & FLAG_LEFTOVER) != 0;
  reply.is_whole = (flags & FLAG_WHOLE) != 0;
  if (!state_from_variant (state, &reply.state, error))
    return FALSE;
  if (flags & FLAG_ROWS && !(reply.rows = rows_from_variant (rows, error)))
    return FALSE;
  *ret = reply;
  memset (&reply, 0, sizeof reply);
  return TRUE;
}

GBytes *
inf_dht_register_encode (guint64 accepted, const InfDhtState *state)
{
  return inf_wire_encode (INF_KIND_DHT_REGISTER_ROW,
                          g_variant_new ("(t@" STATE_TYPE ")", accepted, state_to_variant (state)));
}

/**
 * inf_dht_register_decode:
 * @bytes: a row of the store
 * @ret_accepted: (out): under which number @ret_state was accepted
 * @ret_state: (out): a key's state, to be cleared
 * @error: #INF_ERROR_INVALID, #INF_ERROR_TOO_LARGE
 */
gboolean
inf_dht_register_decode (GBytes *bytes, guint64 *ret_accepted, InfDhtState *ret_state,
                         GError **error)
{
  g_autoptr (GVariant) body
      = inf_wire_decode (bytes, INF_KIND_DHT_REGISTER_ROW, G_VARIANT_TYPE ("(t" STATE_TYPE ")"),
                         REQUEST_MAX_BYTES, error);

  if (!body)
    return FALSE;
  g_autoptr (GVariant) state = g_variant_get_child_value (body, 1);
  if (!state_from_variant (state, ret_state, error))
    return FALSE;
  g_variant_get_child (body, 0, "t", ret_accepted);
  return TRUE;
}

static GVariant *
members_to_variant (const InfDhtMember *members, guint n_members)
{
  GVariantBuilder builder = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("a(ayt)"));

  for (guint i = 0; i < n_members; i++)
    g_variant_builder_add (&builder, "(@ayt)", inf_peer_id_to_variant (&members[i].id),
                           members[i].store);
  return g_variant_builder_end (&builder);
}

static gboolean
members_from_variant (GVariant *value, InfDhtMember *ret_members, guint *ret_n_members)
{
  gsize n = g_variant_n_children (value);

  if (n > INF_DHT_MAX_MEMBERS)
    return FALSE;
  for (gsize i = 0; i < n; i++)
    {
      g_autoptr (GVariant) id = NULL;
      g_variant_get_child (value, i, "(@ayt)", &id, &ret_members[i].store);
      if (!inf_peer_id_from_variant (id, &ret_members[i].id))
        return FALSE;
    }
  *ret_n_members = (guint)n;
  return TRUE;
}

GVariant *
inf_dht_epoch_to_variant (const InfDhtEpoch *epoch)
{
  return g_variant_new ("(t@a(ayt)@a(ayt))", epoch->number,
                        members_to_variant (epoch->members, epoch->n_members),
                        members_to_variant (epoch->former, epoch->n_former));
}

/**
 * inf_dht_epoch_from_variant:
 * @value: of type %INF_DHT_EPOCH_TYPE, from anyone
 * @ret: (out): the epoch; left alone on failure
 *
 * Returns: whether there can be such an epoch
 */
gboolean
inf_dht_epoch_from_variant (GVariant *value, InfDhtEpoch *ret)
{
  g_autoptr (GVariant) members = NULL, former = NULL;
  InfDhtEpoch epoch = { 0 };

  g_variant_get (value, "(t@a(ayt)@a(ayt))", &epoch.number, &members, &former);
  if (!members_from_variant (members, epoch.members, &epoch.n_members)
      || !members_from_variant (former, epoch.former, &epoch.n_former)
      || !inf_dht_epoch_is_valid (&epoch))
    return FALSE;
  *ret = epoch;
  return TRUE;
}
