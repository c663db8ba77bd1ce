// Devices, contexts and launches, for the driver API (cu...) and the runtime API (cuda...).
#include "null-gpu.h"
#include <limits.h>
#include <unistd.h>

enum { INVALID_VALUE = 1, INVALID_CONFIGURATION = 9, NO_DEVICE = 100, RUNTIME_VERSION = 12090 };
enum { THREADS_PER_BLOCK = 1024, GRID_SIDE_MAX = 65535, DEVICES_MAX = 8 };

// Devices ------------------------------------------------------------------------------------------------------------

// Whether THAW_CACHE is a throwaway cache. With any other cache the driver has no device.
static int has_throwaway_cache(void) {
  char marker[PATH_MAX];
  snprintf(marker, sizeof marker, "%s/null-gpu", setting("THAW_CACHE", "/dev/null"));
  return access(marker, F_OK) == 0;
}

// Follows CUDA_VISIBLE_DEVICES: numbers or UUIDs, up to the first invalid one.
static int device_count(void) {
  if (!has_throwaway_cache()) return 0;
  int gpus = atoi(setting("NULL_GPU_COUNT", "1")), count = 0;
  const char *named = getenv("CUDA_VISIBLE_DEVICES");
  if (!named) return gpus;
  while (named && count < gpus) {
    int is_number = *named >= '0' && *named <= '9' && atoi(named) < gpus;
    if (!is_number && strncmp(named, "GPU-", 4) != 0) break;
    count++;
    named = strchr(named, ',');
    if (named) named++;
  }
  return count;
}

size_t device_bytes(void) { return (size_t)atol(setting("NULL_GPU_MIB", "40960")) << 20; }
// The name is fixed: it is part of the engine class, so no real job accepts a trainer or cache entry of this driver.
static const char *device_name(void) { return "Null GPU"; }

// Returns an A100's value for a CUdevice_attribute.
static int attribute(int which) {
  int major = 0, minor = 0;
  if (which == 75 || which == 76) sscanf(setting("NULL_GPU_CAPABILITY", "8.0"), "%d.%d", &major, &minor);
  switch (which) {
    case 1: case 2: case 3: return THREADS_PER_BLOCK; // total, along x, along y
    case 4: return 64;                                // along z
    case 5: return INT32_MAX;                         // blocks along x
    case 6: case 7: return GRID_SIDE_MAX;             // along y, along z
    case 8: return 48 << 10;                          // shared memory of a block
    case 9: return 64 << 10;                          // constant memory
    case 10: return 32;                               // warp
    case 12: case 82: return 65536;                   // registers of a block, of a multiprocessor
    case 13: return 1410000;                          // kHz
    case 16: return 108;                              // multiprocessors
    case 36: return 1215000;                          // memory clock in kHz
    case 37: return 5120;                             // memory bus width in bits
    case 38: return 40 << 20;                         // L2 cache
    case 39: return 2048;                             // threads of a multiprocessor
    case 41: return 1;                                // unified addressing
    case 75: return major;
    case 76: return minor;
    case 81: return 164 << 10;                        // shared memory of a multiprocessor
    case 97: return 163 << 10;                        // opt-in shared memory of a block
    case 106: return 32;                              // blocks of a multiprocessor
    default: return 0;
  }
}

// The newest CUDA version that the driver of NULL_GPU_DRIVER supports.
static int driver_cuda_version(void) {
  static const int versions[][2] = {{580, 13000}, {575, 12090}, {570, 12080}, {560, 12060}, {555, 12050},
                                    {550, 12040}, {545, 12030}, {535, 12020}, {530, 12010}, {525, 12000}};
  int driver = atoi(setting("NULL_GPU_DRIVER", "575"));
  for (size_t at = 0; at < sizeof versions / sizeof *versions; at++)
    if (driver >= versions[at][0]) return versions[at][1];
  return 11080;
}

int cuInit(unsigned flags) { return device_count() > 0 ? OK : NO_DEVICE; }
int cuDriverGetVersion(int *version) { return *version = driver_cuda_version(), OK; }
int cuDeviceGetCount(int *count) { return *count = device_count(), OK; }
int cuDeviceGet(int *device, int ordinal) { return *device = ordinal, OK; }
int cuDeviceGetName(char *name, int bytes, int device) { return snprintf(name, bytes, "%s", device_name()), OK; }
int cuDeviceGetAttribute(int *value, int which, int device) { return *value = attribute(which), OK; }
int cuDeviceTotalMem_v2(size_t *bytes, int device) { return *bytes = device_bytes(), OK; }
int cuDeviceGetPCIBusId(char *id, int bytes, int device) { return snprintf(id, bytes, "0000:f%d:00.0", device), OK; }
int cuDeviceCanAccessPeer(int *can, int device, int peer) { return *can = 0, OK; }
int cuGetErrorName(int error, const char **text) { return *text = "NULL_GPU_ERROR", OK; }
int cuGetErrorString(int error, const char **text) { return *text = "refused by the null driver", OK; }

