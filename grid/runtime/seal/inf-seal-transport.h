#pragma once

#include "grid/runtime/seal/inf-aead.h"

const InfAead *inf_seal_transport_admit (const void *caller);
bool inf_seal_transport_is_in_use (void);
