#include "common/record/inf-record.h"

#include "common/inf-sanitize.h"

#include <string.h>

/* Converts a struct to a GVariant and back by walking its field table. Other forms of a record are
 * derived from that GVariant; inf-message-body.c has a faster path for messages.
 *
 *   encode: inf_record_to_variant() → inf_field_get() → the type's pack()
 *   decode: inf_record_update() → read_tuple() or read_dictionary() → inf_field_set()
 *             → inf_field_check(), then the type's unpack() */

/* An allocated record follows this header, so that inf_record_unref() needs no type argument. */
typedef struct
{
  const InfRecordType *type;
  gatomicrefcount ref_count;
  _Alignas(16) char record[];
} Header;

static Header *
get_header (gpointer record)
{
  return (Header *)((char *)record - offsetof (Header, record));
}

static gpointer
get_member (const InfField *field, gconstpointer record)
{
  return (char *)record + field->offset;
}

/* @field must have INF_PRESENCE(), which stores the offset plus 1, so that 0 means none. */
static gboolean *
get_presence (const InfField *field, gconstpointer record)
{
  return (gboolean *)((char *)record + field->presence - 1);
}

/* @field must have INF_PRESENCE(). */
void
inf_field_set_present (const InfField *field, gpointer record)
{
  *get_presence (field, record) = TRUE;
}

static void
clear_member (const InfField *field, gpointer member)
{
  if (field->type->clear)
    field->type->clear (field, member);
  memset (member, 0, field->size);
}

/* Sets the fields of a struct that the caller allocated to their defaults, and the rest to zero. */
void
inf_record_init (const InfRecordType *type, gpointer record)
{
  memset (record, 0, type->size);
  for (const InfField *field = type->fields; field < type->fields + type->n_fields; field++)
    if (field->type->init)
      field->type->init (field, get_member (field, record));
}

/* Frees the members of @record, and sets its fields to zero. */
void
inf_record_clear (const InfRecordType *type, gpointer record)
{
  if (type->clear)
    type->clear (record);
  for (const InfField *field = type->fields; field < type->fields + type->n_fields; field++)
    clear_member (field, get_member (field, record));
}

/* Returns: (transfer full): a record with default values; release it with inf_record_unref() */
gpointer
inf_record_new (const InfRecordType *type)
{
  Header *header = g_malloc (sizeof *header + type->size);

  header->type = type;
  g_atomic_ref_count_init (&header->ref_count);
  inf_record_init (type, header->record);
  return header->record;
}

/* @record must have been allocated by the codec. */
gpointer
inf_record_ref (gpointer record)
{
  g_atomic_ref_count_inc (&get_header (record)->ref_count);
  return record;
}

/* @record must have been allocated by the codec, or be %NULL. */
void
inf_record_unref (gpointer record)
{
  if (!record || !g_atomic_ref_count_dec (&get_header (record)->ref_count))
    return;
  inf_record_clear (get_header (record)->type, record);
  g_free (get_header (record));
}

/* Returns: whether the caller holds the only reference, so that a cache can drop @record */
gboolean
inf_record_is_unshared (gpointer record)
{
  return g_atomic_ref_count_compare (&get_header (record)->ref_count, 1);
}

const InfField *
inf_record_find_field (const InfRecordType *type, const char *name)
{
  for (guint i = 0; i < type->n_fields; i++)
    if (g_str_equal (type->fields[i].name, name))
      return &type->fields[i];
  return NULL;
}

/* Returns: (transfer full): the GVariant type string of @field */
char *
inf_field_dup_signature (const InfField *field)
{
  if (field->type->signature)
    return g_strdup (field->type->signature);
  g_autofree char *item = inf_record_dup_signature (field->record);
  return g_strconcat (field->type->is_record_list ? "a" : "", item, NULL);
}

/* Appends the GVariant type string of @type to @out. */
void
inf_record_append_signature (const InfRecordType *type, GString *out)
{
  if (type->form != INF_RECORD_TUPLE)
    {
      g_string_append (out, "a{sv}");
      return;
    }
  g_string_append_c (out, '(');
  for (const InfField *field = type->fields; field < type->fields + type->n_fields; field++)
    {
      for (const char *c = field->type->signature; c && *c; c++)
        g_string_append_c (out, *c);
      if (field->type->is_record_list)
        g_string_append_c (out, 'a');
      if (!field->type->signature)
        inf_record_append_signature (field->record, out);
    }
  g_string_append_c (out, ')');
}

