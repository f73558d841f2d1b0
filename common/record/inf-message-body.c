#include "common/record/inf-message-body.h"

#include "common/inf-little-endian.h"
#include "common/inf-wire.h"

/* Converts directly between a struct and the serialized form of its GVariant. This is many times
 * faster than creating a GVariant for each field, which is done only for the less common types.
 *
 * The format is that of the GVariant Specification 1.0 (Lortie), "Serialisation Format":
 *
 *   tuple   the members, then the end offsets of those with a variable size, in reverse order.
 *           The last member needs no offset. A tuple of fixed size is padded to its alignment.
 *   array   the items, then their end offsets if their size is variable
 *   variant the value, a zero, and the value's type string
 *
 * Each value is aligned with zeros. Offsets have the smallest width that fits the container. */

#define VARIANT_ALIGNMENT 8

typedef struct
{
  gsize alignment;
  gsize fixed_bytes; /* 0 if the size is variable */
} Layout;

typedef struct
{
  const guint8 *data;
  gsize size_bytes;
} Span;

static gsize
align_up (gsize offset, gsize alignment)
{
  return (offset + alignment - 1) & ~(alignment - 1);
}

/* @signature must not be a tuple of fixed size. Declare such a field as a nested record. */
static Layout
get_signature_layout (const char *signature)
{
  /* A table, because this runs for each field of each message. Other types have the alignment 1. */
  static const guint8 alignments[G_MAXUINT8 + 1] = {
    ['x'] = 8, ['t'] = 8, ['d'] = 8, ['v'] = 8, ['i'] = 4,
    ['u'] = 4, ['h'] = 4, ['n'] = 2, ['q'] = 2,
  };
  const char first = *signature;
  gsize alignment = 1;

  for (const char *c = signature; *c; c++)
    alignment = MAX (alignment, alignments[(guchar)*c]);
  g_assert (first != '(' || strpbrk (signature, "asv"));
  gboolean is_variable
      = signature[1] || first == 's' || first == 'o' || first == 'g' || first == 'v';
  return (Layout){ alignment, is_variable ? 0 : alignment };
}

static Layout get_field_layout (const InfField *field);

static Layout
get_record_layout (const InfRecordType *type)
{
  gsize alignment = 1, size_bytes = 0;
  gboolean is_fixed = TRUE;

  if (type->form != INF_RECORD_TUPLE)
    return get_signature_layout ("a{sv}");
  for (guint i = 0; i < type->n_fields; i++)
    {
      Layout member = get_field_layout (&type->fields[i]);

      alignment = MAX (alignment, member.alignment);
      size_bytes = align_up (size_bytes, member.alignment) + member.fixed_bytes;
      is_fixed &= member.fixed_bytes > 0;
    }
  return (Layout){ alignment, is_fixed ? MAX (align_up (size_bytes, alignment), 1) : 0 };
}

static Layout
get_field_layout (const InfField *field)
{
  if (field->type->signature)
    return get_signature_layout (field->type->signature);
  Layout layout = get_record_layout (field->record);
  if (field->type == &inf_field_list)
    layout.fixed_bytes = 0;
  return layout;
}

static gsize
get_offset_width (gsize content_bytes, gsize n_offsets)
{
  return content_bytes + n_offsets <= G_MAXUINT8        ? 1
         : content_bytes + 2 * n_offsets <= G_MAXUINT16 ? 2
                                                        : 4;
}

/* @container: inf_field_record or inf_field_list */
static gboolean
has_tuples (const InfField *field, const InfFieldType *container)
{
  return field->type == container && field->record->form == INF_RECORD_TUPLE;
}

static gboolean
is_little_endian_integer (const InfField *field)
{
  const InfFieldType *type = field->type;

  return G_BYTE_ORDER == G_LITTLE_ENDIAN
         && (type == &inf_field_uint32 || type == &inf_field_uint64 || type == &inf_field_int64
             || type == &inf_field_int32 || type == &inf_field_uint16);
}

