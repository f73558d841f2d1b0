#include "discovery/identity/inf-statement-batch.h"

#include "common/inf-sha256.h"
#include "common/record/inf-message.h"

#include <stdlib.h>
#include <string.h>

/* Nodes reconcile their statement sets in three steps: they compare digests, one lists the short
 * ids that it knows, and the other replies with batches of the remaining statements. */

/* Verifying this many signatures takes about 30 ms. */
#define MAX_STATEMENTS 256
#define N_RANKS 3

typedef struct
{
  GBytes *bytes;
} Item;

typedef struct
{
  GPtrArray *items;
} Batch;

G_DEFINE_AUTOPTR_CLEANUP_FUNC (Batch, inf_record_unref)

static const InfField item_fields[] = { { "statement", INF_BYTES (Item, bytes) } };
static const InfRecordType item_type = { "batch item", INF_FIELDS (Item, item_fields) };

static const InfField batch_fields[]
    = { { "items", INF_LIST (Batch, items, item_type), .max = MAX_STATEMENTS } };
static const InfRecordType batch_type = { "statement batch", INF_FIELDS (Batch, batch_fields),
                                          .max_size_bytes = INF_STATEMENT_BATCH_MAX_SIZE_BYTES };

static int
compare_short_ids (const void *a, const void *b)
{
  return memcmp (a, b, sizeof (guint64));
}

static GArray *
sort_short_ids (const InfStatementSet *set, gboolean includes_void)
{
  GArray *ids = g_array_new (FALSE, FALSE, sizeof (guint64));

  for (guint i = 0; i < inf_statement_set_get_size (set); i++)
    {
      const InfStatement *statement = inf_statement_set_get (set, i);
      if (includes_void || inf_statement_set_is_in_force (set, statement))
        g_array_append_vals (ids, &statement->proof.id, 1);
    }
  g_array_sort (ids, compare_short_ids);
  return ids;
}

/* Returns: a hash of the statements that are in force, whatever their order */
guint64
inf_statement_batch_compute_digest (const InfStatementSet *set)
{
  g_autoptr (GArray) ids = sort_short_ids (set, FALSE);
  guint64 hash[INF_SHA256_SIZE_BYTES / sizeof (guint64)] = { 0 };

  if (ids->len > 0)
    inf_sha256_of_data (ids->data, ids->len * sizeof (guint64), (guint8 *)hash);
  return GUINT64_FROM_LE (hash[0]);
}

/* Returns: (transfer full): the first eight bytes of each statement's id, sorted */
GBytes *
inf_statement_batch_list_known (const InfStatementSet *set)
{
  g_autoptr (GArray) ids = sort_short_ids (set, TRUE);

  return g_bytes_new (ids->data, ids->len * sizeof (guint64));
}

/* A statement is sent after those that its authority depends on. */
static guint
get_rank (const InfStatementSet *set, const InfStatement *statement)
{
  if (inf_statement_set_may_sign (set, &statement->signer, INF_STATEMENT_DISMISSAL))
    return 0;
  return statement->kind == INF_STATEMENT_APPOINTMENT ? 1 : 2;
}

/**
 * inf_statement_batch_select:
 * @known: (nullable): an untrusted result of inf_statement_batch_list_known()
 * @cursor: (inout) (optional): where to start, untrusted and initially 0. It is set to the start of
 *   the next batch, or to 0 after the last one.
 *
 * Returns: (transfer full): a batch of statements that are in force and not in @known
 */
GBytes *
inf_statement_batch_select (const InfStatementSet *set, GBytes *known, guint64 *cursor)
{
  g_autoptr (Batch) batch = inf_record_new (&batch_type);
  gsize n_known = known ? g_bytes_get_size (known) / sizeof (guint64) : 0;
  guint64 n_statements = inf_statement_set_get_size (set);
  guint64 position = cursor ? *cursor : 0;
  gsize size_bytes = 0;

  for (; position < N_RANKS * n_statements && batch->items->len < MAX_STATEMENTS
         && size_bytes < INF_STATEMENT_BATCH_MAX_SIZE_BYTES / 2;
       position++)
    {
      const InfStatement *statement = inf_statement_set_get (set, position % n_statements);
      if (get_rank (set, statement) != position / n_statements
          || !inf_statement_set_is_in_force (set, statement)
          || (n_known > 0
              && bsearch (&statement->proof.id, g_bytes_get_data (known, NULL), n_known,
                          sizeof (guint64), compare_short_ids)))
        continue;
      inf_record_list_add (batch->items, &item_type, &(Item){ statement->bytes });
      size_bytes += g_bytes_get_size (statement->bytes);
    }
  if (cursor)
    *cursor = position < N_RANKS * n_statements ? position : 0;
  return inf_message_encode (&batch_type, batch);
}

/**
 * inf_statement_batch_decode:
 * @bytes: an untrusted batch, or a single statement or certificate
 * @error: #INF_ERROR_INVALID or #INF_ERROR_TOO_LARGE
 *
 * Returns: (transfer full) (nullable) (element-type InfStatement): the unverified statements
 */
GPtrArray *
inf_statement_batch_decode (GBytes *bytes, GError **error)
{
  g_autoptr (GPtrArray) statements = inf_record_list_new ();
  g_autoptr (Batch) batch = NULL;

  if (inf_message_has_type (&batch_type, bytes))
    {
      batch = inf_message_decode (&batch_type, bytes, error);
      if (!batch)
        return NULL;
    }
  for (guint i = 0; i < (batch ? batch->items->len : 1); i++)
    {
      InfStatement *statement = inf_statement_from_bytes (
          batch ? ((Item *)batch->items->pdata[i])->bytes : bytes, error);
      if (!statement)
        return NULL;
      g_ptr_array_add (statements, statement);
    }
  return g_steal_pointer (&statements);
}
