#pragma once

#include <glib.h>

#define INF_ANSWER_FILE_GROUP "Project"

/* A key file whose lists of paths can be changed in constant time. A list keeps the order in which
 * its paths were added. */
typedef struct InfAnswerFile InfAnswerFile;

InfAnswerFile *inf_answer_file_new (GKeyFile *keys);
void inf_answer_file_free (InfAnswerFile *self);

GKeyFile *inf_answer_file_get_keys (InfAnswerFile *self);
char **inf_answer_file_list (InfAnswerFile *self, const char *key);
bool inf_answer_file_has (InfAnswerFile *self, const char *key, const char *path);
void inf_answer_file_add (InfAnswerFile *self, const char *key, const char *path);
void inf_answer_file_remove (InfAnswerFile *self, const char *key, const char *path);
gboolean inf_answer_file_save (InfAnswerFile *self, const char *file, GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfAnswerFile, inf_answer_file_free)
