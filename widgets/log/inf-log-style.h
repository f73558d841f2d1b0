#pragma once

#include <pango/pango.h>

/**
 * InfLogStyle:
 *
 * Terminal text attributes. All zeros means unstyled, and styles can be compared with memcmp().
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
 * @start: the byte offset at which the style begins; it applies up to the next run
 *
 * A run of text with a single style.
 */
typedef struct
{
  guint32 start;
  InfLogStyle style;
} InfLogRun;

void inf_log_style_apply_sgr (InfLogStyle *style, const char *parameters);
void inf_log_style_add_attributes (const InfLogStyle *style, guint start, guint end,
                                   PangoAttrList *attributes);
