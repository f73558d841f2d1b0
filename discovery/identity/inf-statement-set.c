#include "discovery/identity/inf-statement-set.h"

/* The authority of each signer:
 *
 *                                   admit  remove  grant  appoint  dismiss
 *   recovery key                             x       x       x        x
 *   founder                           x      x       x       x
 *   appointed by the recovery key     x      x       x
 *   appointed by the founder          x      x
 *
 * No rule reads a signer's clock, because a thief can backdate statements. Instead, a dismissal
 * lists the statements that stay in force. */

typedef struct
{
  InfStatement *statement;
  gint64 arrival_unix_us;
} Entry;

typedef struct
{
  guint n_statements;
  guint n_appointments;          /* signed by this key */
  GSList *appointments;          /* InfStatement, about this key */
  const InfStatement *dismissal; /* nullable; the one with the highest generation */
  GHashTable *kept;              /* the ids in that dismissal */
} Signer;

struct _InfStatementSet
{
  const InfGrid *grid;
  GArray *entries;
  GHashTable *by_id;   /* InfStatementId → InfStatement; owns the statements */
  GHashTable *signers; /* InfPublicKey → Signer */
};

static void
signer_free (gpointer data)
{
  Signer *signer = data;

  g_slist_free (signer->appointments);
  g_clear_pointer (&signer->kept, g_hash_table_unref);
  g_free (signer);
}

/* @grid: must outlive the set */
InfStatementSet *
inf_statement_set_new (const InfGrid *grid)
{
  InfStatementSet *set = g_new (InfStatementSet, 1);

  set->grid = grid;
  set->entries = g_array_new (FALSE, FALSE, sizeof (Entry));
  set->by_id = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, NULL, inf_record_unref);
  set->signers = g_hash_table_new_full (inf_peer_id_hash, inf_public_key_equal, NULL, signer_free);
  return set;
}

void
inf_statement_set_free (InfStatementSet *set)
{
  g_hash_table_unref (set->signers);
  g_hash_table_unref (set->by_id);
  g_array_unref (set->entries);
  g_free (set);
}

static const Signer *
get_signer (const InfStatementSet *set, const InfPublicKey *key)
{
  static const Signer unknown;
  const Signer *signer = g_hash_table_lookup (set->signers, key);

  return signer ? signer : &unknown;
}

static gboolean
is_void (const InfStatementSet *set, const InfPublicKey *key, const InfStatementId *id)
{
  const Signer *signer = get_signer (set, key);

  return signer->dismissal && !g_hash_table_contains (signer->kept, id);
}

/* Returns: (nullable): an appointment of @key that is in force, preferably the recovery key's. The
 *   key may have been dismissed since. */
const InfStatement *
inf_statement_set_get_appointment (const InfStatementSet *set, const InfPublicKey *key)
{
  const InfStatement *found = NULL;

  for (GSList *link = get_signer (set, key)->appointments; link; link = link->next)
    {
      const InfStatement *appointment = link->data;
      if (inf_public_key_equal (&appointment->signer, &set->grid->recovery))
        return appointment;
      if (!is_void (set, &appointment->signer, &appointment->proof.id))
        found = appointment;
    }
  return found;
}

/* Returns: (nullable): the dismissal of @key that applies */
const InfStatement *
inf_statement_set_get_dismissal (const InfStatementSet *set, const InfPublicKey *key)
{
  return get_signer (set, key)->dismissal;
}

/* Implements the table at the top of this file. */
static gboolean
has_role_for (const InfStatementSet *set, const InfPublicKey *key, InfStatementKind kind)
{
  if (inf_public_key_equal (key, &set->grid->recovery))
    return kind != INF_STATEMENT_ADMISSION;
  if (inf_public_key_equal (key, &set->grid->founder))
    return kind != INF_STATEMENT_DISMISSAL;

  const InfStatement *appointment = inf_statement_set_get_appointment (set, key);
  if (!appointment)
    return FALSE;
  if (kind == INF_STATEMENT_GRANT)
    return inf_public_key_equal (&appointment->signer, &set->grid->recovery);
  return kind == INF_STATEMENT_ADMISSION || kind == INF_STATEMENT_REMOVAL;
}

/* Returns: whether @key has the authority for new statements of @kind */
gboolean
inf_statement_set_may_sign (const InfStatementSet *set, const InfPublicKey *key,
                            InfStatementKind kind)
{
  return has_role_for (set, key, kind) && !get_signer (set, key)->dismissal;
}

gboolean
inf_statement_set_is_in_force (const InfStatementSet *set, const InfStatement *statement)
{
  return has_role_for (set, &statement->signer, statement->kind)
         && !is_void (set, &statement->signer, &statement->proof.id);
}

/* Returns whether @key may add @n_new statements. A dismissed signer is limited by its dismissal
 * instead, so that a flood cannot displace the statements that were kept. */
