#pragma once

#include "discovery/identity/inf-peer-id.h"
#include "grid/job/inf-file-list.h"
#include "grid/job/inf-job-host.h"
#include "grid/job/inf-job-spec.h"
#include "grid/job/inf-job.h"

#include <glib.h>

#define INF_LEASE_MAX_PARTICIPANTS (INF_JOB_SPEC_MAX_NODES + 1)
#define INF_LEASE_MAX_ADDRESSES 16

/**
 * InfLeaseParticipant:
 * @index: its number in the job network; 1 is the launcher, hosts count from 2
 * @peer_id: who it is: the SHA-256 of @public_key
 * @public_key: its key
 * @addresses: (array zero-terminated=1): where its node listens, as "ip:port"
 * @slots: ranks it takes; 0 for the launcher
 */
typedef struct
{
  guint index;
  InfPeerId peer_id;
  InfPublicKey public_key;
  char **addresses;
  guint slots;
} InfLeaseParticipant;

/**
 * InfLeasePrepare:
 * @lease_id: the lease that the host signed
 * @job_id: the job, as in the lease; network channels name it
 * @participants: (element-type InfLeaseParticipant): all, in the order of their index from 1
 * @own_index: which of them the receiver is
 * @program_kind: built-in and own programs are fetched by @program, installed ones found by name
 * @program_name: the installed program's name; where an own program lies in /job; what a built-in
 * one is called
 * @program: its content; zero for an installed one
 * @program_mtime_unix_ns: the modification time of an own program
 * @files: what is to lie in /job, besides the program; nothing where there is a @list
 * @list: the object that has all of it, if that is too large for the message; all zero otherwise
 * @list_content_bytes: how much the files on the list have together
 * @memory_bytes: limit for the whole lease; 0: the host's own
 * @time_limit_us: how long the program may run
 * @shares_folder: whether the first host's /job is that of all
 *
 * Client to host: make the sandbox and its network, fetch the files.
 */
typedef struct
{
  guint8 lease_id[INF_LEASE_ID_SIZE_BYTES];
  guint8 job_id[INF_JOB_ID_SIZE_BYTES];
  GPtrArray *participants;
  guint own_index;
  InfProgramKind program_kind;
  char *program_name;
  InfJobObject program;
  gint64 program_mtime_unix_ns;
  InfFileList *files;
  InfJobObject list;
  guint64 list_content_bytes;
  guint64 memory_bytes;
  guint64 time_limit_us;
  gboolean shares_folder;
} InfLeasePrepare;

/**
 * InfLeasePrepared:
 * @open_mpi_version: of the host, "4.1.4" for example
 * @warnings: (array zero-terminated=1): what the submitter should know, a line each
 */
typedef struct
{
  char *open_mpi_version;
  char **warnings;
} InfLeasePrepared;

void inf_lease_prepare_init (InfLeasePrepare *prepare);
void inf_lease_prepare_clear (InfLeasePrepare *prepare);
GBytes *inf_lease_prepare_encode (const InfLeasePrepare *prepare);
gboolean inf_lease_prepare_decode (InfLeasePrepare *prepare, GBytes *bytes, GError **error);

void inf_lease_prepared_init (InfLeasePrepared *prepared);
void inf_lease_prepared_clear (InfLeasePrepared *prepared);
GBytes *inf_lease_prepared_encode (const InfLeasePrepared *prepared);
gboolean inf_lease_prepared_decode (InfLeasePrepared *prepared, GBytes *bytes, GError **error);

InfLeaseParticipant *inf_lease_participant_new (guint index, const InfPublicKey *public_key,
                                                const char *const *addresses, guint slots);
void inf_lease_participant_free (InfLeaseParticipant *participant);

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (InfLeasePrepare, inf_lease_prepare_clear)
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (InfLeasePrepared, inf_lease_prepared_clear)
