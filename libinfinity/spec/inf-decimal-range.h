#pragma once

#include <glib.h>

/* A number or a range. The numbers of a range are in units of the last decimal place. */
typedef struct
{
  const char *single; /* the number as it was written, or NULL for a range */
  gint64 first;
  gint64 last;
  gint64 step;
  int n_places;
} InfDecimalItem;

const char *inf_decimal_item_parse (InfDecimalItem *item, const char *text);
gint64 inf_decimal_item_count (const InfDecimalItem *item);
char *inf_decimal_item_format (const InfDecimalItem *item, gint64 index);

gboolean inf_decimal_range_is_meant (const char *text);
guint inf_decimal_range_expand (const char *text, GPtrArray *values, guint max_values,
                                GError **error);
