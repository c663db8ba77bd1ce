// Streams and events. By default all work completes immediately. With NULL_GPU_TIMING=1, work is queued and takes its
// estimated time, and synchronization waits for it. Kernels, uploads and downloads each have one engine, so they overlap
// with each other but not among themselves. All times are seconds on the monotonic clock.
#include "null-gpu.h"
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <time.h>

// A launch blocks while QUEUE_DEPTH kernels are pending. Handles up to DEFAULT_STREAM_MAX name the default stream.
enum { NOT_READY = 600, ILLEGAL_ADDRESS = 700, QUEUE_DEPTH = 1024, DEFAULT_STREAM_MAX = 2 };

struct Timeline { double end; int has_kernels; };

static int is_timed, busy_log;
static double flops_rate, attention_rate, memory_rate, pinned_rate, pageable_rate, launch_seconds, kernel_seconds, busy;
static Timeline default_stream, engines[ENGINES], whole_device, queue[QUEUE_DEPTH];
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;

__attribute__((constructor)) static void read_settings(void) {
  is_timed = atoi(setting("NULL_GPU_TIMING", "0"));
  busy_log = open(setting("NULL_GPU_BUSY_LOG", ""), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
  flops_rate = 1e12 * atof(setting("NULL_GPU_TFLOPS", "156"));
  attention_rate = 1e12 * atof(setting("NULL_GPU_ATTENTION_TFLOPS", setting("NULL_GPU_TFLOPS", "156")));
  launch_seconds = 1e-6 * atof(setting("NULL_GPU_LAUNCH_US", "15"));
  kernel_seconds = 1e-6 * atof(setting("NULL_GPU_KERNEL_US", "3.5"));
  memory_rate = 1e9 * atof(setting("NULL_GPU_MEMORY_GBPS", "1555"));
  pinned_rate = 1e9 * atof(setting("NULL_GPU_PINNED_GBPS", "25"));
  pageable_rate = 1e9 * atof(setting("NULL_GPU_PAGEABLE_GBPS", "10"));
}

static double now(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return time.tv_sec + time.tv_nsec / 1e9;
}

static void sleep_until(double end) {
  struct timespec time = {(time_t)end, (end - (time_t)end) * 1e9};
  while (end > now() && clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &time, NULL) == EINTR) {}
}

static void spin_until(double end) {
  while (end > now()) {}
}

// Like CUDA, a waiting thread spins unless the context has the flag CU_CTX_SCHED_BLOCKING_SYNC.
static void wait_until(double end) {
  double seconds = end - now();
  if (has_blocking_sync() || seconds <= 0) return sleep_until(end);
  tally("spinning ns", 1e9 * seconds);
  spin_until(end);
}

static double later(double a, double b) { return a > b ? a : b; }
static Timeline *resolve(Timeline *handle) { return (uintptr_t)handle > DEFAULT_STREAM_MAX ? handle : &default_stream; }

static double end_of(Timeline *timeline) {
  if (!is_timed) return 0;
  pthread_mutex_lock(&lock);
  double end = resolve(timeline)->end;
  pthread_mutex_unlock(&lock);
  return end;
}

// Work ---------------------------------------------------------------------------------------------------------------

// Appends a line to the file NULL_GPU_BUSY_LOG about every 10 ms of kernel activity: the Unix time at which a kernel
// ends, and the seconds of all kernels up to it. Called with the lock held.
static void log_busy(double end, double seconds) {
  static double logged_at;
  busy += seconds;
  if (busy_log < 0 || end - logged_at < 0.01) return;
  struct timespec time;
  clock_gettime(CLOCK_REALTIME, &time);
  dprintf(busy_log, "%.4f %.6f\n", end - now() + time.tv_sec + time.tv_nsec / 1e9, busy);
  logged_at = end;
}

// A launch occupies its thread for launch_seconds. TensorFlow's own work since the last launches counts toward that, so the
// result is the same on any CPU that is fast enough.
static void pay_for_launch(void) {
  static const double counted_seconds_max = 0.0005;
  static __thread double paid_until;
  paid_until = later(paid_until, now() - counted_seconds_max) + launch_seconds;
  spin_until(paid_until);
}

static void enqueue(Timeline *stream, Engine engine, double seconds) {
  static unsigned launched;
  if (engine == KERNELS) resolve(stream)->has_kernels = 1;
  if (!is_timed) return;
  Timeline *slot = engine == KERNELS ? queue + __atomic_fetch_add(&launched, 1, __ATOMIC_RELAXED) % QUEUE_DEPTH : NULL;
  if (slot) {
    pay_for_launch();
    wait_until(end_of(slot));
    seconds += kernel_seconds;
  }
  pthread_mutex_lock(&lock);
  double end = later(now(), later(resolve(stream)->end, engines[engine].end)) + seconds;
  resolve(stream)->end = engines[engine].end = end;
  whole_device.end = later(whole_device.end, end);
  if (slot) slot->end = end, log_busy(end, seconds);
  pthread_mutex_unlock(&lock);
  tally(engine == KERNELS ? "busy ns" : "copying ns", 1e9 * seconds);
}

