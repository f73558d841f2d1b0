/* infinity-gpu-test [--alone] ADDRESS has the driver compile a kernel, runs it on one NVIDIA card,
 * and checks the numbers. With --alone, no other card may be visible. It prints the first call that
 * failed, or these fields with tabs between them:
 *
 *   ok, the model, the memory in bytes, other details
 *
 * The exit status is EX_TEMPFAIL if the card is in use or its memory is full.
 *
 * `infinity-gpu-test --kernel` prints the kernel, for an assembler. */

#include "grid/runtime/gpu/inf-cuda.h"

#include <dlfcn.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>
#include <unistd.h>

#define N_THREADS 256
/* More than the usual RLIMIT_MEMLOCK, because real programs pin that much. */
#define PINNED_BYTES (32 << 20)

#define FUNCTION(name) ((typeof (name) *)find_function (#name))
#define CALL(name, ...) check_result (#name, FUNCTION (name) (__VA_ARGS__))

/* Each thread stores its index squared plus a seed. Video memory may still hold the results of the
 * last test, which the seed makes wrong. */
static const char kernel[] = ".version 6.0\n"
                             ".target sm_50\n"
                             ".address_size 64\n"
                             ".visible .entry square(.param .u64 out, .param .u32 seed) {\n"
                             "  .reg .u32 i, value;\n"
                             "  .reg .u64 place;\n"
                             "  ld.param.u64 place, [out];\n"
                             "  ld.param.u32 value, [seed];\n"
                             "  mov.u32 i, %tid.x;\n"
                             "  mad.wide.u32 place, i, 4, place;\n"
                             "  mad.lo.u32 value, i, i, value;\n"
                             "  st.u32 [place], value;\n"
                             "  ret;\n"
                             "}\n";

static char driver_version[32] = "unknown";

static void *
find_function (const char *name)
{
  void *driver = dlopen ("libcuda.so.1", RTLD_NOW);
  void *function = driver ? dlsym (driver, name) : NULL;

  if (function)
    return function;
  printf ("cannot load the driver: %s\n", dlerror ());
  exit (EXIT_FAILURE);
}

static void
check_result (const char *call, CUresult result)
{
  const char *name = NULL;

  if (result == 0)
    return;
  FUNCTION (cuGetErrorName) (result, &name);
  printf ("%s returned %d (%s) with CUDA %s\n", call, result, name ?: "unknown", driver_version);
  bool is_busy = result == INF_CUDA_OUT_OF_MEMORY || result == INF_CUDA_DEVICE_UNAVAILABLE;
  exit (is_busy ? EX_TEMPFAIL : EXIT_FAILURE);
}

static void
check_computation (CUdevice device)
{
  const size_t size_bytes = N_THREADS * sizeof (unsigned);
  unsigned seed;
  CUcontext context;
  CUmodule module;
  CUfunction function;
  CUdeviceptr on_card;
  void *arguments[] = { &on_card, &seed };
  void *pinned;

  if (getentropy (&seed, sizeof seed) < 0)
    seed = getpid ();
  CALL (cuDevicePrimaryCtxRetain, &context, device);
  CALL (cuCtxSetCurrent, context);
  CALL (cuModuleLoadData, &module, kernel);
  CALL (cuModuleGetFunction, &function, module, "square");
  CALL (cuMemAlloc_v2, &on_card, size_bytes);
  CALL (cuMemAllocHost_v2, &pinned, PINNED_BYTES);
  CALL (cuLaunchKernel, function, 1, 1, 1, N_THREADS, 1, 1, 0, NULL, arguments, NULL);
  CALL (cuMemcpyDtoH_v2, pinned, on_card, size_bytes);
  const unsigned *values = pinned;
  for (unsigned i = 0; i < N_THREADS; i++)
    if (values[i] != i * i + seed)
      {
        printf ("the card computed a wrong number in thread %u\n", i);
        exit (EXIT_FAILURE);
      }
}

static void
print_card (CUdevice device)
{
  char model[128] = "";
  size_t memory_bytes;
  int major, minor;

  CALL (cuDeviceGetName, model, sizeof model - 1, device);
  CALL (cuDeviceTotalMem_v2, &memory_bytes, device);
  CALL (cuDeviceGetAttribute, &major, INF_CUDA_CAPABILITY_MAJOR, device);
  CALL (cuDeviceGetAttribute, &minor, INF_CUDA_CAPABILITY_MINOR, device);
  printf ("ok\t%s\t%zu\tcompute capability %d.%d, CUDA %s\n", model, memory_bytes, major, minor,
          driver_version);
}

int
main (int argc, char **argv)
{
  bool is_alone = argc == 3 && strcmp (argv[1], "--alone") == 0;
  int version, n_cards;
  CUdevice device;

  if (argc != 2 && !is_alone)
    {
      fprintf (stderr, "usage: infinity-gpu-test [--alone] ADDRESS | --kernel\n");
      return 2;
    }
  if (strcmp (argv[1], "--kernel") == 0)
    {
      fputs (kernel, stdout);
      return EXIT_SUCCESS;
    }
  CALL (cuDriverGetVersion, &version);
  snprintf (driver_version, sizeof driver_version, "%d.%d", version / 1000, version % 1000 / 10);
  CALL (cuInit, 0);
  CALL (cuDeviceGetCount, &n_cards);
  if (is_alone && n_cards != 1)
    {
      printf ("%d cards are visible instead of one\n", n_cards);
      return EXIT_FAILURE;
    }
  CALL (cuDeviceGetByPCIBusId, &device, argv[argc - 1]);
  check_computation (device);
  print_card (device);
  return EXIT_SUCCESS;
}
