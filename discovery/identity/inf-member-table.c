#include "discovery/identity/inf-member-table.h"

#include "discovery/identity/inf-name.h"

#include <string.h>

/* A name belongs to the first key that this node saw with it, until that key is removed. Issue
 * times would let an administrator take over a name by backdating a certificate. Everything else is
 * independent of the order of the statements. */

#define MAX_NUMERIC_SUFFIX 99
/* Limits signed dates, so that adding days to them cannot overflow. */
#define MAX_DATE_UNIX_US (G_MAXINT64 / 2)

typedef struct
{
  InfMember member; /* without a name if the key has no admission or appointment */
  gint64 named_unix_us;
  gboolean has_welcome_grant;
} Row;

struct _InfMemberTable
{
  GHashTable *rows;  /* InfPeerId → Row */
  GHashTable *names; /* folded name → InfPeerId */
  GStringChunk *strings;
  GPtrArray *listed; /* InfMember, oldest first */
};

static char *
append_suffix (const char *name, const char *suffix)
{
  const char *end;

  g_utf8_validate_len (name, MIN (strlen (name), INF_NAME_MAX_BYTES - 1 - strlen (suffix)), &end);
  return g_strdup_printf ("%.*s-%s", (int)(end - name), name, suffix);
}

static gboolean
is_available (const InfMemberTable *table, const InfPeerId *id, const char *name)
{
  g_autofree char *folded = inf_name_fold (name);
  const InfPeerId *owner = g_hash_table_lookup (table->names, folded);

  /* "all" means every node in `infinity host --on`. */
  return owner ? inf_peer_id_equal (owner, id) : g_ascii_strcasecmp (name, "all") != 0;
}

/* Unlike a number, the id is a suffix that all nodes agree on. */
static char *
make_unique (const InfMemberTable *table, const InfPeerId *id, const char *wanted)
{
  char *name = g_strdup (wanted);

  for (guint i = 1; !is_available (table, id, name); i++)
    {
      g_autofree char *short_id = inf_peer_id_to_short (id);
      g_autofree char *suffix
          = i > 1 ? g_strdup_printf ("%s-%u", short_id, i) : g_strdup (short_id);
      inf_set_string (&name, append_suffix (wanted, suffix));
    }
  return name;
}

/* Returns: (transfer full): the valid name @wanted, with a suffix if it belongs to another node */
char *
inf_member_table_choose_name (const InfMemberTable *table, const InfPeerId *id, const char *wanted)
{
  for (guint i = 2; i <= MAX_NUMERIC_SUFFIX && !is_available (table, id, wanted); i++)
    {
      g_autofree char *suffix = g_strdup_printf ("%u", i);
      g_autofree char *name = append_suffix (wanted, suffix);
      if (is_available (table, id, name))
        return g_steal_pointer (&name);
    }
  return make_unique (table, id, wanted);
}

/* A node that joins again may choose another name, so its newest certificate counts. */
static void
claim_name (InfMemberTable *table, Row *row, const char *wanted, gint64 issued_unix_us)
{
  g_autofree char *unique = make_unique (table, &row->member.id, wanted);

  g_hash_table_insert (table->names, inf_name_fold (unique), &row->member.id);
  if (row->member.name && issued_unix_us < row->named_unix_us)
    return;
  row->member.name = g_string_chunk_insert (table->strings, unique);
  row->named_unix_us = issued_unix_us;
}

static Row *
ensure_row (InfMemberTable *table, const InfPublicKey *key)
{
  InfPeerId id;

  inf_peer_id_of_key (key, &id);
  Row *row = g_hash_table_lookup (table->rows, &id);
  if (row)
    return row;
  row = g_new0 (Row, 1);
  row->member.id = id;
  row->member.key = *key;
  row->member.joined_unix_us = MAX_DATE_UNIX_US;
  row->member.removed_unix_us = MAX_DATE_UNIX_US;
  g_hash_table_insert (table->rows, &row->member.id, row);
  return row;
}

