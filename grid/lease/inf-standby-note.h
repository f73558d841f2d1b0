#pragma once

#include "common/record/inf-record.h"
#include "discovery/identity/inf-keypair.h"

/* A standby note is a submitter's signed statement that another node may lease slots on its behalf,
 * until the note expires. It commits the submitter to no payment. */

#define INF_STANDBY_NOTE_MAX_SIZE_BYTES 512

GBytes *inf_standby_note_sign (const InfKeypair *submitter, const InfPeerId *standby,
                               gint64 expires_unix_us);
gboolean inf_standby_note_verify (GBytes *note, const InfPeerId *standby, gint64 now_unix_us,
                                  InfPeerId *ret_submitter, GError **error);
