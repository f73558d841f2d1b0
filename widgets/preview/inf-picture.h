#pragma once

#include "widgets/preview/inf-untrusted-file.h"

#include <gdk-pixbuf/gdk-pixbuf.h>

/* Larger images are scaled down so that their longer side has this many pixels. */
#define INF_PICTURE_MAX_SIDE 2048

GdkPixbuf *inf_picture_decode (const InfUntrustedFile *file, const char *mime_type, int max_side,
                               int *ret_width, int *ret_height, GCancellable *cancellable,
                               GError **error);
