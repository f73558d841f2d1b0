#pragma once

#include "discovery/identity/inf-certificate.h"

#include <glib.h>

/**
 * InfChatMember:
 * @name: from the member's certificate
 * @display_name: (nullable): from the member's profile
 * @since_unix_us: when the member entered, by the server's clock
 */
typedef struct
{
  InfPeerId id;
  char *name;
  gint64 since_unix_us;
  char *display_name;
} InfChatMember;

/**
 * InfChatRoster:
 *
 * The members of a room, as one guest sees them.
 */
typedef struct _InfChatRoster InfChatRoster;

InfChatRoster *inf_chat_roster_new (void);
void inf_chat_roster_free (InfChatRoster *roster);

const InfChatMember *inf_chat_roster_get (const InfChatRoster *roster, const InfPeerId *id);
GPtrArray *inf_chat_roster_list (const InfChatRoster *roster);
guint inf_chat_roster_count_before (const InfChatRoster *roster, const InfPeerId *own,
                                    const InfPeerId *except);

void inf_chat_roster_put (InfChatRoster *roster, const InfPeerId *id, const char *name,
                          const char *display_name, gint64 since_unix_us);
void inf_chat_roster_remove (InfChatRoster *roster, const InfPeerId *id);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfChatRoster, inf_chat_roster_free)
