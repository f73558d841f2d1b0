#pragma once

#include "discovery/identity/inf-statement-set.h"

#define INF_MEMBER_MAX_GRANTED_UCREDITS ((guint64)G_MAXINT64)

/**
 * InfMember:
 * @name: unique in the grid
 * @granted_ucredits: the welcome grant plus all further grants
 * @allowance_ucredits: per day; 0 without the welcome grant
 * @joined_unix_us: the date of its first certificate, but not before the grid's creation
 * @removed_unix_us: valid if @is_removed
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
  guint64 allowance_ucredits;
  gint64 joined_unix_us;
  gint64 removed_unix_us;
  gboolean is_removed;
  gboolean is_banned;
  gboolean is_administrator;
  guint64 min_generation;
  guint64 next_generation;
} InfMember;

guint64 inf_member_sum_allowances (const InfMember *member, gint64 now_unix_us);
gint64 inf_member_get_next_allowance_unix_us (const InfMember *member, gint64 now_unix_us);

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
