#pragma once

#include "common/record/inf-record.h"

typedef enum
{
  INF_CHAT_EVENT_MESSAGE,
  INF_CHAT_EVENT_DIRECT_MESSAGE,
  INF_CHAT_EVENT_ENTERED,
  INF_CHAT_EVENT_TRANSPORT,
  INF_CHAT_EVENT_PRESENT,
  INF_CHAT_EVENT_LEFT,
  INF_CHAT_EVENT_TYPING,
  INF_CHAT_EVENT_NOTICE,
  INF_CHAT_EVENT_REFUSED,
  INF_CHAT_EVENT_LOST,
  INF_CHAT_EVENT_CLOSED,
} InfChatEventKind;

extern const char *const inf_chat_event_names[];

/* An event of a chat session. Its text is untrusted. */
typedef struct
{
  InfChatEventKind kind;
  const char *id;
  gboolean is_own;
  const char *name;
  const char *display_name;
  const char *text;
  gint64 time_unix;
  guint64 number;
  gboolean is_history;
  const char *target;
  const char *transport;
  const char *reason;
  const char *room;
  const char *server;
  gboolean is_serving;
  gboolean has_person, has_text, has_history, has_room;
} InfChatEventView;

typedef struct
{
  const char *room;
  const char *server;
  const char *member;
  const char *transport;
  gint64 since_unix;
} InfChatMemberView;

extern const InfRecordType inf_chat_event_view_type, inf_chat_member_view_type;

char *inf_chat_label_new (const char *display_name, const char *node_name);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfChatEventView, inf_record_unref)
