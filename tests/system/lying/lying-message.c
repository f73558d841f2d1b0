#include "tests/system/lying/lying-message.h"

#include "common/inf-tree.h"
#include "common/inf-wire.h"
#include "discovery/identity/inf-signed.h"
#include "tests/system/lying/lying-plan.h"
#include "tests/system/lying/lying-wrap.h"

#include <math.h>

/* Changes one field of an outgoing message. The values come from the field table, so most pass the
 * receiver's decoder and reach its caller. Nested messages are changed too, and signed again. The
 * node's own state stays valid, so it continues with the protocol. */

#define MAX_TEXT_BYTES 70000
#define MAX_ITEMS 2000
#define MAX_VISITED_ITEMS 2

typedef struct
{
  const char *site;
  const char *path; /* such as ".bill.amount" */
  const InfField *field;
} Place;

static const InfField unknown_field;

static GMutex mutex;
static GHashTable *types; /* name → InfRecordType, for every message encoded so far */
static InfKeypair *keypair;
static _Thread_local GBytes *next_encoded;

LYING_WRAP (inf_message_encode);
LYING_WRAP (inf_signed_encode);

GBytes *
__wrap_inf_message_encode (const InfRecordType *type, gconstpointer record)
{
  g_mutex_lock (&mutex);
  types = types ?: g_hash_table_new (g_str_hash, g_str_equal);
  g_hash_table_insert (types, (char *)type->name, (gpointer)type);
  g_mutex_unlock (&mutex);
  return next_encoded ? g_steal_pointer (&next_encoded) : __real_inf_message_encode (type, record);
}

GBytes *
__wrap_inf_signed_encode (const InfRecordType *type, gconstpointer record, const InfKeypair *signer)
{
  if (g_once_init_enter (&keypair))
    g_once_init_leave (&keypair, inf_keypair_ref ((InfKeypair *)signer));
  return __real_inf_signed_encode (type, record, signer);
}

static const InfRecordType *
find_type (GBytes *bytes)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&mutex);
  gsize size;
  const char *data = g_bytes_get_data (bytes, &size);

  return types && size > 0 && memchr (data, 0, size) ? g_hash_table_lookup (types, data) : NULL;
}

/* Returns: (transfer none): the name of the record in @bytes, or "data" */
const char *
lying_message_get_name (GBytes *bytes)
{
  const InfRecordType *type = find_type (bytes);

  return type ? type->name : "data";
}

static gboolean
take (const Place *at, const char *value)
{
  return lying_plan_take (at->site, "%s%s%s", at->path, *at->path ? "=" : "", value);
}

static GVariant *
mutate_integer (const Place *at, GVariant *value)
{
  gsize size = g_variant_get_size (value);
  gboolean is_signed = strchr ("nix", g_variant_classify (value)) != NULL;
  gboolean has_range = at->field->min || at->field->max;
  guint64 highest = G_MAXUINT64 >> (64 - 8 * size + is_signed), number = 0;
  char *low_bytes = (char *)&number + (G_BYTE_ORDER == G_BIG_ENDIAN ? sizeof number - size : 0);

  g_variant_store (value, low_bytes);
  if (take (at, "max"))
    number = at->field->max ? (guint64)at->field->max : highest;
  else if (take (at, "min"))
    number = has_range ? (guint64)at->field->min : ~highest;
  else if (!at->field->max && take (at, "half-max"))
    number = highest / 2;
  else if (take (at, "plus-1"))
    number++;
  else if (take (at, "minus-1"))
    number--;
  else if (take (at, "times-1000"))
    number *= 1000;
  else
    return NULL;
  g_autoptr (GBytes) bytes = g_bytes_new (low_bytes, size);
  return g_variant_new_from_bytes (g_variant_get_type (value), bytes, TRUE);
}

static GVariant *
mutate_string (const Place *at)
{
  for (const char *const *name = at->field->names; name && *name; name++)
    if (take (at, *name))
      return g_variant_new_string (*name);
  if (at->field->names)
    return NULL;
  if (take (at, "empty"))
    return g_variant_new_string ("");
  if (take (at, "long"))
    return g_variant_new_take_string (
        g_strnfill (MIN (at->field->max ?: 3000, MAX_TEXT_BYTES), 'x'));
  if (take (at, "root"))
    return g_variant_new_string ("/");
  if (take (at, "parent"))
    return g_variant_new_string ("../../x");
  return take (at, "control") ? g_variant_new_string (LYING_CONTROL_TEXT) : NULL;
}

