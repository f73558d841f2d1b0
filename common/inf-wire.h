#pragma once

#include <glib.h>

GBytes *inf_wire_encode (guint8 kind, GVariant *body);
GVariant *inf_wire_decode (GBytes *bytes, guint8 kind, const GVariantType *type,
                           gsize max_size_bytes, GError **error);
GVariant *inf_wire_reopen (GBytes *bytes, const GVariantType *type);
gboolean inf_wire_peek_kind (const guint8 *data, gsize size_bytes, guint8 *ret_kind);

GVariant *inf_wire_to_little_endian (GVariant *value);
GVariant *inf_wire_read_variant (const GVariantType *type, const void *data, gsize size_bytes);

GBytes *inf_wire_bytes_from_variant (GVariant *value);
GBytes *inf_wire_child_bytes (GVariant *parent, gsize index);
GVariant *inf_wire_variant_from_bytes (GBytes *bytes);
GVariant *inf_wire_variant_from_data (const void *data, gsize size_bytes);
