#pragma once

#include "common/inf-db.h"
#include "common/inf-tree.h"
#include "discovery/identity/inf-peer-id.h"

/**
 * InfFileSample:
 *
 * A few files that stand for all files of a job. Whether a file is in it depends on its content,
 * and not on its name or its job, so the samples of similar jobs overlap as their files do.
 */
typedef GArray InfFileSample;

InfFileSample *inf_file_sample_new (void);
void inf_file_sample_add (InfFileSample *sample, const InfObject *object);
void inf_file_sample_add_tree (InfFileSample *sample, const InfTree *tree);
GBytes *inf_file_sample_encode (InfFileSample *sample);

/**
 * InfSentFiles:
 *
 * Remembers a sample of the files that each host should have in its cache for this node. It is only
 * a hint for the planner, so errors of the database are ignored. For the main thread only.
 */
typedef struct _InfSentFiles InfSentFiles;

#define INF_SENT_FILES_TABLE                                                                       \
  "CREATE TABLE sent (host BLOB PRIMARY KEY NOT NULL, files BLOB NOT NULL);"

InfSentFiles *inf_sent_files_load (InfDb *db);
void inf_sent_files_free (InfSentFiles *self);

void inf_sent_files_note_software (InfSentFiles *self, const InfPeerId *host, const InfTree *tree,
                                   const guint8 *is_requested, gint64 now_unix_us);
void inf_sent_files_note_data (InfSentFiles *self, const InfPeerId *host, InfFileSample *sample,
                               gint64 now_unix_us);
guint64 inf_sent_files_count_bytes (const InfSentFiles *self, const InfPeerId *host, GBytes *sample,
                                    gint64 now_unix_us);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfFileSample, g_array_unref)
G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfSentFiles, inf_sent_files_free)