// Like NVML, this averages over a sample period of at least a sixth of a second.
double utilization(void) {
  static double sampled_at, sampled_busy, share;
  if (!is_timed) return -1;
  pthread_mutex_lock(&lock);
  double time = now(), completed = busy - later(0, engines[KERNELS].end - time);
  if (time - sampled_at >= 1 / 6.0) {
    share = later(0, completed - sampled_busy) / (time - sampled_at);
    sampled_at = time, sampled_busy = completed;
  }
  double found = share < 1 ? share : 1;
  pthread_mutex_unlock(&lock);
  return found;
}

Precision tf32_if_available(void) {
  return atoi(setting("NVIDIA_TF32_OVERRIDE", "1")) && atoi(setting("NULL_GPU_CAPABILITY", "8.0")) >= 8 ? TF32 : FLOAT32;
}

void run_matmul(Timeline *stream, const char *kind, Precision precision, double flops, double bytes) {
  // An A100's peak rates, relative to that of TF32.
  static const struct { const char *name; double rate; } precisions[] = {
      [FLOAT64] = {"f64", 0.125}, [FLOAT32] = {"f32", 0.125}, [TF32] = {"tf32", 1}, [FLOAT16] = {"f16", 2}, [BFLOAT16] = {"bf16", 2}};
  char name[32];
  snprintf(name, sizeof name, "flops %s %s", kind, precisions[precision].name);
  tally(name, flops);
  double rate = (strcmp(kind, "attention") == 0 ? attention_rate : flops_rate) * precisions[precision].rate;
  enqueue(stream, KERNELS, later(flops / rate, bytes / memory_rate));
}

void run_kernel(Timeline *stream, const char *name, double bytes) {
  tally(name, bytes);
  enqueue(stream, KERNELS, bytes / memory_rate);
}

// As in CUDA, a copy of pageable memory blocks the caller, unless it is a small upload.
void run_copy(Timeline *stream, Engine engine, double bytes, int is_pinned) {
  enum { SMALL_BYTES = 64 << 10 };
  enqueue(stream, engine, bytes / (is_pinned ? pinned_rate : pageable_rate));
  if (!is_pinned && (engine == DOWNLOADS || bytes > SMALL_BYTES)) wait_for(stream);
}

void wait_for(Timeline *timeline) {
  while (has_fault("hang")) sleep_until(now() + 0.1);
  wait_until(end_of(timeline));
}

int has_kernels(Timeline *stream) { return resolve(stream)->has_kernels; }

// Streams and events -------------------------------------------------------------------------------------------------

static int create(Timeline **made) { return *made = calloc(1, sizeof **made), OK; }
static int query(Timeline *timeline) {
  // TensorFlow polls events without a real pause, which would occupy a core for the whole hang.
  if (has_fault("hang")) return sleep_until(now() + 0.1), NOT_READY;
  return end_of(timeline) > now() ? NOT_READY : OK;
}
static int synchronize(Timeline *timeline) { return tally("sync", 0), wait_for(timeline), OK; }

int cuStreamCreate(Timeline **stream) { return create(stream); }
int cuStreamCreateWithPriority(Timeline **stream) { return create(stream); }
int cuStreamIsCapturing(Timeline *stream, int *status) { return *status = 0, OK; }
int cuStreamQuery(Timeline *stream) { return query(stream); }
int cuEventCreate(Timeline **event) { return create(event); }
int cuEventDestroy_v2(Timeline *event) { return free(event), OK; }
int cuEventQuery(Timeline *event) { return has_fault("abort") ? ILLEGAL_ADDRESS : query(event); }
int cuEventElapsedTime(float *milliseconds, Timeline *start, Timeline *end) { return *milliseconds = 1, OK; }

int cuStreamSynchronize(Timeline *stream) { return synchronize(stream); }
int cuEventSynchronize(Timeline *event) { return synchronize(event); }
int cuCtxSynchronize(void) { return synchronize(&whole_device); }
int cudaStreamSynchronize(Timeline *stream) { return synchronize(stream); }
int cudaDeviceSynchronize(void) { return synchronize(&whole_device); }

int cuEventRecord(Timeline *event, Timeline *stream) {
  pthread_mutex_lock(&lock);
  event->end = resolve(stream)->end;
  pthread_mutex_unlock(&lock);
  return OK;
}

int cuStreamWaitEvent(Timeline *stream, Timeline *event) {
  pthread_mutex_lock(&lock);
  resolve(stream)->end = later(resolve(stream)->end, event->end);
  pthread_mutex_unlock(&lock);
  return OK;
}

// Unlike CUDA, this runs the callback on the calling thread, which can only understate the overlap.
int cuLaunchHostFunc(Timeline *stream, void (*call)(void *), void *data) { return wait_for(stream), call(data), OK; }
