// The memory traffic of XLA's kernels: the bytes of an instruction's operands and results, without caches. They are read
// from the optimized HLO that --xla_dump_to writes. XLA loads a program's kernels before it compiles the next program.
#include "null-gpu.h"
#include <ctype.h>
#include <glob.h>
#include <limits.h>
#include <unistd.h>

#define DUMP_FLAG "--xla_dump_to="

// Thaw sets XLA_FLAGS, then loads this driver, and then TensorFlow. Only the timing mode needs the dump.
__attribute__((constructor)) static void request_dump(void) {
  const char *folder = getenv("NULL_GPU_PROGRAMS");
  if (!folder || !atoi(setting("NULL_GPU_TIMING", "0"))) return;
  char *flags;
  // A process ID would not do, because simulated hosts have the same ones.
  unsigned long id;
  if (getentropy(&id, sizeof id) != 0) abort();
  if (asprintf(&flags, "%s " DUMP_FLAG "%s/%lx --xla_dump_hlo_as_text", setting("XLA_FLAGS", ""), folder, id) < 0) abort();
  setenv("XLA_FLAGS", flags, 1);
  free(flags);
}

static long number_of(const char *file) { return atol(strrchr(file, '/') + strlen("/module_")); }

// Returns the text of the newest program, which the caller frees; NULL if there is none.
static char *newest_program(void) {
  const char *folder = NULL;
  for (const char *at = setting("XLA_FLAGS", ""); (at = strstr(at, DUMP_FLAG));) folder = at += strlen(DUMP_FLAG);
  if (!folder) return NULL;
  char pattern[PATH_MAX], *text = NULL;
  snprintf(pattern, sizeof pattern, "%.*s/module_*gpu_after_optimizations.txt", (int)strcspn(folder, " "), folder);
  glob_t found;
  if (glob(pattern, 0, NULL, &found) != 0) return NULL;
  // The programs are numbered, and the numbers differ in length.
  const char *newest = found.gl_pathv[0];
  for (size_t i = 1; i < found.gl_pathc; i++)
    if (number_of(found.gl_pathv[i]) > number_of(newest)) newest = found.gl_pathv[i];
  FILE *file = fopen(newest, "r");
  if (!file || getdelim(&text, &(size_t){0}, 0, file) < 0) abort();
  fclose(file);
  globfree(&found);
  return text;
}

// Finds "%name = " and returns the text after it. A kernel's name has underscores for dots and hyphens.
static const char *definition(const char *entry, const char *name, size_t length) {
  for (const char *at = entry; (at = strchr(at, '%')) && *++at;) {
    size_t same = 0;
    while (same < length && (at[same] == name[same] || (name[same] == '_' && ispunct(at[same])))) same++;
    if (same == length && strncmp(at + length, " = ", 3) == 0) return at + length + 3;
  }
  return NULL;
}

static const char *end_of_shape(const char *shape) { return strchr(shape, *shape == '(' ? ')' : ' '); }

// The size of a shape such as "bf16[6,784]{1,0}", or of a tuple of them.
static double shape_bytes(const char *shape) {
  double total = 0;
  for (char *at = strchr(shape, '['); at && at < end_of_shape(shape); at = strchr(at, '[')) {
    const char *bits = at;
    while (isdigit(bits[-1])) bits--;
    double bytes = bits == at ? 1 : atoi(bits) / 8.0;
    for (at++; *at != ']'; at += *at == ',') bytes *= strtol(at, &at, 10);
    total += bytes;
  }
  return total;
}

double xla_kernel_bytes(const char *kernel) {
  char *program = newest_program();
  const char *entry = program ? strstr(program, "\nENTRY ") : NULL;
  const char *result = entry ? definition(entry, kernel, strlen(kernel)) : NULL;
  double bytes = 0;
  if (result) {
    bytes = shape_bytes(result);
    for (const char *at = strchr(end_of_shape(result), '('); *at != ')'; at++)
      if (*at == '%') bytes += shape_bytes(definition(entry, at + 1, strcspn(at + 1, ",)")));
  }
  free(program);
  return bytes;
}
