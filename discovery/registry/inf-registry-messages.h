#pragma once

#include "discovery/registry/inf-resource.h"

/* What members and supernodes say about resources. Registering goes over a link; searches are
 * datagrams, whose kinds are gossip's, which carries them. A resource of the sender's own travels
 * without the sender's id. */

#define INF_METHOD_REGISTRY_UPDATE "registry.update"
#define INF_KIND_REGISTRY_UPDATE 60
#define INF_KIND_REGISTRY_UPDATED 61
#define INF_REGISTRY_UPDATE_MAX 1000

/**
 * InfRegistryUpdate:
 * @is_anew: whether what the member had registered before counts no more
 * @gone: (element-type InfResource): what it shares no more; content and address count
 * @shared: (element-type InfResource): what it shares; %INF_REGISTRY_UPDATE_MAX in each list
 *
 * A member tells its supernode what is different. The reply is how many resources of it are
 * registered now.
 */
typedef struct
{
  gboolean is_anew;
  GPtrArray *gone;
  GPtrArray *shared;
} InfRegistryUpdate;

void inf_registry_update_clear (InfRegistryUpdate *update);
GBytes *inf_registry_update_encode (const InfRegistryUpdate *update, const InfPeerId *sender);
gboolean inf_registry_update_decode (InfRegistryUpdate *ret_update, GBytes *bytes,
                                     const InfPeerId *sender, GError **error);
GBytes *inf_registry_updated_encode (guint n_registered);
gboolean inf_registry_updated_decode (guint *ret_n_registered, GBytes *bytes, GError **error);

/* Beginnings of hashes or names, and what one answer holds. */
#define INF_SEARCH_MAX_TERMS 16
#define INF_SEARCH_MAX_FOUND 256

gboolean inf_search_check_terms (const char *const *terms, GError **error);
GVariant *inf_search_hold_types (void);

/* @number tells a search's answers from others'. */
GBytes *inf_question_encode (guint64 number, const char *const *terms);
char **inf_question_decode (GBytes *bytes, guint64 *ret_number);
GBytes *inf_answer_encode (guint64 number, GPtrArray *found, gboolean has_more,
                           const InfPeerId *sender);
GPtrArray *inf_answer_decode (GBytes *bytes, const InfPeerId *sender, guint64 *ret_number,
                              gboolean *ret_has_more);

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (InfRegistryUpdate, inf_registry_update_clear)
