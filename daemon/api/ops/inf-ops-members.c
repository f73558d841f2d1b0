#include "daemon/api/ops/inf-ops.h"

#include "common/inf-error.h"
#include "common/inf-hint.h"
#include "daemon/node/inf-node-grid.h"
#include "discovery/identity/inf-administration.h"
#include "discovery/identity/inf-node-name.h"
#include "discovery/identity/inf-recovery-key.h"
#include "discovery/membership/inf-invite-lookup.h"
#include "libinfinity/views/inf-member-view.h"

#define CATCH_UP_TIMEOUT_US (10 * G_TIME_SPAN_SECOND)
#define CATCH_UP_POLL_MS 250

static InfSession *
require_session (InfNode *node, GError **error)
{
  InfConnector *connector = inf_node_get_connector (node);

  return inf_connector_require_session (connector, error) ? inf_connector_get_session (connector)
                                                          : NULL;
}

/* No other node would accept the changes that a removed node signs. */
static InfSession *
require_member_session (InfNode *node, GError **error)
{
  InfSession *session = require_session (node, error);

  return session && inf_peer_network_check_not_removed (session->network, error) ? session : NULL;
}

typedef struct
{
  InfInvite *invite;
  InfInviteCode code;
} Invitation;

static gboolean
derive_code (InfOp *op, GError **error)
{
  Invitation *invitation = op->data;

  return inf_invite_code_derive (&invitation->code, invitation->invite, error);
}

static gboolean
publish_code (InfOp *op, GError **error)
{
  const Invitation *invitation = op->data;
  InfSession *session = require_member_session (op->node, error);

  if (!session
      || !inf_enrollment_service_add_code (session->network->enrollment, invitation->invite,
                                           &invitation->code, error))
    return FALSE;
  g_autofree char *token = inf_invite_to_text (invitation->invite);
  inf_op_return (op,
                 g_variant_new ("(sxbs)", token, invitation->invite->expires_unix_us,
                                inf_reachability_is_local_only (session->reachability),
                                invitation->code.text),
                 NULL);
  return TRUE;
}

void
inf_ops_invite (InfOp *op, guint lifetime_s, guint uses, gboolean gives_grant, GError **error)
{
  InfSession *session = require_member_session (op->node, error);
  const InfInviteTerms terms = { lifetime_s ? lifetime_s * G_TIME_SPAN_SECOND : G_TIME_SPAN_DAY,
                                 MAX (uses, 1), gives_grant };
  InfInvite *invite
      = session ? inf_enrollment_service_invite (session->network->enrollment, &terms, error)
                : NULL;

  if (!invite)
    return;
  const Invitation invitation = { inf_op_own (op, invite, inf_record_unref) };
  inf_op_set_data (op, &invitation, sizeof invitation);
  inf_op_run_in_thread (op, derive_code, publish_code);
}

static gboolean
look_up_invite (InfOp *op, GError **error)
{
  g_autoptr (InfInvite) invite = inf_invite_lookup (op->data, op->cancellable, error);

  if (!invite || !inf_invite_check_expiry (invite, g_get_real_time (), error))
    return FALSE;
  g_autofree char *token = inf_invite_to_text (invite);
  return inf_op_set_value (op, g_variant_new ("(sss)", token, invite->grid_name,
                                              invite->issuer_name ? invite->issuer_name : ""));
}

void
inf_ops_resolve_invite (InfOp *op, const char *text, GError **error)
{
  op->data = (gpointer)text;
  inf_op_run_in_thread (op, look_up_invite, NULL);
}

GVariant *
inf_ops_withdraw_invites (InfNode *node, GError **error)
{
  InfSession *session = require_member_session (node, error);
  guint n_uses;

  if (!session || !inf_enrollment_service_withdraw (session->network->enrollment, &n_uses, error))
    return NULL;
  return g_variant_new_uint32 (n_uses);
}

