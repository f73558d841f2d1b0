#include "discovery/gossip/inf-gossip-state.h"

#include "common/inf-damaged-file.h"
#include "common/inf-error.h"
#include "common/inf-wire.h"
#include "discovery/gossip/message/inf-gossip-kinds.h"
#include "discovery/identity/inf-secret-file.h"

#define FILE_NAME "gossip"
#define MAX_SIZE_BYTES (4u << 20)

/* The format of the state file; see InfGossipState. The fields are session number, incarnation
 * number, replay windows (short peer ID, session, highest counter), peers (address or "",
 * certificate, record) and seed addresses (address, whether the user added it). */
#define STATE_TYPE G_VARIANT_TYPE ("(tua(ttt)a(sayay)a(sb))")

static void
peer_clear (gpointer data)
{
  InfGossipStatePeer *peer = data;

  g_bytes_unref (peer->certificate);
  g_bytes_unref (peer->record);
}

/**
 * inf_gossip_state_peers_new:
 *
 * Returns: (transfer full): an empty array of #InfGossipStatePeer that frees its elements
 */
GArray *
inf_gossip_state_peers_new (void)
{
  GArray *peers = g_array_new (FALSE, FALSE, sizeof (InfGossipStatePeer));

  g_array_set_clear_func (peers, peer_clear);
  return peers;
}

static GArray *
read_peers (GVariant *list)
{
  GArray *peers = inf_gossip_state_peers_new ();
  gsize n_peers = MIN (g_variant_n_children (list), INF_GOSSIP_STATE_MAX_PEERS);

  for (gsize i = 0; i < n_peers; i++)
    {
      g_autoptr (GVariant) child = g_variant_get_child_value (list, i);
      g_autoptr (GVariant) certificate = g_variant_get_child_value (child, 1);
      g_autoptr (GVariant) record = g_variant_get_child_value (child, 2);
      InfGossipStatePeer peer = { 0 };
      const char *address;
      g_variant_get_child (child, 0, "&s", &address);
      peer.has_address = inf_address_from_text (address, 0, &peer.address);
      peer.certificate = inf_wire_bytes_from_variant (certificate);
      peer.record = inf_wire_bytes_from_variant (record);
      g_array_append_val (peers, peer);
    }
  return peers;
}

static void
append_seed (GArray *seeds, const char *text, gboolean is_manual)
{
  InfGossipStateSeed seed = { .is_manual = is_manual };

  if (seeds->len < INF_GOSSIP_STATE_MAX_SEEDS && inf_address_from_text (text, 0, &seed.address)
      && seed.address.port != 0)
    g_array_append_val (seeds, seed);
}

static GArray *
read_seeds (GVariant *list)
{
  GArray *seeds = g_array_new (FALSE, FALSE, sizeof (InfGossipStateSeed));

  for (gsize i = 0; i < g_variant_n_children (list); i++)
    {
      const char *text;
      gboolean is_manual;
      g_variant_get_child (list, i, "(&sb)", &text, &is_manual);
      append_seed (seeds, text, is_manual);
    }
  return seeds;
}

/**
 * inf_gossip_state_decode:
 * @error: #INF_ERROR_INVALID or #INF_ERROR_TOO_LARGE
 *
 * Parses the contents of the state file. @ret_state is unchanged on failure.
 */
gboolean
inf_gossip_state_decode (GBytes *bytes, InfGossipState *ret_state, GError **error)
{
  g_autoptr (GVariant) body
      = inf_wire_decode (bytes, INF_KIND_GOSSIP_FILE, STATE_TYPE, MAX_SIZE_BYTES, error);
  if (!body)
    return FALSE;
  g_autoptr (GVariant) peers = g_variant_get_child_value (body, 3);
  g_autoptr (GVariant) seeds = g_variant_get_child_value (body, 4);
  g_variant_get_child (body, 0, "t", &ret_state->session);
  g_variant_get_child (body, 1, "u", &ret_state->incarnation);
  ret_state->windows = g_variant_get_child_value (body, 2);
  ret_state->peers = read_peers (peers);
  ret_state->seeds = read_seeds (seeds);
  return TRUE;
}

