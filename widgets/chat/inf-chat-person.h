#pragma once

#include <glib-object.h>

#define INF_TYPE_CHAT_PERSON (inf_chat_person_get_type ())

G_DECLARE_FINAL_TYPE (InfChatPerson, inf_chat_person, INF, CHAT_PERSON, GObject)

InfChatPerson *inf_chat_person_new (const char *id, const char *name);

const char *inf_chat_person_get_id (InfChatPerson *self);
const char *inf_chat_person_get_name (InfChatPerson *self);
