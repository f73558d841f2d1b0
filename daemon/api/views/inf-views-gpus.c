#include "daemon/api/views/inf-views.h"

#include "libinfinity/views/host/inf-host-views.h"

static InfGpuState
get_state (InfGpuPool *pool, const InfGpu *gpu)
{
  if (!gpu->is_enabled)
    return INF_GPU_OFF;
  if (!g_ptr_array_find ((GPtrArray *)inf_gpu_pool_list_offered (pool), gpu, NULL))
    return INF_GPU_UNAVAILABLE;
  if (gpu->is_taken)
    return INF_GPU_TAKEN;
  return inf_gpu_is_free (pool, gpu) ? INF_GPU_FREE : INF_GPU_SCREEN;
}

static const char *
get_problem (const InfGpu *gpu, InfGpuState state)
{
  if (*gpu->problem || state != INF_GPU_UNAVAILABLE)
    return gpu->problem;
  return gpu->has_passed ? "a host offers at most " G_STRINGIFY (INF_GPU_MAX_CARDS) " cards"
                         : "it has not been tested yet";
}

/* Returns: (transfer floating): the value of Host1.Gpus */
GVariant *
inf_view_list_gpus (InfNode *node)
{
  InfGpuPool *pool = inf_node_get_gpus (node);
  const GPtrArray *gpus = inf_gpu_pool_list_all (pool);
  GVariantBuilder rows = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("aa{sv}"));

  for (guint i = 0; i < gpus->len; i++)
    {
      const InfGpu *gpu = gpus->pdata[i];
      InfGpuState state = get_state (pool, gpu);
      const InfGpuView view = { .address = gpu->address,
                                .state = state,
                                .model = gpu->model,
                                .memory_bytes = gpu->memory_bytes,
                                .details = gpu->details,
                                .drives_screen = gpu->drives_screen,
                                .problem = get_problem (gpu, state) };

      g_variant_builder_add_value (&rows, inf_record_to_variant (&inf_gpu_view_type, &view));
    }
  return g_variant_builder_end (&rows);
}
