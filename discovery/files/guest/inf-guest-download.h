#pragma once

#include "discovery/files/inf-files.h"

/**
 * InfGuestSource:
 * @proxy: the node with which the guest is registered; may be this node
 * @name: the guest's name
 * @address: the guest's "host:port", which only @proxy connects to
 * @file_name: the guest's name for the file, without a folder, or ""
 * @size_bytes: the registered size, or 0 if it is unknown
 *
 * A guest that claims to have a file (see inf-guest-proxy.h).
 */
typedef struct
{
  InfPeerId proxy;
  char *name;
  char *address;
  char *file_name;
  guint64 size_bytes;
} InfGuestSource;

InfGuestSource *inf_guest_source_copy (const InfGuestSource *source);
void inf_guest_source_free (InfGuestSource *source);
gboolean inf_guest_source_is_worth_adding (const InfGuestSource *source,
                                           const InfFetchProgress *progress);

void inf_guest_download_async (InfLinks *links, InfStore *store, InfTraffic *traffic,
                               const InfGuestSource *source, const InfObjectId *id,
                               GCancellable *cancellable, InfFilesProgressFunc progress,
                               GAsyncReadyCallback callback, gpointer user_data);
gboolean inf_guest_download_finish (GAsyncResult *result, GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfGuestSource, inf_guest_source_free)
