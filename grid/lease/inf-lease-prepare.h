#pragma once

#include "discovery/identity/inf-peer-id.h"
#include "grid/runtime/net/inf-net-protocol.h"
#include "libinfinity/spec/inf-file-list.h"
#include "libinfinity/spec/inf-job-id.h"
#include "libinfinity/spec/inf-job-spec.h"

/**
 * InfLeasePrepare:
 * @job_id: the same as in the lease; job network channels refer to it
 * @participants: (element-type InfParticipant): sorted by index, starting at 1
 * @own_index: the receiver's index
 * @program_kind: installed programs are looked up by name; other programs are downloaded as
 *   @program
 * @program_name: the program's file name
 * @program_path: (nullable): the job path of a user's program; %NULL or "" if the program is not in
 *   the job folder
 * @program: the program's content; all zero if it is installed or part of the job's software
 * @program_mtime_unix_ns: the modification time of a user's program
 * @working_dir: the absolute path of the directory that the job starts in
 * @home_dir: (nullable): the job's `HOME`. Decoding sets it to @working_dir if there is none
 * @user: (nullable): the job's `USER`. Decoding sets it to "job" if there is none
 * @shared_paths: (array zero-terminated=1): the absolute paths at which the job folder is mounted
 * @files: the input files to put in the job folder; empty if @list is set
 * @list: the stored object that holds the file list if it is too large for the message; otherwise
 *   all zero
 * @list_content_bytes: the total size of the files in @list; 0 if it is not set
 * @manifest: the stored object that holds the manifest of the job's software environment; all zero
 *   if the job uses the host's software
 * @memory_bytes: the limit for the whole lease; 0 uses the host's limit
 * @time_limit_us: how long the program may run
 * @shares_folder: whether all hosts share the first host's job folder
 * @streams_output: whether each `lease.follow` discards the output before its offset. The program
 *   then blocks while its submitter does not read
 * @is_unencrypted: whether the direct sockets between ranks are used without TLS
 * @checkpoint_files: (nullable): the patterns of the files to copy while the program runs
 * @mounts_inputs: whether the job folder may be an overlay on cached inputs, instead of a copy
 * @output_patterns: (nullable): the outputs that are wanted, if the job leaves too many files
 * @log_patterns: (nullable): match a job script's logs, which are wanted too
 *
 * The body of `lease.prepare`, which describes the job and makes the host download its files.
 */
typedef struct
{
  guint8 lease_id[INF_LEASE_ID_SIZE_BYTES];
  guint8 job_id[INF_JOB_ID_SIZE_BYTES];
  GPtrArray *participants;
  guint own_index;
  InfProgramKind program_kind;
  char *program_name;
  char *program_path;
  InfObject program;
  gint64 program_mtime_unix_ns;
  char *working_dir;
  char *home_dir;
  char *user;
  char **shared_paths;
  InfFileList *files;
  InfObject list;
  guint64 list_content_bytes;
  InfObject manifest;
  guint64 memory_bytes;
  guint64 time_limit_us;
  gboolean shares_folder;
  gboolean streams_output;
  gboolean is_unencrypted;
  char **checkpoint_files;
  guint64 checkpoint_interval_us;
  gboolean mounts_inputs;
  char **output_patterns;
  char **log_patterns;
} InfLeasePrepare;

/* The reply, of type inf_lease_prepared_type, has no fields. */
extern const InfRecordType inf_lease_prepare_type, inf_lease_prepared_type;

guint64 inf_lease_prepare_count_bytes (const InfLeasePrepare *prepare);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfLeasePrepare, inf_record_unref)

gboolean inf_lease_prepare_is_user_name (const char *text);
