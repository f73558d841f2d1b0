#pragma once

#include "discovery/identity/inf-invite-store.h"
#include "discovery/identity/inf-membership.h"

#include <glib.h>

/**
 * InfGridCommandVerb:
 * @INF_GRID_COMMAND_INVITE: create an invite (founder and inviters)
 * @INF_GRID_COMMAND_REMOVE: remove a member (founder and inviters; only the founder can remove an
 *   inviter)
 * @INF_GRID_COMMAND_APPOINT: make a member an inviter (founder only)
 * @INF_GRID_COMMAND_DISMISS: make an inviter an ordinary member again (founder only)
 * @INF_GRID_COMMAND_LIST: list the inviters (any member)
 * @INF_GRID_COMMAND_WITHDRAW: cancel unused invites (the sender's own, or all if the sender is the
 *   founder)
 *
 * The administrative commands, with who may send them in parentheses. An inviter is a member that
 * the founder allows to invite and remove nodes.
 */
typedef enum
{
  INF_GRID_COMMAND_INVITE,
  INF_GRID_COMMAND_REMOVE,
  INF_GRID_COMMAND_APPOINT,
  INF_GRID_COMMAND_DISMISS,
  INF_GRID_COMMAND_LIST,
  INF_GRID_COMMAND_WITHDRAW,
} InfGridCommandVerb;

/**
 * InfGridCommand:
 * @member: the member to remove from the grid, or whose right to invite nodes is granted or taken
 *   away
 * @lifetime_s: the lifetime of a new invite; 0 means one day
 * @n_uses: how many nodes can join with the invite; 0 means one
 * @gives_grant: whether those nodes get the grid's starting credits (the welcome grant)
 *
 * An administrative command that a member sends to the founder, the only node that can sign for the
 * grid.
 */
typedef struct
{
  InfGridCommandVerb verb;
  InfPeerId member;
  guint32 lifetime_s;
  guint32 n_uses;
  gboolean gives_grant;
} InfGridCommand;

/**
 * InfGridCommandReply:
 * @token: for INVITE, the new invite, which is valid until @expires_unix_us
 * @inviters: for LIST, records of inf_grid_inviter_type
 * @n_withdrawn: for WITHDRAW, the number of invite uses that were canceled
 */
typedef struct
{
  char *token;
  gint64 expires_unix_us;
  GPtrArray *inviters;
  guint n_withdrawn;
} InfGridCommandReply;

extern const InfRecordType inf_grid_command_type, inf_grid_command_reply_type,
    inf_grid_inviter_type;

InfGridCommandReply *inf_grid_command_execute (const InfGridCommand *command,
                                               const InfPeerId *sender, InfMembership *membership,
                                               InfInviteStore *store, const char *const *addresses,
                                               gint64 now_unix_us, GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfGridCommandReply, inf_record_unref)
