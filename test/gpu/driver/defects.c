// Faults of the whole GPU, and defects of the kernels that only compiled programs use.
#include "null-gpu.h"
#include <unistd.h>

static int corrupted;
static const char *fault_file, *fault;

__attribute__((constructor)) static void read_fault(void) {
  fault_file = setting("NULL_GPU_FAULT_FILE", "");
  fault = setting("NULL_GPU_FAULT", "error");
  const char *faulty = setting("NULL_GPU_FAULT_DEVICE", "");
  if (*faulty && strcmp(faulty, setting("CUDA_VISIBLE_DEVICES", "")) != 0) fault_file = "";
}

int has_fault(const char *kind) { return *fault_file && strcmp(fault, kind) == 0 && access(fault_file, F_OK) == 0; }

int has_defect(const char *kernel, const char *effect) {
  char name[64];
  snprintf(name, sizeof name, "%s:%s", kernel, effect);
  return strcmp(setting("NULL_GPU_DEFECT", ""), name) == 0;
}

void suffer_defect(const char *kernel) {
  if (has_defect(kernel, "crash")) abort();
  if (has_defect(kernel, "wrong")) corrupted = 1;
}

int is_corrupted(void) { return corrupted; }
