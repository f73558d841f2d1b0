#pragma once

#include "common/inf-error.h"
#include "common/inf-wire.h"
#include "grid/lease/inf-job-messages.h"

#include <string.h>

/* Copies a byte array that must be exactly @size_bytes long. */
static inline gboolean
inf_message_get_fixed (GVariant *value, void *ret_data, gsize size_bytes, const char *field_name,
                       GError **error)
{
  gsize size;
  const void *data = g_variant_get_fixed_array (value, &size, 1);

  if (size != size_bytes)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                   "%s has %" G_GSIZE_FORMAT " bytes, expected %" G_GSIZE_FORMAT, field_name, size,
                   size_bytes);
      return FALSE;
    }
  memcpy (ret_data, data, size);
  return TRUE;
}

static inline gboolean
inf_message_invalid (GError **error, const char *text)
{
  g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID, text);
  return FALSE;
}
