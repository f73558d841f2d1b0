#pragma once

#include "discovery/gossip/message/inf-accusation.h"
#include "discovery/gossip/message/inf-heartbeat.h"
#include "discovery/gossip/message/inf-peer-record.h"
#include "discovery/identity/inf-certificate.h"

#include <glib.h>

/**
 * InfVerifyCache:
 *
 * A cache of verified certificates and records. Gossip delivers the same item many times, but it is
 * verified and stored only once. The cache is reference counted and not thread-safe.
 */
typedef struct _InfVerifyCache InfVerifyCache;

InfVerifyCache *inf_verify_cache_new (InfGrid *grid);
InfVerifyCache *inf_verify_cache_ref (InfVerifyCache *cache);
void inf_verify_cache_unref (InfVerifyCache *cache);

guint inf_verify_cache_count_verified (const InfVerifyCache *cache);

InfPeerRecord *inf_verify_cache_read_record (InfVerifyCache *cache, GBytes *bytes);
InfPeerRecord *inf_verify_cache_check_record (InfVerifyCache *cache, InfPeerRecord *record);
InfCertificate *inf_verify_cache_check_certificate (InfVerifyCache *cache, GBytes *bytes);

void inf_verify_cache_enable_liveness (InfVerifyCache *cache, guint n_claims);
gboolean inf_verify_cache_check_heartbeat (InfVerifyCache *cache, const InfHeartbeat *heartbeat,
                                           const InfPublicKey *subject);
gboolean inf_verify_cache_check_accusation (InfVerifyCache *cache, const InfAccusation *accusation,
                                            const InfPublicKey *accuser);
