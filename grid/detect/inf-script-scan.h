#pragma once

#include "common/inf-copy.h"
#include "grid/detect/inf-main-script.h"
#include "grid/detect/inf-package-db.h"
#include "grid/detect/inf-replay.h"
#include "grid/detect/inf-trust.h"
#include "grid/software/inf-missing.h"
#include "libinfinity/spec/inf-job-spec.h"

/**
 * InfScanNotes:
 * @replay: (nullable): the commands that activate software
 * @trust: (nullable): decides which files are read, run and listed
 * @replies: (nullable): caches the replies of Python as string arrays
 * @own_files: (element-type filename): the user's own files and folders that a command uses
 * @overrides: (element-type filename utf8): maps the file of an installed Python module to its name
 *   if the user has installed another version that takes precedence
 * @words: (element-type filename): the arguments and assignments in scripts that contain a "/"
 * @guesses: (nullable): the set of the folders in which a script names uncertain paths
 * @library_paths: (element-type filename filename): maps a program to the `LD_LIBRARY_PATH` that a
 *   script starts it with
 * @optional: (element-type filename): software that is sent although the job may not use it, and
 *   that therefore must not decide which MPI the job gets
 * @python_headers: (nullable): the directories that may have the headers of each Python
 * @notices: (element-type InfCause): for the user
 * @locale_files: (nullable): the set of paths from inf_locale_files_list(), for every command
 *
 * Findings besides the software that a command is known to use. All own their strings.
 */
typedef struct
{
  GPtrArray *own_files;
  GHashTable *overrides;
  GPtrArray *optional;
  GPtrArray *notices;
  GHashTable *locale_files;
  InfReplay *replay;
  InfTrust *trust;
  GHashTable *replies;
  GPtrArray *python_headers;
  GHashTable *words;
  GHashTable *library_paths;
  GHashTable *guesses;
} InfScanNotes;

GPtrArray *inf_script_scan (const InfJobSpec *spec, const InfJobFindings *findings,
                            const InfPackageDb *package_db, const char *program,
                            const char *const *args, InfScanNotes *notes, InfCopy *copy,
                            GError **error);
GPtrArray *inf_script_scan_missing (const InfJobSpec *spec, const InfJobFindings *findings,
                                    const InfPackageDb *package_db, InfTrust *trust,
                                    const InfMissing *missing, char **ret_path, InfCopy *copy,
                                    GError **error);
char *inf_script_identify (const InfJobSpec *spec, const InfJobFindings *findings);
