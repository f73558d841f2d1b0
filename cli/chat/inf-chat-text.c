#include "cli/chat/inf-chat-text.h"

#include "cli/inf-text.h"
#include "libinfinity/client/inf-reply.h"

#include <string.h>

/* Formats chat events for a terminal. All text from other nodes is escaped here, exactly once. */

#define DAY_US (G_GINT64_CONSTANT (24) * 3600 * G_USEC_PER_SEC)

static char *
time_text (gint64 time_unix_us, gint64 now_unix_us)
{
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

/* Returns the line for an event other than a message (transfer full), or NULL to show nothing. */
static char *
status_text (const InfChatEventView *event, const char *label)
{
  switch (event->kind)
    {
    case INF_CHAT_EVENT_ENTERED:
      return g_strdup_printf ("· entered room '%s' on %s (transport: %s)", event->room,
                              event->server, event->transport);
    case INF_CHAT_EVENT_PRESENT:
      return event->is_own ? NULL : g_strdup_printf ("· %s is here", label);
    case INF_CHAT_EVENT_LEFT:
      return g_strdup_printf ("· %s left", label);
    case INF_CHAT_EVENT_REFUSED:
      return g_strdup_printf ("· not sent: %s", event->reason);
    case INF_CHAT_EVENT_NOTICE:
    case INF_CHAT_EVENT_LOST:
    case INF_CHAT_EVENT_CLOSED:
      return g_strdup_printf ("· %s", event->text);
    default:
      return NULL;
    }
}

/**
 * inf_chat_text_of_event:
 * @value: a Chat1 event
 *
 * Returns: (transfer full) (nullable): escaped text without a final newline, or %NULL if the event
 *   is not shown
 */
char *
inf_chat_text_of_event (GVariant *value, gint64 now_unix_us)
{
  g_autoptr (InfChatEventView) event = inf_reply_decode (&inf_chat_event_view_type, value);
  g_autofree char *head = NULL;

  if (!event)
    return NULL;
  g_autofree char *label = inf_chat_label_new (event->display_name, event->name);
  g_autofree char *time
      = time_text (event->time_unix ? event->time_unix : now_unix_us, now_unix_us);
  if (event->kind == INF_CHAT_EVENT_MESSAGE)
    head = g_strdup_printf ("%s %s:", time, label);
  else if (event->kind == INF_CHAT_EVENT_DIRECT_MESSAGE && event->is_own)
    head = g_strdup_printf ("%s you → %s:", time, event->target);
  else if (event->kind == INF_CHAT_EVENT_DIRECT_MESSAGE)
    head = g_strdup_printf ("%s %s → you:", time, label);
  if (head)
    return text_below (head, event->text);
  g_autofree char *status = status_text (event, label);
  return status ? inf_text_make_safe (status) : NULL;
}
