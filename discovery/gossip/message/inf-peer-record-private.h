#pragma once

#include "discovery/gossip/message/inf-peer-record.h"

#define INF_PEER_RECORD_CONTEXT "infinity record"
#define INF_PEER_RECORD_TEXT_MAX_BYTES 40

/* Wide fields come first to minimize padding. */
#define INF_PEER_RECORD_FORMAT "(ttttuuuuuuqqqy@aysss@as@ay@aay@a(yay))"
#define INF_PEER_RECORD_TYPE G_VARIANT_TYPE ("(ttttuuuuuuqqqyaysssasayaaya(yay))")

typedef enum
{
  INF_PEER_RECORD_FIELD_GRID,
  INF_PEER_RECORD_FIELD_MEMORY,
  INF_PEER_RECORD_FIELD_PRICE,
  INF_PEER_RECORD_FIELD_SESSION,
  INF_PEER_RECORD_FIELD_INCARNATION,
  INF_PEER_RECORD_FIELD_SEQUENCE,
  INF_PEER_RECORD_FIELD_SIGNED_S,
  INF_PEER_RECORD_FIELD_LIFETIME_S,
  INF_PEER_RECORD_FIELD_CORES,
  INF_PEER_RECORD_FIELD_LOAD,
  INF_PEER_RECORD_FIELD_SLOTS_TOTAL,
  INF_PEER_RECORD_FIELD_SLOTS_FREE,
  INF_PEER_RECORD_FIELD_PORT,
  INF_PEER_RECORD_FIELD_FLAGS,
  INF_PEER_RECORD_FIELD_SUBJECT,
  INF_PEER_RECORD_FIELD_ARCH,
  INF_PEER_RECORD_FIELD_OS,
  INF_PEER_RECORD_FIELD_OPEN_MPI,
  INF_PEER_RECORD_FIELD_OFFERS,
  INF_PEER_RECORD_FIELD_NEIGHBORS,
  INF_PEER_RECORD_FIELD_ADDRESSES,
  INF_PEER_RECORD_FIELD_EXTENSIONS,
} InfPeerRecordField;

#define INF_PEER_RECORD_FLAG_LEFT 1
#define INF_PEER_RECORD_FLAG_HOSTING 2
#define INF_PEER_RECORD_FLAG_RECLAIMED 4
#define INF_PEER_RECORD_FLAG_SOME_INTERNET 8
#define INF_PEER_RECORD_FLAG_ALL_INTERNET 16
#define INF_PEER_RECORD_FLAG_SHARED_FOLDER 32
/* 64 is reserved: nodes of release 0.9.0 may set it. */
#define INF_PEER_RECORD_FLAG_RELAY 128

/* Optional fields are stored as extensions, each a number and a byte string. Readers ignore
 * extensions that are unknown or malformed. */
#define INF_PEER_RECORD_EXTENSION_AWAY 1       /* when the node returns; Unix seconds, 4 bytes */
#define INF_PEER_RECORD_EXTENSION_COORDINATE 2 /* as in inf_coordinate_to_bytes() */
#define INF_PEER_RECORD_EXTENSION_OBSERVED 3   /* as in inf_address_to_bytes() */
#define INF_PEER_RECORD_EXTENSION_PROTOCOLS 4  /* as in inf_protocols_to_bytes() */
#define INF_PEER_RECORD_EXTENSION_SUPERNODE 5  /* an #InfSupernode, 1 byte */
#define INF_PEER_RECORD_EXTENSION_VERSION 6    /* see inf_version_get() */
#define INF_PEER_RECORD_EXTENSION_STOPS_JOBS 7 /* when sharing ends; Unix seconds, 4 bytes */
#define INF_PEER_RECORD_EXTENSION_PUBLIC 8     /* the configured "HOST[:PORT]" */
#define INF_PEER_RECORD_EXTENSION_DISK 9       /* the disk limit for jobs in MiB, 4 bytes */
#define INF_PEER_RECORD_EXTENSION_PROCESSOR 10 /* an #InfProcessor, 2 + 2 + 1 bytes */
#define INF_PEER_RECORD_EXTENSION_OWNER 11 /* the owner's cores and withheld slots, 2 + 2 bytes */
#define INF_PEER_RECORD_EXTENSION_MAX_TIME 12 /* the time limit for jobs in seconds, 4 bytes */
#define INF_PEER_RECORD_EXTENSION_GPUS 13     /* as in inf_gpu_offer_to_bytes() */

/* A neighbor entry holds measurements of the path to another node. It is little-endian: that
 * node's 8-byte short ID, a 3-byte round-trip time in microseconds, and 1 byte of packet loss in
 * steps of 4 permille. */
#define INF_PEER_RECORD_NEIGHBOR_SIZE_BYTES 12
#define INF_PEER_RECORD_NEIGHBOR_MAX_RTT_US 0xffffff
#define INF_PEER_RECORD_LOSS_STEP_PERMILLE 4
#define INF_PEER_RECORD_LOSS_MAX 250
#define INF_PEER_RECORD_LOSS_UNKNOWN 255

guint64 inf_peer_record_grid_hint (const InfGrid *grid);
gboolean inf_peer_record_text_is_acceptable (const char *text);
