#pragma once

#include <glib-object.h>

/**
 * InfChatMark:
 * @INF_CHAT_WAITING: said here, and not taken by the room yet
 * @INF_CHAT_TAKEN: all others get it
 * @INF_CHAT_REACHED: everybody has it
 */
typedef enum
{
  INF_CHAT_WAITING,
  INF_CHAT_TAKEN,
  INF_CHAT_REACHED,
} InfChatMark;

/**
 * InfChatFacts:
 * @kind: as in Chat1: said, told; "news" of what is no message
 * @author_id: "" of news
 * @author: a name, "" where it is not known
 * @whom: of what this computer told one alone
 * @text: as it can be shown, without what swaps the order of letters
 * @number: the room's, 0 where it has none
 * @mark: of one's own
 */
typedef struct
{
  char *kind;
  char *author_id;
  char *author;
  char *whom;
  char *text;
  gboolean is_own;
  guint64 number;
  gint64 time_unix_us;
  InfChatMark mark;
} InfChatFacts;

#define INF_TYPE_CHAT_LINE (inf_chat_line_get_type ())

G_DECLARE_FINAL_TYPE (InfChatLine, inf_chat_line, INF, CHAT_LINE, GObject)

InfChatLine *inf_chat_line_new (GVariant *event);
InfChatLine *inf_chat_line_new_news (const char *text);

const InfChatFacts *inf_chat_line_get_facts (InfChatLine *self);

void inf_chat_line_set_mark (InfChatLine *self, InfChatMark mark);
