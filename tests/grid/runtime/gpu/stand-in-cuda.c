/* A libcuda.so.1 for tests, which computes the self-test's kernel on the processor. It proves
 * nothing about real cards.
 *
 * Its cards are the regular files nvidia0, nvidia1 and so on: in /dev inside a sandbox, and
 * otherwise in $STAND_IN_CARDS. Each has one line:
 *
 *   ADDRESS MEMORY-BYTES FAULT MODEL
 *
 * FAULT is "none", the name of a function that fails, "wrong" for wrong numbers, "crash", "hang",
 * or "sandbox" for a failure only inside a sandbox. With "full" or "exclusive", another program has
 * all the card's memory, or the card itself. */

#include "grid/runtime/gpu/inf-cuda.h"

#include <fcntl.h>
#include <glob.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#define MAX_CARDS 16

enum
{
  SUCCESS = 0,
  OUT_OF_MEMORY = 2,
  DEVICE_UNAVAILABLE = 46,
  NO_DEVICE = 100,
  INVALID_DEVICE = 101,
  OPERATING_SYSTEM = 304,
  UNKNOWN = 999,
};

typedef struct
{
  char address[32];
  size_t memory_bytes;
  char fault[64];
  char model[128];
} Card;

static Card cards[MAX_CARDS];
static int n_cards;
static int current;
static bool is_in_sandbox;

static bool
has_fault (const char *name)
{
  return strcmp (cards[current].fault, name) == 0;
}

#define RESULT (has_fault (__func__) ? UNKNOWN : SUCCESS)

/* The real driver is reported to need these. */
static bool
can_use_system (void)
{
  char path[64];

  snprintf (path, sizeof path, "/proc/self/task/%d/comm", gettid ());
  FILE *name = fopen (path, "wb");
  if (!name)
    return false;
  fclose (name);
  if (is_in_sandbox && access ("/dev/nvidiactl", R_OK | W_OK) < 0)
    return false;
  return memfd_create ("driver", MFD_CLOEXEC) >= 0 && access ("/sys/bus", R_OK) == 0;
}

CUresult
cuInit (unsigned flags)
{
  char pattern[4096];
  glob_t nodes = { 0 };

  is_in_sandbox = access ("/infinity", F_OK) == 0;
  snprintf (pattern, sizeof pattern, "%s/nvidia[0-9]*",
            is_in_sandbox ? "/dev" : getenv ("STAND_IN_CARDS") ?: "");
  glob (pattern, 0, NULL, &nodes);
  for (n_cards = 0; n_cards < (int)nodes.gl_pathc && n_cards < MAX_CARDS; n_cards++)
    {
      Card *card = &cards[n_cards];
      FILE *node = fopen (nodes.gl_pathv[n_cards], "r+");

      if (!node)
        return OPERATING_SYSTEM;
      int n_fields = fscanf (node, "%31s %zu %63s %127[^\n]", card->address, &card->memory_bytes,
                             card->fault, card->model);
      fclose (node);
      if (n_fields != 4)
        return UNKNOWN;
    }
  globfree (&nodes);
  if (n_cards == 0)
    return NO_DEVICE;
  return can_use_system () ? RESULT : OPERATING_SYSTEM;
}

CUresult
cuGetErrorName (CUresult result, const char **ret_name)
{
  *ret_name = "STAND_IN_ERROR";
  return SUCCESS;
}

CUresult
cuDriverGetVersion (int *ret_version)
{
  *ret_version = 12040;
  return SUCCESS;
}

CUresult
cuDeviceGetCount (int *ret_count)
{
  *ret_count = n_cards;
  return RESULT;
}

CUresult
cuDeviceGet (CUdevice *ret_device, int index)
{
  if (index < 0 || index >= n_cards)
    return INVALID_DEVICE;
  *ret_device = index;
  current = index;
  return SUCCESS;
}

CUresult
cuDeviceGetByPCIBusId (CUdevice *ret_device, const char *address)
{
  int index = 0;

  while (index < n_cards && strcmp (cards[index].address, address) != 0)
    index++;
  return cuDeviceGet (ret_device, index) ?: RESULT;
}

CUresult
cuDeviceGetName (char *ret_name, int size_bytes, CUdevice device)
{
  snprintf (ret_name, size_bytes, "%s", cards[device].model);
  return RESULT;
}

CUresult
cuDeviceTotalMem_v2 (size_t *ret_bytes, CUdevice device)
{
  *ret_bytes = cards[device].memory_bytes;
  return RESULT;
}

CUresult
cuDeviceGetAttribute (int *ret_value, CUdevice_attribute attribute, CUdevice device)
{
  *ret_value = attribute == INF_CUDA_CAPABILITY_MAJOR ? 8 : 6;
  return RESULT;
}

CUresult
cuDevicePrimaryCtxRetain (CUcontext *ret_context, CUdevice device)
{
  *ret_context = NULL;
  if (has_fault ("full"))
    return OUT_OF_MEMORY;
  if (has_fault ("exclusive"))
    return DEVICE_UNAVAILABLE;
  return is_in_sandbox && has_fault ("sandbox") ? OPERATING_SYSTEM : RESULT;
}

CUresult
cuCtxSetCurrent (CUcontext context)
{
  return RESULT;
}

CUresult
cuModuleLoadData (CUmodule *ret_module, const void *image)
{
  *ret_module = NULL;
  return RESULT;
}

CUresult
cuModuleGetFunction (CUfunction *ret_function, CUmodule module, const char *name)
{
  *ret_function = NULL;
  return RESULT;
}

CUresult
cuMemAlloc_v2 (CUdeviceptr *ret_memory, size_t size_bytes)
{
  *ret_memory = (uintptr_t)calloc (1, size_bytes);
  return RESULT;
}

CUresult
cuMemAllocHost_v2 (void **ret_memory, size_t size_bytes)
{
  *ret_memory = calloc (1, size_bytes);
  return RESULT;
}

CUresult
cuMemcpyDtoH_v2 (void *to, CUdeviceptr from, size_t size_bytes)
{
  memcpy (to, (void *)(uintptr_t)from, size_bytes);
  return RESULT;
}

CUresult
cuLaunchKernel (CUfunction function, unsigned grid_x, unsigned grid_y, unsigned grid_z,
                unsigned block_x, unsigned block_y, unsigned block_z, unsigned shared_bytes,
                CUstream stream, void **arguments, void **extra)
{
  unsigned *values = (void *)(uintptr_t) * (CUdeviceptr *)arguments[0];
  unsigned seed = *(unsigned *)arguments[1];

  if (has_fault ("crash"))
    abort ();
  while (has_fault ("hang"))
    pause ();
  for (unsigned i = 0; i < block_x; i++)
    values[i] = i * i + seed;
  if (has_fault ("wrong"))
    values[block_x - 1]++;
  return RESULT;
}
