#pragma once

#include "common/inf-db.h"
#include "common/inf-object.h"

/* The scripts, sources and configuration files of each job, for as long as the job is listed. Jobs
 * with the same files share one list, and lists share the content of each file. */

/**
 * InfKeptFile:
 * @path: its job path, or %INF_KEPT_SOFTWARE
 * @content: (nullable): %NULL if it is too large or no text, or has not been loaded
 */
typedef struct
{
  char *path;
  InfObjectId id;
  GBytes *content;
} InfKeptFile;

/* The entry whose content has a line for each package of the job's software. */
#define INF_KEPT_SOFTWARE ""
/* The entry that stands for the files beyond the limit. */
#define INF_KEPT_REST "/"

#define INF_KEPT_FILES_TABLES                                                                      \
  "CREATE TABLE code_texts (id BLOB PRIMARY KEY NOT NULL, content BLOB NOT NULL);"                 \
  "CREATE TABLE code_lists (version TEXT NOT NULL, path TEXT NOT NULL, id BLOB NOT NULL,"          \
  "  PRIMARY KEY (version, path)) WITHOUT ROWID;"                                                  \
  "CREATE INDEX code_lists_by_id ON code_lists (id);"                                              \
  "CREATE TABLE code (job TEXT PRIMARY KEY NOT NULL, version TEXT NOT NULL);"                      \
  "CREATE INDEX code_by_version ON code (version);"

GPtrArray *inf_kept_files_new (void);
InfKeptFile *inf_kept_files_add (GPtrArray *files, const char *path, const InfObjectId *id);

bool inf_kept_files_put (InfDb *db, const char *job_id, const GPtrArray *files, GError **error);
GPtrArray *inf_kept_files_list (InfDb *db, const char *job_id);
void inf_kept_files_load (InfDb *db, InfKeptFile *file);
bool inf_kept_files_remove (InfDb *db, const char *job_id, GError **error);
