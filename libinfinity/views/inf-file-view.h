#pragma once

#include "common/record/inf-record.h"

/**
 * InfTransferState:
 * @INF_TRANSFER_OFFERED: a peer has offered the file, and the owner has not responded
 * @INF_TRANSFER_SEARCHING: peers are being queried
 * @INF_TRANSFER_FETCHING: the file is being downloaded or saved
 * @INF_TRANSFER_DONE: the file is downloaded and saved
 * @INF_TRANSFER_FAILED: the transfer failed; see its message
 * @INF_TRANSFER_CANCELLED: the owner cancelled it
 */
typedef enum
{
  INF_TRANSFER_OFFERED,
  INF_TRANSFER_SEARCHING,
  INF_TRANSFER_FETCHING,
  INF_TRANSFER_DONE,
  INF_TRANSFER_FAILED,
  INF_TRANSFER_CANCELLED,
} InfTransferState;

extern const char *const inf_transfer_state_names[];

/* A file in this node's store. */
typedef struct
{
  const char *sha256;
  guint64 size_bytes;
  const char *name;
  gint64 added_unix;
  gboolean is_shared;
  gboolean is_in_folder;
  gboolean is_in_use;
} InfFileView;

/* A download. */
typedef struct
{
  const char *id;
  const char *sha256;
  const char *name;
  guint64 size_bytes;
  guint64 received_bytes;
  guint64 rate;
  guint n_sources;
  const char *from;
  const char *from_id;
  InfTransferState state;
  const char *message;
  const char *to;
  gint64 started_unix;
  gint64 ended_unix;
} InfTransferView;

/* A shared file on one node. */
typedef struct
{
  const char *sha256;
  const char *name;
  const char *folder;
  guint64 size_bytes;
  const char *peer;
  const char *peer_name;
  const char *peer_address;
  gboolean is_local;
  gint64 rtt_us;
  gboolean is_estimate;
  const char *guest;
  const char *guest_address;
} InfFindingView;

/* The folders and files that are shared in place. */
typedef struct
{
  char **paths;
  guint n_files;
  guint n_skipped;
  gboolean is_busy;
  guint64 left_bytes;
} InfFoldersView;

extern const InfRecordType inf_file_view_type, inf_transfer_view_type, inf_finding_view_type,
    inf_folders_view_type;

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfFileView, inf_record_unref)
G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfTransferView, inf_record_unref)
G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfFoldersView, inf_record_unref)
