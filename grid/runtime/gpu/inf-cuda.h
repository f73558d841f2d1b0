#pragma once

/* The few functions of CUDA's driver API that the self-test calls, so that building needs no CUDA
 * toolkit. A test defines INF_USE_CUDA_H, to have the compiler compare them with NVIDIA's. */

#include <stddef.h>

#ifdef INF_USE_CUDA_H
#include <cuda.h>
_Static_assert(sizeof (CUresult) == sizeof (int) && sizeof (CUdevice_attribute) == sizeof (int),
               "enums are passed as int");
#else
typedef int CUresult;
typedef int CUdevice_attribute;
#endif

typedef int CUdevice;
typedef unsigned long long CUdeviceptr;
typedef struct CUctx_st *CUcontext;
typedef struct CUmod_st *CUmodule;
typedef struct CUfunc_st *CUfunction;
typedef struct CUstream_st *CUstream;

#define INF_CUDA_OUT_OF_MEMORY 2
/* For example, the card is in exclusive mode and another process has it. */
#define INF_CUDA_DEVICE_UNAVAILABLE 46
#define INF_CUDA_CAPABILITY_MAJOR 75
#define INF_CUDA_CAPABILITY_MINOR 76

#ifdef INF_USE_CUDA_H
_Static_assert(INF_CUDA_OUT_OF_MEMORY == CUDA_ERROR_OUT_OF_MEMORY, "out of memory");
_Static_assert(INF_CUDA_CAPABILITY_MAJOR == CU_DEVICE_ATTRIBUTE_COMPUTE_CAPABILITY_MAJOR, "major");
_Static_assert(INF_CUDA_CAPABILITY_MINOR == CU_DEVICE_ATTRIBUTE_COMPUTE_CAPABILITY_MINOR, "minor");
#endif

CUresult cuGetErrorName (CUresult result, const char **ret_name);
CUresult cuDriverGetVersion (int *ret_version);
CUresult cuInit (unsigned flags);
CUresult cuDeviceGetCount (int *ret_count);
CUresult cuDeviceGet (CUdevice *ret_device, int index);
CUresult cuDeviceGetByPCIBusId (CUdevice *ret_device, const char *address);
CUresult cuDeviceGetName (char *ret_name, int size_bytes, CUdevice device);
CUresult cuDeviceTotalMem_v2 (size_t *ret_bytes, CUdevice device);
CUresult cuDeviceGetAttribute (int *ret_value, CUdevice_attribute attribute, CUdevice device);
CUresult cuDevicePrimaryCtxRetain (CUcontext *ret_context, CUdevice device);
CUresult cuCtxSetCurrent (CUcontext context);
CUresult cuModuleLoadData (CUmodule *ret_module, const void *image);
CUresult cuModuleGetFunction (CUfunction *ret_function, CUmodule module, const char *name);
CUresult cuMemAlloc_v2 (CUdeviceptr *ret_memory, size_t size_bytes);
CUresult cuMemAllocHost_v2 (void **ret_memory, size_t size_bytes);
CUresult cuMemcpyDtoH_v2 (void *to, CUdeviceptr from, size_t size_bytes);
CUresult cuLaunchKernel (CUfunction function, unsigned grid_x, unsigned grid_y, unsigned grid_z,
                         unsigned block_x, unsigned block_y, unsigned block_z,
                         unsigned shared_bytes, CUstream stream, void **arguments, void **extra);
