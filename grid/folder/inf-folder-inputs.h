#pragma once

#include <glib.h>

/* The staged input files, of which every host has a local copy. */
typedef struct _InfFolderInputs InfFolderInputs;

int inf_folder_inputs_survey (const char *dir, GError **error);

InfFolderInputs *inf_folder_inputs_new (int survey_fd);
void inf_folder_inputs_free (InfFolderInputs *inputs);
const char *inf_folder_inputs_find (InfFolderInputs *inputs, int fd);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfFolderInputs, inf_folder_inputs_free)
