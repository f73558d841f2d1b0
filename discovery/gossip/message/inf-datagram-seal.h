#pragma once

#include "discovery/identity/inf-grid.h"
#include "discovery/identity/inf-keypair.h"

#include <glib.h>

#define INF_SEAL_OVERHEAD_BYTES 41
#define INF_SEAL_FIRST_OVERHEAD_BYTES (INF_SEAL_OVERHEAD_BYTES + INF_SIGNATURE_SIZE_BYTES)

/**
 * InfSealer:
 *
 * Encrypts and authenticates datagrams between members, and rejects replays. It uses no socket,
 * clock or random number generator.
 */
typedef struct _InfSealer InfSealer;

/**
 * InfOpened:
 * @sender_hint: the sender's short ID; authenticated unless @is_first_contact is set
 * @session: the number that identifies the sender's current run
 * @counter: the datagram's sequence number within the session
 * @is_first_contact: whether it was encrypted with the key that all members share; the caller must
 *   then verify the sender with inf_sealer_accept_first()
 * @is_multicast: whether it is addressed to several nodes, including this one
 * @payload: (transfer full): the plaintext
 *
 * A decrypted datagram. Free its contents with inf_opened_clear().
 */
typedef struct
{
  guint64 sender_hint;
  guint64 session;
  guint64 counter;
  gboolean is_first_contact;
  gboolean is_multicast;
  GBytes *payload;
  guint8 signature[INF_SIGNATURE_SIZE_BYTES];
} InfOpened;

/**
 * InfSealerLookupFunc:
 *
 * Returns: (nullable): the public key of the member with the short ID @hint
 */
typedef const InfPublicKey *(*InfSealerLookupFunc) (guint64 hint, gpointer data);

InfSealer *inf_sealer_new (InfKeypair *keypair, InfGrid *grid, guint64 session);
void inf_sealer_free (InfSealer *sealer);

void inf_sealer_raise_session (InfSealer *sealer, guint64 session);
void inf_sealer_learn_session (InfSealer *sealer, guint64 hint, guint64 session);

GBytes *inf_sealer_seal (InfSealer *sealer, const InfPublicKey *recipient, GBytes *payload);
GBytes *inf_sealer_seal_multicast (InfSealer *sealer, const GPtrArray *recipients, GBytes *payload);
GBytes *inf_sealer_seal_first (InfSealer *sealer, GBytes *payload);

gboolean inf_sealer_open (InfSealer *sealer, const guint8 *data, gsize size_bytes,
                          InfSealerLookupFunc lookup, gpointer lookup_data, InfOpened *ret_opened);
gboolean inf_sealer_is_from (const InfSealer *sealer, const guint8 *data, gsize size_bytes,
                             guint64 hint);
gboolean inf_sealer_is_new (const InfSealer *sealer, const InfOpened *opened);
gboolean inf_sealer_accept_first (InfSealer *sealer, const InfOpened *opened,
                                  const InfPublicKey *sender);
void inf_opened_clear (InfOpened *opened);

extern const InfRecordType inf_saved_window_type;

void inf_sealer_save_windows (InfSealer *sealer, GPtrArray *windows);
void inf_sealer_restore_windows (InfSealer *sealer, const GPtrArray *windows);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfSealer, inf_sealer_free)
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (InfOpened, inf_opened_clear)
