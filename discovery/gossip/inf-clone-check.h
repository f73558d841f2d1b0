#pragma once

#include "discovery/identity/inf-grid.h"
#include "discovery/identity/inf-keypair.h"

/**
 * InfCloneCheck:
 *
 * Detects another running node with the same private key, and decides which of the two keeps the
 * identity. It does no I/O.
 */
typedef struct _InfCloneCheck InfCloneCheck;

/**
 * InfCloneCounters:
 *
 * The highest session and incarnation numbers that a node has sent to peers; 0 if it has sent none.
 */
typedef struct
{
  guint64 session;
  guint32 incarnation;
} InfCloneCounters;

/**
 * InfCloneVerdict:
 * @INF_CLONE_UNDECIDED: the datagram proves nothing
 * @INF_CLONE_ORIGINAL: this node keeps the identity
 * @INF_CLONE_COPY: this node must stop using the identity
 */
typedef enum
{
  INF_CLONE_UNDECIDED,
  INF_CLONE_ORIGINAL,
  INF_CLONE_COPY,
} InfCloneVerdict;

InfCloneCheck *inf_clone_check_new (InfKeypair *keypair, const InfGrid *grid,
                                    gint64 installed_unix_us, guint64 session);
void inf_clone_check_free (InfCloneCheck *check);

void inf_clone_check_set_counters (InfCloneCheck *check, InfCloneCounters counters);
GBytes *inf_clone_check_make_query (InfCloneCheck *check, gint64 now_us);
InfCloneVerdict inf_clone_check_receive (InfCloneCheck *check, const guint8 *data, gsize size_bytes,
                                         gint64 now_us, GBytes **ret_reply,
                                         InfCloneCounters *ret_counters);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfCloneCheck, inf_clone_check_free)
