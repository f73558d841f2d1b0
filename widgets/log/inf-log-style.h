#pragma once

#include <pango/pango.h>

/**
 * InfLogStyle:
 *
 * How a program wants its text to look; all zero for plain text. Equal styles have equal bytes.
 */
typedef struct
{
  /*< private >*/
  guint32 foreground;
  guint32 background;
  guint32 effects;
} InfLogStyle;

/**
 * InfLogRun:
 * @start: where in a text it begins, in bytes; it lasts until the next
 * @style: of its text
 */
typedef struct
{
  guint32 start;
  InfLogStyle style;
} InfLogRun;

void inf_log_style_change (InfLogStyle *style, const char *parameters);
void inf_log_style_add_attributes (const InfLogStyle *style, guint start, guint end,
                                   PangoAttrList *attributes);