gboolean
inf_statement_set_has_space (const InfStatementSet *set, const InfPublicKey *key,
                             InfStatementKind kind, guint n_new)
{
  const Signer *signer = get_signer (set, key);

  if (signer->dismissal || inf_public_key_equal (key, &set->grid->recovery))
    return TRUE;
  return signer->n_statements + n_new <= INF_MAX_STATEMENTS_PER_SIGNER
         && (kind != INF_STATEMENT_APPOINTMENT
             || signer->n_appointments + n_new <= INF_MAX_FOUNDER_APPOINTMENTS);
}

/**
 * inf_statement_set_trusts_issuer:
 * @certificate: a verified certificate, which need not be in the set
 *
 * A node that was offline may not know the issuer's appointment. It then relies on the endorsement
 * in the certificate, unless that is from a dismissed founder.
 */
gboolean
inf_statement_set_trusts_issuer (const InfStatementSet *set, const InfCertificate *certificate)
{
  const InfPublicKey *issuer = &certificate->terms.issuer;

  if (is_void (set, issuer, &certificate->hash)
      || (!inf_statement_set_contains (set, &certificate->hash)
          && !inf_statement_set_has_space (set, issuer, INF_STATEMENT_ADMISSION, 1)))
    return FALSE;
  return has_role_for (set, issuer, INF_STATEMENT_ADMISSION)
         || certificate->terms.is_endorsed_by_recovery
         || !get_signer (set, &set->grid->founder)->dismissal;
}

/* Returns: whether @statement is new, would be in force, and is within its signer's limits. The
 *   signature is not checked. */
gboolean
inf_statement_set_accepts (const InfStatementSet *set, const InfStatement *statement)
{
  /* If the recovery key could be admitted as a node, its holder could be tricked into dismissing
   * it. */
  return !inf_statement_set_contains (set, &statement->proof.id)
         && !inf_public_key_equal (&statement->subject, &set->grid->recovery)
         && inf_statement_set_is_in_force (set, statement)
         && inf_statement_set_has_space (set, &statement->signer, statement->kind, 1);
}

static Signer *
ensure_signer (InfStatementSet *set, InfPublicKey *key)
{
  if (!g_hash_table_contains (set->signers, key))
    g_hash_table_insert (set->signers, key, g_new0 (Signer, 1));
  return g_hash_table_lookup (set->signers, key);
}

static void
apply_dismissal (Signer *subject, const InfStatement *dismissal)
{
  const InfStatement *current = subject->dismissal;
  gsize size_bytes;
  const InfStatementId *ids = g_bytes_get_data (dismissal->kept, &size_bytes);

  if (current
      && (current->generation == dismissal->generation
              ? inf_peer_id_compare (&current->proof.id, &dismissal->proof.id) > 0
              : current->generation > dismissal->generation))
    return;
  subject->dismissal = dismissal;
  g_clear_pointer (&subject->kept, g_hash_table_unref);
  subject->kept = g_hash_table_new (inf_peer_id_hash, inf_peer_id_equal);
  for (gsize i = 0; i < size_bytes / sizeof *ids; i++)
    g_hash_table_add (subject->kept, (gpointer)&ids[i]);
}

/* @statement: (transfer none): a verified statement that inf_statement_set_accepts() */
void
inf_statement_set_add (InfStatementSet *set, InfStatement *statement, gint64 now_unix_us)
{
  const Entry entry = { statement, now_unix_us };
  Signer *signer = ensure_signer (set, &statement->signer);

  g_hash_table_insert (set->by_id, &statement->proof.id, inf_record_ref (statement));
  g_array_append_val (set->entries, entry);
  signer->n_statements++;
  if (statement->kind == INF_STATEMENT_APPOINTMENT)
    {
      Signer *subject = ensure_signer (set, &statement->subject);
      subject->appointments = g_slist_prepend (subject->appointments, statement);
      signer->n_appointments++;
    }
  else if (statement->kind == INF_STATEMENT_DISMISSAL)
    apply_dismissal (ensure_signer (set, &statement->subject), statement);
}

guint
inf_statement_set_get_size (const InfStatementSet *set)
{
  return set->entries->len;
}

/* Returns: (transfer none): a statement, which may no longer be in force */
const InfStatement *
inf_statement_set_get (const InfStatementSet *set, guint index)
{
  return g_array_index (set->entries, Entry, index).statement;
}

/* Returns: when the statement was added, by this node's clock */
gint64
inf_statement_set_get_arrival_unix_us (const InfStatementSet *set, guint index)
{
  return g_array_index (set->entries, Entry, index).arrival_unix_us;
}

gboolean
inf_statement_set_contains (const InfStatementSet *set, const InfStatementId *id)
{
  return g_hash_table_contains (set->by_id, id);
}
