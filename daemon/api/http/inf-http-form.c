#include "daemon/api/http/inf-http-form.h"

#include <microhttpd.h>

/* Also limits the length of a part's header lines. */
#define BUFFER_BYTES 16384
/* libmicrohttpd moves all buffered bytes for each one that it skips, so it gets few at a time. */
#define SLICE_BYTES 512

struct _InfHttpForm
{
  struct MHD_PostProcessor *processor; /* NULL after an error */
  GPtrArray *parts;                    /* InfHttpFormPart */
};

static void
part_free (gpointer data)
{
  InfHttpFormPart *part = data;

  g_free (part->name);
  g_free (part->file_name);
  g_byte_array_unref (part->content);
  g_free (part);
}

static enum MHD_Result
on_part_data (void *user_data, enum MHD_ValueKind kind, const char *name, const char *file_name,
              const char *type, const char *encoding, const char *data, uint64_t offset,
              size_t size_bytes)
{
  InfHttpForm *self = user_data;
  InfHttpFormPart *part = self->parts->len > 0 ? self->parts->pdata[self->parts->len - 1] : NULL;

  /* libmicrohttpd ends a name at an escaped quote, and would save the file under a wrong name. */
  if (file_name && g_str_has_suffix (file_name, "\\"))
    return MHD_NO;
  /* If the body pauses right after a part's headers, that part is first reported as empty. */
  bool was_announced = part && part->content->len == 0 && size_bytes > 0
                       && g_strcmp0 (part->name, name) == 0
                       && g_strcmp0 (part->file_name, file_name) == 0;
  if (!part || (offset == 0 && !was_announced))
    {
      part = g_new (InfHttpFormPart, 1);
      *part = (InfHttpFormPart){ g_strdup (name), g_strdup (file_name), g_byte_array_new () };
      g_ptr_array_add (self->parts, part);
    }
  g_byte_array_append (part->content, (const guint8 *)data, (guint)size_bytes);
  return MHD_YES;
}

/* Returns: (transfer full): a parser, which must not outlive the request on @connection */
InfHttpForm *
inf_http_form_new (struct MHD_Connection *connection)
{
  InfHttpForm *self = g_new0 (InfHttpForm, 1);

  self->parts = g_ptr_array_new_with_free_func (part_free);
  self->processor = MHD_create_post_processor (connection, BUFFER_BYTES, on_part_data, self);
  return self;
}

void
inf_http_form_add_data (InfHttpForm *self, const char *data, gsize size_bytes)
{
  for (gsize at = 0; self->processor && at < size_bytes; at += SLICE_BYTES)
    if (MHD_post_process (self->processor, data + at, MIN (SLICE_BYTES, size_bytes - at))
        != MHD_YES)
      g_clear_pointer (&self->processor, MHD_destroy_post_processor);
}

/* Returns: (transfer full) (element-type InfHttpFormPart) (nullable): at least one part, or %NULL
 *   if the body is malformed or ends before its last boundary */
GPtrArray *
inf_http_form_finish (InfHttpForm *self)
{
  if (!self->processor)
    return NULL;
  enum MHD_Result result = MHD_destroy_post_processor (g_steal_pointer (&self->processor));
  return result == MHD_YES && self->parts->len > 0 ? g_ptr_array_ref (self->parts) : NULL;
}

void
inf_http_form_free (InfHttpForm *self)
{
  g_clear_pointer (&self->processor, MHD_destroy_post_processor);
  g_ptr_array_unref (self->parts);
  g_free (self);
}
