#pragma once

#include <glib.h>

#define INF_STATE_VERSION_FILE "state-version"

/**
 * InfStateMigration:
 * @pattern: a glob(7) pattern for files, relative to the state directory
 * @convert: returns the new contents of one file, or %NULL on error. It must return damaged
 *   contents unchanged, so that their reader handles them as usual.
 *
 * The step from one version of the state directory to the next. That version covers every file
 * except the databases, which have their own.
 */
typedef struct
{
  const char *pattern;
  GBytes *(*convert) (GBytes *contents, GError **error);
} InfStateMigration;

extern const InfStateMigration inf_state_migrations[];

gboolean inf_state_upgrade (const char *state_dir, const InfStateMigration *migrations,
                            GError **error);
GBytes *inf_state_encode_version (const InfStateMigration *migrations);
gboolean inf_state_convert_import (const char *name, GBytes *version_file, GBytes **contents,
                                   GError **error);
