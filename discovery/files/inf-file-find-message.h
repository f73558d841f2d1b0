#pragma once

#include "discovery/files/inf-store.h"

#include <glib.h>

/* Queries whether a peer has an object. The request is the object's id, and the reply is an
 * #InfFileFound. */
#define INF_METHOD_FILES_FIND "files.find"
#define INF_KIND_FILE_FIND 71
#define INF_KIND_FILE_FOUND 72

#define INF_FILE_NAME_MAX_BYTES 255

/**
 * InfFileFound:
 * @is_present: whether the peer has the object
 * @size_bytes: the object's size, or 0 if the peer does not have it
 * @name: the peer's name for the file, or ""
 */
typedef struct
{
  gboolean is_present;
  guint64 size_bytes;
  char name[INF_FILE_NAME_MAX_BYTES + 1];
} InfFileFound;

gboolean inf_file_name_is_safe (const char *name);

GBytes *inf_file_find_encode (const InfObjectId *id);
gboolean inf_file_find_decode (InfObjectId *ret_id, GBytes *bytes, GError **error);
GBytes *inf_file_found_encode (const InfFileFound *found);
gboolean inf_file_found_decode (InfFileFound *ret_found, GBytes *bytes, GError **error);

/* Offers a file to a peer. The reply is sent when the file has been received or declined. */
#define INF_METHOD_FILES_OFFER "files.offer"
#define INF_KIND_FILE_OFFER 202

GBytes *inf_file_offer_encode (const InfObject *object, const char *name);
gboolean inf_file_offer_decode (InfObjectId *ret_id, InfFileFound *ret_found, GBytes *bytes,
                                GError **error);
