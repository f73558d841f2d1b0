#pragma once

#include "discovery/files/inf-store.h"
#include "discovery/identity/inf-peer-id.h"

/* A search term that starts with one of these prefixes matches all files from one source. The
 * prefix is followed by a node's full peer ID, or by the name of a guest (a source that does not
 * run Infinity). No file name or hash starts with a slash. */
#define INF_TERM_MEMBER "/member/"
#define INF_TERM_GUEST "/guest/"
/* This term matches every file. */
#define INF_TERM_ALL "/all"

/**
 * InfResource:
 * @peer: the node that registered the file
 * @id: the hash of the contents
 * @name: the file's name with its folder, if any (see inf_file_path_is_safe()), or ""
 * @guest: the name of the source if it does not run Infinity (see inf_registry_set_guest()),
 *   otherwise ""
 * @address: the guest's "host:port", or "" if @peer has the file itself
 *
 * A shared file and its source. It is reference counted and immutable. Use it only from the main
 * context.
 */
typedef struct
{
  InfPeerId peer;
  InfObjectId id;
  guint64 size_bytes;
  const char *name;
  const char *guest;
  const char *address;
} InfResource;

InfResource *inf_resource_new (const InfResource *draft);
InfResource *inf_resource_ref (InfResource *resource);
void inf_resource_unref (InfResource *resource);

gboolean inf_resource_has_hash (const InfResource *resource, const char *digits);
gboolean inf_resource_has_name (const InfResource *resource, const char *part);
gboolean inf_resource_is_of_node (const InfResource *resource, const char *term);
gboolean inf_resource_matches (const InfResource *resource, const char *term);
gboolean inf_resource_address_is_valid (const char *address);
char *inf_resource_fold_name (const char *name);
gboolean inf_search_term_is_name (const char *term);
gboolean inf_hash_range (const char *digits, InfObjectId *ret_first, InfObjectId *ret_last);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfResource, inf_resource_unref)
