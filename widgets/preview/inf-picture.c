#include "widgets/preview/inf-picture.h"

#include "widgets/preview/inf-preview-kind.h"

#include <glib/gi18n.h>

#define MAX_FILE_BYTES (64 * 1024 * 1024)
#define MAX_PIXELS (50 * 1000 * 1000)
#define MAX_SIDE 30000
#define PIECE_BYTES (64 * 1024)

typedef struct
{
  int width; /* the image's width in pixels; 0 until it is known */
  int height;
  gboolean is_too_large;
  int max_side; /* of the decoded image */
} Size;

static gboolean
set_size (Size *size, int width, int height)
{
  size->width = width;
  size->height = height;
  size->is_too_large = width < 1 || height < 1 || MAX (width, height) > MAX_SIDE
                       || (gint64)width * (gint64)height > MAX_PIXELS;
  return !size->is_too_large;
}

/* Runs before decoding. Rejects oversized images and scales down large ones. */
static void
on_size_prepared (GdkPixbufLoader *loader, int width, int height, gpointer user_data)
{
  int side = MAX (width, height), max_side = ((Size *)user_data)->max_side;

  if (!set_size (user_data, width, height))
    gdk_pixbuf_loader_set_size (loader, 0, 0);
  else if (side > max_side)
    gdk_pixbuf_loader_set_size (loader, MAX ((int)((gint64)width * max_side / side), 1),
                                MAX ((int)((gint64)height * max_side / side), 1));
}

/* Checks the dimensions in a Netpbm header before decoding, because gdk-pixbuf's Netpbm loader
 * allocates the whole image before it can be stopped. */
static gboolean
bound_netpbm (const InfUntrustedFile *file, const char *mime_type, Size *size)
{
  guint8 head[PIECE_BYTES];
  gsize n_head;
  guint width;
  guint height;

  if (!g_str_has_prefix (mime_type, "image/x-portable-"))
    return TRUE;
  n_head = inf_untrusted_file_read (file, 0, head, sizeof head);
  return inf_preview_kind_get_netpbm_size (head, n_head, &width, &height)
         && set_size (size, (int)width, (int)height);
}

static gboolean
feed (GdkPixbufLoader *loader, const InfUntrustedFile *file, const Size *size,
      GCancellable *cancellable, GError **error)
{
  g_autofree guint8 *piece = g_malloc (PIECE_BYTES);
  guint64 offset = 0;
  gsize n_bytes;

  while ((n_bytes = inf_untrusted_file_read (file, offset, piece, PIECE_BYTES)) > 0)
    {
      if (g_cancellable_set_error_if_cancelled (cancellable, error)
          || !gdk_pixbuf_loader_write (loader, piece, n_bytes, error))
        return FALSE;
      offset += n_bytes;
      if (size->is_too_large || offset > MAX_FILE_BYTES)
        break;
    }
  return TRUE;
}

static void
set_too_large_error (GError **error, const Size *size)
{
  g_clear_error (error);
  if (size->width)
    /* Translators: width and height of an image */
    g_set_error (error, G_IO_ERROR, G_IO_ERROR_MESSAGE_TOO_LARGE,
                 _ ("The image is too large to preview (%d × %d pixels)."), size->width,
                 size->height);
  else
    g_set_error_literal (error, G_IO_ERROR, G_IO_ERROR_MESSAGE_TOO_LARGE,
                         _ ("The image is too large to preview."));
}

/**
 * inf_picture_decode:
 * @file: an untrusted image file
 * @mime_type: its format; no other loader is tried
 * @ret_width: (out): the original width in pixels
 * @ret_height: (out): the original height in pixels
 * @error: a #GIOErrorEnum or #GdkPixbufError
 *
 * Decodes an image, or the first frame of an animation, scaled to at most @max_side
 * pixels per side. This can take a second, so call it in a thread.
 *
 * Returns: (transfer full) (nullable): the image
 */
GdkPixbuf *
inf_picture_decode (const InfUntrustedFile *file, const char *mime_type, int max_side,
                    int *ret_width, int *ret_height, GCancellable *cancellable, GError **error)
{
  g_autoptr (GdkPixbufLoader) loader = NULL;
  g_autoptr (GError) problem = NULL;
  Size size = { 0, 0, inf_untrusted_file_get_size (file) > MAX_FILE_BYTES, max_side };
  GdkPixbuf *pixbuf = NULL;
  gboolean is_fed;

  if (!size.is_too_large && bound_netpbm (file, mime_type, &size))
    loader = gdk_pixbuf_loader_new_with_mime_type (mime_type, &problem);
  if (loader)
    {
      g_signal_connect (loader, "size-prepared", G_CALLBACK (on_size_prepared), &size);
      is_fed = feed (loader, file, &size, cancellable, &problem);
      /* The loader must always be closed. Its error matters only if there was no earlier one. */
      if (gdk_pixbuf_loader_close (loader, is_fed ? &problem : NULL) && is_fed)
        pixbuf = gdk_pixbuf_loader_get_pixbuf (loader);
    }
  if (size.is_too_large)
    set_too_large_error (&problem, &size);
  else if (!pixbuf && !problem)
    g_set_error_literal (&problem, G_IO_ERROR, G_IO_ERROR_INVALID_DATA,
                         _ ("The image file is incomplete."));
  if (problem)
    {
      g_propagate_error (error, g_steal_pointer (&problem));
      return NULL;
    }
  *ret_width = size.width;
  *ret_height = size.height;
  return g_object_ref (pixbuf);
}