static gboolean
is_plain_string (const InfField *field)
{
  return field->type == &inf_field_string && !(field->flags & INF_FIELD_SANITIZED);
}

/* Writing */

static void
pad (GString *out, gsize end)
{
  while (out->len < end)
    g_string_append_c (out, '\0');
}

static void
write_offset (GString *out, gsize width, gsize offset)
{
  guint8 bytes[sizeof (guint32)];

  inf_le_write (bytes, sizeof bytes, offset);
  g_string_append_len (out, (const char *)bytes, width);
}

static void
write_variant (GVariant *value, GString *out)
{
  g_autoptr (GVariant) little = inf_wire_to_little_endian (value);

  g_string_append_len (out, g_variant_get_data (little), g_variant_get_size (little));
}

static void write_tuple (const InfRecordType *type, gconstpointer record, Layout layout,
                         GString *out);

static void
write_list (const InfRecordType *type, const GPtrArray *list, GString *out)
{
  const Layout item = get_record_layout (type);
  const gsize start = out->len, n_items = list ? list->len : 0;
  g_autofree gsize *ends = g_new (gsize, n_items);

  for (gsize i = 0; i < n_items; i++)
    {
      pad (out, start + align_up (out->len - start, item.alignment));
      write_tuple (type, list->pdata[i], item, out);
      ends[i] = out->len - start;
    }
  const gsize width = get_offset_width (out->len - start, n_items);
  for (gsize i = 0; i < n_items && !item.fixed_bytes; i++)
    write_offset (out, width, ends[i]);
}

/* Returns: (nullable): the text of a string or enum field, if it needs no conversion */
static const char *
get_plain_text (const InfField *field, gconstpointer member)
{
  if (field->type == &inf_field_enum)
    return *(const guint *)member < g_strv_length ((char **)field->names)
               ? field->names[*(const guint *)member]
               : NULL;
  if (!is_plain_string (field))
    return NULL;
  const char *text = *(char *const *)member;
  if (!text)
    return "";
  return g_utf8_validate (text, -1, NULL) ? text : NULL;
}

static void
write_field (const InfField *field, gconstpointer record, Layout layout, GString *out)
{
  gconstpointer member = (const char *)record + field->offset;
  const char *text = get_plain_text (field, member);

  if (text)
    g_string_append_len (out, text, strlen (text) + 1);
  else if (is_little_endian_integer (field) || field->type == &inf_field_fixed_bytes)
    g_string_append_len (out, member, field->size);
  else if (field->type == &inf_field_boolean)
    g_string_append_c (out, *(const gboolean *)member != FALSE);
  else if (field->type == &inf_field_bytes)
    {
      GBytes *bytes = *(GBytes *const *)member;

      if (bytes)
        g_string_append_len (out, g_bytes_get_data (bytes, NULL), g_bytes_get_size (bytes));
    }
  else if (has_tuples (field, &inf_field_record))
    write_tuple (field->record, member, layout, out);
  else if (has_tuples (field, &inf_field_list))
    write_list (field->record, *(GPtrArray *const *)member, out);
  else
    {
      g_autoptr (GVariant) value = inf_field_get (field, record);
      write_variant (value, out);
    }
}

static void
write_tuple (const InfRecordType *type, gconstpointer record, Layout layout, GString *out)
{
  const gsize start = out->len;
  gsize *ends = g_newa (gsize, type->n_fields + 1), n_ends = 0;

  for (guint i = 0; i < type->n_fields; i++)
    {
      const Layout member = get_field_layout (&type->fields[i]);

      pad (out, start + align_up (out->len - start, member.alignment));
      write_field (&type->fields[i], record, member, out);
      if (!member.fixed_bytes && i + 1 < type->n_fields)
        ends[n_ends++] = out->len - start;
    }
  pad (out, start + layout.fixed_bytes);
  const gsize width = get_offset_width (out->len - start, n_ends);
  while (n_ends > 0)
    write_offset (out, width, ends[--n_ends]);
}

