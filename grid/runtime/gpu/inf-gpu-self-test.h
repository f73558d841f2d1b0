#pragma once

#include "grid/runtime/gpu/inf-gpu-finder.h"

#include <gio/gio.h>

void inf_gpu_self_test_run (InfGpuCard *card, GCancellable *cancellable);
