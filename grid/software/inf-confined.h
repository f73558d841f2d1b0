#pragma once

#include "common/inf-copy.h"
#include "grid/software/inf-confined-root.h"

/* The only writable directory of a confined program, and its TMPDIR. It starts empty. */
#define INF_CONFINED_TMPDIR "/run/tmp"

GBytes *inf_confined_run (const InfConfinedRoot *root, const char *const *argv,
                          const char *const *environment, const char *working_dir, guint timeout_ms,
                          InfCopy *copy, GError **error);

/* A confined program whose output is read while it runs. */
typedef struct _InfConfined InfConfined;

InfConfined *inf_confined_start (const InfConfinedRoot *root, const char *const *argv,
                                 const char *const *environment, const char *working_dir,
                                 GError **error);
gssize inf_confined_read (InfConfined *self, char *buffer, gsize size_bytes, gint64 deadline_us,
                          InfCopy *copy, GError **error);
void inf_confined_free (InfConfined *self);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfConfined, inf_confined_free)
