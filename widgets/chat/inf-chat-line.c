#include "widgets/chat/inf-chat-line.h"

#include "widgets/chat/inf-chat-format.h"

/**
 * InfChatLine:
 *
 * A message or status line in a transcript.
 */
struct _InfChatLine
{
  GObject parent_instance;

  InfChatLineInfo info;
};

G_DEFINE_FINAL_TYPE (InfChatLine, inf_chat_line, G_TYPE_OBJECT)

static void
inf_chat_line_finalize (GObject *object)
{
  InfChatLineInfo *info = &INF_CHAT_LINE (object)->info;

  g_free (info->kind);
  g_free (info->author_id);
  g_free (info->author);
  g_free (info->display_name);
  g_free (info->target);
  g_free (info->text);
  G_OBJECT_CLASS (inf_chat_line_parent_class)->finalize (object);
}

static void
inf_chat_line_class_init (InfChatLineClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_chat_line_finalize;
}

static void
inf_chat_line_init (InfChatLine *self)
{
}

/* Creates a line from a Chat1 "message" or "direct-message" event. */
InfChatLine *
inf_chat_line_new (const InfChatEventView *event)
{
  InfChatLine *self = g_object_new (INF_TYPE_CHAT_LINE, NULL);
  InfChatLineInfo *info = &self->info;
  g_autofree char *label = inf_chat_label_new (event->display_name, event->name);

  info->kind = g_strdup (inf_chat_event_names[event->kind]);
  info->author_id = inf_chat_format_clean (event->id);
  info->author = inf_chat_format_clean (label);
  info->display_name = inf_chat_format_clean (event->display_name);
  info->target = inf_chat_format_clean (event->target);
  info->text = inf_chat_format_clean (event->text);
  info->time_unix_us = event->time_unix ? event->time_unix : g_get_real_time ();
  info->is_own = event->is_own;
  return self;
}

/* Creates the line that stands for a sent message until it is confirmed. */
InfChatLine *
inf_chat_line_new_pending (const char *text)
{
  const InfChatEventView event = { INF_CHAT_EVENT_MESSAGE, .id = "",     .is_own = TRUE, .name = "",
                                   .display_name = "",     .text = text, .target = "" };
  InfChatLine *self = inf_chat_line_new (&event);

  self->info.is_pending = TRUE;
  return self;
}

/* Creates a status line, such as the reason why a message was refused. */
InfChatLine *
inf_chat_line_new_status (const char *text)
{
  InfChatLine *self = g_object_new (INF_TYPE_CHAT_LINE, NULL);

  self->info.kind = g_strdup ("status");
  self->info.author_id = g_strdup ("");
  self->info.author = g_strdup ("");
  self->info.display_name = g_strdup ("");
  self->info.target = g_strdup ("");
  self->info.text = inf_chat_format_clean (text);
  self->info.time_unix_us = g_get_real_time ();
  return self;
}

const InfChatLineInfo *
inf_chat_line_get_info (InfChatLine *self)
{
  return &self->info;
}
