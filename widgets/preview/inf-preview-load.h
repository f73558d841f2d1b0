#pragma once

#include "widgets/preview/inf-preview-kind.h"
#include "widgets/preview/inf-untrusted-file.h"

#include <gdk-pixbuf/gdk-pixbuf.h>

/**
 * InfPreviewLoad:
 * @head: the first bytes of the file
 * @n_digits: the number of digits, if the file contains one long number
 * @picture: (nullable): the decoded image
 * @width: the original width of the image
 * @problem: (nullable): the error message if the image could not be decoded
 *
 * The data needed to preview a file.
 */
typedef struct
{
  InfUntrustedFile *file;
  InfPreviewKind kind;
  GBytes *head;
  guint64 n_digits;
  GdkPixbuf *picture;
  int width;
  int height;
  char *problem;
} InfPreviewLoad;

/* Opens the file that @source, a #GObject, stands for. Runs in a thread. */
typedef InfUntrustedFile *(*InfPreviewOpenFunc) (gpointer source, GCancellable *cancellable,
                                                 GError **error);

void inf_preview_load_async (gpointer source, InfPreviewOpenFunc open_file, int max_side,
                             GCancellable *cancellable, GAsyncReadyCallback callback,
                             gpointer user_data);
InfPreviewLoad *inf_preview_load_finish (GAsyncResult *result, GError **error);
void inf_preview_load_free (InfPreviewLoad *load);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfPreviewLoad, inf_preview_load_free)