int cudaDriverGetVersion(int *version) { return cuDriverGetVersion(version); }
int cudaRuntimeGetVersion(int *version) { return *version = RUNTIME_VERSION, OK; }
int cudaGetDeviceCount(int *count) { return (*count = device_count()) > 0 ? OK : NO_DEVICE; }
int cudaDeviceGetAttribute(int *value, int which, int device) { return cuDeviceGetAttribute(value, which, device); }
const char *cudaGetErrorName(int error) { return "nullGpuError"; }
const char *cudaGetErrorString(int error) { return "refused by the null driver"; }

// TensorFlow needs NVML to load, but its queries may fail. nvml.c has the functions for metrics.
enum { NVML_NOT_SUPPORTED = 3 };
int nvmlDeviceGetHandleByPciBusId_v2(void) { return NVML_NOT_SUPPORTED; }
const char *nvmlErrorString(int error) { return "not known to the null driver"; }

// Fills CUDA 12's cudaDeviceProp. Machines are little-endian, so an int also sets a cleared size_t.
int cudaGetDeviceProperties_v2(char *properties, int device) {
  enum { BYTES = 1032, NAME_BYTES = 256, MEMORY_AT = 288, MULTIPROCESSORS_AT = 388 };
  static const struct { int at, attribute; } fields[] = {
      {296, 8},  {304, 12}, {308, 10}, {320, 1},  {324, 2},  {328, 3},  {332, 4},  {336, 5},  {340, 6},  {344, 7},
      {348, 13}, {360, 75}, {364, 76}, {608, 36}, {612, 37}, {616, 38}, {624, 39}, {640, 81}, {648, 82},
      {696, 97}};
  memset(properties, 0, BYTES);
  snprintf(properties, NAME_BYTES, "%s", device_name());
  *(size_t *)(properties + MEMORY_AT) = device_bytes();
  // TensorFlow's own kernels read this number. XLA asks the driver API, so it always compiles for a real GPU.
  *(int *)(properties + MULTIPROCESSORS_AT) = atoi(setting("NULL_GPU_MULTIPROCESSORS", "108"));
  for (size_t i = 0; i < sizeof fields / sizeof *fields; i++)
    *(int *)(properties + fields[i].at) = attribute(fields[i].attribute);
  return OK;
}

// Contexts: each device has one --------------------------------------------------------------------------------------

static char contexts[DEVICES_MAX];
static __thread char *current;

// As in CUDA 12, cudaSetDevice() activates the primary context. TensorFlow leaves the flags of an active context as they are.
static int is_context_active;
static unsigned context_flags;

int has_blocking_sync(void) { return (context_flags & 7) == 4; }
int cuDevicePrimaryCtxSetFlags_v2(int device, unsigned flags) { return context_flags = flags, OK; }
int cuDevicePrimaryCtxRetain(void **context, int device) { return is_context_active = 1, *context = contexts + device, OK; }
int cuDevicePrimaryCtxGetState(int device, unsigned *flags, int *is_active) {
  return *flags = context_flags, *is_active = is_context_active, OK;
}
int cuCtxSetCurrent(void *context) { return current = context, OK; }
int cuCtxGetCurrent(void **context) { return *context = current, OK; }
int cuCtxGetDevice(int *device) { return *device = current ? current - contexts : 0, OK; }
int cuCtxGetStreamPriorityRange(int *least, int *greatest) { return *least = 0, *greatest = -5, OK; }
int cudaSetDevice(int device) { return is_context_active = 1, current = contexts + device, OK; }
int cudaGetDevice(int *device) { return cuCtxGetDevice(device); }
int cuStreamGetCtx(void *stream, void **context) { return cuCtxGetCurrent(context); }

// Kernels ------------------------------------------------------------------------------------------------------------

typedef struct { unsigned x, y, z; } Dim3;
typedef struct { Dim3 grid, block; unsigned shared_bytes; Timeline *stream; } LaunchConfig;

typedef struct { double bytes; } Function;

// Unless XLA has compiled a kernel, its memory traffic is estimated from its threads. An element takes one or two float32
// reads and a write.
enum { ELEMENT_BYTES = 10 };

// Some of TensorFlow's generated kernels handle four elements per thread. Their first argument is the element count.
static int elements_per_thread(double blocks, double threads, uint32_t **arguments) {
  enum { UNROLLED = 4 };
  double needed = arguments && arguments[0] ? *arguments[0] / (UNROLLED * threads) : 0;
  return blocks > 1 && needed > blocks - 1 && needed <= blocks ? UNROLLED : 1;
}

