#pragma once

#include <glib.h>

G_BEGIN_DECLS

/* Programs that start MPI ranks, and therefore can't run inside a rank; %NULL-terminated. */
extern const char *const inf_mpi_launchers[];

gboolean inf_batch_script_check_job (GVariant *spec, const char *local_dir, GError **error);

G_END_DECLS