/* Appends the serialized, little-endian form of inf_record_to_variant() to @out. */
void
inf_message_body_write (const InfRecordType *type, gconstpointer record, GString *out)
{
  if (type->form == INF_RECORD_TUPLE)
    write_tuple (type, record, get_record_layout (type), out);
  else
    {
      g_autoptr (GVariant) value = g_variant_ref_sink (inf_record_to_variant (type, record));
      write_variant (value, out);
    }
}

/* Reading */

/* Takes the next value from @container, whose values end at @limit.
 *
 * @position: (inout): the end of the previous value
 * @end: untrusted */
static gboolean
take_value (Span container, gsize limit, gsize *position, gsize alignment, gsize end,
            Span *ret_value)
{
  const gsize start = align_up (*position, alignment);

  if (start > end || end > limit)
    return FALSE;
  for (gsize i = *position; i < start; i++)
    if (container.data[i] != 0)
      return FALSE;
  *ret_value = (Span){ container.data + start, end - start };
  *position = end;
  return TRUE;
}

static gboolean read_tuple (const InfRecordType *type, gpointer record, Layout layout, Span span);
static gboolean read_dictionary (const InfRecordType *type, gpointer record, Span span);

/* The items of an array, which are taken in order. */
typedef struct
{
  Span span;
  Layout layout;
  gsize n_items;
  gsize n_taken;
  gsize limit; /* where the items end */
  gsize position;
} Items;

static gboolean
open_items (Items *items, Span span, Layout layout)
{
  const gsize width = get_offset_width (span.size_bytes, 0);

  *items = (Items){ .span = span, .layout = layout, .limit = span.size_bytes };
  if (layout.fixed_bytes)
    {
      items->n_items = span.size_bytes / layout.fixed_bytes;
      return span.size_bytes % layout.fixed_bytes == 0;
    }
  if (span.size_bytes == 0)
    return TRUE;
  items->limit = inf_le_read (span.data + span.size_bytes - width, width);
  if (items->limit >= span.size_bytes || (span.size_bytes - items->limit) % width != 0)
    return FALSE;
  items->n_items = (span.size_bytes - items->limit) / width;
  return width == get_offset_width (items->limit, items->n_items);
}

static gboolean
take_item (Items *items, Span *ret_item)
{
  const gsize width = get_offset_width (items->span.size_bytes, 0);
  const guint8 *offsets = items->span.data + items->limit;
  const gsize end = items->layout.fixed_bytes
                        ? items->position + items->layout.fixed_bytes
                        : inf_le_read (offsets + items->n_taken * width, width);

  items->n_taken++;
  return take_value (items->span, items->limit, &items->position, items->layout.alignment, end,
                     ret_item);
}

static gboolean
read_list (const InfField *field, GPtrArray *list, Span span)
{
  Items items;

  if (!open_items (&items, span, get_record_layout (field->record))
      || !inf_field_check_length (field, items.n_items, "items", NULL))
    return FALSE;
  for (gsize i = 0; i < items.n_items; i++)
    {
      Span value;

      g_ptr_array_add (list, inf_record_new (field->record));
      if (!take_item (&items, &value)
          || !read_tuple (field->record, list->pdata[i], items.layout, value))
        return FALSE;
    }
  return TRUE;
}

static gboolean
is_text (Span span)
{
  return span.size_bytes > 0 && span.data[span.size_bytes - 1] == '\0'
         && g_utf8_validate_len ((const char *)span.data, span.size_bytes - 1, NULL);
}

static gboolean
read_strv (const InfField *field, gpointer member, Span span)
{
  Items items;

  if (!open_items (&items, span, get_signature_layout ("s"))
      || !inf_field_check_length (field, items.n_items, "items", NULL))
    return FALSE;

  char **strv = g_new0 (char *, items.n_items + 1);
  inf_set_strv (member, strv);
  for (gsize i = 0; i < items.n_items; i++)
    {
      Span text;

      if (!take_item (&items, &text) || !is_text (text))
        return FALSE;
      strv[i] = g_strdup ((const char *)text.data);
    }
  return TRUE;
}

