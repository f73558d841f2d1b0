#pragma once

#include "common/record/inf-record.h"

/**
 * InfResultFolder:
 * @job_path: "" for the project
 * @path: the local directory that was read at submission
 * @id: of that directory, from inf_dir_identify()
 * @is_file: whether the job got only the file @job_path from that directory
 *
 * A folder that a job got, and that its outputs return to. An input in the project is part of the
 * project, and has no such record.
 */
typedef struct
{
  char *job_path;
  char *path;
  char *id;
  gboolean is_file;
} InfResultFolder;

extern const InfRecordType inf_result_folder_type;

void inf_result_folders_add (GPtrArray *folders, const char *job_path, const char *path,
                             gboolean is_file);
const InfResultFolder *inf_result_folders_get_project (const GPtrArray *folders);
const InfResultFolder *inf_result_folders_find_input (const GPtrArray *folders,
                                                      const char *job_path);
gboolean inf_result_folders_is_project_path (const GPtrArray *folders, const char *path);
gboolean inf_result_folders_contain (const GPtrArray *folders, const char *job_path);
gboolean inf_result_folders_is_tool_state (const GPtrArray *folders, const char *job_path);
gboolean inf_result_folders_is_spare (const GPtrArray *folders, const char *job_path);

const char *inf_result_folder_get_below (const InfResultFolder *folder, const char *job_path);
gboolean inf_result_folder_is_at (const InfResultFolder *folder, const char *path);
int inf_result_folder_open (const InfResultFolder *folder, GError **error);
gboolean inf_result_folder_has_software_name (const char *name);
gboolean inf_result_folder_is_protected (const InfResultFolder *folder);
