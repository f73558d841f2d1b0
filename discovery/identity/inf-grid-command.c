#include "discovery/identity/inf-grid-command.h"

#include "common/inf-error.h"
#include "discovery/identity/inf-membership-private.h"

#include <sodium.h>

static const char *const verb_names[]
    = { "invite", "remove", "appoint", "dismiss", "list", "withdraw", NULL };

/* A command is not signed, because the link authenticates its sender. */
static const InfField command_fields[] = {
  { "verb", INF_ENUM (InfGridCommand, verb, verb_names) },
  { "member", INF_FIXED_BYTES (InfGridCommand, member) },
  { "lifetime", INF_UINT32 (InfGridCommand, lifetime_s) },
  { "uses", INF_UINT32 (InfGridCommand, n_uses) },
  { "gives-grant", INF_BOOLEAN (InfGridCommand, gives_grant) },
};
const InfRecordType inf_grid_command_type
    = { "grid command", INF_FIELDS (InfGridCommand, command_fields), .max_size_bytes = 1024 };

typedef struct
{
  const char *id;
  const char *name;
} Inviter;

static const InfField inviter_fields[] = {
  { "id", INF_STRING (Inviter, id) },
  { "name", INF_STRING (Inviter, name) },
};
const InfRecordType inf_grid_inviter_type = { "inviter", INF_FIELDS (Inviter, inviter_fields) };

static const InfField reply_fields[] = {
  { "token", INF_STRING (InfGridCommandReply, token) },
  { "expires", INF_INT64 (InfGridCommandReply, expires_unix_us) },
  { "inviters", INF_LIST (InfGridCommandReply, inviters, inf_grid_inviter_type) },
  { "withdrawn", INF_UINT32 (InfGridCommandReply, n_withdrawn) },
};
const InfRecordType inf_grid_command_reply_type
    = { "grid command reply", INF_FIELDS (InfGridCommandReply, reply_fields),
        .max_size_bytes = 1 << 20 };

/* Returns the name in the member's newest unrevoked certificate, or NULL if there is none. */
static const char *
find_member_name (const InfMembership *membership, const InfPeerId *id)
{
  for (guint i = membership->issued->len; i-- > 0;)
    {
      const InfIssued *issued = membership->issued->pdata[i];
      if (inf_peer_id_equal (&issued->peer_id, id)
          && !(membership->revocations
               && inf_revocations_contains (membership->revocations, issued->serial)))
        return issued->name;
    }
  return NULL;
}

static gboolean
find_inviter (const InfMembership *membership, const InfPeerId *id, guint *ret_index)
{
  return g_ptr_array_find_with_equal_func (membership->inviters, id, inf_peer_id_equal, ret_index);
}

static gboolean
is_founder (const InfMembership *membership, const InfPeerId *id)
{
  return inf_peer_id_equal (id, inf_keypair_get_peer_id (membership->keypair));
}

static gboolean
check_sender (const InfGridCommand *command, const InfPeerId *sender,
              const InfMembership *membership, GError **error)
{
  const char *message;

  if (command->verb == INF_GRID_COMMAND_LIST || is_founder (membership, sender))
    return TRUE;
  if (command->verb == INF_GRID_COMMAND_APPOINT || command->verb == INF_GRID_COMMAND_DISMISS)
    message = "only the grid's founder can appoint or dismiss inviters";
  else if (!find_inviter (membership, sender, NULL))
    message = "only the grid's founder and inviters can invite or remove nodes; the founder can "
              "add an inviter with 'infinity grid appoint'";
  else if (command->verb == INF_GRID_COMMAND_REMOVE
           && find_inviter (membership, &command->member, NULL))
    message = "only the grid's founder can remove an inviter";
  else
    return TRUE;
  g_set_error_literal (error, INF_ERROR, INF_ERROR_DENIED, message);
  return FALSE;
}

