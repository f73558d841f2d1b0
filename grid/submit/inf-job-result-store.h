#pragma once

#include "discovery/files/inf-store-pins.h"
#include "grid/job/inf-file-list.h"
#include "grid/job/inf-job.h"

#include <gio/gio.h>

/* Implemented by the daemon, because grid/ cannot depend on results/. */
typedef struct _InfResultWriter InfResultWriter;

/**
 * InfJobHandover:
 * @earlier: (element-type InfJob): private copies of the finished jobs that it depends on, directly
 *   or not
 * @snapshot: (inout): its encoded #InfJobSnapshot
 * @pins: receives the files of the new snapshot
 * @warnings: (element-type utf8): receives lines for the job's log
 * @current: the one of @earlier that an error concerns
 *
 * A request to add the outputs of earlier jobs to the inputs of the job with @spec.
 */
typedef struct
{
  InfJobSpec *spec;
  GPtrArray *earlier;
  GBytes *snapshot;
  InfStorePins *pins;
  GPtrArray *warnings;
  const InfJob *current;
} InfJobHandover;

/**
 * InfJobResultStore:
 * @hold_inputs: takes ownership of the pins that keep a new job's input files in the store. The
 *   pins outlast the session and, while the job needs them, a restart
 * @release_inputs: frees those pins
 * @hand_over: runs the task, whose data is an #InfJobHandover, and which returns a boolean
 * @has_outputs: returns whether @add_outputs was called for @host since the job last chose hosts
 * @add_outputs: records a host's output files, which are verified objects in the store, and its
 *   signed list of them. The host deletes its copy afterwards. Hosts are added in any order
 * @set_checkpoint: likewise records a copy of the checkpoint files, in place of the round's last
 * @prune_outputs: frees the files of earlier attempts that later ones have replaced
 * @save: builds the result from the recorded outputs. The task (transfer full) returns %TRUE when
 *   the result is on disk, or an error
 * @merge: adds the recorded outputs of a batch to its array's result and destination. The task is
 * as for @save. An array has one merge at a time, and repeats it after a crash or an error
 * @release_outputs: deletes the recorded output files from the store
 * @has_result: returns whether a result with this job name exists
 *
 * The interface that turns a job's output files into a saved result. Recorded outputs must survive
 * a crash.
 */
typedef struct
{
  void (*hold_inputs) (InfResultWriter *writer, InfJob *job, InfStorePins *pins);
  void (*release_inputs) (InfResultWriter *writer, InfJob *job);
  void (*hand_over) (InfResultWriter *writer, GTask *task);
  gboolean (*has_outputs) (InfResultWriter *writer, InfJob *job, const InfJobHost *host);
  gboolean (*add_outputs) (InfResultWriter *writer, InfJob *job, const InfJobHost *host,
                           InfFileList *outputs, GBytes *statement, GError **error);
  gboolean (*set_checkpoint) (InfResultWriter *writer, InfJob *job, InfFileList *files,
                              GBytes *statement, GError **error);
  void (*prune_outputs) (InfResultWriter *writer, InfJob *job);
  void (*save) (InfResultWriter *writer, InfJob *job, GTask *task);
  void (*merge) (InfResultWriter *writer, InfJob *array, InfJob *batch, GTask *task);
  void (*release_outputs) (InfResultWriter *writer, InfJob *job);
  gboolean (*has_result) (InfResultWriter *writer, const char *name);
  InfResultWriter *writer;
} InfJobResultStore;
