#include "widgets/log/inf-log-style.h"

#include <string.h>

/* Implements Select Graphic Rendition (ECMA-48, 8.3.117) with xterm's 256-color and true-color
 * extensions. Blinking and concealed text are deliberately unsupported. */

#define IS_SET 0x1000000u /* flag ORed with 0xRRGGBB, so that 0 means no color */

/* The terminal's text style (SGR) codes, also used as bit numbers in InfLogStyle.effects. */
enum
{
  BOLD = 1,
  FAINT,
  ITALIC,
  UNDERLINED,
};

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
 *
 * Applies an SGR sequence. @parameters is the untrusted text between "ESC [" and "m".
 */
void
inf_log_style_apply_sgr (InfLogStyle *style, const char *parameters)
{
  if (parameters[strspn (parameters, G_CSET_DIGITS ";:")])
    return;
  do
    {
      guint code = parse_number (&parameters);
      guint32 *color = code / 10 == 3 || code / 10 == 9 ? &style->foreground : &style->background;

      if (code == 0)
        *style = (InfLogStyle){ 0 };
      else if (code <= UNDERLINED)
        style->effects |= 1u << code;
      else if (code == 22)
        style->effects &= ~(1u << BOLD | 1u << FAINT);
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
    }
  while (*parameters);
}

static guint16
get_channel (guint32 color, guint index)
{
  return (guint16)((color >> (16 - 8 * index) & 0xFF) * 0x101);
}

/* Picks a readable foreground color, because the program that wrote the log does not know
 * whether the theme is light or dark. */
static guint32
choose_foreground (const InfLogStyle *style)
{
  guint32 black = make_color (0, 0, 0), white = make_color (255, 255, 255);

  if (!style->background)
    return style->foreground == black || style->foreground == white ? 0 : style->foreground;
  if (style->foreground && style->foreground != style->background)
    return style->foreground;
  return get_channel (style->background, 1) > 0x8000 ? black : white;
}

/**
 * inf_log_style_add_attributes:
 *
 * Adds the attributes for @style to the byte range from @start to @end.
 */
void
inf_log_style_add_attributes (const InfLogStyle *style, guint start, guint end,
                              PangoAttrList *attributes)
{
  guint32 front = choose_foreground (style), back = style->background;
  PangoAttribute *all[] = {
    front ? pango_attr_foreground_new (get_channel (front, 0), get_channel (front, 1),
                                       get_channel (front, 2))
          : NULL,
    back ? pango_attr_background_new (get_channel (back, 0), get_channel (back, 1),
                                      get_channel (back, 2))
         : NULL,
    style->effects & 1u << BOLD ? pango_attr_weight_new (PANGO_WEIGHT_BOLD) : NULL,
    style->effects & 1u << FAINT ? pango_attr_foreground_alpha_new (0xA000) : NULL,
    style->effects & 1u << ITALIC ? pango_attr_style_new (PANGO_STYLE_ITALIC) : NULL,
    style->effects & 1u << UNDERLINED ? pango_attr_underline_new (PANGO_UNDERLINE_SINGLE) : NULL,
  };

  for (guint i = 0; i < G_N_ELEMENTS (all); i++)
    if (all[i])
      {
        all[i]->start_index = start;
        all[i]->end_index = end;
        pango_attr_list_insert (attributes, all[i]);
      }
}
