#include "grid/runtime/gpu/inf-gpu-pool.h"

#include "common/inf-clock.h"
#include "common/inf-error.h"
#include "grid/runtime/gpu/inf-gpu-finder.h"
#include "grid/runtime/gpu/inf-gpu-self-test.h"

/* A card is offered while it is enabled and its last self-test has passed. A scan tests all enabled
 * cards, a claim tests its own, and a retry tests those that were busy. Each does so in a thread
 * that gets only addresses. */

#define RETRY_DELAY_MS (5 * 60 * 1000)

struct _InfGpuPool
{
  GObject parent;

  char **enabled;     /* addresses, or "all" */
  GPtrArray *all;     /* of InfGpu; those that are taken stay, because claims point to them */
  GPtrArray *offered; /* borrowed from @all */
  gboolean is_owner_idle;
  gboolean is_scanning;
  GPtrArray *waiting; /* the GTasks that wait for the scan */
  guint changed_id;
  guint retry_id;
  gboolean is_retrying;
};

struct _InfGpuClaim
{
  InfGpuPool *pool;
  GPtrArray *gpus; /* borrowed from the pool */
};

/* The data of a thread. */
typedef struct
{
  char **wanted; /* as InfGpuPool.enabled */
  char **skipped;
  gboolean lists_others;
  GPtrArray *cards; /* the result, of InfGpuCard */
} Survey;

G_DEFINE_FINAL_TYPE (InfGpuPool, inf_gpu_pool, G_TYPE_OBJECT)

static void
gpu_free (gpointer data)
{
  InfGpu *gpu = data;

  g_free (gpu->address);
  g_free (gpu->model);
  g_free (gpu->details);
  g_free (gpu->problem);
  g_free (gpu);
}

static void
inf_gpu_pool_finalize (GObject *object)
{
  InfGpuPool *self = INF_GPU_POOL (object);

  g_clear_handle_id (&self->changed_id, g_source_remove);
  g_clear_handle_id (&self->retry_id, g_source_remove);
  g_strfreev (self->enabled);
  g_ptr_array_unref (self->offered);
  g_ptr_array_unref (self->all);
  g_ptr_array_unref (self->waiting);
  G_OBJECT_CLASS (inf_gpu_pool_parent_class)->finalize (object);
}

static void
inf_gpu_pool_class_init (InfGpuPoolClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_gpu_pool_finalize;
  g_signal_new ("changed", INF_TYPE_GPU_POOL, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE,
                0);
}

static void
inf_gpu_pool_init (InfGpuPool *self)
{
  self->enabled = g_new0 (char *, 1);
  self->all = g_ptr_array_new_with_free_func (gpu_free);
  self->offered = g_ptr_array_new ();
  self->waiting = g_ptr_array_new_with_free_func (g_object_unref);
}

/* Returns: (transfer full): a pool that offers nothing until inf_gpu_pool_set_enabled() */
InfGpuPool *
inf_gpu_pool_new (void)
{
  return g_object_new (INF_TYPE_GPU_POOL, NULL);
}

static gboolean
is_listed (char **addresses, const char *address)
{
  return g_strv_contains ((const char *const *)addresses, address)
         || g_strv_contains ((const char *const *)addresses, "all");
}

static void
emit_changed (gpointer user_data)
{
  InfGpuPool *self = user_data;

  self->changed_id = 0;
  g_signal_emit_by_name (self, "changed");
}

static gboolean
needs_retry (const InfGpu *gpu)
{
  return gpu->is_busy && gpu->is_enabled && !gpu->is_taken;
}

static void retry_busy (gpointer user_data);

