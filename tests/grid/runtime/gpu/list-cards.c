/* A job's program that loads the driver as PyTorch does. It prints the number of cards, and then
 * the model of each on a line. Like PyTorch, it succeeds without a driver. */

#include "grid/runtime/gpu/inf-cuda.h"

#include <dlfcn.h>
#include <stdio.h>

#define FUNCTION(name) ((typeof (name) *)dlsym (driver, #name))

int
main (void)
{
  void *driver = dlopen ("libcuda.so.1", RTLD_NOW);
  int n_cards = 0;

  if (driver && FUNCTION (cuInit) (0) == 0)
    FUNCTION (cuDeviceGetCount) (&n_cards);
  printf ("%d\n", n_cards);
  for (int i = 0; i < n_cards; i++)
    {
      char model[128];
      CUdevice device;

      FUNCTION (cuDeviceGet) (&device, i);
      FUNCTION (cuDeviceGetName) (model, sizeof model, device);
      puts (model);
    }
  return 0;
}
