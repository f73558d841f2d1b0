#include "widgets/chat/inf-chat-line.h"

#include "widgets/chat/inf-chat-format.h"

/**
 * InfChatLine:
 *
 * A message or status line in a transcript. It emits "changed" when its delivery state changes.
 */
struct _InfChatLine
{
  GObject parent_instance;

  InfChatLineInfo info;
};

enum
{
  CHANGED,
  N_SIGNALS
};

static guint signals[N_SIGNALS];

G_DEFINE_FINAL_TYPE (InfChatLine, inf_chat_line, G_TYPE_OBJECT)

static void
inf_chat_line_finalize (GObject *object)
{
  InfChatLineInfo *info = &INF_CHAT_LINE (object)->info;

  g_free (info->kind);
  g_free (info->author_id);
  g_free (info->author);
  g_free (info->target);
  g_free (info->text);
  G_OBJECT_CLASS (inf_chat_line_parent_class)->finalize (object);
}

static void
inf_chat_line_class_init (InfChatLineClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_chat_line_finalize;

  signals[CHANGED] = g_signal_new ("changed", INF_TYPE_CHAT_LINE, G_SIGNAL_RUN_LAST, 0, NULL, NULL,
                                   NULL, G_TYPE_NONE, 0);
}

static void
inf_chat_line_init (InfChatLine *self)
{
}

/* Returns the sanitized string at @key (transfer full). */
static char *
lookup_text (GVariant *event, const char *key)
{
  const char *text = "";

  g_variant_lookup (event, key, "&s", &text);
  return inf_chat_format_clean (text);
}

/* Creates a line from a Chat1 "message" or "direct-message" event. */
InfChatLine *
inf_chat_line_new (GVariant *event)
{
  InfChatLine *self = g_object_new (INF_TYPE_CHAT_LINE, NULL);
  InfChatLineInfo *info = &self->info;

  info->kind = lookup_text (event, "event");
  info->author_id = lookup_text (event, "id");
  info->author = lookup_text (event, "name");
  info->target = lookup_text (event, "target");
  info->text = lookup_text (event, "text");
  info->time_unix_us = g_get_real_time ();
  g_variant_lookup (event, "own", "b", &info->is_own);
  g_variant_lookup (event, "number", "t", &info->number);
  g_variant_lookup (event, "time-unix", "x", &info->time_unix_us);
  info->mark = INF_CHAT_ACCEPTED;
  return self;
}

/* Creates a status line, such as "oak muted elm". */
InfChatLine *
inf_chat_line_new_status (const char *text)
{
  InfChatLine *self = g_object_new (INF_TYPE_CHAT_LINE, NULL);

  self->info.kind = g_strdup ("status");
  self->info.author_id = g_strdup ("");
  self->info.author = g_strdup ("");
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

void
inf_chat_line_set_mark (InfChatLine *self, InfChatMark mark)
{
  if (self->info.mark == mark)
    return;
  self->info.mark = mark;
  g_signal_emit (self, signals[CHANGED], 0);
}
