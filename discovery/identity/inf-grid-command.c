#include "discovery/identity/inf-grid-command.h"

#include "common/inf-error.h"
#include "common/inf-wire.h"
#include "discovery/identity/inf-identity-kinds.h"
#include "discovery/identity/inf-membership-private.h"

#include <sodium.h>

/* The fields of InfGridCommand, in this order: lifetime_s, n_uses, verb, gives_grant, member. */
#define COMMAND_TYPE G_VARIANT_TYPE ("(uuybay)")
#define MAX_COMMAND_SIZE_BYTES 1024
#define MAX_REPLY_SIZE_BYTES (1u << 20)

/**
 * inf_grid_command_encode:
 *
 * Returns: (transfer full): the command in wire format; it is unsigned because the connection
 *   authenticates the sender
 */
GBytes *
inf_grid_command_encode (const InfGridCommand *command)
{
  return inf_wire_encode (INF_KIND_GRID_COMMAND,
                          g_variant_new ("(uuyb@ay)", command->lifetime_s, command->n_uses,
                                         (guint8)command->verb, command->gives_grant,
                                         inf_peer_id_to_variant (&command->member)));
}

/**
 * inf_grid_command_decode:
 * @bytes: an untrusted command
 * @ret_command: (out): the decoded command
 * @error: #INF_ERROR_INVALID or #INF_ERROR_TOO_LARGE
 */
gboolean
inf_grid_command_decode (GBytes *bytes, InfGridCommand *ret_command, GError **error)
{
  g_autoptr (GVariant) body
      = inf_wire_decode (bytes, INF_KIND_GRID_COMMAND, COMMAND_TYPE, MAX_COMMAND_SIZE_BYTES, error);
  g_autoptr (GVariant) member = NULL;
  InfGridCommand command;
  guint8 verb;

  if (!body)
    return FALSE;
  g_variant_get (body, "(uuyb@ay)", &command.lifetime_s, &command.n_uses, &verb,
                 &command.gives_grant, &member);
  if (verb > INF_GRID_COMMAND_WITHDRAW || !inf_peer_id_from_variant (member, &command.member))
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID,
                           "the grid's founder does not support this request");
      return FALSE;
    }
  command.verb = verb;
  *ret_command = command;
  return TRUE;
}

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

static GVariant *
make_invite (const InfGridCommand *command, const InfPeerId *sender,
             const InfMembership *membership, InfInviteStore *store, const char *const *addresses,
             gint64 now_unix_us, GError **error)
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
    return NULL;
  g_autoptr (InfInvite) invite
      = inf_invite_new (membership->grid, inf_grid_get_founder (membership->grid), addresses,
                        secret, expires_unix_us);
  g_autofree char *token = inf_invite_to_text (invite);
  return g_variant_new ("(sx)", token, expires_unix_us);
}

static gboolean
appoint_inviter (InfMembership *membership, const InfPeerId *id, GError **error)
{
  if (is_founder (membership, id) || !find_member_name (membership, id))
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID,
                           "an inviter must be a member of the grid other than the founder");
      return FALSE;
    }
  if (!find_inviter (membership, id, NULL))
    g_ptr_array_add (membership->inviters, inf_peer_id_copy (id));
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
    {
      g_set_error_literal (
          error, INF_ERROR, INF_ERROR_NOT_FOUND,
          "that node is not an inviter; run 'infinity grid inviters' to list them");
      return FALSE;
    }
  g_ptr_array_remove_index (membership->inviters, index);
  inf_invite_store_withdraw (store, id, now_unix_us);
  return TRUE;
}

static GVariant *
list_inviters (const InfMembership *membership)
{
  g_auto (GVariantBuilder) list = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("a(ss)"));

  for (guint i = 0; i < membership->inviters->len; i++)
    {
      g_autofree char *id = inf_peer_id_to_text (membership->inviters->pdata[i]);
      const char *name = find_member_name (membership, membership->inviters->pdata[i]);
      g_variant_builder_add (&list, "(ss)", id, name ? name : "");
    }
  return g_variant_new ("(a(ss))", &list);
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
GBytes *
inf_grid_command_execute (const InfGridCommand *command, const InfPeerId *sender,
                          InfMembership *membership, InfInviteStore *store,
                          const char *const *addresses, gint64 now_unix_us, GError **error)
{
  GVariant *reply = NULL;

  if (!check_sender (command, sender, membership, error))
    return NULL;
  switch (command->verb)
    {
    case INF_GRID_COMMAND_INVITE:
      reply = make_invite (command, sender, membership, store, addresses, now_unix_us, error);
      if (!reply)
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
      reply = list_inviters (membership);
      break;
    case INF_GRID_COMMAND_WITHDRAW:
      reply = g_variant_new (
          "(u)", inf_invite_store_withdraw (store, is_founder (membership, sender) ? NULL : sender,
                                            now_unix_us));
      break;
    }
  return inf_wire_encode (INF_KIND_GRID_COMMAND_REPLY, reply ? reply : g_variant_new ("()"));
}

/**
 * inf_grid_command_decode_reply:
 * @verb: the type of the command that was sent
 * @bytes: the untrusted reply
 * @error: #INF_ERROR_INVALID or #INF_ERROR_TOO_LARGE
 *
 * The result depends on @verb. INVITE gives `(sx)`, the new invite's token and expiry time. LIST
 * gives `(a(ss))`, the ids and names of the members that may invite nodes. WITHDRAW gives `(u)`,
 * the number of invite uses that were canceled. The other commands give `()`.
 *
 * Returns: (transfer full) (nullable): the result
 */
GVariant *
inf_grid_command_decode_reply (InfGridCommandVerb verb, GBytes *bytes, GError **error)
{
  const char *type = verb == INF_GRID_COMMAND_INVITE     ? "(sx)"
                     : verb == INF_GRID_COMMAND_LIST     ? "(a(ss))"
                     : verb == INF_GRID_COMMAND_WITHDRAW ? "(u)"
                                                         : "()";

  return inf_wire_decode (bytes, INF_KIND_GRID_COMMAND_REPLY, G_VARIANT_TYPE (type),
                          MAX_REPLY_SIZE_BYTES, error);
}
