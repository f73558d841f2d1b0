#pragma once

#include "common/record/inf-record.h"
#include "discovery/identity/inf-keypair.h"

#include <glib.h>

#define INF_GRID_ID_SIZE_BYTES 32
#define INF_GRID_KEY_SIZE_BYTES 32

/**
 * InfGridId:
 * @bytes: the SHA-256 of all fields of the #InfGrid except its secret key
 */
typedef struct
{
  guint8 bytes[INF_GRID_ID_SIZE_BYTES];
} InfGridId;

/* The credits that a member starts with (the welcome grant), and then receives every day. */
typedef struct
{
  guint64 grant_ucredits;
  guint64 allowance_ucredits;
} InfGridCredits;

/**
 * InfGrid:
 *
 * The data that all members of a grid share: the grid's id, name and founder, and a secret key.
 * That key encrypts datagrams between members that don't know each other yet. The structure is
 * reference counted and immutable.
 */
typedef struct
{
  InfGridId id; /* computed, not encoded */
  char *name;
  InfPublicKey founder;
  InfPublicKey recovery; /* zero if the grid has no recovery key */
  InfGridCredits credits;
  gint64 created_unix_us;
  guint8 nonce[16];
  guint8 key[INF_GRID_KEY_SIZE_BYTES];
} InfGrid;

/* It includes the secret key, so only members may see it. After decoding, compare the id with the
 * expected one. */
extern const InfRecordType inf_grid_type;

InfGrid *inf_grid_create (const InfPublicKey *founder, const InfPublicKey *recovery,
                          const char *name, const InfGridCredits *credits, gint64 now_unix_us,
                          GError **error);
gboolean inf_grid_has_recovery_key (const InfGrid *grid);

gboolean inf_grid_id_equal (const InfGridId *a, const InfGridId *b);
char *inf_grid_id_to_text (const InfGridId *id);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfGrid, inf_record_unref)