static void
update (InfGpuPool *self)
{
  g_ptr_array_set_size (self->offered, 0);
  for (guint i = 0; i < self->all->len; i++)
    {
      InfGpu *gpu = self->all->pdata[i];

      gpu->is_enabled = is_listed (self->enabled, gpu->address);
      /* A card that is enabled again must not be offered before its next test. */
      gpu->has_passed &= gpu->is_enabled;
      if (gpu->has_passed && self->offered->len < INF_GPU_MAX_CARDS)
        g_ptr_array_add (self->offered, gpu);
      if (needs_retry (gpu) && self->retry_id == 0 && !self->is_retrying)
        self->retry_id
            = g_timeout_add_once (inf_clock_scale_timeout (RETRY_DELAY_MS), retry_busy, self);
    }
  if (self->changed_id == 0)
    self->changed_id = g_idle_add_once (emit_changed, self);
}

static InfGpu *
ensure_gpu (InfGpuPool *self, const char *address)
{
  for (guint i = 0; i < self->all->len; i++)
    {
      InfGpu *gpu = self->all->pdata[i];

      if (g_str_equal (gpu->address, address))
        return gpu;
    }
  InfGpu *gpu = g_new (InfGpu, 1);
  *gpu = (InfGpu){ g_strdup (address), g_strdup (""), .details = g_strdup (""),
                   .problem = g_strdup ("") };
  g_ptr_array_add (self->all, gpu);
  return gpu;
}

static void
store_results (InfGpuPool *self, const GPtrArray *cards)
{
  for (guint i = 0; i < cards->len; i++)
    {
      const InfGpuCard *card = cards->pdata[i];
      InfGpu *gpu = ensure_gpu (self, card->address);
      gboolean is_still_busy = gpu->is_busy && card->is_busy;

      gpu->drives_screen = card->drives_screen;
      gpu->has_passed = card->model != NULL;
      gpu->is_busy = card->is_busy;
      inf_set_string (&gpu->problem, g_strdup (card->problem ?: ""));
      if (card->problem && !is_still_busy && is_listed (self->enabled, card->address))
        g_message ("GPU %s is not offered: %s", card->address, card->problem);
      if (!gpu->has_passed)
        continue;
      inf_set_string (&gpu->model, g_strdup (card->model));
      inf_set_string (&gpu->details, g_strdup (card->details));
      gpu->memory_bytes = card->memory_bytes;
    }
  update (self);
}

static void
survey_free (gpointer data)
{
  Survey *survey = data;

  g_strfreev (survey->wanted);
  g_strfreev (survey->skipped);
  g_clear_pointer (&survey->cards, g_ptr_array_unref);
  g_free (survey);
}

static gboolean
has_address (gconstpointer card, gconstpointer address)
{
  return g_str_equal (((const InfGpuCard *)card)->address, address);
}

static void
run_survey (GTask *task, gpointer source, gpointer data, GCancellable *cancellable)
{
  Survey *survey = data;
  g_autoptr (GPtrArray) found = inf_gpu_find_cards ();

  for (char **address = survey->wanted; *address; address++)
    {
      if (g_str_equal (*address, "all")
          || g_ptr_array_find_with_equal_func (found, *address, has_address, NULL))
        continue;
      InfGpuCard *card = inf_gpu_card_new (*address);
      card->problem = g_strdup ("there is no card at this address");
      g_ptr_array_add (found, card);
    }
  survey->cards = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_gpu_card_free);
  while (found->len > 0)
    {
      g_autoptr (InfGpuCard) card = g_ptr_array_steal_index (found, 0);
      gboolean is_wanted = is_listed (survey->wanted, card->address);

      if (is_listed (survey->skipped, card->address) || (!is_wanted && !survey->lists_others))
        continue;
      if (is_wanted && !card->problem)
        inf_gpu_self_test_run (card, cancellable);
      g_ptr_array_add (survey->cards, g_steal_pointer (&card));
    }
  g_task_return_boolean (task, TRUE);
}

static void
start_survey (InfGpuPool *self, const Survey *survey, GCancellable *cancellable,
              GAsyncReadyCallback callback, gpointer user_data)
{
  g_autoptr (GTask) task = g_task_new (self, cancellable, callback, user_data);

  g_task_set_task_data (task, g_memdup2 (survey, sizeof *survey), survey_free);
  g_task_run_in_thread (task, run_survey);
}