static gboolean
read_integer (const InfField *field, gpointer member, Span span)
{
  const guint64 bits = inf_le_read (span.data, span.size_bytes);

  memcpy (member, span.data, span.size_bytes);
  return inf_field_check_number (field,
                                 field->type == &inf_field_int64   ? (long double)(gint64)bits
                                 : field->type == &inf_field_int32 ? (long double)(gint32)bits
                                                                   : (long double)bits,
                                 NULL);
}

static gboolean
read_text (const InfField *field, gpointer member, Span span)
{
  const char *text = (const char *)span.data;

  if (!is_text (span) || !inf_field_check_string (field, text, NULL))
    return FALSE;
  if (field->type == &inf_field_enum)
    return inf_enum_from_name (field->names, text, member);
  inf_set_string (member, *text || !(field->flags & INF_FIELD_NULLABLE) ? g_strdup (text) : NULL);
  return TRUE;
}

static gboolean
read_bytes (const InfField *field, gpointer member, Span span)
{
  if (!inf_field_check_length (field, span.size_bytes, "bytes", NULL))
    return FALSE;
  if (field->type == &inf_field_fixed_bytes)
    {
      memcpy (member, span.data, MIN (span.size_bytes, field->size));
      return span.size_bytes == field->size;
    }
  if (span.size_bytes > 0)
    {
      g_bytes_unref (*(GBytes **)member);
      *(GBytes **)member = g_bytes_new (span.data, span.size_bytes);
    }
  return TRUE;
}

static gboolean
read_variant (const InfField *field, gpointer record, Span span)
{
  g_autofree char *signature = inf_field_dup_signature (field);
  /* Any bytes are a valid array, and GLib would check them one by one. */
  g_autoptr (GVariant) value
      = g_str_equal (signature, "ay")
            ? g_variant_ref_sink (inf_wire_variant_from_data (span.data, span.size_bytes))
            : inf_wire_read_variant (G_VARIANT_TYPE (signature), span.data, span.size_bytes);

  return value && inf_field_set (field, record, value, NULL);
}

/* @record: has the default value for @field
 * @span: has the right size, if @layout is fixed */
static gboolean
read_field (const InfField *field, gpointer record, Layout layout, Span span)
{
  gpointer member = (char *)record + field->offset;

  if (field->presence)
    inf_field_set_present (field, record);
  if (is_little_endian_integer (field))
    return read_integer (field, member, span);
  if (field->type == &inf_field_boolean)
    {
      *(gboolean *)member = span.data[0];
      return span.data[0] <= 1;
    }
  if (is_plain_string (field) || field->type == &inf_field_enum)
    return read_text (field, member, span);
  if (field->type == &inf_field_bytes || field->type == &inf_field_fixed_bytes)
    return read_bytes (field, member, span);
  if (field->type == &inf_field_strv && !field->is_valid)
    return read_strv (field, member, span);
  if (has_tuples (field, &inf_field_record))
    return read_tuple (field->record, member, layout, span);
  if (has_tuples (field, &inf_field_list))
    return read_list (field, *(GPtrArray **)member, span);
  if (field->type == &inf_field_record && read_dictionary (field->record, member, span))
    return TRUE;
  return read_variant (field, record, span);
}