GVariant *
inf_ops_list_members (InfNode *node)
{
  const InfMembership *membership = inf_node_get_account (node)->membership;
  InfSession *session = inf_connector_get_session (inf_node_get_connector (node));
  InfGossip *gossip = inf_node_get_gossip (node);
  g_autoptr (GPtrArray) members = membership ? inf_membership_list (membership) : NULL;
  g_autoptr (GPtrArray) views = inf_record_list_new ();

  for (guint i = 0; members && i < members->len; i++)
    {
      const InfMember *member = members->pdata[i];
      if (member->is_removed && !member->is_administrator)
        continue;
      g_autoptr (InfPeerInfo) peer = gossip ? inf_gossip_lookup (gossip, &member->id) : NULL;
      g_autofree char *id = inf_peer_id_to_text (&member->id);
      InfMemberView view = { id, member->name, .granted_ucredits = member->granted_ucredits,
                             .is_online = peer && peer->state == INF_PEER_ALIVE };
      if (view.is_online)
        view.last_seen_unix_us = g_get_real_time ();
      else if (session)
        view.last_seen_unix_us = MAX (
            peer ? MIN (peer->last_seen_unix_us, g_get_real_time ()) : 0,
            inf_recovery_delivery_get_last_seen_unix_us (
                inf_membership_sync_get_delivery (session->network->membership_sync), &member->id));
      if (member->is_administrator)
        view.role
            = inf_public_key_equal (&member->key, &inf_membership_get_grid (membership)->founder)
                  ? INF_ROLE_FOUNDER
                  : INF_ROLE_ADMINISTRATOR;
      inf_record_list_add (views, &inf_member_view_type, &view);
    }
  return inf_record_list_to_variant (&inf_member_view_type, views);
}

/* The resolved arguments of a change to one member. */
typedef struct
{
  InfMembership *membership;
  InfMembershipSync *sync;
  InfKeypair *recovery_key; /* nullable */
  InfPeerId id;
} Change;

static void
change_clear (Change *change)
{
  g_clear_pointer (&change->recovery_key, inf_keypair_unref);
}

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (Change, change_clear)

/* @member: (nullable); @recovery_key: "" to sign with this node's key */
static gboolean
change_init (Change *change, InfNode *node, const char *member, const char *recovery_key,
             GError **error)
{
  /* A thief may have removed every member, so dismissals and appointments by the recovery key reach
   * the grid even from a removed node. */
  InfSession *session
      = *recovery_key ? require_session (node, error) : require_member_session (node, error);

  if (!session)
    return FALSE;
  change->membership = session->parts.membership;
  change->sync = session->network->membership_sync;
  if (*recovery_key)
    change->recovery_key = inf_recovery_key_from_text (
        recovery_key, inf_membership_get_grid (change->membership), error);
  return (change->recovery_key || !*recovery_key)
         && (!member || inf_node_name_resolve (change->membership, member, &change->id, error));
}

gboolean
inf_ops_remove_member (InfNode *node, const char *member, GError **error)
{
  g_auto (Change) change = { 0 };

  return change_init (&change, node, member, "", error)
         && inf_administration_remove (change.membership, NULL, &change.id, g_get_real_time (),
                                       error)
         && inf_membership_sync_publish (change.sync, error);
}

gboolean
inf_ops_appoint (InfNode *node, const char *member, const char *recovery_key, GError **error)
{
  g_auto (Change) change = { 0 };

  return change_init (&change, node, member, recovery_key, error)
         && inf_administration_appoint (change.membership, change.recovery_key, &change.id,
                                        g_get_real_time (), error)
         && inf_membership_sync_publish (change.sync, error);
}

/* Returns: (transfer full) (nullable): the set of the ids of @names, or of all members without any
 */
static GHashTable *
resolve_members (const InfMembership *membership, const char *const *names, GError **error)
{
  g_autoptr (GHashTable) ids
      = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, g_free, NULL);
  g_autoptr (GPtrArray) all = inf_membership_list (membership);
  InfPeerId id;

  for (guint i = 0; names[i]; i++)
    {
      if (!inf_node_name_resolve (membership, names[i], &id, error))
        return NULL;
      g_hash_table_add (ids, inf_peer_id_copy (&id));
    }
  for (guint i = 0; !names[0] && i < all->len; i++)
    if (!((const InfMember *)all->pdata[i])->is_removed)
      g_hash_table_add (ids, inf_peer_id_copy (&((const InfMember *)all->pdata[i])->id));
  return g_steal_pointer (&ids);
}