static void
on_retried (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfGpuPool *self = INF_GPU_POOL (source);
  const Survey *survey = g_task_get_task_data (G_TASK (result));

  self->is_retrying = FALSE;
  store_results (self, survey->cards);
}

/* A scan would also test the cards that have failed, which stay withdrawn. */
static void
retry_busy (gpointer user_data)
{
  InfGpuPool *self = user_data;
  g_autoptr (GStrvBuilder) addresses = g_strv_builder_new ();

  self->retry_id = 0;
  for (guint i = 0; i < self->all->len; i++)
    {
      const InfGpu *gpu = self->all->pdata[i];

      if (needs_retry (gpu))
        g_strv_builder_add (addresses, gpu->address);
    }
  const Survey survey = { g_strv_builder_end (addresses), g_new0 (char *, 1) };
  self->is_retrying = TRUE;
  start_survey (self, &survey, NULL, on_retried, NULL);
}

/* Returns: (transfer full): the addresses of those @gpus that a claim has */
static char **
list_taken (const GPtrArray *gpus)
{
  g_autoptr (GStrvBuilder) addresses = g_strv_builder_new ();

  for (guint i = 0; i < gpus->len; i++)
    {
      const InfGpu *gpu = gpus->pdata[i];

      if (gpu->is_taken)
        g_strv_builder_add (addresses, gpu->address);
    }
  return g_strv_builder_end (addresses);
}

static void
remove_missing (InfGpuPool *self, const Survey *survey)
{
  for (guint i = self->all->len; i > 0; i--)
    {
      const InfGpu *gpu = self->all->pdata[i - 1];
      gboolean is_found
          = g_ptr_array_find_with_equal_func (survey->cards, gpu->address, has_address, NULL);

      if (!is_found && !gpu->is_taken && !is_listed (survey->skipped, gpu->address))
        g_ptr_array_remove_index (self->all, i - 1);
    }
}

static void scan (InfGpuPool *self);

/* A scan skips a card that a job has, also if the owner has just enabled it again. */
static void
scan_if_untested (InfGpuPool *self)
{
  for (guint i = 0; i < self->all->len; i++)
    {
      const InfGpu *gpu = self->all->pdata[i];

      if (gpu->is_enabled && !gpu->is_taken && !gpu->has_passed && !*gpu->problem)
        scan (self);
    }
}

static void
on_scanned (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfGpuPool *self = INF_GPU_POOL (source);
  const Survey *survey = g_task_get_task_data (G_TASK (result));

  self->is_scanning = FALSE;
  if (!g_strv_equal ((const char *const *)survey->wanted, (const char *const *)self->enabled))
    {
      scan (self);
      return;
    }
  remove_missing (self, survey);
  store_results (self, survey->cards);
  g_autoptr (GPtrArray) waiting = g_steal_pointer (&self->waiting);
  self->waiting = g_ptr_array_new_with_free_func (g_object_unref);
  for (guint i = 0; i < waiting->len; i++)
    g_task_return_boolean (waiting->pdata[i], TRUE);
  if (survey->skipped[0])
    scan_if_untested (self);
}

/* A job may have filled the memory of its card, so cards in use are left alone. */
static void
scan (InfGpuPool *self)
{
  if (self->is_scanning)
    return;
  const Survey survey = { g_strdupv (self->enabled), list_taken (self->all), .lists_others = TRUE };
  self->is_scanning = TRUE;
  start_survey (self, &survey, NULL, on_scanned, NULL);
}

/**
 * inf_gpu_pool_set_enabled:
 * @addresses: "all", or a comma-separated list that may be empty
 *
 * Withdraws all other cards at once, and starts a scan if the list has changed.
 */
