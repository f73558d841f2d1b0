#include "widgets/chat/inf-chat-person.h"

#include "widgets/chat/inf-chat-format.h"

/**
 * InfChatPerson:
 *
 * Another member of a room.
 */
struct _InfChatPerson
{
  GObject parent_instance;

  char *id;
  char *name;
};

G_DEFINE_FINAL_TYPE (InfChatPerson, inf_chat_person, G_TYPE_OBJECT)

static void
inf_chat_person_finalize (GObject *object)
{
  g_free (INF_CHAT_PERSON (object)->id);
  g_free (INF_CHAT_PERSON (object)->name);
  G_OBJECT_CLASS (inf_chat_person_parent_class)->finalize (object);
}

static void
inf_chat_person_class_init (InfChatPersonClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_chat_person_finalize;
}

static void
inf_chat_person_init (InfChatPerson *self)
{
}

/* @id is the member's peer id. */
InfChatPerson *
inf_chat_person_new (const char *id, const char *name)
{
  InfChatPerson *self = g_object_new (INF_TYPE_CHAT_PERSON, NULL);

  self->id = g_strdup (id);
  self->name = inf_chat_format_clean (name);
  return self;
}

const char *
inf_chat_person_get_id (InfChatPerson *self)
{
  return self->id;
}

const char *
inf_chat_person_get_name (InfChatPerson *self)
{
  return self->name;
}
