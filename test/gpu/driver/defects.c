// Defects of the kernels that only compiled programs use, for the tests of the fallback.
#include "null-gpu.h"

static int corrupted;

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
