#include "common/record/inf-field-filename.h"

#include "common/inf-sanitize.h"

static gboolean
check_filename (const InfField *field, const char *name, GError **error)
{
  if (!field->is_valid || field->is_valid (name))
    return TRUE;
  g_autofree char *shown = inf_sanitize_line (name, -1, 200);
  return inf_field_reject (error, "cannot be '%s'", shown);
}

static GVariant *
pack_filename (const InfField *field, gconstpointer member)
{
  const char *name = *(char *const *)member;

  return g_variant_new_bytestring (name ? name : "");
}

static gboolean
unpack_filename (const InfField *field, gpointer member, GVariant *value, GError **error)
{
  const char *name = g_variant_get_bytestring (value);

  if (!*name && field->flags & INF_FIELD_NULLABLE)
    return TRUE;
  *(char **)member = g_strdup (name);
  return check_filename (field, name, error);
}

static void
clear_filename (const InfField *field, gpointer member)
{
  g_free (*(char **)member);
}

static void
init_filename (const InfField *field, gpointer member)
{
  inf_field_string.init (field, member);
}

const InfFieldType inf_field_filename
    = { "ay", pack_filename, unpack_filename, clear_filename, init_filename };

static GVariant *
pack_filenames (const InfField *field, gconstpointer member)
{
  const char *const *names = *(const char *const *const *)member;

  return g_variant_new_bytestring_array (names, names ? -1 : 0);
}

static gboolean
unpack_filenames (const InfField *field, gpointer member, GVariant *value, GError **error)
{
  *(char ***)member = g_variant_dup_bytestring_array (value, NULL);
  for (char **name = *(char ***)member; *name; name++)
    if (!check_filename (field, *name, error))
      return FALSE;
  return TRUE;
}

static void
clear_filenames (const InfField *field, gpointer member)
{
  g_strfreev (*(char ***)member);
}

static void
init_filenames (const InfField *field, gpointer member)
{
  *(char ***)member = g_new0 (char *, 1);
}

const InfFieldType inf_field_filenames
    = { "aay", pack_filenames, unpack_filenames, clear_filenames, init_filenames };
