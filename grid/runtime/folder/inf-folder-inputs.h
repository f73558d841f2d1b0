#pragma once

#include <glib.h>

/* The job's input files, which were copied to every host before the job started. */
typedef struct _InfFolderInputs InfFolderInputs;

int inf_folder_inputs_survey (const char *dir, GError **error);

InfFolderInputs *inf_folder_inputs_new (int survey_fd);
void inf_folder_inputs_free (InfFolderInputs *inputs);
const char *inf_folder_inputs_find (InfFolderInputs *inputs, int fd);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfFolderInputs, inf_folder_inputs_free)