void
inf_gpu_pool_set_enabled (InfGpuPool *self, const char *addresses)
{
  g_auto (GStrv) enabled = g_strsplit (addresses, ",", -1);

  if (g_strv_equal ((const char *const *)enabled, (const char *const *)self->enabled))
    return;
  inf_set_strv (&self->enabled, g_steal_pointer (&enabled));
  update (self);
  if (self->enabled[0])
    scan (self);
}

/* Cards that drive a screen are free only while @is_idle. */
void
inf_gpu_pool_set_owner_idle (InfGpuPool *self, gboolean is_idle)
{
  if (self->is_owner_idle == is_idle)
    return;
  self->is_owner_idle = is_idle;
  update (self);
}

/* Finds all cards, and tests those that are enabled and not in use. This joins a scan that is
 * running. It does not fail: each card has its own problem. */
void
inf_gpu_pool_scan_async (InfGpuPool *self, GAsyncReadyCallback callback, gpointer user_data)
{
  g_ptr_array_add (self->waiting, g_task_new (self, NULL, callback, user_data));
  scan (self);
}

gboolean
inf_gpu_pool_scan_finish (InfGpuPool *self, GAsyncResult *result, GError **error)
{
  return g_task_propagate_boolean (G_TASK (result), error);
}

/* Returns: (transfer none) (element-type InfGpu): the cards that the last scan has found */
const GPtrArray *
inf_gpu_pool_list_all (InfGpuPool *self)
{
  return self->all;
}

/* Returns: (transfer none) (element-type InfGpu): the cards that the owner has enabled and that
 *   have passed the self-test; at most %INF_GPU_MAX_CARDS */
const GPtrArray *
inf_gpu_pool_list_offered (InfGpuPool *self)
{
  return self->offered;
}

static gboolean
is_owners (InfGpuPool *self, const InfGpu *gpu)
{
  return !gpu->is_enabled || (gpu->drives_screen && !self->is_owner_idle);
}

gboolean
inf_gpu_is_free (InfGpuPool *self, const InfGpu *gpu)
{
  return g_ptr_array_find (self->offered, gpu, NULL) && !gpu->is_taken && !is_owners (self, gpu);
}

static GPtrArray *
list_free (InfGpuPool *self, guint64 min_memory_bytes)
{
  GPtrArray *gpus = g_ptr_array_new ();

  for (guint i = 0; i < self->offered->len; i++)
    {
      InfGpu *gpu = self->offered->pdata[i];

      if (inf_gpu_is_free (self, gpu) && gpu->memory_bytes >= min_memory_bytes)
        g_ptr_array_add (gpus, gpu);
    }
  return gpus;
}

/* The owner can take back a card that drives a screen at any moment, so those come last. */
static int
compare_preference (gconstpointer a, gconstpointer b)
{
  const InfGpu *first = *(InfGpu *const *)a;
  const InfGpu *second = *(InfGpu *const *)b;

  if (first->drives_screen != second->drives_screen)
    return first->drives_screen ? 1 : -1;
  return (first->memory_bytes < second->memory_bytes)
         - (first->memory_bytes > second->memory_bytes);
}

static void
set_taken (InfGpuClaim *claim, gboolean is_taken)
{
  for (guint i = 0; i < claim->gpus->len; i++)
    {
      InfGpu *gpu = claim->gpus->pdata[i];

      gpu->is_taken = is_taken;
    }
  update (claim->pool);
}

/* Returns the offered cards as other nodes see them. */
InfGpuOffer
inf_gpu_pool_get_offer (InfGpuPool *self)
{
  const GPtrArray *gpus = inf_gpu_pool_list_offered (self);
  InfGpuOffer offer = { 0 };

  for (guint i = 0; i < gpus->len; i++)
    {
      const InfGpu *gpu = gpus->pdata[i];

      inf_gpu_offer_add (&offer, gpu->model, gpu->memory_bytes, inf_gpu_is_free (self, gpu));
    }
  return offer;
}

