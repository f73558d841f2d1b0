#include "libinfinity/views/inf-file-view.h"

const char *const inf_transfer_state_names[]
    = { "offered", "searching", "fetching", "done", "failed", "cancelled", NULL };

static const InfField file_fields[] = {
  { "sha256", INF_STRING (InfFileView, sha256), .help = "The hash in hexadecimal" },
  { "size", INF_UINT64 (InfFileView, size_bytes), .unit = INF_UNIT_BYTES, .help = "The size" },
  { "name", INF_STRING (InfFileView, name),
    .help = "The name that it was added or downloaded with; empty if only jobs use it" },
  { "added-unix", INF_INT64 (InfFileView, added_unix), .unit = INF_UNIT_UNIX_MICROSECONDS,
    .help = "When it was stored" },
  { "shared", INF_BOOLEAN (InfFileView, is_shared),
    .help = "Whether the owner added or downloaded it, so that it stays until removed" },
  { "in-folder", INF_BOOLEAN (InfFileView, is_in_folder),
    .help = "Whether it is listed only because it is shared in place" },
  { "in-use", INF_BOOLEAN (InfFileView, is_in_use),
    .help = "Whether a job or a transfer is using it" },
};
const InfRecordType inf_file_view_type
    = { "file", INF_FIELDS (InfFileView, file_fields), INF_RECORD_DICTIONARY };

static const InfField transfer_fields[] = {
  { "id", INF_STRING (InfTransferView, id), .help = "The transfer id" },
  { "sha256", INF_STRING (InfTransferView, sha256), .help = "The file's hash" },
  { "name", INF_STRING (InfTransferView, name), .help = "The file's name" },
  { "size", INF_UINT64 (InfTransferView, size_bytes), .unit = INF_UNIT_BYTES,
    .help = "The size; 0 while unknown" },
  { "received", INF_UINT64 (InfTransferView, received_bytes), .unit = INF_UNIT_BYTES,
    .help = "The amount received so far" },
  { "rate", INF_UINT64 (InfTransferView, rate), .unit = INF_UNIT_BYTES_PER_SECOND,
    .help = "The current rate" },
  { "sources", INF_UINT32 (InfTransferView, n_sources),
    .help = "The number of peers that are sending" },
  { "from", INF_STRING (InfTransferView, from),
    .help = "The sending peer's name; empty until one is known" },
  { "from-id", INF_STRING (InfTransferView, from_id), .help = "That peer's full id, or empty" },
  { "state", INF_ENUM (InfTransferView, state, inf_transfer_state_names),
    .initial = INF_TRANSFER_SEARCHING },
  { "message", INF_STRING (InfTransferView, message),
    .help = "The error message of a failed transfer" },
  { "to", INF_STRING (InfTransferView, to),
    .help = "A path to which the file is also saved, or empty" },
  { "started-unix", INF_INT64 (InfTransferView, started_unix), .unit = INF_UNIT_UNIX_MICROSECONDS,
    .help = "When it started" },
  { "ended-unix", INF_INT64 (InfTransferView, ended_unix), .unit = INF_UNIT_UNIX_MICROSECONDS,
    .help = "When it ended, or 0" },
};
const InfRecordType inf_transfer_view_type
    = { "transfer", INF_FIELDS (InfTransferView, transfer_fields), INF_RECORD_DICTIONARY };

static const InfField finding_fields[] = {
  { "sha256", INF_STRING (InfFindingView, sha256), .help = "The file's hash" },
  { "name", INF_STRING (InfFindingView, name), .help = "Its name on that peer, or empty" },
  { "folder", INF_STRING (InfFindingView, folder),
    .help = "Its folder, starting with the name of the shared folder; empty if it has none" },
  { "size", INF_UINT64 (InfFindingView, size_bytes), .unit = INF_UNIT_BYTES,
    .help = "The size; 0 if a guest registered none" },
  { "peer", INF_STRING (InfFindingView, peer),
    .help = "The full id of the peer that has the file, or with which the guest is registered" },
  { "peer-name", INF_STRING (InfFindingView, peer_name), .help = "That peer's name" },
  { "peer-address", INF_STRING (InfFindingView, peer_address),
    .help = "That peer's HOST:PORT; empty if unknown" },
  { "local", INF_BOOLEAN (InfFindingView, is_local),
    .help = "Whether this node has the file itself" },
  { "rtt-us", INF_INT64 (InfFindingView, rtt_us), .unit = INF_UNIT_MICROSECONDS, .initial = -1,
    .help = "The round-trip time to that peer; 0 for this node, -1 if unknown" },
  { "rtt-estimated", INF_BOOLEAN (InfFindingView, is_estimate),
    .help = "Whether rtt-us is an estimate" },
  { "guest", INF_STRING (InfFindingView, guest),
    .help = "The name of the HTTP guest that has the file, or empty" },
  { "guest-address", INF_STRING (InfFindingView, guest_address),
    .help = "The guest's HOST:PORT, or empty" },
};
const InfRecordType inf_finding_view_type
    = { "search result", INF_FIELDS (InfFindingView, finding_fields), INF_RECORD_DICTIONARY };

static const InfField folders_fields[] = {
  { "paths", INF_STRV (InfFoldersView, paths), .help = "The shared paths" },
  { "files", INF_UINT32 (InfFoldersView, n_files),
    .help = "The number of files that peers can find" },
  { "skipped", INF_UINT32 (InfFoldersView, n_skipped),
    .help = "The number of files that are unreadable, have an unsafe name or exceed the limit of "
            "100,000" },
  { "busy", INF_BOOLEAN (InfFoldersView, is_busy), .help = "Whether a scan is running" },
  { "to-hash", INF_UINT64 (InfFoldersView, left_bytes), .unit = INF_UNIT_BYTES,
    .help = "The amount left to hash, as far as is known" },
};
const InfRecordType inf_folders_view_type
    = { "shared folders", INF_FIELDS (InfFoldersView, folders_fields), INF_RECORD_DICTIONARY };