static gboolean
read_tuple (const InfRecordType *type, gpointer record, Layout layout, Span span)
{
  const gsize width = get_offset_width (span.size_bytes, 0);
  gsize limit = span.size_bytes, position = 0;
  Span value;

  for (guint i = 0; i < type->n_fields; i++)
    {
      const Layout member = get_field_layout (&type->fields[i]);
      gsize end = limit;

      if (member.fixed_bytes)
        end = align_up (position, member.alignment) + member.fixed_bytes;
      else if (i + 1 < type->n_fields)
        {
          if (limit < width)
            return FALSE;
          limit -= width;
          end = inf_le_read (span.data + limit, width);
        }
      if (!take_value (span, limit, &position, member.alignment, end, &value)
          || !read_field (&type->fields[i], record, member, value))
        return FALSE;
    }
  /* The final padding. A tuple without members consists of one zero. */
  if (layout.fixed_bytes && layout.fixed_bytes != span.size_bytes)
    return FALSE;
  while (position < layout.fixed_bytes && span.data[position] == 0)
    position++;
  return position == limit && width == get_offset_width (limit, (span.size_bytes - limit) / width)
         && (!type->check || type->check (record, NULL));
}

/* Splits an item of `a{sv}`, which is like a tuple of two. */
static gboolean
split_entry (Span entry, Span *ret_key, Span *ret_variant)
{
  const gsize width = get_offset_width (entry.size_bytes, 0);
  gsize position = 0;

  if (entry.size_bytes < width)
    return FALSE;
  const gsize limit = entry.size_bytes - width;
  return width == get_offset_width (limit, 1)
         && take_value (entry, limit, &position, 1, inf_le_read (entry.data + limit, width),
                        ret_key)
         && take_value (entry, limit, &position, VARIANT_ALIGNMENT, limit, ret_variant)
         && is_text (*ret_key);
}

/* Reads @field from a variant of its own type. */
static gboolean
read_boxed_field (const InfField *field, gpointer record, Span variant)
{
  g_autofree char *nested = field->type->signature ? NULL : inf_field_dup_signature (field);
  const char *signature = nested ?: field->type->signature;
  const gsize length = strlen (signature);
  const Layout layout = get_field_layout (field);

  if (variant.size_bytes <= length || (field->flags & INF_FIELD_KEY_FILE_ONLY))
    return FALSE;
  const Span value = { variant.data, variant.size_bytes - length - 1 };
  const guint8 *separator = value.data + value.size_bytes;
  if (*separator != '\0' || memcmp (separator + 1, signature, length) != 0)
    return FALSE;
  if (layout.fixed_bytes && layout.fixed_bytes != value.size_bytes)
    return FALSE;
  return read_field (field, record, layout, value);
}

/* Expects the keys in the order of the table, as this release writes them. */
static gboolean
read_dictionary (const InfRecordType *type, gpointer record, Span span)
{
  const InfField *field = type->fields, *end = type->fields + type->n_fields;
  Items items;

  if (!open_items (&items, span, get_signature_layout ("{sv}")))
    return FALSE;
  for (gsize i = 0; i < items.n_items; i++, field++)
    {
      Span entry, key, variant;

      if (!take_item (&items, &entry) || !split_entry (entry, &key, &variant))
        return FALSE;
      for (; field < end && !g_str_equal (field->name, key.data); field++)
        if (field->flags & INF_FIELD_REQUIRED)
          return FALSE;
      if (field == end || !read_boxed_field (field, record, variant))
        return FALSE;
    }
  for (; field < end; field++)
    if (field->flags & INF_FIELD_REQUIRED)
      return FALSE;
  return !type->check || type->check (record, NULL);
}

/**
 * inf_message_body_read:
 * @data: (array length=size_bytes): untrusted, and declared to have exactly the signature of @type
 *
 * Accepts only data that is in normal form, and that inf_record_from_variant() would accept.
 *
 * Returns: (transfer full) (nullable): the record; %NULL if @data is invalid, or if it is a
 *   dictionary whose keys are unknown or in another order
 */
gpointer
inf_message_body_read (const InfRecordType *type, const void *data, gsize size_bytes)
{
  const Span span = { data, size_bytes };
  gpointer record = inf_record_new (type);
  gboolean is_read = type->form == INF_RECORD_TUPLE
                         ? read_tuple (type, record, get_record_layout (type), span)
                         : read_dictionary (type, record, span);

  if (!is_read)
    g_clear_pointer (&record, inf_record_unref);
  return record;
}
