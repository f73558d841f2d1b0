#include "discovery/identity/inf-node-name.h"

#include "common/inf-base32.h"
#include "common/inf-error.h"
#include "common/inf-hint.h"

/**
 * inf_node_name_get:
 * @certificate: a verified certificate
 *
 * Use this instead of the name in @certificate, which two administrators may have given to
 * different nodes.
 *
 * Returns: (transfer none): the name that is bound to the node's key, valid until @membership
 * changes
 */
const char *
inf_node_name_get (const InfMembership *membership, const InfCertificate *certificate)
{
  const char *bound = inf_membership_get_name (membership, &certificate->peer_id);

  if (bound)
    return bound;
  /* A node can arrive before the statement that admits it. */
  g_autoptr (GPtrArray) members = inf_membership_list (membership);
  for (guint i = 0; i < members->len; i++)
    {
      const InfMember *member = members->pdata[i];
      if (!member->is_removed && g_str_equal (member->name, certificate->terms.name))
        return "(new node)";
    }
  return certificate->terms.name;
}

/* Returns: (nullable): a current member that was admitted with the name of @owner. It has its id as
 *   a suffix on this node, but not on nodes that received the two admissions in the other order. */
static const InfMember *
find_namesake (const InfMembership *membership, const InfMember *owner)
{
  const InfStatementSet *set = inf_membership_get_statements (membership);

  for (guint i = 0; i < inf_statement_set_get_size (set); i++)
    {
      const InfStatement *statement = inf_statement_set_get (set, i);
      const InfCertificate *certificate = statement->certificate;

      if (!certificate || !g_str_equal (certificate->terms.name, owner->name)
          || !inf_statement_set_is_in_force (set, statement))
        continue;
      const InfMember *member = inf_membership_lookup (membership, &certificate->peer_id);
      g_autofree char *suffix = inf_peer_id_to_short (&member->id);
      if (member != owner && !member->is_removed && strstr (member->name, suffix))
        return member;
    }
  return NULL;
}

static gboolean
fail_ambiguous (const char *text, const InfMember *first, const InfMember *second, GError **error)
{
  g_autofree char *first_id = inf_peer_id_to_text (&first->id);
  g_autofree char *second_id = inf_peer_id_to_text (&second->id);

  return inf_error_set (error, INF_ERROR_INVALID,
                        "'%s' matches several nodes; use a full id: %s (%s) or %s (%s)", text,
                        first_id, first->name, second_id, second->name);
}

/**
 * inf_node_name_resolve:
 * @membership: (nullable): %NULL if this node is not in a grid
 * @text: an exact name, a full id, or at least eight characters of an id
 * @error: #INF_ERROR_NOT_FOUND, or #INF_ERROR_INVALID if @text is ambiguous
 *
 * Finds a node among all members, including those that are offline or removed. A full id is never
 * read as a name, and need not be known.
 */
gboolean
inf_node_name_resolve (const InfMembership *membership, const char *text, InfPeerId *ret_id,
                       GError **error)
{
  const InfMember *found = NULL;

  if (inf_peer_id_from_text (text, ret_id))
    return TRUE;
  g_autoptr (GPtrArray) members = membership ? inf_membership_list (membership) : NULL;
  for (guint i = 0; members && i < members->len; i++)
    {
      const InfMember *member = members->pdata[i];
      g_autofree char *id = inf_peer_id_to_text (&member->id);

      if (!g_str_equal (member->name, text) && !inf_base32_is_abbreviation (text, id))
        continue;
      if (found)
        return fail_ambiguous (text, found, member, error);
      found = member;
    }
  if (!found)
    return inf_error_set (
        error, INF_ERROR_NOT_FOUND,
        "no node has the name or id '%s'" INF_HINT "run 'infinity peers' for a list", text);
  const InfMember *namesake
      = g_str_equal (found->name, text) ? find_namesake (membership, found) : NULL;
  if (namesake)
    return fail_ambiguous (text, found, namesake, error);
  *ret_id = found->id;
  return TRUE;
}
