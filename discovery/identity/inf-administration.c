#include "discovery/identity/inf-administration.h"

#include "common/inf-error.h"
#include "common/inf-hint.h"

#include <sodium.h>

static const InfKeypair *
choose_signer (const InfMembership *membership, const InfKeypair *recovery_key)
{
  return recovery_key ? recovery_key : inf_membership_get_keypair (membership);
}

/* Checks the signer's authority. Returns: (nullable): the subject of the new statement */
static const InfMember *
find_subject (const InfMembership *membership, const InfKeypair *recovery_key,
              InfStatementKind kind, const InfPeerId *id, GError **error)
{
  const InfMember *member = inf_membership_lookup (membership, id);
  g_autofree char *short_id = inf_peer_id_to_short (id);

  if (!recovery_key && !inf_membership_check_authority (membership, kind, error))
    return NULL;
  /* The recovery key overrules removals by administrators. */
  if (member && (!member->is_removed || (recovery_key && kind != INF_STATEMENT_GRANT)))
    return member;
  inf_error_set (error, INF_ERROR_NOT_FOUND, "'%s' is not a member of grid '%s'",
                 member ? member->name : short_id, inf_membership_get_grid (membership)->name);
  return NULL;
}

static gboolean
sign_and_add (InfMembership *membership, const InfKeypair *recovery_key, const InfStatement *draft,
              gint64 now_unix_us, GError **error)
{
  g_autoptr (InfStatement) statement = inf_statement_sign (
      draft, inf_membership_get_grid (membership), choose_signer (membership, recovery_key));

  return inf_membership_add (membership, &statement, 1, now_unix_us, error);
}

/* Revokes all certificates of @id. The node can be invited again, unless the recovery key removes
 * it. An administrator must be dismissed first. */
gboolean
inf_administration_remove (InfMembership *membership, const InfKeypair *recovery_key,
                           const InfPeerId *id, gint64 now_unix_us, GError **error)
{
  const InfMember *member
      = find_subject (membership, recovery_key, INF_STATEMENT_REMOVAL, id, error);

  if (!member)
    return FALSE;
  if (member->is_administrator)
    return inf_error_set (
        error, INF_ERROR_DENIED,
        "'%s' is an administrator, which only the recovery key can remove" INF_HINT
        "add --recovery",
        member->name);
  const InfStatement draft = { INF_STATEMENT_REMOVAL, .subject = member->key,
                               .generation = member->next_generation, .time_unix_us = now_unix_us };
  return sign_and_add (membership, recovery_key, &draft, now_unix_us, error);
}

gboolean
inf_administration_appoint (InfMembership *membership, const InfKeypair *recovery_key,
                            const InfPeerId *id, gint64 now_unix_us, GError **error)
{
  const InfGrid *grid = inf_membership_get_grid (membership);
  const InfMember *member
      = find_subject (membership, recovery_key, INF_STATEMENT_APPOINTMENT, id, error);

  if (!member)
    return FALSE;
  if (!inf_grid_has_recovery_key (grid))
    return inf_error_set (error, INF_ERROR_DENIED,
                          "grid '%s' has no recovery key, so an administrator could never be "
                          "dismissed; create a new grid" INF_HINT "run 'infinity grid create'",
                          grid->name);
  if (inf_statement_set_get_dismissal (inf_membership_get_statements (membership), &member->key))
    return inf_error_set (error, INF_ERROR_DENIED,
                          "'%s' was dismissed and cannot be appointed again", member->name);
  g_autoptr (GBytes) endorsement
      = inf_certificate_endorse (choose_signer (membership, recovery_key), grid, &member->key);
  const InfStatement draft
      = { INF_STATEMENT_APPOINTMENT, .subject = member->key, .endorsement = endorsement };
  return sign_and_add (membership, recovery_key, &draft, now_unix_us, error);
}

/**
 * inf_administration_grant:
 * @ids: (element-type InfPeerId): distinct members
 * @error: also #INF_ERROR_INVALID if the amount is 0 or too large
 *
 * Grants the amount to each of @ids or, on failure, to none.
 */