static gboolean
make_invite (const InfGridCommand *command, const InfPeerId *sender,
             const InfMembership *membership, InfInviteStore *store, const char *const *addresses,
             gint64 now_unix_us, InfGridCommandReply *reply, GError **error)
{
  const InfInviteTerms terms = {
    .lifetime_us = command->lifetime_s ? command->lifetime_s * G_TIME_SPAN_SECOND : G_TIME_SPAN_DAY,
    .n_uses = MAX (command->n_uses, 1),
    .gives_grant = command->gives_grant,
    .inviter = *sender,
  };
  gint64 expires_unix_us = now_unix_us + terms.lifetime_us;
  guint8 secret[INF_INVITE_SECRET_SIZE_BYTES];

  randombytes_buf (secret, sizeof secret);
  if (!inf_invite_store_add (store, secret, now_unix_us, &terms, error))
    return FALSE;
  g_autoptr (InfInvite) invite = inf_invite_new (membership->grid, &membership->grid->founder,
                                                 addresses, secret, expires_unix_us);
  g_free (reply->token);
  reply->token = inf_invite_to_text (invite);
  reply->expires_unix_us = expires_unix_us;
  return TRUE;
}

static gboolean
appoint_inviter (InfMembership *membership, const InfPeerId *id, GError **error)
{
  if (is_founder (membership, id) || !find_member_name (membership, id))
    return inf_error_set (error, INF_ERROR_INVALID,
                          "an inviter must be a member of the grid other than the founder");
  if (!find_inviter (membership, id, NULL))
    g_ptr_array_add (membership->inviters, inf_record_copy (&inf_peer_id_type, id));
  return TRUE;
}

/* Takes away the right of the member @id to invite nodes. The unused invites that the member has
 * created expire too. */
static gboolean
dismiss_inviter (InfMembership *membership, InfInviteStore *store, const InfPeerId *id,
                 gint64 now_unix_us, GError **error)
{
  guint index;

  if (!find_inviter (membership, id, &index))
    return inf_error_set (error, INF_ERROR_NOT_FOUND,
                          "that node is not an inviter; run 'infinity grid inviters' to list them");
  g_ptr_array_remove_index (membership->inviters, index);
  inf_invite_store_withdraw (store, id, now_unix_us);
  return TRUE;
}

static void
list_inviters (const InfMembership *membership, GPtrArray *list)
{
  for (guint i = 0; i < membership->inviters->len; i++)
    {
      g_autofree char *id = inf_peer_id_to_text (membership->inviters->pdata[i]);
      const Inviter inviter = { id, find_member_name (membership, membership->inviters->pdata[i]) };
      g_ptr_array_add (list, inf_record_copy (&inf_grid_inviter_type, &inviter));
    }
}

/**
 * inf_grid_command_execute:
 * @sender: the authenticated member that sent the command
 * @membership: the founder's membership
 * @store: the founder's invites
 * @addresses: (array zero-terminated=1): the founder's addresses, for new invites
 * @error: #INF_ERROR_DENIED if @sender lacks permission, #INF_ERROR_INVALID, #INF_ERROR_NOT_FOUND
 *   or #INF_ERROR_TOO_LARGE
 *
 * Executes a command on the founder. Save @membership and @store before sending the reply.
 *
 * Returns: (transfer full) (nullable): the reply
 */
InfGridCommandReply *
inf_grid_command_execute (const InfGridCommand *command, const InfPeerId *sender,
                          InfMembership *membership, InfInviteStore *store,
                          const char *const *addresses, gint64 now_unix_us, GError **error)
{
  g_autoptr (InfGridCommandReply) reply = inf_record_new (&inf_grid_command_reply_type);

  if (!check_sender (command, sender, membership, error))
    return NULL;
  switch (command->verb)
    {
    case INF_GRID_COMMAND_INVITE:
      if (!make_invite (command, sender, membership, store, addresses, now_unix_us, reply, error))
        return NULL;
      break;
    case INF_GRID_COMMAND_REMOVE:
      if (!inf_membership_revoke (membership, &command->member, error))
        return NULL;
      dismiss_inviter (membership, store, &command->member, now_unix_us, NULL);
      break;
    case INF_GRID_COMMAND_APPOINT:
      if (!appoint_inviter (membership, &command->member, error))
        return NULL;
      break;
    case INF_GRID_COMMAND_DISMISS:
      if (!dismiss_inviter (membership, store, &command->member, now_unix_us, error))
        return NULL;
      break;
    case INF_GRID_COMMAND_LIST:
      list_inviters (membership, reply->inviters);
      break;
    case INF_GRID_COMMAND_WITHDRAW:
      reply->n_withdrawn = inf_invite_store_withdraw (
          store, is_founder (membership, sender) ? NULL : sender, now_unix_us);
      break;
    }
  return g_steal_pointer (&reply);
}
