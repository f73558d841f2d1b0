#pragma once

#include "discovery/identity/inf-statement.h"

/* The limits apply to each signer except the recovery key, so that none can crowd out another. */
#define INF_MAX_STATEMENTS_PER_SIGNER 4096
#define INF_MAX_FOUNDER_APPOINTMENTS 32

/**
 * InfStatementSet:
 *
 * The statements that a node has received, in the order of their arrival, and the rules that decide
 * which of them are in force. The set only grows.
 */
typedef struct _InfStatementSet InfStatementSet;

InfStatementSet *inf_statement_set_new (const InfGrid *grid);
void inf_statement_set_free (InfStatementSet *set);

gboolean inf_statement_set_accepts (const InfStatementSet *set, const InfStatement *statement);
gboolean inf_statement_set_has_space (const InfStatementSet *set, const InfPublicKey *key,
                                      InfStatementKind kind, guint n_new);
void inf_statement_set_add (InfStatementSet *set, InfStatement *statement, gint64 now_unix_us);

guint inf_statement_set_get_size (const InfStatementSet *set);
const InfStatement *inf_statement_set_get (const InfStatementSet *set, guint index);
gint64 inf_statement_set_get_arrival_unix_us (const InfStatementSet *set, guint index);
gboolean inf_statement_set_contains (const InfStatementSet *set, const InfStatementId *id);

gboolean inf_statement_set_is_in_force (const InfStatementSet *set, const InfStatement *statement);
gboolean inf_statement_set_trusts_issuer (const InfStatementSet *set,
                                          const InfCertificate *certificate);
gboolean inf_statement_set_may_sign (const InfStatementSet *set, const InfPublicKey *key,
                                     InfStatementKind kind);
const InfStatement *inf_statement_set_get_appointment (const InfStatementSet *set,
                                                       const InfPublicKey *key);
const InfStatement *inf_statement_set_get_dismissal (const InfStatementSet *set,
                                                     const InfPublicKey *key);