gboolean
inf_administration_grant (InfMembership *membership, const InfKeypair *recovery_key,
                          const GList *ids, guint64 amount_ucredits, gint64 now_unix_us,
                          GError **error)
{
  g_autoptr (GPtrArray) grants = inf_record_list_new ();

  if (amount_ucredits == 0)
    return inf_error_set (error, INF_ERROR_INVALID, "the amount must be greater than 0");
  for (; ids; ids = ids->next)
    {
      const InfMember *member
          = find_subject (membership, recovery_key, INF_STATEMENT_GRANT, ids->data, error);

      if (!member)
        return FALSE;
      if (amount_ucredits > INF_MEMBER_MAX_GRANTED_UCREDITS
                                - inf_membership_get_granted (membership, ids->data, now_unix_us))
        return inf_error_set (error, INF_ERROR_INVALID,
                              "the amount is too large for the account of '%s'", member->name);
      InfStatement draft
          = { INF_STATEMENT_GRANT, .subject = member->key, .amount_ucredits = amount_ucredits };
      randombytes_buf (&draft.generation, sizeof draft.generation);
      g_ptr_array_add (grants, inf_statement_sign (&draft, inf_membership_get_grid (membership),
                                                   choose_signer (membership, recovery_key)));
    }
  return inf_membership_add (membership, (InfStatement **)grants->pdata, grants->len, now_unix_us,
                             error);
}

/* Suggests the first whole second after @joined_unix_us. The client may use another time zone. */
static gboolean
refuse_early_time (gint64 joined_unix_us, GError **error)
{
  g_autoptr (GDateTime) time
      = g_date_time_new_from_unix_local (joined_unix_us / G_USEC_PER_SEC + 1);
  g_autofree char *text = time ? g_date_time_format (time, "%F %T%:z") : g_strdup ("TIME");

  return inf_error_set (error, INF_ERROR_INVALID,
                        "this node joined after that time, so it cannot tell which changes are "
                        "older" INF_HINT
                        "the earliest time that works here is --since '%s', which keeps all "
                        "changes from before this node joined",
                        text);
}

/**
 * inf_administration_dismiss:
 * @since_unix_us: (nullable): void the statements of @id that this node received at or after this
 *   time. Another dismissal on the same node can correct the time.
 * @error: also #INF_ERROR_INVALID if this node joined after that time
 *
 * Ends the authority of @id permanently. Its statements that this node does not have are void.
 */
gboolean
inf_administration_dismiss (InfMembership *membership, const InfKeypair *recovery_key,
                            const InfPeerId *id, const gint64 *since_unix_us, gint64 now_unix_us,
                            GError **error)
{
  const InfStatementSet *set = inf_membership_get_statements (membership);
  const InfStatementId *own = &inf_membership_get_certificate (membership)->hash;
  const InfMember *member
      = find_subject (membership, recovery_key, INF_STATEMENT_DISMISSAL, id, error);
  g_autoptr (GByteArray) ids = g_byte_array_new ();

  if (!member)
    return FALSE;
  for (guint i = 0; i < inf_statement_set_get_size (set); i++)
    {
      const InfStatement *statement = inf_statement_set_get (set, i);
      gboolean is_kept = since_unix_us
                             ? inf_statement_set_get_arrival_unix_us (set, i) < *since_unix_us
                             : inf_statement_set_is_in_force (set, statement);
      if (since_unix_us && !is_kept && inf_peer_id_equal (&statement->proof.id, own))
        return refuse_early_time (inf_statement_set_get_arrival_unix_us (set, i), error);
      if (is_kept && inf_public_key_equal (&statement->signer, &member->key))
        g_byte_array_append (ids, statement->proof.id.bytes, sizeof statement->proof.id);
    }

  /* This node may lack some of the statements that the previous dismissal kept. */
  const InfStatement *previous = inf_statement_set_get_dismissal (set, &member->key);
  g_autoptr (GBytes) kept = previous && !since_unix_us ? g_bytes_ref (previous->kept)
                                                       : g_bytes_new (ids->data, ids->len);
  /* The time orders dismissals that were made on nodes that could not reach each other. */
  const InfStatement draft
      = { INF_STATEMENT_DISMISSAL, .subject = member->key, .kept = kept,
          .generation = MAX (previous ? previous->generation + 1 : 0, (guint64)now_unix_us) };
  return sign_and_add (membership, recovery_key, &draft, now_unix_us, error);
}
