#include "libinfinity/client/inf-reply.h"
#include "common/inf-error.h"

/* Decodes the records in infinityd's replies, signals and properties, for callers that cannot
 * return a GError. An invalid record is reported to one function for the whole program, so that it
 * is never dropped silently. Use these functions only in the main thread. */

static InfReplyErrorFunc error_func;
static char *last_message;

/* Replaces the default report, which is a warning in the log. */
void
inf_reply_set_error_func (InfReplyErrorFunc func)
{
  error_func = func;
}

/* Reports a decoding error, unless it repeats the previous one, as in the rows of a list. */
void
inf_reply_report (const GError *error)
{
  g_autofree char *message = g_strdup_printf (
      "cannot read data from infinityd: %s; restart infinityd if it is a different version",
      error->message);

  if (g_strcmp0 (message, last_message) == 0)
    return;
  if (error_func)
    error_func (message);
  else
    g_warning ("%s", message);
  inf_set_string (&last_message, g_steal_pointer (&message));
}

/* Like inf_record_from_variant(), but reports the error. */
gpointer
inf_reply_decode (const InfRecordType *type, GVariant *value)
{
  g_autoptr (GError) error = NULL;
  gpointer record = inf_record_from_variant (type, value, &error);

  if (!record)
    inf_reply_report (error);
  return record;
}

/* Like inf_record_list_from_variant(), but reports the error. */
GPtrArray *
inf_reply_decode_list (const InfRecordType *type, GVariant *value)
{
  g_autoptr (GError) error = NULL;
  GPtrArray *list = inf_record_list_from_variant (type, value, &error);

  if (!list)
    inf_reply_report (error);
  return list;
}

/* Like inf_field_set() for a field of @type, but reports the error. */
gboolean
inf_reply_decode_field (const InfRecordType *type, const InfField *field, gpointer record,
                        GVariant *value)
{
  g_autoptr (GError) error = NULL;

  if (inf_field_set (field, record, value, &error))
    return TRUE;
  g_prefix_error (&error, "invalid %s: '%s' ", type->name, field->name);
  inf_reply_report (error);
  return FALSE;
}

/**
 * inf_reply_decode_policy:
 * @settings: (out caller-allocates): has the defaults for missing and invalid values
 * @policy: (nullable): the value of Host1.Policy. Unknown keys are ignored, because infinityd may
 *   be newer than the client.
 */
void
inf_reply_decode_policy (InfSettings *settings, GVariant *policy)
{
  inf_record_init (&inf_settings_type, settings);
  for (guint i = 0; policy && i < inf_settings_type.n_fields; i++)
    {
      const InfField *field = &inf_settings_type.fields[i];
      g_autoptr (GVariant) value = g_variant_lookup_value (policy, field->name, NULL);

      if (value)
        inf_reply_decode_field (&inf_settings_type, field, settings, value);
    }
}

/**
 * inf_reply_map_file:
 * @files: (nullable): those of a reply, whose first one is a file that does not change
 *
 * Returns: (transfer full) (nullable): its content
 */
GBytes *
inf_reply_map_file (GUnixFDList *files, GError **error)
{
  int n_files = 0;
  const int *fds = files ? g_unix_fd_list_peek_fds (files, &n_files) : NULL;

  if (n_files == 0)
    {
      inf_error_set (error, INF_ERROR_FAILED, "infinityd sent no file");
      return NULL;
    }
  g_autoptr (GMappedFile) mapped = g_mapped_file_new_from_fd (fds[0], FALSE, error);
  return mapped ? g_mapped_file_get_bytes (mapped) : NULL;
}
