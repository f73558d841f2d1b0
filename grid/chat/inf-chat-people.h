#pragma once

#include "discovery/identity/inf-certificate.h"

#include <glib.h>

/**
 * InfChatMember:
 * @id: who
 * @name: of the certificate
 * @since_unix_us: since when they are there, by the server's clock
 */
typedef struct
{
  InfPeerId id;
  char *name;
  gint64 since_unix_us;
} InfChatMember;

/**
 * InfChatPeople:
 *
 * Who is in a room, as one guest knows it.
 */
typedef struct _InfChatPeople InfChatPeople;

InfChatPeople *inf_chat_people_new (void);
void inf_chat_people_free (InfChatPeople *people);

const InfChatMember *inf_chat_people_get (const InfChatPeople *people, const InfPeerId *id);
GPtrArray *inf_chat_people_list (const InfChatPeople *people);
gboolean inf_chat_people_find (const InfChatPeople *people, const char *text, InfPeerId *ret_id,
                               GError **error);
guint inf_chat_people_count_before (const InfChatPeople *people, const InfPeerId *own,
                                    const InfPeerId *except);

void inf_chat_people_put (InfChatPeople *people, const InfPeerId *id, const char *name,
                          gint64 since_unix_us);
void inf_chat_people_remove (InfChatPeople *people, const InfPeerId *id);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfChatPeople, inf_chat_people_free)
