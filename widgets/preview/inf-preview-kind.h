#pragma once

#include <glib.h>

/**
 * InfPreviewKind:
 * @INF_PREVIEW_EMPTY: a file of size zero
 * @INF_PREVIEW_NUMBER: the sampled bytes are all digits
 * @INF_PREVIEW_TEXT: mostly valid UTF-8
 * @INF_PREVIEW_PICTURE: starts with the signature of a supported image format
 * @INF_PREVIEW_BINARY: anything else
 *
 * The kind of preview for a file.
 */
typedef enum
{
  INF_PREVIEW_EMPTY,
  INF_PREVIEW_NUMBER,
  INF_PREVIEW_TEXT,
  INF_PREVIEW_PICTURE,
  INF_PREVIEW_BINARY,
} InfPreviewKind;

InfPreviewKind inf_preview_kind_guess (const guint8 *head, gsize n_head, const guint8 *tail,
                                       gsize n_tail, const char **ret_mime_type);
guint64 inf_preview_kind_count_digits (const guint8 *head, gsize n_head, const guint8 *tail,
                                       gsize n_tail, guint64 size_bytes);
gboolean inf_preview_kind_get_netpbm_size (const guint8 *head, gsize n_head, guint *ret_width,
                                           guint *ret_height);
