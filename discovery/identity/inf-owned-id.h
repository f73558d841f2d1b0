#pragma once

#include "discovery/identity/inf-peer-id.h"

#define INF_OWNED_ID_SIZE_BYTES 16

void inf_owned_id_generate (const InfPeerId *owner, guint8 ret_id[INF_OWNED_ID_SIZE_BYTES]);
gboolean inf_owned_id_belongs_to (const guint8 id[INF_OWNED_ID_SIZE_BYTES], const InfPeerId *owner);