/* Returns: (transfer floating): @container with another @child, or without one if that is %NULL */
static GVariant *
replace_child (GVariant *container, gsize index, GVariant *child)
{
  GVariantBuilder builder;

  g_variant_builder_init (&builder, g_variant_is_of_type (container, G_VARIANT_TYPE_TUPLE)
                                        ? G_VARIANT_TYPE_TUPLE
                                        : g_variant_get_type (container));
  for (gsize i = 0; i < g_variant_n_children (container); i++)
    {
      g_autoptr (GVariant) old = g_variant_get_child_value (container, i);

      if (i != index || child)
        g_variant_builder_add_value (&builder, i == index ? child : old);
    }
  return g_variant_builder_end (&builder);
}

static GVariant *mutate_value (const Place *at, GVariant *value);

static GVariant *
mutate_tuple (const Place *at, GVariant *tuple)
{
  const InfRecordType *type = at->field->record;

  for (guint i = 0; i < g_variant_n_children (tuple); i++)
    {
      const InfField *field = type ? &type->fields[i] : &unknown_field;
      g_autofree char *path = type ? g_strdup_printf ("%s.%s", at->path, field->name)
                                   : g_strdup_printf ("%s.%u", at->path, i);
      g_autoptr (GVariant) child = g_variant_get_child_value (tuple, i);
      GVariant *changed = mutate_value (&(Place){ at->site, path, field }, child);

      if (changed)
        return replace_child (tuple, i, changed);
    }
  return NULL;
}

/* Also sets the fields that the honest message omits. */
static GVariant *
mutate_dictionary (const Place *at, GVariant *value)
{
  const InfRecordType *type = at->field->record;
  g_autoptr (GVariantDict) dictionary = g_variant_dict_new (value);
  gpointer defaults = inf_record_new (type);
  gboolean is_changed = FALSE;

  for (guint i = 0; i < type->n_fields && !is_changed; i++)
    {
      const InfField *field = &type->fields[i];
      g_autofree char *path = g_strdup_printf ("%s.%s", at->path, field->name);
      const Place place = { at->site, path, field };
      g_autoptr (GVariant) child = g_variant_dict_lookup_value (dictionary, field->name, NULL);
      g_autoptr (GVariant) initial = g_variant_take_ref (inf_field_get (field, defaults));
      GVariant *changed = mutate_value (&place, child ?: initial);

      is_changed = changed || (child && take (&place, "missing"));
      if (changed)
        g_variant_dict_insert_value (dictionary, field->name, changed);
      else if (is_changed)
        g_variant_dict_remove (dictionary, field->name);
    }
  inf_record_unref (defaults);
  return is_changed ? g_variant_dict_end (dictionary) : NULL;
}

static GVariant *
resize_list (GVariant *list, gsize n_items)
{
  const GVariantType *type = g_variant_get_type (list);
  gsize n_old = g_variant_n_children (list);
  g_autoptr (GVariant) blank = g_variant_ref_sink (
      g_variant_new_from_data (g_variant_type_element (type), NULL, 0, FALSE, NULL, NULL));
  GVariantBuilder builder;

  g_variant_builder_init (&builder, type);
  for (gsize i = 0; i < n_items; i++)
    {
      g_autoptr (GVariant) item
          = n_old ? g_variant_get_child_value (list, i % n_old) : g_variant_get_normal_form (blank);

      g_variant_builder_add_value (&builder, item);
    }
  return g_variant_builder_end (&builder);
}

static GVariant *
mutate_list (const Place *at, GVariant *list)
{
  gsize n_items = g_variant_n_children (list);
  const InfField item_field = { .record = at->field->record };

  if (n_items > 0 && take (at, "empty"))
    return resize_list (list, 0);
  if (n_items > 1 && take (at, "shorter"))
    return replace_child (list, 0, NULL);
  if (take (at, "longer"))
    return resize_list (list, n_items + 1);
  if (take (at, "huge"))
    return resize_list (list, MIN (at->field->max ?: MAX_ITEMS, MAX_ITEMS));
  for (gsize i = 0; i < MIN (n_items, MAX_VISITED_ITEMS); i++)
    {
      g_autofree char *path = g_strdup_printf ("%s.%zu", at->path, i);
      g_autoptr (GVariant) item = g_variant_get_child_value (list, i);
      GVariant *changed = mutate_value (&(Place){ at->site, path, &item_field }, item);

      if (changed)
        return replace_child (list, i, changed);
    }
  return NULL;
}