gboolean
inf_ops_grant_credits (InfNode *node, const char *const *members, guint64 amount_ucredits,
                       const char *recovery_key, GError **error)
{
  g_auto (Change) change = { 0 };

  if (!require_member_session (node, error)
      || !change_init (&change, node, NULL, recovery_key, error))
    return FALSE;
  g_autoptr (GHashTable) ids = resolve_members (change.membership, members, error);
  g_autoptr (GList) list = ids ? g_hash_table_get_keys (ids) : NULL;
  return ids
         && inf_administration_grant (change.membership, change.recovery_key, list, amount_ucredits,
                                      g_get_real_time (), error)
         && inf_membership_sync_publish (change.sync, error);
}

/* Returns: (transfer full): a map from each statement in force to the name of its subject */
static GHashTable *
name_subjects (const InfMembership *membership)
{
  const InfStatementSet *set = inf_membership_get_statements (membership);
  GHashTable *names = g_hash_table_new_full (NULL, NULL, NULL, g_free);
  InfPeerId id;

  for (guint i = 0; i < inf_statement_set_get_size (set); i++)
    {
      const InfStatement *statement = inf_statement_set_get (set, i);
      inf_peer_id_of_key (&statement->subject, &id);
      if (inf_statement_set_is_in_force (set, statement))
        g_hash_table_insert (names, (gpointer)statement,
                             g_strdup (inf_membership_get_name (membership, &id)));
    }
  return names;
}

static GVariant *
list_discarded (const InfStatementSet *set, GHashTable *former_names)
{
  g_autoptr (GPtrArray) views = inf_record_list_new ();

  for (guint i = 0; i < inf_statement_set_get_size (set); i++)
    {
      const InfStatement *statement = inf_statement_set_get (set, i);
      const InfMemberChangeView view = { inf_statement_get_kind_name (statement),
                                         g_hash_table_lookup (former_names, statement),
                                         inf_statement_set_get_arrival_unix_us (set, i) };
      if (view.name && !inf_statement_set_is_in_force (set, statement))
        inf_record_list_add (views, &inf_member_change_view_type, &view);
    }
  return inf_record_list_to_variant (&inf_member_change_view_type, views);
}

typedef struct
{
  const char *member;
  const char *recovery_key;
  InfDismissOptions options;
  gint64 started_us;
} Dismissal;

/* An admission that is dated before @since_unix_us but arrived later was either backdated, or made
 * while this node was offline. Only the user can tell which. */
static gboolean
check_late_admissions (const InfStatementSet *set, const InfMember *signer, gint64 since_unix_us,
                       GError **error)
{
  for (guint i = 0; i < inf_statement_set_get_size (set); i++)
    {
      const InfStatement *statement = inf_statement_set_get (set, i);

      if (statement->certificate && inf_public_key_equal (&statement->signer, &signer->key)
          && inf_statement_set_is_in_force (set, statement)
          && statement->certificate->terms.issued_unix_us < since_unix_us
          && inf_statement_set_get_arrival_unix_us (set, i) >= since_unix_us)
        return inf_error_set (
            error, INF_ERROR_NEEDS_APPROVAL,
            "the admission of '%s' is dated before that time, but this node received it later; use "
            "a node that was online then" INF_HINT "to discard all such admissions, add --force",
            statement->certificate->terms.name);
    }
  return TRUE;
}