/**
 * inf_gossip_state_load:
 * @error: #INF_ERROR_FAILED
 *
 * Loads the state file. If it is missing or damaged, this succeeds with @ret_state set to zero.
 */
gboolean
inf_gossip_state_load (const char *state_dir, InfGossipState *ret_state, GError **error)
{
  g_autoptr (GError) local_error = NULL;
  g_autoptr (GBytes) bytes = inf_secret_file_load (state_dir, FILE_NAME, &local_error);
  g_autofree char *path = g_build_filename (state_dir, FILE_NAME, NULL);

  if (!bytes && !inf_error_is_not_found (local_error))
    {
      g_propagate_error (error, g_steal_pointer (&local_error));
      return FALSE;
    }
  if (bytes && inf_gossip_state_decode (bytes, ret_state, &local_error))
    return TRUE;
  if (bytes && !inf_damaged_file_quarantine (path, local_error->message, error))
    return FALSE;
  *ret_state = (InfGossipState){ 0 };
  return TRUE;
}

static GVariant *
write_peers (const InfGossipState *state)
{
  GVariantBuilder builder;

  g_variant_builder_init (&builder, G_VARIANT_TYPE ("a(sayay)"));
  for (guint i = 0; state->peers && i < state->peers->len; i++)
    {
      const InfGossipStatePeer *peer = &g_array_index (state->peers, InfGossipStatePeer, i);
      g_autofree char *text = peer->has_address ? inf_address_to_text (&peer->address) : NULL;
      g_variant_builder_add (&builder, "(s@ay@ay)", text ? text : "",
                             inf_wire_variant_from_bytes (peer->certificate),
                             inf_wire_variant_from_bytes (peer->record));
    }
  return g_variant_builder_end (&builder);
}

static GVariant *
write_seeds (const InfGossipState *state)
{
  GVariantBuilder builder;

  g_variant_builder_init (&builder, G_VARIANT_TYPE ("a(sb)"));
  for (guint i = 0; state->seeds && i < state->seeds->len; i++)
    {
      const InfGossipStateSeed *seed = &g_array_index (state->seeds, InfGossipStateSeed, i);
      g_autofree char *text = inf_address_to_text (&seed->address);
      g_variant_builder_add (&builder, "(sb)", text, seed->is_manual);
    }
  return g_variant_builder_end (&builder);
}

/**
 * inf_gossip_state_encode:
 *
 * Returns: (transfer full): the contents of the state file
 */
GBytes *
inf_gossip_state_encode (const InfGossipState *state)
{
  GVariant *windows
      = state->windows ? state->windows : g_variant_new_array (G_VARIANT_TYPE ("(ttt)"), NULL, 0);

  return inf_wire_encode (INF_KIND_GOSSIP_FILE,
                          g_variant_new ("(tu@a(ttt)@a(sayay)@a(sb))", state->session,
                                         state->incarnation, windows, write_peers (state),
                                         write_seeds (state)));
}

/**
 * inf_gossip_state_save:
 * @error: #INF_ERROR_FAILED
 *
 * Writes the state file atomically.
 */
gboolean
inf_gossip_state_save (const InfGossipState *state, const char *state_dir, GError **error)
{
  g_autoptr (GBytes) bytes = inf_gossip_state_encode (state);

  return inf_secret_file_save (state_dir, FILE_NAME, bytes, error);
}

void
inf_gossip_state_clear (InfGossipState *state)
{
  g_clear_pointer (&state->windows, g_variant_unref);
  g_clear_pointer (&state->peers, g_array_unref);
  g_clear_pointer (&state->seeds, g_array_unref);
}
