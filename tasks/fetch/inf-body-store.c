#include "tasks/fetch/inf-body-store.h"

#include "tasks/fetch/inf-file-names.h"
#include "tasks/inf-builtin-memory.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

void
inf_body_store_init (InfBodyStore *store, const InfFetchOptions *options)
{
  *store = (InfBodyStore){ .options = options, .file.fd = -1 };
  inf_body_spool_init (&store->spool);
}

/* Frees the spool, and discards an incomplete file. */
void
inf_body_store_clear (InfBodyStore *store)
{
  inf_output_file_discard (&store->file);
  inf_body_spool_clear (&store->spool);
  free (store->bodies);
}

bool
inf_body_store_is_used (const InfBodyStore *store)
{
  return store->options->to_files || store->options->to_stdout;
}

/**
 * inf_body_store_begin:
 * @file_name: (nullable): from inf_file_names_assign(); %NULL without --remote-name
 *
 * Starts a body. Add its data with inf_body_store_add(), then call inf_body_store_end().
 */
bool
inf_body_store_begin (InfBodyStore *store, uint32_t index, const char *file_name,
                      InfBuiltinError *error)
{
  char path[INF_OUTPUT_FILE_PATH_SIZE];

  if (store->options->to_stdout)
    {
      if (store->n_bodies == store->capacity)
        {
          store->capacity = 2 * store->capacity + 64;
          store->bodies
              = inf_builtin_realloc (store->bodies, store->capacity, sizeof *store->bodies);
        }
      store->bodies[store->n_bodies++]
          = (InfStoredBody){ .index = index, .offset = store->spool.size_bytes };
    }
  if (!store->options->to_files)
    return true;
  if (mkdir (INF_FETCH_FOLDER, 0777) < 0 && errno != EEXIST)
    return inf_builtin_error_set (error, INF_BUILTIN_IO, "cannot create '" INF_FETCH_FOLDER "': %s",
                                  strerror (errno));
  snprintf (path, sizeof path, INF_FETCH_FOLDER "/%s", file_name);
  return inf_output_file_open (&store->file, path, error);
}

bool
inf_body_store_add (InfBodyStore *store, const char *data, size_t size_bytes,
                    InfBuiltinError *error)
{
  if (store->options->to_stdout && size_bytes > 0)
    {
      if (!inf_body_spool_append (&store->spool, data, size_bytes, error))
        return false;
      store->bodies[store->n_bodies - 1].size_bytes += size_bytes;
    }
  return !store->options->to_files || inf_output_file_write (&store->file, data, size_bytes, error);
}

bool
inf_body_store_end (InfBodyStore *store, InfBuiltinError *error)
{
  return !store->options->to_files || inf_output_file_commit (&store->file, error);
}
