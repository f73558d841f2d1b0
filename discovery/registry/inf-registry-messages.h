#pragma once

#include "discovery/registry/inf-resource.h"
#include "discovery/rpc/inf-rpc.h"

/* The messages for registering and searching shared files. Registration updates are calls over a
 * TCP link. Search queries and responses are gossip datagrams, so their type codes are in
 * inf-gossip-kinds.h. A response omits the peer ID of files that its sender shares itself. */

#define INF_REGISTRY_UPDATE_MAX 1000

/**
 * InfRegistryUpdate:
 * @is_reset: whether to discard the node's previously registered files first
 * @gone: (element-type InfResource): files to remove, identified by id, address and name
 * @shared: (element-type InfResource): files to add
 *
 * Changes to the files that a node shares, sent to the supernode that indexes them. Each list has
 * at most %INF_REGISTRY_UPDATE_MAX entries. Their `peer` is not sent, because a node can register
 * only its own files.
 */
typedef struct
{
  gboolean is_reset;
  GPtrArray *gone;
  GPtrArray *shared;
} InfRegistryUpdate;

typedef struct
{
  guint n_registered; /* the number of files that the supernode now has for the sender */
} InfRegistryUpdateReply;

extern const InfRpcMethod inf_registry_update_method;

#define INF_REGISTRY_PAGE_MAX 1000

/**
 * InfRegistryListRequest:
 * @address: the "host:port" of one of the callee's guests, or "" for the callee's own files
 * @after_id: the id of the last file on the previous page; zero for the first page
 * @after_name: that file's name, or ""
 */
typedef struct
{
  const char *address;
  InfObjectId after_id;
  const char *after_name;
} InfRegistryListRequest;

/**
 * InfRegistryPage:
 * @files: (element-type InfResource): sorted by id and name. Only the last page has fewer than
 *   %INF_REGISTRY_PAGE_MAX.
 */
typedef struct
{
  GPtrArray *files;
} InfRegistryPage;

/* Lists the files of one source, which can be more than a search returns. */
extern const InfRpcMethod inf_registry_list_method;

/* The maximum numbers of terms in a search query and of files in a response. */
#define INF_SEARCH_MAX_TERMS 16
#define INF_SEARCH_MAX_FOUND 256

gboolean inf_search_check_terms (const char *const *terms, GError **error);
GVariant *inf_search_hold_types (void);

/* @number identifies a search, so that a response can be matched to its query. */
GBytes *inf_search_query_encode (guint64 number, const char *const *terms);
char **inf_search_query_decode (GBytes *bytes, guint64 *ret_number);
GBytes *inf_search_response_encode (guint64 number, GPtrArray *found, gboolean has_more,
                                    const InfPeerId *sender);
GPtrArray *inf_search_response_decode (GBytes *bytes, const InfPeerId *sender, guint64 *ret_number,
                                       gboolean *ret_has_more);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfRegistryUpdate, inf_record_unref)
G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfRegistryUpdateReply, inf_record_unref)
G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfRegistryPage, inf_record_unref)
