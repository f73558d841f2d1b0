#include "grid/lease/inf-pack-request.h"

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

static const InfField pack_request_fields[] = {
  { "job-id", INF_FIXED_BYTES (InfPackRequest, job_id) },
  { "indexes", INF_MEMBER (InfPackRequest, indexes, indexes_type, TRUE), .min = 1,
    .max = INF_PACK_MAX_FILES },
  { "kind", INF_UINT32 (InfPackRequest, kind), .max = INF_PACK_INPUTS },
};
const InfRecordType inf_pack_request_type
    = { "pack request", INF_FIELDS (InfPackRequest, pack_request_fields),
        .max_size_bytes = INF_PACK_MAX_FILES * sizeof (guint32) + 256 };

/* From a host to the submitter, during lease.prepare. Packing a huge file takes long, so only the
 * lease's unpaid wait limits it. */
const InfRpcMethod inf_method_job_pack
    = { "job.pack", &inf_pack_request_type, &inf_object_type, 0 };