static GBytes *
mutate_record (const Place *at, const InfRecordType *type, GBytes *bytes)
{
  InfKeypair *signer = g_atomic_pointer_get (&keypair);
  gboolean is_signed
      = signer && inf_signed_is_from (type, bytes, inf_keypair_get_public_key (signer));
  gpointer record = (is_signed ? inf_signed_decode : inf_message_decode) (type, bytes, NULL);

  if (!record)
    return NULL;
  g_autoptr (GVariant) body = g_variant_take_ref (inf_record_to_variant (type, record));
  g_autofree char *path = g_strconcat (at->path, is_signed ? ".signed" : "", NULL);
  g_autoptr (GVariant) changed
      = mutate_value (&(Place){ at->site, path, &(InfField){ .record = type } }, body);

  inf_record_unref (record);
  if (!changed && type->form == INF_RECORD_TUPLE && type->n_fields > 0
      && type->fields[type->n_fields - 1].flags & INF_FIELD_OPTIONAL && take (at, "no-optional"))
    changed = replace_child (body, type->n_fields - 1, NULL);
  if (!changed)
    return NULL;
  g_autoptr (GVariant) little = inf_wire_to_little_endian (g_variant_ref_sink (changed));
  const char *signature = g_variant_get_type_string (little);
  GString *message = g_string_new_len (type->name, strlen (type->name) + 1);

  g_string_append_len (message, signature, strlen (signature) + 1);
  g_string_append_len (message, g_variant_get_data (little), g_variant_get_size (little));
  if (!is_signed)
    return g_string_free_to_bytes (message);
  next_encoded = g_string_free_to_bytes (message);
  return __real_inf_signed_encode (type, NULL, signer);
}

static gboolean
is_not_empty (const char *path)
{
  return *path != '\0';
}

/* Trees have their own encoding, so convert them to a list of records and back. */
static GBytes *
mutate_tree (const Place *at, GBytes *bytes)
{
  static const InfField fields[] = {
    { "path", INF_STRING (InfTreeEntry, path) },
    { "target", INF_STRING (InfTreeEntry, target), .flags = INF_FIELD_NULLABLE },
    { "kind", INF_UINT32 (InfTreeEntry, kind), .max = INF_ENTRY_LINK },
    { "mode", INF_UINT32 (InfTreeEntry, mode), .max = 0777 },
    { "object", INF_RECORD (InfTreeEntry, object, inf_object_type) },
    { "mtime-unix-ns", INF_INT64 (InfTreeEntry, mtime_unix_ns) },
  };
  static const InfRecordType type = { "tree entry", INF_FIELDS (InfTreeEntry, fields) };
  g_autoptr (InfTree) tree = inf_tree_new ();

  if (!inf_tree_decode (tree, bytes, &(InfTreeRules){ MAX_ITEMS, is_not_empty }, NULL))
    return NULL;
  g_autoptr (GVariant) honest = g_variant_take_ref (inf_record_list_to_variant (&type, tree));
  g_autoptr (GVariant) changed
      = mutate_list (&(Place){ at->site, at->path, &(InfField){ .record = &type } }, honest);
  if (!changed)
    return NULL;
  g_autoptr (InfTree) lie
      = inf_record_list_from_variant (&type, g_variant_ref_sink (changed), NULL);
  return lie ? inf_tree_encode (lie) : g_bytes_new_static ("invalid", 8);
}

static GBytes *
mutate_bytes (const Place *at, GBytes *bytes)
{
  const InfRecordType *type = find_type (bytes);
  gsize size = g_bytes_get_size (bytes);
  gboolean is_fixed = at->field->type == &inf_field_fixed_bytes;
  g_autofree guint8 *data = g_memdup2 (g_bytes_get_data (bytes, NULL), size);

  if (size == 0)
    return take (at, "garbage") ? g_bytes_new_static ("garbage", 8) : NULL;
  if (!is_fixed && take (at, "empty"))
    size = 0;
  else if (!is_fixed && take (at, "truncate"))
    size--;
  else if (take (at, "corrupt"))
    data[size * 3 / 4] ^= 0x81;
  else if (!type && take (at, "zeros"))
    memset (data, 0, size);
  else if (!type && take (at, "ones"))
    memset (data, 0xff, size);
  else
    return type ? mutate_record (at, type, bytes) : mutate_tree (at, bytes);
  return g_bytes_new (data, size);
}