/**
 * inf_gpu_pool_claim:
 * @n_cards: at least 1
 *
 * Takes free cards. It prefers those without a screen, and then those with more memory.
 *
 * Returns: (transfer full) (nullable): the claim, or %NULL if too few cards are free
 */
InfGpuClaim *
inf_gpu_pool_claim (InfGpuPool *self, guint n_cards, guint64 min_memory_bytes)
{
  g_autoptr (GPtrArray) gpus = list_free (self, min_memory_bytes);

  g_assert (n_cards > 0);
  if (gpus->len < n_cards)
    return NULL;
  g_ptr_array_sort (gpus, compare_preference);
  g_ptr_array_set_size (gpus, n_cards);
  InfGpuClaim *claim = g_new (InfGpuClaim, 1);
  *claim = (InfGpuClaim){ g_object_ref (self), g_steal_pointer (&gpus) };
  set_taken (claim, TRUE);
  return claim;
}

/* Releases the cards. @claim may be %NULL, and its test may still be running. */
void
inf_gpu_claim_free (InfGpuClaim *claim)
{
  if (!claim)
    return;
  set_taken (claim, FALSE);
  scan_if_untested (claim->pool);
  g_ptr_array_unref (claim->gpus);
  g_object_unref (claim->pool);
  g_free (claim);
}

/* Changes @offer, from inf_gpu_pool_get_offer(), as if @claim had been released. */
void
inf_gpu_claim_mark_free (InfGpuClaim *claim, InfGpuOffer *offer)
{
  for (guint i = 0; i < claim->pool->offered->len; i++)
    {
      const InfGpu *gpu = claim->pool->offered->pdata[i];

      if (g_ptr_array_find (claim->gpus, gpu, NULL) && !is_owners (claim->pool, gpu))
        offer->free_mask |= 1 << i;
    }
}

/* Returns whether the owner has withdrawn one of the cards, or uses its screen again. */
gboolean
inf_gpu_claim_is_revoked (InfGpuClaim *claim)
{
  for (guint i = 0; i < claim->gpus->len; i++)
    if (is_owners (claim->pool, claim->gpus->pdata[i]))
      return TRUE;
  return FALSE;
}

static void
on_claim_tested (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  const Survey *survey = g_task_get_task_data (G_TASK (result));
  g_autoptr (InfDevice) device = inf_device_new ();

  /* An interrupted test says nothing about the cards. */
  if (g_task_return_error_if_cancelled (task))
    return;
  store_results (INF_GPU_POOL (source), survey->cards);
  for (guint i = 0; i < survey->cards->len; i++)
    {
      const InfGpuCard *card = survey->cards->pdata[i];

      /* The details name the owner's files, so the submitter does not get them. */
      if (card->problem)
        {
          g_task_return_new_error (task, INF_ERROR, INF_ERROR_FAILED,
                                   "the host's GPU failed its self-test");
          return;
        }
      inf_device_merge (device, card->device);
    }
  g_task_return_pointer (task, g_steal_pointer (&device), inf_record_unref);
}

/* Finds the driver's files anew, and runs the self-test on each card. A card that fails is
 * withdrawn until the next scan, or until a retry passes if it was only busy. */
void
inf_gpu_claim_test_async (InfGpuClaim *claim, GCancellable *cancellable,
                          GAsyncReadyCallback callback, gpointer user_data)
{
  GTask *task = g_task_new (NULL, cancellable, callback, user_data);
  const Survey survey = { list_taken (claim->gpus), g_new0 (char *, 1) };

  start_survey (claim->pool, &survey, cancellable, on_claim_tested, task);
}

/**
 * inf_gpu_claim_test_finish:
 * @error: #INF_ERROR_FAILED, or %G_IO_ERROR_CANCELLED
 *
 * Returns: (transfer full) (nullable): all the claim's cards as one device, for inf_record_unref()
 */
InfDevice *
inf_gpu_claim_test_finish (GAsyncResult *result, GError **error)
{
  return g_task_propagate_pointer (G_TASK (result), error);
}