static gboolean
check_dismissal (const Change *change, const InfDismissOptions *options, GError **error)
{
  const InfStatementSet *set = inf_membership_get_statements (change->membership);
  const InfMember *member = inf_membership_lookup (change->membership, &change->id);

  if (member && !options->removes && !member->is_administrator
      && !inf_statement_set_get_dismissal (set, &member->key))
    return inf_error_set (error, INF_ERROR_INVALID, "'%s' is not an administrator", member->name);
  if (options->removes
      && inf_peer_id_equal (&change->id,
                            &inf_membership_get_certificate (change->membership)->peer_id))
    return inf_error_set (error, INF_ERROR_INVALID,
                          "a node cannot remove itself; run the command on another node");
  return !member || !options->has_since || options->is_forced
         || check_late_admissions (set, member, options->since_unix_us, error);
}

static GVariant *
dismiss (InfNode *node, const Dismissal *dismissal, GError **error)
{
  const InfDismissOptions *options = &dismissal->options;
  g_auto (Change) change = { 0 };
  gint64 now_unix_us = g_get_real_time ();

  if (!change_init (&change, node, dismissal->member, dismissal->recovery_key, error)
      || !check_dismissal (&change, options, error))
    return NULL;
  const InfStatementSet *set = inf_membership_get_statements (change.membership);
  g_autoptr (GHashTable) names = name_subjects (change.membership);
  if (!inf_administration_dismiss (change.membership, change.recovery_key, &change.id,
                                   options->has_since ? &options->since_unix_us : NULL, now_unix_us,
                                   error))
    return NULL;
  /* An administrator without a certificate is no longer listed, and needs no removal. */
  if (options->removes && inf_membership_lookup (change.membership, &change.id)
      && !inf_administration_remove (change.membership, change.recovery_key, &change.id,
                                     now_unix_us, error))
    return NULL;
  if (options->removes)
    inf_peer_network_forget_rejection (
        inf_connector_get_session (inf_node_get_connector (node))->network, &change.id);
  return inf_membership_sync_publish (change.sync, error) ? list_discarded (set, names) : NULL;
}

/* A dismissal voids the statements that this node lacks, so it first fetches them from peers. */
static gboolean
dismiss_when_current (gpointer user_data)
{
  InfOp *op = user_data;
  const Dismissal *dismissal = op->data;
  GError *error = NULL;
  InfSession *session = require_session (op->node, &error);

  if (session)
    {
      InfMembershipSync *sync = session->network->membership_sync;
      gboolean may_proceed = inf_membership_sync_catch_up (sync, dismissal->started_us)
                             || dismissal->options.is_forced;

      if ((!may_proceed || inf_membership_sync_is_pulling (sync))
          && g_get_monotonic_time () < dismissal->started_us + CATCH_UP_TIMEOUT_US)
        return G_SOURCE_CONTINUE;
      if (!may_proceed)
        inf_error_set (&error, INF_ERROR_NEEDS_APPROVAL,
                       "no other node is reachable, so the list of members may be out of date, "
                       "and unlisted members would have to join again" INF_HINT
                       "add --force to continue");
    }
  if (!error && !g_cancellable_set_error_if_cancelled (op->cancellable, &error))
    inf_op_set_value (op, dismiss (op->node, dismissal, &error));
  inf_op_return (op, NULL, error);
  return G_SOURCE_REMOVE;
}

void
inf_ops_dismiss (InfOp *op, const char *member, const char *recovery_key, GVariant *options,
                 GError **error)
{
  Dismissal dismissal = { member, recovery_key, .started_us = g_get_monotonic_time () };
  InfSession *session = require_session (op->node, error);

  if (!session
      || !inf_record_update (&inf_dismiss_options_type, &dismissal.options, options, error))
    return;
  /* Report a mistyped key without waiting. */
  g_autoptr (InfKeypair) key = inf_recovery_key_from_text (
      recovery_key, inf_membership_get_grid (session->parts.membership), error);
  if (!key)
    return;
  inf_op_set_data (op, &dismissal, sizeof dismissal);
  inf_op_add_timeout (op, CATCH_UP_POLL_MS, dismiss_when_current);
}

GVariant *
inf_ops_get_peer (InfNode *node, const char *text, GError **error)
{
  g_autoptr (InfPeerInfo) info = inf_node_find_peer (node, text, error);

  return info ? inf_view_describe_peer (node, info) : NULL;
}
