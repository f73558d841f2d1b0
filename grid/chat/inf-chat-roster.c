#include "grid/chat/inf-chat-roster.h"

struct _InfChatRoster
{
  GHashTable *members; /* InfPeerId → InfChatMember */
};

static void
member_free (gpointer data)
{
  g_free (((InfChatMember *)data)->name);
  g_free (((InfChatMember *)data)->display_name);
  g_free (data);
}

InfChatRoster *
inf_chat_roster_new (void)
{
  InfChatRoster *roster = g_new (InfChatRoster, 1);

  roster->members = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, NULL, member_free);
  return roster;
}

void
inf_chat_roster_free (InfChatRoster *roster)
{
  if (!roster)
    return;
  g_hash_table_unref (roster->members);
  g_free (roster);
}

/* Returns the member (transfer none), or NULL if it is not in the room. */
const InfChatMember *
inf_chat_roster_get (const InfChatRoster *roster, const InfPeerId *id)
{
  return g_hash_table_lookup (roster->members, id);
}

/**
 * inf_chat_roster_list:
 *
 * Returns: (transfer container) (element-type InfChatMember): all members, unordered; valid until
 *   the roster changes
 */
GPtrArray *
inf_chat_roster_list (const InfChatRoster *roster)
{
  GPtrArray *list = g_ptr_array_new ();
  GHashTableIter iter;
  gpointer member;

  g_hash_table_iter_init (&iter, roster->members);
  while (g_hash_table_iter_next (&iter, NULL, &member))
    g_ptr_array_add (list, member);
  return list;
}

/**
 * inf_chat_roster_count_before:
 * @except: the room's former server, which is not counted
 *
 * Returns the number of members that entered the room before @own. When the server is lost, guests
 * try to replace it in this order. All guests compute the same order without communicating.
 */
guint
inf_chat_roster_count_before (const InfChatRoster *roster, const InfPeerId *own,
                              const InfPeerId *except)
{
  g_autoptr (GPtrArray) members = inf_chat_roster_list (roster);
  const InfChatMember *self = inf_chat_roster_get (roster, own);
  guint n = 0;

  for (guint i = 0; self && i < members->len; i++)
    {
      const InfChatMember *member = members->pdata[i];
      gboolean is_earlier = member->since_unix_us != self->since_unix_us
                                ? member->since_unix_us < self->since_unix_us
                                : inf_peer_id_compare (&member->id, own) < 0;
      n += is_earlier && !inf_peer_id_equal (&member->id, except);
    }
  return n;
}

/* Adds a member, or replaces the entry with the same id. */
void
inf_chat_roster_put (InfChatRoster *roster, const InfPeerId *id, const char *name,
                     const char *display_name, gint64 since_unix_us)
{
  InfChatMember *member = g_new (InfChatMember, 1);

  *member = (InfChatMember){ *id, g_strdup (name), since_unix_us, g_strdup (display_name) };
  g_hash_table_replace (roster->members, &member->id, member);
}

void
inf_chat_roster_remove (InfChatRoster *roster, const InfPeerId *id)
{
  g_hash_table_remove (roster->members, id);
}
