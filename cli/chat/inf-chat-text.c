#include "cli/chat/inf-chat-text.h"

#include "cli/inf-text.h"

#include <string.h>

/* Formats chat events for a terminal. All text from other nodes is escaped here, exactly once. */

#define DAY_US (G_GINT64_CONSTANT (24) * 3600 * G_USEC_PER_SEC)

static const char *
lookup_text (GVariant *event, const char *key)
{
  const char *text = "";

  g_variant_lookup (event, key, "&s", &text);
  return text;
}

static char *
time_text (GVariant *event, gint64 now_unix_us)
{
  gint64 time_unix_us = now_unix_us;

  g_variant_lookup (event, "time-unix", "x", &time_unix_us);
  g_autoptr (GDateTime) time = g_date_time_new_from_unix_local (time_unix_us / G_USEC_PER_SEC);
  /* The time comes from the server and may be out of range. */
  if (!time)
    return g_strdup ("--:--");
  return g_date_time_format (time, ABS (now_unix_us - time_unix_us) < DAY_US ? "%H:%M"
                                                                             : "%Y-%m-%d %H:%M");
}

/* Escapes @text except for ZWNJ and ZWJ. Persian, Indic scripts and emoji need them, and they
 * are harmless in a terminal. */
static void
append_safe (GString *out, const char *text)
{
  while (*text)
    {
      const char *end = text;

      while (*end && strncmp (end, "\u200c", 3) != 0 && strncmp (end, "\u200d", 3) != 0)
        end++;
      g_autofree char *part = g_strndup (text, (gsize)(end - text));
      g_autofree char *safe = inf_text_make_safe (part);
      text = *end ? g_utf8_next_char (end) : end;
      g_string_append (out, safe);
      g_string_append_len (out, end, text - end);
    }
}

/* Returns @head followed by @text, with continuation lines indented. */
static char *
text_below (const char *head, const char *text)
{
  g_auto (GStrv) lines = g_strsplit (text, "\n", -1);
  g_autofree char *safe_head = inf_text_make_safe (head);
  GString *out = g_string_new (safe_head);

  for (guint i = 0; lines[i]; i++)
    {
      g_auto (GStrv) parts = g_strsplit (lines[i], "\t", -1);
      g_autofree char *spaced = g_strjoinv ("    ", parts);
      g_string_append (out, i ? "\n    " : " ");
      append_safe (out, spaced);
    }
  return g_string_free (out, FALSE);
}

static char *
moderation_text (GVariant *event)
{
  const char *reason = lookup_text (event, "text"), *target = lookup_text (event, "target-name");

  return g_strdup_printf (
      "· %s %s %s%s%s", lookup_text (event, "name"), lookup_text (event, "event"),
      *target ? target : lookup_text (event, "target"), *reason ? ": " : "", reason);
}

static char *
entered_text (GVariant *event)
{
  gboolean is_muted = FALSE;

  g_variant_lookup (event, "muted", "b", &is_muted);
  return g_strdup_printf ("· entered room '%s' on %s (transport: %s)%s",
                          lookup_text (event, "room"), lookup_text (event, "server"),
                          lookup_text (event, "transport"),
                          is_muted ? "; the moderator has muted you" : "");
}

/* Returns the line for an event other than a message (transfer full), or NULL to show nothing. */
static char *
status_text (GVariant *event, const char *kind)
{
  gboolean is_own = FALSE;

  g_variant_lookup (event, "own", "b", &is_own);
  if (g_str_equal (kind, "entered"))
    return entered_text (event);
  if (g_str_equal (kind, "present"))
    return is_own ? NULL : g_strdup_printf ("· %s is here", lookup_text (event, "name"));
  if (g_str_equal (kind, "left"))
    return g_strdup_printf ("· %s left", lookup_text (event, "name"));
  if (g_str_equal (kind, "refused"))
    return g_strdup_printf ("· not sent: %s", lookup_text (event, "reason"));
  if (g_str_equal (kind, "lost") || g_str_equal (kind, "closed"))
    return g_strdup_printf ("· %s", lookup_text (event, "text"));
  if (g_str_equal (kind, "typing") || g_str_equal (kind, "delivered")
      || g_str_equal (kind, "transport"))
    return NULL;
  return moderation_text (event);
}

/**
 * inf_chat_text_of_event:
 * @event: a Chat1 event
 *
 * Returns: (transfer full) (nullable): escaped text without a final newline, or %NULL if the event
 *   is not shown
 */
char *
inf_chat_text_of_event (GVariant *event, gint64 now_unix_us)
{
  const char *kind = lookup_text (event, "event");
  g_autofree char *time = time_text (event, now_unix_us);
  g_autofree char *head = NULL;
  gboolean is_own = FALSE;

  g_variant_lookup (event, "own", "b", &is_own);
  if (g_str_equal (kind, "message"))
    head = g_strdup_printf ("%s %s:", time, lookup_text (event, "name"));
  else if (g_str_equal (kind, "direct-message") && is_own)
    head = g_strdup_printf ("%s you → %s:", time, lookup_text (event, "target"));
  else if (g_str_equal (kind, "direct-message"))
    head = g_strdup_printf ("%s %s → you:", time, lookup_text (event, "name"));
  if (head)
    return text_below (head, lookup_text (event, "text"));
  g_autofree char *status = status_text (event, kind);
  return status ? inf_text_make_safe (status) : NULL;
}