static void
add_grant (InfMember *member, guint64 amount_ucredits)
{
  member->granted_ucredits
      += MIN (amount_ucredits, INF_MEMBER_MAX_GRANTED_UCREDITS - member->granted_ucredits);
}

static void
apply_statement (InfMemberTable *table, const InfStatement *statement, const InfGrid *grid)
{
  Row *row = ensure_row (table, &statement->subject);
  InfMember *member = &row->member;

  if (statement->kind == INF_STATEMENT_ADMISSION)
    {
      const InfCertificateTerms *terms = &statement->certificate->terms;
      if (member->next_generation == 0)
        g_ptr_array_add (table->listed, member);
      member->next_generation = MAX (member->next_generation, (guint64)terms->generation + 1);
      row->has_welcome_grant |= terms->gives_grant;
      /* Any administrator can sign any date. */
      gint64 issued_unix_us = MAX (terms->issued_unix_us, grid->created_unix_us);
      member->joined_unix_us = CLAMP (issued_unix_us, 0, member->joined_unix_us);
    }
  else if (statement->kind == INF_STATEMENT_REMOVAL)
    {
      member->min_generation = MAX (member->min_generation, statement->generation);
      member->is_banned |= inf_public_key_equal (&statement->signer, &grid->recovery);
    }
  else if (statement->kind == INF_STATEMENT_GRANT)
    add_grant (member, statement->amount_ucredits);
}

static gboolean
is_revoked (const InfMember *member, guint64 generation)
{
  return member->is_banned || (!member->is_administrator && generation < member->min_generation);
}

/* A member's allowance ends with the earliest removal that no newer certificate has undone. */
static void
date_removals (InfMemberTable *table, const InfStatementSet *set, const InfGrid *grid)
{
  for (guint i = 0; i < inf_statement_set_get_size (set); i++)
    {
      const InfStatement *removal = inf_statement_set_get (set, i);

      if (removal->kind != INF_STATEMENT_REMOVAL || !inf_statement_set_is_in_force (set, removal))
        continue;
      InfMember *member = &ensure_row (table, &removal->subject)->member;
      if (removal->generation >= member->next_generation
          || inf_public_key_equal (&removal->signer, &grid->recovery))
        member->removed_unix_us = MIN (member->removed_unix_us, removal->time_unix_us);
    }
}

/* Names either the current or the removed members. */
static void
assign_names (InfMemberTable *table, const InfStatementSet *set, gboolean are_removed)
{
  for (guint i = 0; i < inf_statement_set_get_size (set); i++)
    {
      const InfStatement *statement = inf_statement_set_get (set, i);

      if (!statement->certificate || !inf_statement_set_is_in_force (set, statement))
        continue;
      const InfCertificateTerms *terms = &statement->certificate->terms;
      Row *row = g_hash_table_lookup (table->rows, &statement->certificate->peer_id);
      /* A node that was admitted again has no claim to its name from before the removal. */
      if (row->member.is_removed == are_removed
          && terms->generation >= MIN (row->member.min_generation, row->member.next_generation - 1))
        claim_name (table, row, terms->name, terms->issued_unix_us);
    }
}

static gboolean
is_name_released (gpointer name, gpointer owner, gpointer table)
{
  return inf_member_table_lookup (table, owner)->is_removed;
}