/* Returns: (transfer full): the GVariant type string of @type */
char *
inf_record_dup_signature (const InfRecordType *type)
{
  GString *signature = g_string_new (NULL);

  inf_record_append_signature (type, signature);
  return g_string_free (signature, FALSE);
}

/* Returns: (transfer full): the value of @field in @record; not floating */
GVariant *
inf_field_get (const InfField *field, gconstpointer record)
{
  return g_variant_take_ref (field->type->pack (field, get_member (field, record)));
}

static gboolean
is_integer (const InfFieldType *type)
{
  return type == &inf_field_uint32 || type == &inf_field_int32 || type == &inf_field_uint64
         || type == &inf_field_int64;
}

static gboolean
is_empty_strv (gconstpointer member)
{
  const char *const *items = *(const char *const *const *)member;

  return !items || !items[0];
}

/* Returns whether two members would be encoded alike. The common cases need no GVariant. */
static gboolean
have_equal_values (const InfField *field, gconstpointer one, gconstpointer other)
{
  if (memcmp (one, other, field->size) == 0)
    return TRUE;
  if (is_integer (field->type))
    return FALSE;
  if (field->type == &inf_field_string && !(field->flags & INF_FIELD_SANITIZED))
    return g_str_equal (*(const char *const *)one ?: "", *(const char *const *)other ?: "");
  if (field->type == &inf_field_strv && is_empty_strv (one) != is_empty_strv (other))
    return FALSE;

  g_autoptr (GVariant) one_value = g_variant_take_ref (field->type->pack (field, one));
  g_autoptr (GVariant) other_value = g_variant_take_ref (field->type->pack (field, other));
  return g_variant_equal (one_value, other_value);
}

/* Returns: whether dictionaries and key files leave out @field of @record */
gboolean
inf_field_is_omitted (const InfField *field, gconstpointer record)
{
  if (field->presence)
    return !*get_presence (field, record);
  if (!(field->flags & INF_FIELD_OPTIONAL))
    return FALSE;

  gpointer initial = g_alloca0 (field->size);
  if (field->type->init)
    field->type->init (field, initial);
  gboolean is_default = have_equal_values (field, get_member (field, record), initial);
  clear_member (field, initial);
  return is_default;
}

/**
 * inf_record_to_variant:
 * @record: may be on the stack, with borrowed members. Invalid UTF-8 is replaced by U+FFFD.
 *
 * Returns: (transfer floating): a tuple or an `a{sv}`, depending on the form of @type
 */
GVariant *
inf_record_to_variant (const InfRecordType *type, gconstpointer record)
{
  gboolean is_tuple = type->form == INF_RECORD_TUPLE;
  GVariantBuilder builder;

  g_variant_builder_init (&builder, is_tuple ? G_VARIANT_TYPE_TUPLE : G_VARIANT_TYPE_VARDICT);
  for (const InfField *field = type->fields; field < type->fields + type->n_fields; field++)
    {
      if (!is_tuple
          && ((field->flags & INF_FIELD_KEY_FILE_ONLY) || inf_field_is_omitted (field, record)))
        continue;
      g_autoptr (GVariant) value = inf_field_get (field, record);

      if (is_tuple)
        g_variant_builder_add_value (&builder, value);
      else
        g_variant_builder_add_value (&builder,
                                     g_variant_new_dict_entry (g_variant_new_string (field->name),
                                                               g_variant_new_variant (value)));
    }
  return g_variant_builder_end (&builder);
}

static gboolean
check_type (GVariant *value, const char *signature, GError **error)
{
  if (!g_variant_is_of_type (value, G_VARIANT_TYPE (signature)))
    return inf_field_reject (error, "must have type %s, not %.40s", signature,
                             g_variant_get_type_string (value));
  return TRUE;
}

/**
 * inf_field_set:
 * @record: owns its members; unchanged on failure
 * @value: untrusted, of any type
 * @error: #INF_ERROR_INVALID or #INF_ERROR_TOO_LARGE. The message continues the field's name, as in
 *   "must be at least 1".
 */
gboolean
inf_field_set (const InfField *field, gpointer record, GVariant *value, GError **error)
{
  /* Nested records check their own type, because they may have more fields than their table. */
  const char *signature = field->type->signature ? field->type->signature : "*";
  gpointer member = g_alloca0 (field->size);

  if (!check_type (value, signature, error) || !inf_field_check (field, value, error))
    return FALSE;
  if (!field->type->unpack (field, member, value, error))
    {
      clear_member (field, member);
      return FALSE;
    }
  clear_member (field, get_member (field, record));
  memcpy (get_member (field, record), member, field->size);
  if (field->presence)
    inf_field_set_present (field, record);
  return TRUE;
}

