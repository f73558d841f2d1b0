#pragma once

#include "common/inf-copy.h"
#include "grid/software/inf-confined-root.h"

/* The only writable directory of a confined program, and its TMPDIR. It starts empty. */
#define INF_CONFINED_TMPDIR "/run/tmp"

GBytes *inf_confined_run (const InfConfinedRoot *root, const char *const *argv,
                          const char *const *environment, const char *working_dir, guint timeout_ms,
                          InfCopy *copy, GError **error);
