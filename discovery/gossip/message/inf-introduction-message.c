#include "discovery/gossip/message/inf-introduction-message.h"

#include "common/inf-wire.h"

/* The decoders report no errors, because malformed messages are simply dropped. */
#define WANT_TYPE G_VARIANT_TYPE ("(atat)")
#define INTRODUCTIONS_TYPE G_VARIANT_TYPE ("(a(ayayay))") /* certificate, record, address */

/* The encoded size of the smallest valid InfIntroduction, which has no certificate and a minimal
 * peer record. */
#define MIN_INTRODUCTION_SIZE_BYTES 150

static GVariant *
decode (GBytes *bytes, guint8 kind, const GVariantType *type)
{
  return inf_wire_decode (bytes, kind, type, INF_PAYLOAD_MAX_SIZE_BYTES, NULL);
}

void
inf_want_init (InfWant *want)
{
  want->unknown = g_array_new (FALSE, FALSE, sizeof (guint64));
  want->outdated = g_array_new (FALSE, FALSE, sizeof (guint64));
}

void
inf_want_clear (InfWant *want)
{
  g_clear_pointer (&want->unknown, g_array_unref);
  g_clear_pointer (&want->outdated, g_array_unref);
}

static GVariant *
hints_to_variant (GArray *hints)
{
  return g_variant_new_fixed_array (G_VARIANT_TYPE_UINT64, hints->data ? hints->data : "",
                                    hints->len, sizeof (guint64));
}

/**
 * inf_want_encode:
 * @want: the request, which must name at most %INF_WANT_MAX peers in total
 *
 * Returns: (transfer full): the wire form
 */
GBytes *
inf_want_encode (const InfWant *want)
{
  return inf_wire_encode (INF_KIND_WANT,
                          g_variant_new ("(@at@at)", hints_to_variant (want->unknown),
                                         hints_to_variant (want->outdated)));
}

static void
read_hints (GVariant *body, gsize index, GArray *hints)
{
  g_autoptr (GVariant) list = g_variant_get_child_value (body, index);
  gsize n_hints;
  const guint64 *data = g_variant_get_fixed_array (list, &n_hints, sizeof *data);

  if (n_hints > 0)
    g_array_append_vals (hints, data, (guint)n_hints);
}

/**
 * inf_want_decode:
 *
 * Parses an untrusted request for peer records, which may name at most %INF_WANT_MAX peers.
 * @ret_want is unchanged on failure.
 */
gboolean
inf_want_decode (GBytes *bytes, InfWant *ret_want)
{
  g_autoptr (GVariant) body = decode (bytes, INF_KIND_WANT, WANT_TYPE);
  g_auto (InfWant) want = { 0 };

  if (!body)
    return FALSE;
  inf_want_init (&want);
  read_hints (body, 0, want.unknown);
  read_hints (body, 1, want.outdated);
  if (want.unknown->len + want.outdated->len > INF_WANT_MAX)
    return FALSE;
  *ret_want = want;
  want = (InfWant){ 0 };
  return TRUE;
}

/**
 * inf_introduction_count_bytes:
 *
 * Returns an upper bound on the encoded size of @introduction.
 */
gsize
inf_introduction_count_bytes (const InfIntroduction *introduction)
{
  return (introduction->certificate ? g_bytes_get_size (introduction->certificate) : 0)
         + g_bytes_get_size (introduction->record) + 18 + 6;
}

static GVariant *
introduction_to_variant (const InfIntroduction *introduction)
{
  guint8 address[18];
  gsize address_size
      = introduction->has_address ? inf_address_to_bytes (&introduction->address, address) : 0;

  return g_variant_new ("(@ay@ay@ay)", inf_wire_variant_from_bytes (introduction->certificate),
                        inf_wire_variant_from_bytes (introduction->record),
                        inf_wire_variant_from_data (address, address_size));
}

/**
 * inf_introductions_encode:
 * @introductions: (array length=n_introductions): must fit in one datagram
 *
 * Returns: (transfer full): the wire form
 */
GBytes *
inf_introductions_encode (const InfIntroduction *introductions, guint n_introductions)
{
  GVariantBuilder builder;

  g_variant_builder_init (&builder, G_VARIANT_TYPE ("a(ayayay)"));
  for (guint i = 0; i < n_introductions; i++)
    g_variant_builder_add_value (&builder, introduction_to_variant (&introductions[i]));
  return inf_wire_encode (INF_KIND_INTRODUCTION, g_variant_new ("(a(ayayay))", &builder));
}

static void
introduction_clear (gpointer data)
{
  InfIntroduction *introduction = data;

  g_clear_pointer (&introduction->certificate, g_bytes_unref);
  g_clear_pointer (&introduction->record, g_bytes_unref);
}

static void
read_introduction (GVariant *child, InfIntroduction *introduction)
{
  g_autoptr (GVariant) address = g_variant_get_child_value (child, 2);
  gsize size;
  const guint8 *data = g_variant_get_fixed_array (address, &size, 1);

  introduction->certificate = inf_wire_child_bytes (child, 0);
  if (g_bytes_get_size (introduction->certificate) == 0)
    g_clear_pointer (&introduction->certificate, g_bytes_unref);
  introduction->record = inf_wire_child_bytes (child, 1);
  introduction->has_address = inf_address_from_bytes (data, size, &introduction->address);
}

/**
 * inf_introductions_decode:
 *
 * Returns: (transfer full) (nullable) (element-type InfIntroduction): the unverified introductions,
 *   or %NULL if @bytes is malformed
 */
GArray *
inf_introductions_decode (GBytes *bytes)
{
  g_autoptr (GVariant) body = decode (bytes, INF_KIND_INTRODUCTION, INTRODUCTIONS_TYPE);
  if (!body)
    return NULL;

  g_autoptr (GVariant) list = g_variant_get_child_value (body, 0);
  gsize n = g_variant_n_children (list);
  if (n > INF_PAYLOAD_MAX_SIZE_BYTES / MIN_INTRODUCTION_SIZE_BYTES)
    return NULL;
  GArray *introductions = g_array_sized_new (FALSE, FALSE, sizeof (InfIntroduction), (guint)n);
  g_array_set_clear_func (introductions, introduction_clear);
  for (gsize i = 0; i < n; i++)
    {
      g_autoptr (GVariant) child = g_variant_get_child_value (list, i);
      InfIntroduction introduction = { 0 };
      read_introduction (child, &introduction);
      g_array_append_val (introductions, introduction);
    }
  return introductions;
}
