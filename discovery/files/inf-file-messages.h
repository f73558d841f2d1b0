#pragma once

#include "common/inf-object.h"
#include "discovery/rpc/inf-rpc.h"

#define INF_FILE_NAME_MAX_BYTES 255
#define INF_FILE_PATH_MAX_BYTES 511

gboolean inf_file_name_is_safe (const char *name);
gboolean inf_file_path_is_safe (const char *path);
const char *inf_file_path_get_name (const char *path);
gboolean inf_file_path_ends_with (const char *path, const char *tail);

/**
 * InfFileFound:
 * @is_present: whether the peer has the object
 * @size_bytes: the object's size, or 0 if the peer does not have it
 * @name: (nullable): the peer's name for the file
 */
typedef struct
{
  gboolean is_present;
  guint64 size_bytes;
  const char *name;
} InfFileFound;

typedef struct
{
  InfObject object;
  const char *name;
} InfFileOffer;

/* Queries whether a peer has an object: #InfObjectId → #InfFileFound. */
extern const InfRpcMethod inf_files_find_method;
/* Sends an #InfFileOffer. The reply comes when the file has been received or declined. */
extern const InfRpcMethod inf_files_offer_method;
/* Reports to a source that the data it sent for an #InfObjectId failed verification. */
extern const InfRpcMethod inf_files_damaged_method;

#define INF_SERVICE_PACK "infinity-pack"
/* Limited by the maximum size of a channel header. */
#define INF_FILE_REQUEST_MAX_OBJECTS 1000

GBytes *inf_file_request_encode (const InfObject *objects, guint n_objects);
GArray *inf_file_request_decode (GBytes *bytes, GError **error);
InfLinkChannel *inf_file_request_open_finish (InfLinks *links, GAsyncResult *result,
                                              GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfFileFound, inf_record_unref)
G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfFileOffer, inf_record_unref)
