#pragma once

#include <glib.h>

#define INF_IGNORE_FILE_NAME ".infinityignore"

/**
 * InfIgnoreFile:
 *
 * The patterns of one file with the syntax of gitignore(5).
 */
typedef struct _InfIgnoreFile InfIgnoreFile;

/**
 * InfIgnoreMatch:
 * @INF_IGNORE_NO_MATCH: no pattern matches, so the ignore files of the parent directories decide
 * @INF_IGNORE_EXCLUDED: the last matching pattern excludes the path
 * @INF_IGNORE_INCLUDED: the last matching pattern starts with "!"
 */
typedef enum
{
  INF_IGNORE_NO_MATCH,
  INF_IGNORE_EXCLUDED,
  INF_IGNORE_INCLUDED,
} InfIgnoreMatch;

InfIgnoreFile *inf_ignore_file_parse (const char *text);
gboolean inf_ignore_file_check (const char *text, const char *folder, GError **error);
char *inf_ignore_file_make_pattern (const char *name);
void inf_ignore_file_free (InfIgnoreFile *file);

InfIgnoreMatch inf_ignore_file_match (const InfIgnoreFile *file, const char *path,
                                      gboolean is_directory);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfIgnoreFile, inf_ignore_file_free)
