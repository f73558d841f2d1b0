#pragma once

#include "common/record/inf-message.h"
#include "discovery/identity/inf-keypair.h"

GBytes *inf_signed_encode (const InfRecordType *type, gconstpointer record,
                           const InfKeypair *signer);
gpointer inf_signed_decode (const InfRecordType *type, GBytes *bytes, GError **error);
gboolean inf_signed_is_from (const InfRecordType *type, GBytes *bytes, const InfPublicKey *key);

/* The compact form, only for what travels in gossip datagrams. */
GBytes *inf_signed_new (guint8 kind, const char *context, const InfKeypair *keypair,
                        GVariant *body);
GVariant *inf_signed_parse (GBytes *bytes, guint8 kind, const GVariantType *type,
                            gsize max_size_bytes, GError **error);
gpointer inf_signed_parse_record (GBytes *bytes, guint8 kind, const InfRecordType *type,
                                  GError **error);
GVariant *inf_signed_reopen (GBytes *bytes, const GVariantType *type);
gboolean inf_signed_verify (GBytes *bytes, guint8 kind, const char *context,
                            const InfPublicKey *key);
