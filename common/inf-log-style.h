#pragma once

#include <glib.h>

/* The terminal's text style (SGR) codes, also used as bit numbers in InfLogStyle.effects. */
enum
{
  INF_LOG_BOLD = 1,
  INF_LOG_FAINT,
  INF_LOG_ITALIC,
  INF_LOG_UNDERLINED,
};

/**
 * InfLogStyle:
 * @foreground: 0x1RRGGBB, or 0 for the default color
 * @background: likewise
 *
 * Terminal text attributes. All zeros means unstyled, and styles can be compared with memcmp().
 */
typedef struct
{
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

void inf_log_style_apply_sgr (InfLogStyle *style, const char *parameters, GString *applied);
guint32 inf_log_style_choose_foreground (const InfLogStyle *style);
gboolean inf_log_style_is_plain (const InfLogStyle *style);
