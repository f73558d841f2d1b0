#pragma once

#include "common/record/inf-record.h"
#include "discovery/identity/inf-peer-id.h"
#include "libinfinity/spec/inf-file-list.h"

/* How the program that made a change has ended. */
typedef enum
{
  INF_CHANGE_FINISHED,    /* except for the tasks in #InfChange.writers */
  INF_CHANGE_FAILED,      /* what it wrote stays, and the user is told */
  INF_CHANGE_INTERRUPTED, /* a later attempt resumes it, and may replace any of its files */
} InfChangeKind;

/**
 * InfFileWriters:
 * @path: the job path of an output, or of a removed file
 * @has_failed: whether a task that failed has written or removed it
 * @has_finished: whether a task that succeeded has written it
 * @task: (nullable): the value of the only task that wrote it, if it is a picture
 *
 * Which tasks wrote a file, according to an untrusted host.
 */
typedef struct
{
  char *path;
  gboolean has_failed;
  gboolean has_finished;
  char *task;
} InfFileWriters;

/**
 * InfChange:
 * @sequence: orders the changes of a job, from 1. The job store assigns it
 * @run_number: tells the job's runs apart
 * @host_name: names the folder for the files whose own paths are taken
 * @is_first_host: whether @host is that of rank 0. Its change comes first
 * @files: those that the run has written or removed on @host since its last change
 * @inputs: the versions of @files that the run started with
 * @previous: their versions at the run's last change
 * @writers: (element-type InfFileWriters): for some of @files
 * @statement: (nullable): the host's signed list, which the result keeps as evidence
 *
 * Outputs that are known to count. A change is never rewritten, and has all that its merge needs,
 * so the merge can be repeated after the run is gone.
 */
typedef struct
{
  guint sequence;
  guint attempt;
  guint run_number;
  InfChangeKind kind;
  InfPeerId host;
  char *host_name;
  gboolean is_first_host;
  InfFileList *files;
  InfFileList *inputs;
  InfFileList *previous;
  GPtrArray *writers;
  GBytes *statement;
} InfChange;

/* The stored form of a change lacks its sequence. */
extern const InfRecordType inf_change_type, inf_file_writers_type;

InfChange *inf_change_new (InfFileList *files);
void inf_change_set_start (InfChange *change, const InfTree *inputs, const InfTree *previous);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfChange, inf_record_unref)