// Counts a launch. Returns whether a real GPU would accept its dimensions.
static int launch(const Function *function, Dim3 grid, Dim3 block, Timeline *stream, int elements) {
  if (has_fault("error")) return 0;
  uint64_t threads = (uint64_t)block.x * block.y * block.z;
  int is_valid = grid.x && grid.y && grid.z && grid.x <= INT32_MAX && grid.y <= GRID_SIDE_MAX &&
                 grid.z <= GRID_SIDE_MAX && threads && threads <= THREADS_PER_BLOCK;
  double estimate = threads * elements * ELEMENT_BYTES * grid.x * grid.y * grid.z;
  if (is_valid) run_kernel(stream, "launch", function->bytes ? function->bytes : estimate);
  else tally("refused launch", 0);
  return is_valid;
}

int cuModuleLoadData(void **module, const void *image) { return tally("module", 0), new_handle(module); }
int cuModuleLoadFatBinary(void **module, const void *image) { return cuModuleLoadData(module, image); }
int cuModuleLoadDataEx(void **module, const void *image) { return cuModuleLoadData(module, image); }
int cuFuncGetAttribute(int *value, int which, void *function) { return *value = which ? 0 : THREADS_PER_BLOCK, OK; }

static const Function precompiled;
int cudaGetFuncBySymbol(const Function **function, void *symbol) { return *function = &precompiled, OK; }

int cuModuleGetFunction(Function **function, void *module, const char *name) {
  *function = malloc(sizeof **function);
  return (*function)->bytes = xla_kernel_bytes(name), OK;
}

// XLA uploads a program's constants to its module's globals.
int cuModuleGetGlobal_v2(void **pointer, size_t *bytes, void *module, const char *name) {
  static char global[16 << 20] __attribute__((aligned(256)));
  if (pointer) *pointer = global;
  if (bytes) *bytes = sizeof global;
  return OK;
}

int cuLaunchKernel(Function *function, unsigned gx, unsigned gy, unsigned gz, unsigned bx, unsigned by, unsigned bz,
                   unsigned shared_bytes, Timeline *stream, uint32_t **arguments) {
  int elements = function->bytes ? 1 : elements_per_thread(gx, bx, arguments);
  return launch(function, (Dim3){gx, gy, gz}, (Dim3){bx, by, bz}, stream, elements) ? OK : INVALID_VALUE;
}
int cuLaunchKernelEx(const LaunchConfig *config, Function *function) {
  return launch(function, config->grid, config->block, config->stream, 1) ? OK : INVALID_VALUE;
}
int cudaLaunchKernel(void *function, Dim3 grid, Dim3 block, void **arguments, size_t shared_bytes, Timeline *stream) {
  return launch(&precompiled, grid, block, stream, 1) ? OK : INVALID_CONFIGURATION;
}

// The compiler translates kernel<<<grid, block, bytes, stream>>>(...) into these calls.
static __thread struct { Dim3 grid, block; size_t bytes; void *stream; } pushed;

int __cudaPushCallConfiguration(Dim3 grid, Dim3 block, size_t bytes, void *stream) {
  pushed.grid = grid, pushed.block = block, pushed.bytes = bytes, pushed.stream = stream;
  return OK;
}
int __cudaPopCallConfiguration(Dim3 *grid, Dim3 *block, size_t *bytes, void **stream) {
  *grid = pushed.grid, *block = pushed.block, *bytes = pushed.bytes, *stream = pushed.stream;
  return OK;
}
void *__cudaRegisterFatBinary(void *image) { return image; }
void __cudaRegisterFatBinaryEnd(void) {}
void __cudaRegisterFunction(void) {}
void __cudaRegisterVar(void) {}
void __cudaUnregisterFatBinary(void) {}

// Fills the start of a cudaFuncAttributes, by which CUB chooses among its implementations.
int cudaFuncGetAttributes(void *attributes, const void *function) {
  int version = 10 * attribute(75) + attribute(76);
  struct { size_t shared, constant, local; int threads, registers, ptx, binary, cache, dynamic_shared; } start = {
      0, 0, 0, THREADS_PER_BLOCK, 32, version, version, 0, attribute(8)};
  return memcpy(attributes, &start, sizeof start), OK;
}

int cuOccupancyMaxActiveBlocksPerMultiprocessor(int *blocks, void *function, int threads) {
  return *blocks = threads < 64 ? 32 : 2048 / threads, OK;
}
int cuOccupancyMaxActiveBlocksPerMultiprocessorWithFlags(int *blocks, void *function, int threads) {
  return cuOccupancyMaxActiveBlocksPerMultiprocessor(blocks, function, threads);
}
int cudaOccupancyMaxActiveBlocksPerMultiprocessorWithFlags(int *blocks, void *function, int threads) {
  return cuOccupancyMaxActiveBlocksPerMultiprocessor(blocks, function, threads);
}
int cudaOccupancyMaxActiveBlocksPerMultiprocessor(int *blocks, void *function, int threads) {
  return cuOccupancyMaxActiveBlocksPerMultiprocessor(blocks, function, threads);
}
