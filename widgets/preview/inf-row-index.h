#pragma once

#include <glib.h>

/* GtkListView sums row heights in an int, which limits the number of rows. */
#define INF_ROW_INDEX_MAX_ROWS 20000000

/**
 * InfRowLocation:
 * @offset: the file offset to start reading from
 * @n_rows_before: the number of rows to skip from @offset
 * @is_in_line: whether @offset is in the middle of a line
 *
 * The location of a row in the file.
 */
typedef struct
{
  guint64 offset;
  guint n_rows_before;
  gboolean is_in_line;
} InfRowLocation;

typedef struct _InfRowIndex InfRowIndex;

InfRowIndex *inf_row_index_new (guint columns);
InfRowIndex *inf_row_index_new_unbroken (guint columns, guint64 size_bytes);
void inf_row_index_free (InfRowIndex *index);

guint inf_row_index_get_n_rows (const InfRowIndex *index);
gboolean inf_row_index_is_full (const InfRowIndex *index);
gsize inf_row_index_get_read_size (const InfRowIndex *index);
gboolean inf_row_index_locate (const InfRowIndex *index, guint row, InfRowLocation *ret_location);
gboolean inf_row_index_cut (const InfRowIndex *index, const InfRowLocation *location,
                            const guint8 *bytes, gsize n_bytes, gsize *ret_begin, gsize *ret_end);

gboolean inf_row_index_feed (InfRowIndex *index, const guint8 *bytes, gsize n_bytes);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfRowIndex, inf_row_index_free)
