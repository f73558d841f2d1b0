#pragma once

#include "common/inf-gpu-offer.h"
#include "grid/runtime/sandbox/inf-device.h"

#include <gio/gio.h>

/**
 * InfGpu:
 * @address: the PCI address, such as "0000:01:00.0"
 * @model: from the self-test; "" until the card has passed it, like @memory_bytes and @details
 * @is_taken: whether a claim has the card
 * @is_enabled: whether the owner shares the card
 * @has_passed: whether its last self-test succeeded
 * @is_busy: whether that test failed only because the card was in use; the pool then repeats it
 * @details: its compute capability and the CUDA version, for people
 * @problem: why the last self-test failed, or ""
 *
 * One of this machine's cards. The fields are read-only.
 */
typedef struct
{
  char *address;
  char *model;
  guint64 memory_bytes;
  gboolean drives_screen;
  gboolean is_taken;
  gboolean is_enabled;
  gboolean has_passed;
  gboolean is_busy;
  char *details;
  char *problem;
} InfGpu;

#define INF_TYPE_GPU_POOL (inf_gpu_pool_get_type ())
G_DECLARE_FINAL_TYPE (InfGpuPool, inf_gpu_pool, INF, GPU_POOL, GObject)

/**
 * InfGpuPool:
 *
 * This machine's cards, and which of them jobs may use. Use it only from the main thread.
 *
 * Signals:
 * `changed`: a card was offered, withdrawn, claimed or released, or a claim was revoked. It is
 * emitted from the main loop, never during a call.
 */

/* The exclusive use of some cards. It holds a reference to its pool. */
typedef struct _InfGpuClaim InfGpuClaim;

InfGpuPool *inf_gpu_pool_new (void);
void inf_gpu_pool_set_enabled (InfGpuPool *pool, const char *addresses);
void inf_gpu_pool_set_owner_idle (InfGpuPool *pool, gboolean is_idle);
void inf_gpu_pool_scan_async (InfGpuPool *pool, GAsyncReadyCallback callback, gpointer user_data);
gboolean inf_gpu_pool_scan_finish (InfGpuPool *pool, GAsyncResult *result, GError **error);

const GPtrArray *inf_gpu_pool_list_all (InfGpuPool *pool);
const GPtrArray *inf_gpu_pool_list_offered (InfGpuPool *pool);
InfGpuOffer inf_gpu_pool_get_offer (InfGpuPool *pool);
gboolean inf_gpu_is_free (InfGpuPool *pool, const InfGpu *gpu);

InfGpuClaim *inf_gpu_pool_claim (InfGpuPool *pool, guint n_cards, guint64 min_memory_bytes);
void inf_gpu_claim_free (InfGpuClaim *claim);
void inf_gpu_claim_mark_free (InfGpuClaim *claim, InfGpuOffer *offer);
gboolean inf_gpu_claim_is_revoked (InfGpuClaim *claim);
void inf_gpu_claim_test_async (InfGpuClaim *claim, GCancellable *cancellable,
                               GAsyncReadyCallback callback, gpointer user_data);
InfDevice *inf_gpu_claim_test_finish (GAsyncResult *result, GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfGpuClaim, inf_gpu_claim_free)
