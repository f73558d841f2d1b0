#include "widgets/chat/inf-chat-words.h"

#include <glib/gi18n.h>
#include <string.h>

/* Prepares chat text for display. Others wrote it, so it must never count as markup or disguise a
 * line. */

#define MAX_EXCERPT_BYTES 4000
#define MAX_EXCERPT_LINES 30
#define DAY_US (G_GINT64_CONSTANT (24) * 3600 * G_USEC_PER_SEC)
#define MAX_NAMES 3

/* Marks, embeddings, overrides and isolates of the Unicode Bidirectional Algorithm (UAX 9). Letters
 * of languages that are written from the right go that way without them. */
static gboolean
turns_letters (gunichar c)
{
  return c == 0x061c || c == 0x200e || c == 0x200f || (c >= 0x202a && c <= 0x202e)
         || (c >= 0x2066 && c <= 0x2069);
}

/**
 * inf_chat_words_clean:
 * @text: UTF-8 that somebody else wrote
 *
 * Returns: (transfer full): it with “�” for each control character but tabulators and ends of
 * lines, and for each that swaps the order of letters
 */
char *
inf_chat_words_clean (const char *text)
{
  GString *out = g_string_sized_new (strlen (text));

  for (; *text; text = g_utf8_next_char (text))
    {
      gunichar c = g_utf8_get_char (text);
      gboolean is_harmless
          = c == '\n' || c == '\t' || !(g_unichar_iscntrl (c) || turns_letters (c));
      g_string_append_unichar (out, is_harmless ? c : 0xfffd);
    }
  return g_string_free (out, FALSE);
}

static gboolean
begins_link (const char *word)
{
  return g_str_has_prefix (word, "https://") || g_str_has_prefix (word, "http://");
}

/* A sentence ends after a link, and is no part of it. */
static gsize
link_length (const char *link)
{
  gsize length = strcspn (link, " \t\n<>\"");

  while (length && strchr (".,;:!?)'", link[length - 1]))
    length--;
  return length;
}

/**
 * inf_chat_words_markup:
 * @text: what somebody else wrote
 *
 * Returns: (transfer full): markup that shows just that, with its links to the web to press. What
 *   one sees of a link is where it leads.
 */
char *
inf_chat_words_markup (const char *text)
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
 * inf_chat_words_excerpt:
 * @text: a message
 *
 * Returns: (transfer full) (nullable): the beginning of one that would take screens; %NULL of
 *   others
 */
char *
inf_chat_words_excerpt (const char *text)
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

/**
 * inf_chat_words_order:
 * @verb: muted, unmuted, removed or readmitted
 * @name: the room's founder
 * @whom: a member
 * @why: the reason, or ""
 *
 * Returns: (transfer full): what has happened
 */
char *
inf_chat_words_order (const char *verb, const char *name, const char *whom, const char *why)
{
  static const struct
  {
    const char *verb;
    const char *sentence;
  } sentences[] = {
    /* Translators: in a chat; the names of two people */
    { "muted", N_ ("%s muted %s") },
    { "unmuted", N_ ("%s lets %s write again") },
    { "removed", N_ ("%s removed %s from the room") },
    { "readmitted", N_ ("%s lets %s enter again") },
  };

  for (guint i = 0; i < G_N_ELEMENTS (sentences); i++)
    if (g_str_equal (verb, sentences[i].verb))
      {
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wformat-nonliteral"
        g_autofree char *sentence = g_strdup_printf (_ (sentences[i].sentence), name, whom);
#pragma GCC diagnostic pop
        return *why ? g_strdup_printf ("%s: %s", sentence, why) : g_steal_pointer (&sentence);
      }
  return g_strdup ("");
}

/* Returns: (transfer full): who else is in a room */
char *
inf_chat_words_people (const char *const *names)
{
  guint n_names = g_strv_length ((char **)names);
  g_autoptr (GStrvBuilder) first = g_strv_builder_new ();

  if (n_names == 0)
    return g_strdup (_ ("Nobody else is here"));
  for (guint i = 0; i < MIN (n_names, MAX_NAMES); i++)
    g_strv_builder_add (first, names[i]);
  g_auto (GStrv) shown = g_strv_builder_end (first);
  g_autofree char *list = g_strjoinv (", ", shown);
  if (n_names <= MAX_NAMES)
    /* Translators: in a chat; names of those who are there */
    return g_strdup_printf (_ ("With %s"), list);
  /* Translators: in a chat; names of some who are there, and how many others */
  return g_strdup_printf (
      ngettext ("With %s and %u other", "With %s and %u others", n_names - MAX_NAMES), list,
      n_names - MAX_NAMES);
}

/* Returns: (transfer full): "10:42" of today, with the date else */
char *
inf_chat_words_time (gint64 time_unix_us, gint64 now_unix_us)
{
  g_autoptr (GDateTime) time = g_date_time_new_from_unix_local (time_unix_us / G_USEC_PER_SEC);

  /* a server's clock is whatever its owner says */
  if (!time)
    return g_strdup ("");
  return g_date_time_format (time,
                             ABS (now_unix_us - time_unix_us) < DAY_US / 2 ? "%H:%M" : "%x %H:%M");
}