static gboolean
read_field (const InfField *field, gpointer record, GVariant *value, GError **error)
{
  if (inf_field_set (field, record, value, error))
    return TRUE;
  g_prefix_error (error, "'%s' ", field->name);
  return FALSE;
}

/* Members beyond the table are ignored. They come from a newer release. */
static gboolean
read_tuple (const InfRecordType *type, gpointer record, GVariant *tuple, GError **error)
{
  gsize n_members = g_variant_n_children (tuple);

  for (guint i = 0; i < type->n_fields; i++)
    {
      const InfField *field = &type->fields[i];
      g_autoptr (GVariant) value = i < n_members ? g_variant_get_child_value (tuple, i) : NULL;

      if (value && !read_field (field, record, value, error))
        return FALSE;
      if (!value && !(field->flags & INF_FIELD_OPTIONAL))
        return inf_field_reject (error, "'%s' is missing", field->name);
    }
  return TRUE;
}

static gboolean
read_dictionary (const InfRecordType *type, gpointer record, GVariant *dictionary, GError **error)
{
  gsize n_entries = g_variant_n_children (dictionary);
  g_autofree gboolean *is_read = g_new0 (gboolean, type->n_fields);

  for (gsize i = 0; i < n_entries; i++)
    {
      g_autoptr (GVariant) entry = g_variant_get_child_value (dictionary, i);
      g_autoptr (GVariant) key = g_variant_get_child_value (entry, 0);
      g_autoptr (GVariant) box = g_variant_get_child_value (entry, 1);
      g_autoptr (GVariant) value = g_variant_get_variant (box);
      const InfField *field = inf_record_find_field (type, g_variant_get_string (key, NULL));

      if (field && !(field->flags & INF_FIELD_KEY_FILE_ONLY))
        {
          if (!read_field (field, record, value, error))
            return FALSE;
          is_read[field - type->fields] = TRUE;
        }
      else if (type->form == INF_RECORD_STRICT_DICTIONARY)
        {
          g_autofree char *name = inf_sanitize_line (g_variant_get_string (key, NULL), -1, 80);
          return inf_field_reject (error, "unknown key '%s'", name);
        }
    }
  for (guint i = 0; i < type->n_fields; i++)
    if (!is_read[i] && type->fields[i].flags & INF_FIELD_REQUIRED)
      return inf_field_reject (error, "'%s' is missing", type->fields[i].name);
  return TRUE;
}

/**
 * inf_record_update:
 * @record: owns its members; may be partly changed on failure
 * @value: untrusted, of any type; a floating reference is consumed
 * @error: #INF_ERROR_INVALID or #INF_ERROR_TOO_LARGE, naming the record and the field; or the error
 *   of the type's check function
 *
 * Sets the fields that @value has, and leaves the others.
 */
gboolean
inf_record_update (const InfRecordType *type, gpointer record, GVariant *value, GError **error)
{
  g_autoptr (GVariant) owned = g_variant_ref_sink (value);
  gboolean is_read
      = type->form == INF_RECORD_TUPLE
            ? check_type (owned, "r", error) && read_tuple (type, record, owned, error)
            : check_type (owned, "a{sv}", error) && read_dictionary (type, record, owned, error);

  if (is_read && (!type->check || type->check (record, error)))
    return TRUE;
  g_prefix_error (error, "invalid %s: ", type->name);
  return FALSE;
}

/**
 * inf_record_from_variant:
 * @value: as for inf_record_update()
 * @error: as for inf_record_update()
 *
 * Returns: (transfer full) (nullable): a new record, with defaults for the fields that are missing
 */
gpointer
inf_record_from_variant (const InfRecordType *type, GVariant *value, GError **error)
{
  gpointer record = inf_record_new (type);

  if (!inf_record_update (type, record, value, error))
    g_clear_pointer (&record, inf_record_unref);
  return record;
}

/* Returns: whether @record would be accepted when it is decoded; see inf_record_update() */
gboolean
inf_record_validate (const InfRecordType *type, gconstpointer record, GError **error)
{
  gpointer copy = inf_record_from_variant (type, inf_record_to_variant (type, record), error);

  inf_record_unref (copy);
  return copy != NULL;
}

/* Returns: (transfer full) (nullable): a deep copy of the fields, or %NULL if @record is invalid */
gpointer
inf_record_copy (const InfRecordType *type, gconstpointer record)
{
  return inf_record_from_variant (type, inf_record_to_variant (type, record), NULL);
}
