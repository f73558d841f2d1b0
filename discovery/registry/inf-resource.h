#pragma once

#include "discovery/files/inf-store.h"
#include "discovery/identity/inf-peer-id.h"

/* Terms for all that one node shares begin so, as no name and no hash does; a member's whole id or
 * a guest's name follows. */
#define INF_TERM_MEMBER "/member/"
#define INF_TERM_GUEST "/guest/"

/**
 * InfResource:
 * @peer: the member that shares it
 * @id: its content
 * @name: what it is called there; a name that a file can have, or ""
 * @guest: where a node has it that is not Infinity, and that @peer answers for: what that is
 * called;
 *   "" otherwise
 * @address: "host:port" where that one answers; "" where @peer has it itself
 *
 * Something that is shared, and by whom. Reference counted, never changes; belongs to the main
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
gboolean inf_resource_has_name (const InfResource *resource, const char *beginning);
gboolean inf_resource_is_of_node (const InfResource *resource, const char *term);
gboolean inf_resource_matches (const InfResource *resource, const char *term);
gboolean inf_resource_address_is_valid (const char *address);
gboolean inf_hash_range (const char *digits, InfObjectId *ret_first, InfObjectId *ret_last);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfResource, inf_resource_unref)
