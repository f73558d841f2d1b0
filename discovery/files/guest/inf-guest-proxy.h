#pragma once

#include "common/inf-object.h"
#include "common/inf-traffic.h"
#include "discovery/link/inf-links.h"

/* A guest is an HTTP server that registered its files with one node. Other nodes never connect to a
 * guest, because its address is only that node's claim and could point into their own networks.
 * They open a channel to the node instead, which requests the file and forwards the response. */

#define INF_SERVICE_GUEST_FILE "infinity-guest-file"

/* The header of the channel. */
typedef struct
{
  InfObjectId id;
  const char *address; /* the guest's "host:port" */
} InfGuestRequest;

extern const InfRecordType inf_guest_request_type;

/**
 * InfGuestResponseHead:
 * @status: the guest's HTTP status, or 0 if it did not respond
 * @size_bytes: the guest's Content-Length, or 0 if it sent none
 *
 * The first bytes on the channel, in big-endian order. If @status is 200, the file follows.
 */
typedef struct
{
  guint64 status;
  guint64 size_bytes;
} InfGuestResponseHead;

/**
 * InfGuestFileIsRegistered:
 * @address: untrusted
 *
 * Returns: whether a guest at @address has registered the file @id with this node
 */
typedef gboolean (*InfGuestFileIsRegistered) (const char *address, const InfObjectId *id,
                                              gpointer user_data);

void inf_guest_proxy_serve (InfLinks *links, InfTraffic *traffic,
                            InfGuestFileIsRegistered is_registered, gpointer user_data,
                            GDestroyNotify destroy);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfGuestRequest, inf_record_unref)
