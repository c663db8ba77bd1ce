// The NVML functions behind the trainers' GPU metrics. Like the real NVML, they ignore CUDA_VISIBLE_DEVICES.
// Outside the timing mode, GPU n reports a utilization of 10 * (n + 1) percent, so that a test can tell which device was queried.
// With NULL_GPU_MIG=1 every device is a MIG instance, which has no utilization.
#include "null-gpu.h"

enum { UNINITIALIZED = 1, NOT_SUPPORTED = 3, NOT_FOUND = 6, UUID_BYTES = 16 };
typedef struct { size_t total, free, used; } Memory;
typedef struct { unsigned gpu, memory; } Utilization;

int cuMemGetInfo_v2(size_t *left, size_t *total);

static int is_initialized;
static int is_mig(void) { return atoi(setting("NULL_GPU_MIG", "0")); }

// The index on the machine of a CUDA device. It is the last digit of both an index and a UUID in CUDA_VISIBLE_DEVICES.
static int physical_index(int device) {
  const char *named = getenv("CUDA_VISIBLE_DEVICES");
  if (!named || !*named) return device;
  for (; device > 0 && strchr(named, ','); device--) named = strchr(named, ',') + 1;
  return strchrnul(named, ',')[-1] - '0';
}

int cuDeviceGetUuid_v2(uint8_t *uuid, int device) {
  memset(uuid, 0, UUID_BYTES);
  return uuid[UUID_BYTES - 1] = physical_index(device), OK;
}

int nvmlInit_v2(void) { return is_initialized = 1, OK; }

// A handle is the device's index plus one.
int nvmlDeviceGetHandleByUUID(const char *uuid, uintptr_t *handle) {
  if (!is_initialized) return UNINITIALIZED;
  for (int index = 0; index < atoi(setting("NULL_GPU_COUNT", "1")); index++) {
    char own[64];
    snprintf(own, sizeof own, "%s-00000000-0000-0000-0000-%012d", is_mig() ? "MIG" : "GPU", index);
    if (strcmp(uuid, own) == 0) return *handle = index + 1, OK;
  }
  return NOT_FOUND;
}

// Counts only the allocations of the calling process.
int nvmlDeviceGetMemoryInfo(uintptr_t handle, Memory *memory) {
  cuMemGetInfo_v2(&memory->free, &memory->total);
  return memory->used = memory->total - memory->free, OK;
}

int nvmlDeviceGetUtilizationRates(uintptr_t handle, Utilization *rates) {
  if (is_mig()) return NOT_SUPPORTED;
  double share = utilization();
  return *rates = (Utilization){share < 0 ? 10 * handle : 100 * share + 0.5, 1}, OK;
}
