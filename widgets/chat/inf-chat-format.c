#include "widgets/chat/inf-chat-format.h"

#include <glib/gi18n.h>
#include <string.h>

/* Formats chat text for display. The text is untrusted, so it must never be parsed as markup or
 * be able to spoof a line. */

#define MAX_EXCERPT_BYTES 4000
#define MAX_EXCERPT_LINES 30
#define DAY_US (G_GINT64_CONSTANT (24) * 3600 * G_USEC_PER_SEC)
#define MAX_NAMES 3

/* Returns whether @c is a mark, embedding, override or isolate of the Unicode Bidirectional
 * Algorithm (UAX 9). Right-to-left scripts display correctly without them. */
static gboolean
is_bidi_control (gunichar c)
{
  return c == 0x061c || c == 0x200e || c == 0x200f || (c >= 0x202a && c <= 0x202e)
         || (c >= 0x2066 && c <= 0x2069);
}

/**
 * inf_chat_format_clean:
 * @text: untrusted UTF-8
 *
 * Returns: (transfer full): @text with U+FFFD in place of bidirectional controls and of control
 *   characters other than tab and newline
 */
char *
inf_chat_format_clean (const char *text)
{
  GString *out = g_string_sized_new (strlen (text));

  for (; *text; text = g_utf8_next_char (text))
    {
      gunichar c = g_utf8_get_char (text);
      gboolean is_harmless
          = c == '\n' || c == '\t' || !(g_unichar_iscntrl (c) || is_bidi_control (c));
      g_string_append_unichar (out, is_harmless ? c : 0xfffd);
    }
  return g_string_free (out, FALSE);
}

static gboolean
begins_link (const char *word)
{
  return g_str_has_prefix (word, "https://") || g_str_has_prefix (word, "http://");
}

/* Returns the length of the URL at @link, excluding trailing punctuation. */
static gsize
link_length (const char *link)
{
  gsize length = strcspn (link, " \t\n<>\"");

  while (length && strchr (".,;:!?)'", link[length - 1]))
    length--;
  return length;
}

/**
 * inf_chat_format_markup:
 * @text: untrusted text
 *
 * Returns: (transfer full): escaped Pango markup with clickable web links. The text of a link is
 *   always its URL.
 */
char *
inf_chat_format_markup (const char *text)
{
  GString *out = g_string_new (NULL);
  const char *plain = text;

  for (const char *at = text; *at;)
    {
      gsize length = begins_link (at) ? link_length (at) : 0;
      if (length <= strlen ("https://"))
        {
          at++;
          continue;
        }
      g_autofree char *before = g_markup_escape_text (plain, at - plain);
      g_autofree char *link = g_markup_escape_text (at, (gssize)length);
      g_string_append_printf (out, "%s<a href=\"%s\">%s</a>", before, link, link);
      plain = at += length;
    }
  g_autofree char *rest = g_markup_escape_text (plain, -1);
  g_string_append (out, rest);
  return g_string_free (out, FALSE);
}

/**
 * inf_chat_format_excerpt:
 *
 * Returns: (transfer full) (nullable): the beginning of @text, or %NULL if @text is short enough to
 *   show in full
 */
char *
inf_chat_format_excerpt (const char *text)
{
  const char *end = text;
  guint n_lines = 0;

  while (*end && end - text < MAX_EXCERPT_BYTES && n_lines < MAX_EXCERPT_LINES)
    {
      n_lines += *end == '\n';
      end = g_utf8_next_char (end);
    }
  return *end ? g_strndup (text, (gsize)(end - text)) : NULL;
}

/* Returns a summary of the other members of a room (transfer full). */
char *
inf_chat_format_people (const char *const *names)
{
  guint n_names = g_strv_length ((char **)names);
  g_autoptr (GStrvBuilder) first = g_strv_builder_new ();

  if (n_names == 0)
    return g_strdup (_ ("No other members"));
  for (guint i = 0; i < MIN (n_names, MAX_NAMES); i++)
    g_strv_builder_add (first, names[i]);
  g_auto (GStrv) shown = g_strv_builder_end (first);
  g_autofree char *list = g_strjoinv (", ", shown);
  if (n_names <= MAX_NAMES)
    /* Translators: subtitle of a chat room; %s is a list of names */
    return g_strdup_printf (_ ("With %s"), list);
  /* Translators: subtitle of a chat room; a list of names, then the number of further members */
  return g_strdup_printf (
      ngettext ("With %s and %u other", "With %s and %u others", n_names - MAX_NAMES), list,
      n_names - MAX_NAMES);
}

/* Returns the time, such as "10:42", with the date if it is 12 hours or more from now (transfer
 * full). */
char *
inf_chat_format_time (gint64 time_unix_us, gint64 now_unix_us)
{
  g_autoptr (GDateTime) time = g_date_time_new_from_unix_local (time_unix_us / G_USEC_PER_SEC);

  /* The time comes from the server and may be out of range. */
  if (!time)
    return g_strdup ("");
  return g_date_time_format (time,
                             ABS (now_unix_us - time_unix_us) < DAY_US / 2 ? "%H:%M" : "%x %H:%M");
}
