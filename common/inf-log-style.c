#include "common/inf-log-style.h"

#include <string.h>

/* Implements Select Graphic Rendition (ECMA-48, 8.3.117) with xterm's 256-color and true-color
 * extensions. Blinking and concealed text are deliberately unsupported. */

#define IS_SET 0x1000000u /* flag ORed with 0xRRGGBB, so that 0 means no color */

static guint32
make_color (guint red, guint green, guint blue)
{
  return IS_SET | MIN (red, 255) << 16 | MIN (green, 255) << 8 | MIN (blue, 255);
}

static guint32
look_up_color (guint index)
{
  /* Medium brightness, so that the colors are readable in light and dark themes. */
  static const guint32 named[]
      = { 0x000000, 0xE5383F, 0x26A269, 0xB5820A, 0x3584E4, 0xB14FC4, 0x1A9BAD, 0xFFFFFF };
  static const guint levels[] = { 0, 95, 135, 175, 215, 255 };

  if (index == 8)
    return make_color (128, 128, 128);
  if (index < 16)
    return IS_SET | named[index % 8];
  if (index < 232)
    return make_color (levels[(index - 16) / 36], levels[(index - 16) / 6 % 6],
                       levels[(index - 16) % 6]);
  guint grey = 8 + 10 * (index - 232);
  return make_color (grey, grey, grey);
}

/* Parses the next parameter. Subparameters, as in "4:3", are ignored. */
static guint
parse_number (const char **parameters)
{
  guint64 number = g_ascii_strtoull (*parameters, NULL, 10);

  *parameters += strcspn (*parameters, ";");
  *parameters += **parameters == ';';
  return (guint)MIN (number, 255);
}

static guint32
parse_color (const char **parameters)
{
  guint kind = parse_number (parameters);

  if (kind != 2)
    return kind == 5 ? look_up_color (parse_number (parameters)) : 0;
  guint red = parse_number (parameters);
  guint green = parse_number (parameters);
  return make_color (red, green, parse_number (parameters));
}

/**
 * inf_log_style_apply_sgr:
 * @applied: (nullable): receives a sequence for each supported parameter
 *
 * Applies an SGR sequence. @parameters is the untrusted text between "ESC [" and "m".
 */
void
inf_log_style_apply_sgr (InfLogStyle *style, const char *parameters, GString *applied)
{
  if (parameters[strspn (parameters, G_CSET_DIGITS ";:")])
    return;
  do
    {
      const InfLogStyle before = *style;
      const char *start = parameters;
      guint code = parse_number (&parameters);
      guint32 *color = code / 10 == 3 || code / 10 == 9 ? &style->foreground : &style->background;

      if (code == 0)
        *style = (InfLogStyle){ 0 };
      else if (code <= INF_LOG_UNDERLINED)
        style->effects |= 1u << code;
      else if (code == 22)
        style->effects &= ~(1u << INF_LOG_BOLD | 1u << INF_LOG_FAINT);
      else if (code == 23 || code == 24)
        style->effects &= ~(1u << (code - 20));
      else if (code == 38 || code == 48)
        *color = parse_color (&parameters);
      else if (code == 39 || code == 49)
        *color = 0;
      else if (code >= 30 && code < 50)
        *color = look_up_color (code % 10);
      else if (code >= 90 && code < 110 && code % 10 < 8)
        *color = look_up_color (8 + code % 10);
      else
        continue;
      int length = (int)(parameters - start) - (parameters > start && parameters[-1] == ';');
      /* A terminal could take the rest of a malformed color for other parameters. */
      if (applied && !memchr (start, ':', (gsize)length) && (code % 10 != 8 || *color))
        g_string_append_printf (applied, "\033[%.*sm", length, start);
      else if (applied)
        *style = before;
    }
  while (*parameters);
}

/* Picks a readable foreground color, because the program that wrote the log does not know
 * whether the theme is light or dark. */
guint32
inf_log_style_choose_foreground (const InfLogStyle *style)
{
  guint32 black = make_color (0, 0, 0), white = make_color (255, 255, 255);

  if (!style->background)
    return style->foreground == black || style->foreground == white ? 0 : style->foreground;
  if (style->foreground && style->foreground != style->background)
    return style->foreground;
  return (style->background & 0xFF00) >= 0x8000 ? black : white;
}

gboolean
inf_log_style_is_plain (const InfLogStyle *style)
{
  return !style->foreground && !style->background && !style->effects;
}
