#include "grid/chat/inf-chat-author.h"

#include "common/inf-error.h"
#include "discovery/identity/inf-signed.h"

#include <string.h>

/* The limit on consecutive combining marks. Longer runs draw over neighboring lines. */
#define MAX_MARKS 3

struct _InfChatAuthor
{
  GObject parent;

  InfKeypair *keypair;
  char *path;
  char *display_name; /* "" if there is none */
  guint64 last_number;
};

G_DEFINE_FINAL_TYPE (InfChatAuthor, inf_chat_author, G_TYPE_OBJECT)

/* A member signs its profile, so that the room's server cannot rename it. */
typedef struct
{
  const char *display_name;
} Profile;

static const InfField profile_fields[] = {
  { "display-name", INF_STRING (Profile, display_name), .max = INF_CHAT_MAX_DISPLAY_NAME_BYTES },
};
static const InfRecordType profile_type
    = { "chat profile", INF_FIELDS (Profile, profile_fields), .max_size_bytes = 512 };

static void
inf_chat_author_finalize (GObject *object)
{
  InfChatAuthor *self = INF_CHAT_AUTHOR (object);

  inf_keypair_unref (self->keypair);
  g_free (self->path);
  g_free (self->display_name);
  G_OBJECT_CLASS (inf_chat_author_parent_class)->finalize (object);
}

static void
inf_chat_author_class_init (InfChatAuthorClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_chat_author_finalize;
  g_signal_new ("renamed", G_TYPE_FROM_CLASS (klass), G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_NONE, 0);
}

static void
inf_chat_author_init (InfChatAuthor *self)
{
}

InfChatAuthor *
inf_chat_author_new (InfKeypair *keypair, const char *state_dir)
{
  InfChatAuthor *self = g_object_new (INF_TYPE_CHAT_AUTHOR, NULL);
  g_autofree char *text = NULL;

  self->keypair = inf_keypair_ref (keypair);
  self->path = g_build_filename (state_dir, "display-name", NULL);
  if (g_file_get_contents (self->path, &text, NULL, NULL) && *g_strstrip (text)
      && !inf_chat_display_name_is_valid (text))
    {
      g_warning ("ignoring the invalid display name in '%s'", self->path);
      *text = '\0';
    }
  self->display_name = g_strdup (text ? text : "");
  return self;
}

static gboolean
is_visible_letter (gunichar c)
{
  /* The Hangul fillers count as letters, but are blank. */
  return g_unichar_isalnum (c) && c != 0x115f && c != 0x1160 && c != 0x3164 && c != 0xffa0;
}

/**
 * inf_chat_display_name_is_valid:
 * @name: untrusted, and not necessarily UTF-8
 *
 * Clients show a display name as "NAME (NODE)". It therefore has no parentheses, colons, control
 * characters or padding, with which it could imitate the rest of that label.
 */
gboolean
inf_chat_display_name_is_valid (const char *name)
{
  guint n_marks = 0;

  if (!g_utf8_validate (name, -1, NULL) || !is_visible_letter (g_utf8_get_char (name))
      || g_utf8_strlen (name, -1) > INF_CHAT_MAX_DISPLAY_NAME_CHARS || strstr (name, "  ")
      || g_str_has_suffix (name, " "))
    return FALSE;
  for (const char *at = name; *at; at = g_utf8_next_char (at))
    {
      gunichar c = g_utf8_get_char (at);

      n_marks = g_unichar_ismark (c) ? n_marks + 1 : 0;
      if (n_marks ? n_marks > MAX_MARKS
                  : !is_visible_letter (c) && !g_utf8_strchr (" .-_'’", -1, c))
        return FALSE;
    }
  return TRUE;
}

/* Returns "" if the owner has not chosen a name. */
const char *
inf_chat_author_get_display_name (InfChatAuthor *self)
{
  return self->display_name;
}

static char *
fold (const char *name)
{
  g_autofree char *normalized = g_utf8_normalize (name, -1, G_NORMALIZE_NFKC);

  return g_utf8_casefold (normalized, -1);
}

static gboolean
names_another_node (InfGossip *gossip, const char *name)
{
  g_autoptr (GPtrArray) peers = inf_gossip_list (gossip);
  g_autofree char *folded = fold (name);

  for (guint i = 0; i < peers->len; i++)
    {
      const InfPeerInfo *info = peers->pdata[i];
      g_autofree char *other = fold (info->name);

      if (!info->is_self && g_str_equal (folded, other))
        return TRUE;
    }
  return FALSE;
}

/**
 * inf_chat_author_set_display_name:
 * @text: valid UTF-8; extra white space is removed, and "" removes the name
 * @error: #INF_ERROR_INVALID, #INF_ERROR_FAILED
 */
gboolean
inf_chat_author_set_display_name (InfChatAuthor *self, const char *text, InfGossip *gossip,
                                  GError **error)
{
  g_autofree char *normalized = g_utf8_normalize (text, -1, G_NORMALIZE_NFC);
  g_auto (GStrv) words = g_regex_split_simple ("\\s+", normalized, 0, 0);
  g_autofree char *name = g_strstrip (g_strjoinv (" ", words));
  g_autoptr (GError) reason = NULL;

  if (*name && !inf_chat_display_name_is_valid (name))
    return inf_error_set (error, INF_ERROR_INVALID,
                          "invalid display name: use up to %d letters, digits, spaces and the "
                          "characters . - _ ', starting with a letter or digit",
                          INF_CHAT_MAX_DISPLAY_NAME_CHARS);
  if (*name && names_another_node (gossip, name))
    return inf_error_set (error, INF_ERROR_INVALID,
                          "'%s' is the name of another node; choose a different display name",
                          name);
  if (!g_file_set_contents (self->path, name, -1, &reason))
    return inf_error_set (error, INF_ERROR_FAILED, "cannot save the display name: %s",
                          reason->message);
  inf_set_string (&self->display_name, g_steal_pointer (&name));
  g_signal_emit_by_name (self, "renamed");
  return TRUE;
}

/* Returns: (transfer full): the signed display name, for the room's member list */
GBytes *
inf_chat_author_sign_profile (InfChatAuthor *self)
{
  return inf_signed_encode (&profile_type, &(Profile){ self->display_name }, self->keypair);
}

/* Returns: (transfer full) (nullable): the display name in an untrusted @profile, if @key signed it
 */
char *
inf_chat_profile_read_display_name (GBytes *profile, const InfPublicKey *key)
{
  Profile *record = inf_signed_decode (&profile_type, profile, NULL);
  char *name = record && inf_signed_is_from (&profile_type, profile, key)
                   ? g_strdup (record->display_name)
                   : NULL;

  inf_record_unref (record);
  return name;
}

/* Creates this node's next message. See inf_chat_message_new(). */
InfChatMessage *
inf_chat_author_sign (InfChatAuthor *self, const guint8 *room, InfChatVerb verb,
                      const InfPeerId *subject, const char *text, GError **error)
{
  self->last_number = MAX ((guint64)g_get_real_time (), self->last_number + 1);
  return inf_chat_message_new (self->keypair, room, verb, subject, self->last_number,
                               self->display_name, text, error);
}
