#pragma once

#include "libinfinity/client/inf-item.h"

#include <gio/gio.h>

#define INF_TYPE_INPUT_ITEM (inf_input_item_get_type ())
G_DECLARE_FINAL_TYPE (InfInputItem, inf_input_item, INF, INPUT_ITEM, InfItem)

/**
 * InfInputItem:
 *
 * A file or folder that a job sends to its hosts. A worker thread first checks it, and then counts
 * the lines of a text file.
 */
struct _InfInputItem
{
  InfItem parent_instance;

  char *name; /* the path in the job */
  char *path;
  char *error;       /* why it cannot be sent, or NULL */
  gint64 size_bytes; /* -1 if unknown, or for a folder */
  gint64 n_lines;    /* -1 if unknown */
  GCancellable *cancellable;
  gboolean is_chosen; /* by the user, and not loaded with a job */

  gboolean is_checked;
  char *description;
};

InfInputItem *inf_input_item_new (const char *name, const char *path);