/* Returns: (transfer floating) (nullable): another value of the same type */
static GVariant *
mutate_value (const Place *at, GVariant *value)
{
  if (g_variant_is_of_type (value, G_VARIANT_TYPE_BYTESTRING))
    {
      g_autoptr (GBytes) bytes = g_variant_get_data_as_bytes (value);
      g_autoptr (GBytes) changed = mutate_bytes (at, bytes);

      return changed ? g_variant_new_from_bytes (G_VARIANT_TYPE_BYTESTRING, changed, TRUE) : NULL;
    }
  if (at->field->record && g_variant_is_of_type (value, G_VARIANT_TYPE_VARDICT))
    return mutate_dictionary (at, value);
  switch (g_variant_classify (value))
    {
    case G_VARIANT_CLASS_BOOLEAN:
      return take (at, "inverse") ? g_variant_new_boolean (!g_variant_get_boolean (value)) : NULL;
    case G_VARIANT_CLASS_DOUBLE:
      if (take (at, "max"))
        return g_variant_new_double (at->field->max ?: G_MAXDOUBLE);
      return take (at, "nan") ? g_variant_new_double (NAN) : NULL;
    case G_VARIANT_CLASS_STRING:
      return mutate_string (at);
    case G_VARIANT_CLASS_ARRAY:
      return mutate_list (at, value);
    default:
      return g_variant_is_container (value) ? mutate_tuple (at, value) : mutate_integer (at, value);
    }
}

/* Replaces the first occurrence of the value "old" with the value "new", which has the same size.
 */
static GBytes *
substitute (const char *site, GBytes *bytes)
{
  g_autoptr (GBytes) old = lying_plan_get_value ("old");
  g_autoptr (GBytes) new = lying_plan_get_value ("new");
  gsize size;
  const char *data = g_bytes_get_data (bytes, &size);

  if (!old || !new || size == 0)
    return NULL;
  const char *found = memmem (data, size, g_bytes_get_data (old, NULL), g_bytes_get_size (old));
  if (!found || !lying_plan_take (site, "substitute"))
    return NULL;
  char *changed = g_memdup2 (data, size);
  g_assert_cmpuint (g_bytes_get_size (new), ==, g_bytes_get_size (old));
  memcpy (changed + (found - data), g_bytes_get_data (new, NULL), g_bytes_get_size (new));
  return g_bytes_new_take (changed, size);
}

GBytes *
lying_message_mutate (const char *site, GBytes *bytes)
{
  return substitute (site, bytes) ?: mutate_bytes (&(Place){ site, "", &unknown_field }, bytes);
}

GVariant *
lying_message_mutate_variant (const char *site, GVariant *value)
{
  GVariant *changed = mutate_value (&(Place){ site, "", &unknown_field }, value);

  return changed ? g_variant_ref_sink (changed) : NULL;
}

/**
 * lying_message_copy_ids:
 *
 * Makes an old request refer to the same lease, job or file as @source.
 *
 * Returns: (transfer full) (nullable): %NULL if the messages have no id field in common
 */
GBytes *
lying_message_copy_ids (GBytes *bytes, GBytes *source)
{
  const InfRecordType *type = find_type (bytes), *source_type = find_type (source);
  char *to = type ? inf_message_decode (type, bytes, NULL) : NULL;
  char *from = source_type ? inf_message_decode (source_type, source, NULL) : NULL;
  gboolean has_id = FALSE;

  for (guint i = 0; to && from && i < type->n_fields; i++)
    {
      const InfField *field = &type->fields[i];
      const InfField *other = inf_record_find_field (source_type, field->name);

      if (field->type == &inf_field_fixed_bytes && other && other->size == field->size)
        {
          memcpy (to + field->offset, from + other->offset, field->size);
          has_id = TRUE;
        }
    }
  GBytes *copy = has_id ? __real_inf_message_encode (type, to) : NULL;
  inf_record_unref (to);
  inf_record_unref (from);
  return copy;
}
