#include "grid/chat/inf-chat-people.h"

#include "common/inf-error.h"

struct _InfChatPeople
{
  GHashTable *members; /* InfPeerId → InfChatMember */
};

static void
member_free (gpointer data)
{
  g_free (((InfChatMember *)data)->name);
  g_free (data);
}

InfChatPeople *
inf_chat_people_new (void)
{
  InfChatPeople *people = g_new (InfChatPeople, 1);

  people->members = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, NULL, member_free);
  return people;
}

void
inf_chat_people_free (InfChatPeople *people)
{
  if (!people)
    return;
  g_hash_table_unref (people->members);
  g_free (people);
}

/* Returns: (transfer none) (nullable): NULL for who is not there */
const InfChatMember *
inf_chat_people_get (const InfChatPeople *people, const InfPeerId *id)
{
  return g_hash_table_lookup (people->members, id);
}

/**
 * inf_chat_people_list:
 *
 * Returns: (transfer container) (element-type InfChatMember): all of them, in no order; valid until
 *   the people change
 */
GPtrArray *
inf_chat_people_list (const InfChatPeople *people)
{
  GPtrArray *list = g_ptr_array_new ();
  GHashTableIter iter;
  gpointer member;

  g_hash_table_iter_init (&iter, people->members);
  while (g_hash_table_iter_next (&iter, NULL, &member))
    g_ptr_array_add (list, member);
  return list;
}

static gboolean
is_called (const InfChatMember *member, const char *text)
{
  g_autofree char *id = inf_peer_id_to_text (&member->id);
  g_autofree char *short_id = inf_peer_id_to_short (&member->id);

  return g_str_equal (member->name, text) || g_str_equal (id, text) || g_str_equal (short_id, text);
}

/**
 * inf_chat_people_find:
 * @text: a name, or an id as it is shown; a whole id may be of somebody who is not there
 * @ret_id: (out): whose it is; left alone on failure
 * @error: #INF_ERROR_NOT_FOUND, #INF_ERROR_INVALID where several have that name
 */
gboolean
inf_chat_people_find (const InfChatPeople *people, const char *text, InfPeerId *ret_id,
                      GError **error)
{
  g_autoptr (GPtrArray) members = inf_chat_people_list (people);
  const InfChatMember *found = NULL;

  for (guint i = 0; i < members->len; i++)
    {
      const InfChatMember *member = members->pdata[i];
      if (!is_called (member, text))
        continue;
      if (found)
        {
          g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                       "several members are called “%s”; give the id of the one you mean", text);
          return FALSE;
        }
      found = member;
    }
  if (found)
    *ret_id = found->id;
  if (found || inf_peer_id_from_text (text, ret_id))
    return TRUE;
  g_set_error (error, INF_ERROR, INF_ERROR_NOT_FOUND, "nobody here is called “%s”", text);
  return FALSE;
}

/**
 * inf_chat_people_count_before:
 * @people: who was there when the room's server went
 * @own: one of them
 * @except: the server
 *
 * Returns: how many are to open the room again before @own does: those who were there earlier. All
 *   who were there agree about it without a word
 */
guint
inf_chat_people_count_before (const InfChatPeople *people, const InfPeerId *own,
                              const InfPeerId *except)
{
  g_autoptr (GPtrArray) members = inf_chat_people_list (people);
  const InfChatMember *self = inf_chat_people_get (people, own);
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

/* In the place of what was known of the same member */
void
inf_chat_people_put (InfChatPeople *people, const InfPeerId *id, const char *name,
                     gint64 since_unix_us)
{
  InfChatMember *member = g_new (InfChatMember, 1);

  *member = (InfChatMember){ *id, g_strdup (name), since_unix_us };
  g_hash_table_replace (people->members, &member->id, member);
}

void
inf_chat_people_remove (InfChatPeople *people, const InfPeerId *id)
{
  g_hash_table_remove (people->members, id);
}
