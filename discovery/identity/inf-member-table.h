#pragma once

#include "discovery/identity/inf-statement-set.h"

#define INF_MEMBER_MAX_GRANTED_UCREDITS ((guint64)G_MAXINT64)

/**
 * InfMember:
 * @name: unique in the grid
 * @granted_ucredits: the welcome grant plus all further grants
 * @is_banned: whether the recovery key removed the node, which is permanent
 * @min_generation: the node's certificates below this generation are revoked
 * @next_generation: higher than that of all known certificates of the node
 *
 * A node that is or was a member.
 */
typedef struct
{
  InfPeerId id;
  InfPublicKey key;
  const char *name;
  guint64 granted_ucredits;
  gboolean is_removed;
  gboolean is_banned;
  gboolean is_administrator;
  guint64 min_generation;
  guint64 next_generation;
} InfMember;

/* The members that follow from the statements in force. It is immutable. */
typedef struct _InfMemberTable InfMemberTable;

InfMemberTable *inf_member_table_new (const InfStatementSet *set, const InfGrid *grid);
void inf_member_table_free (InfMemberTable *table);

const InfMember *inf_member_table_lookup (const InfMemberTable *table, const InfPeerId *id);
GPtrArray *inf_member_table_list (const InfMemberTable *table);
gboolean inf_member_table_is_revoked (const InfMemberTable *table,
                                      const InfCertificate *certificate);
char *inf_member_table_choose_name (const InfMemberTable *table, const InfPeerId *id,
                                    const char *wanted);
guint64 inf_member_table_get_min_generation (const InfMemberTable *table, const InfPeerId *id);