InfMemberTable *
inf_member_table_new (const InfStatementSet *set, const InfGrid *grid)
{
  InfMemberTable *table = g_new (InfMemberTable, 1);
  GHashTableIter iter;
  Row *row;

  table->rows = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, NULL, g_free);
  table->names = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  table->strings = g_string_chunk_new (INF_NAME_MAX_BYTES);
  table->listed = g_ptr_array_new ();
  for (guint i = 0; i < inf_statement_set_get_size (set); i++)
    if (inf_statement_set_is_in_force (set, inf_statement_set_get (set, i)))
      apply_statement (table, inf_statement_set_get (set, i), grid);
  date_removals (table, set, grid);

  g_hash_table_iter_init (&iter, table->rows);
  while (g_hash_table_iter_next (&iter, NULL, (gpointer *)&row))
    {
      InfMember *member = &row->member;
      member->is_administrator
          = inf_statement_set_may_sign (set, &member->key, INF_STATEMENT_ADMISSION);
      member->is_removed
          = member->next_generation == 0 || is_revoked (member, member->next_generation - 1);
      if (row->has_welcome_grant)
        {
          add_grant (member, grid->credits.grant_ucredits);
          member->allowance_ucredits
              = MIN (grid->credits.allowance_ucredits, INF_MEMBER_MAX_GRANTED_UCREDITS);
        }
    }

  /* Removed nodes get the names that are left, and do not reserve them. */
  assign_names (table, set, FALSE);
  assign_names (table, set, TRUE);
  g_hash_table_foreach_remove (table->names, is_name_released, table);

  g_hash_table_iter_init (&iter, table->rows);
  while (g_hash_table_iter_next (&iter, NULL, (gpointer *)&row))
    {
      InfMember *member = &row->member;
      /* An administrator without a certificate must be visible, so that it can be dismissed. */
      if (!member->name && member->is_administrator)
        {
          g_autofree char *short_id = inf_peer_id_to_short (&member->id);
          claim_name (table, row, short_id, 0);
          g_ptr_array_add (table->listed, member);
        }
    }
  return table;
}

void
inf_member_table_free (InfMemberTable *table)
{
  g_ptr_array_unref (table->listed);
  g_hash_table_unref (table->names);
  g_hash_table_unref (table->rows);
  g_string_chunk_free (table->strings);
  g_free (table);
}

const InfMember *
inf_member_table_lookup (const InfMemberTable *table, const InfPeerId *id)
{
  const Row *row = g_hash_table_lookup (table->rows, id);

  return row && row->member.name ? &row->member : NULL;
}

/* Returns: (transfer container) (element-type InfMember): oldest first, including removed nodes */
GPtrArray *
inf_member_table_list (const InfMemberTable *table)
{
  return g_ptr_array_copy (table->listed, NULL, NULL);
}

gboolean
inf_member_table_is_revoked (const InfMemberTable *table, const InfCertificate *certificate)
{
  const Row *row = g_hash_table_lookup (table->rows, &certificate->peer_id);

  return row && is_revoked (&row->member, certificate->terms.generation);
}

/* Returns: the lowest generation that a new certificate for @id may have */
guint64
inf_member_table_get_min_generation (const InfMemberTable *table, const InfPeerId *id)
{
  const Row *row = g_hash_table_lookup (table->rows, id);

  return row ? row->member.min_generation : 0;
}

static gint64
count_days (const InfMember *member, gint64 now_unix_us)
{
  gint64 end_unix_us
      = MIN (now_unix_us, member->is_removed ? member->removed_unix_us : MAX_DATE_UNIX_US);

  return (MAX (end_unix_us, member->joined_unix_us) - member->joined_unix_us) / G_TIME_SPAN_DAY;
}

/* Returns: the micro-credits of all daily allowances so far. Together with the member's grants,
 *   they never exceed %INF_MEMBER_MAX_GRANTED_UCREDITS */
guint64
inf_member_sum_allowances (const InfMember *member, gint64 now_unix_us)
{
  guint64 most = INF_MEMBER_MAX_GRANTED_UCREDITS - member->granted_ucredits, sum;

  if (!g_uint64_checked_mul (&sum, member->allowance_ucredits,
                             (guint64)count_days (member, now_unix_us)))
    return most;
  return MIN (sum, most);
}

/* Returns: when @member receives its next allowance, or 0 for never */
gint64
inf_member_get_next_allowance_unix_us (const InfMember *member, gint64 now_unix_us)
{
  if (member->is_removed || member->allowance_ucredits == 0)
    return 0;
  return member->joined_unix_us + (count_days (member, now_unix_us) + 1) * G_TIME_SPAN_DAY;
}
