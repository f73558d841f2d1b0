#include "grid/lease/inf-software-request.h"

static GVariant *
pack_indexes (const InfField *field, gconstpointer member)
{
  const GArray *indexes = *(GArray *const *)member;

  return g_variant_new_fixed_array (G_VARIANT_TYPE_UINT32, indexes->data, indexes->len,
                                    sizeof (guint32));
}

static gboolean
unpack_indexes (const InfField *field, gpointer member, GVariant *value, GError **error)
{
  gsize n;
  const guint32 *indexes = g_variant_get_fixed_array (value, &n, sizeof *indexes);

  for (gsize i = 1; i < n; i++)
    if (indexes[i - 1] >= indexes[i])
      return inf_field_reject (error, "must be in ascending order");
  *(GArray **)member
      = g_array_append_vals (g_array_new (FALSE, FALSE, sizeof *indexes), indexes, (guint)n);
  return TRUE;
}

static void
clear_indexes (const InfField *field, gpointer member)
{
  g_clear_pointer ((GArray **)member, g_array_unref);
}

static const InfFieldType indexes_type = { "au", pack_indexes, unpack_indexes, clear_indexes };

static const InfField software_request_fields[] = {
  { "job-id", INF_FIXED_BYTES (InfSoftwareRequest, job_id) },
  { "indexes", INF_MEMBER (InfSoftwareRequest, indexes, indexes_type, TRUE), .min = 1,
    .max = INF_PACK_MAX_FILES },
  { "wants-proof", INF_BOOLEAN (InfSoftwareRequest, wants_proof) },
  { "nonce", INF_FIXED_BYTES (InfSoftwareRequest, nonce) },
};
const InfRecordType inf_software_request_type
    = { "software request", INF_FIELDS (InfSoftwareRequest, software_request_fields),
        .max_size_bytes = INF_PACK_MAX_FILES * sizeof (guint32) + 256 };
