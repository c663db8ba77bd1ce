// cuDNN 9. A backend API descriptor is a list of attributes, stored as they are set. Every operation graph gets one
// deterministic engine, so this cannot show which graphs the real library rejects. Only the backward pass of attention
// has a workspace, whose size is that of the formula in cuDNN's frontend.
#include "null-gpu.h"

// cudnnBackendAttributeName_t values.
enum {
  HEURISTICS_GRAPH = 201, HEURISTICS_RESULTS = 202, CONFIG_ENGINE = 300, CONFIG_WORKSPACE = 303, PLAN_CONFIG = 401,
  PLAN_WORKSPACE = 402, FORWARD_W = 703, FORWARD_Y = 705, DATA_W = 709, DATA_DY = 711, FILTER_DW = 715, FILTER_DY = 717,
  GRAPH_OPERATIONS = 801, GRAPH_ENGINES = 802, TENSOR_TYPE = 901, TENSOR_DIMENSIONS = 902, ENGINE_GRAPH = 1300,
  ENGINE_INDEX = 1301, PLAN_JSON = 405, CONFIG_SHARED_MEMORY = 304, TENSOR_IS_VIRTUAL = 907, MATMUL_A = 1520, MATMUL_C = 1522
};
// cudnnBackendAttributeType_t and cudnnDataType_t values.
enum { HANDLE = 0, BOOLEAN = 2, INT64 = 3, DOUBLE = 5, POINTER = 6, DESCRIPTOR = 15, CHARACTER = 24 };
enum { F32 = 0, F16 = 2, BF16 = 9 };

enum { ATTRIBUTES_MAX = 16, VALUE_BYTES = 128 };
typedef struct { int name; int64_t count; union { char bytes[VALUE_BYTES]; int64_t longs[VALUE_BYTES / 8]; int number; }; } Attribute;
// A descriptor's compute cost, propagated from an operation to its graph, engine, configuration and plan.
typedef struct { double flops, bytes, workspace; int type, is_attention; } Work;
// XLA serializes the plans of attention when it compiles, and loads them when it runs.
#define WORK_JSON "[%lf,%lf,%lf,%d,%d]"
typedef struct { int used; Attribute attributes[ATTRIBUTES_MAX]; Work work; int is_counted; } Descriptor;

static size_t width_of(int type) {
  if (type == BOOLEAN || type == CHARACTER) return 1;
  return type == HANDLE || type == INT64 || type == DOUBLE || type == POINTER || type == DESCRIPTOR ? 8 : 4;
}

static Attribute *find(Descriptor *descriptor, int name) {
  for (int at = 0; at < descriptor->used; at++)
    if (descriptor->attributes[at].name == name) return descriptor->attributes + at;
  return NULL;
}

// The product of a tensor's dimensions, starting at axis `from`.
static double elements(Descriptor *tensor, int from) {
  Attribute *dimensions = find(tensor, TENSOR_DIMENSIONS);
  double product = 1;
  for (int axis = from; axis < dimensions->count; axis++) product *= dimensions->longs[axis];
  return product;
}

// The bytes of a tensor in the GPU's memory, at its first use; 0 for any other descriptor.
static double uncounted_bytes(Descriptor *tensor) {
  if (!tensor || !find(tensor, TENSOR_DIMENSIONS) || tensor->is_counted++) return 0;
  Attribute *is_virtual = find(tensor, TENSOR_IS_VIRTUAL);
  int type = find(tensor, TENSOR_TYPE)->number;
  return is_virtual && is_virtual->bytes[0] ? 0 : elements(tensor, 0) * (type == F16 || type == BF16 ? 2 : 4);
}

// The bytes of a [batch, heads, queries, keys] tensor in 16 bits, with both lengths padded to a multiple of 64.
static double score_bytes(Descriptor *scores) {
  int64_t *sizes = find(scores, TENSOR_DIMENSIONS)->longs;
  return 2.0 * sizes[0] * sizes[1] * ((sizes[2] + 63) / 64 * 64) * ((sizes[3] + 63) / 64 * 64);
}

// Updates the cost when an attribute is set. A convolution takes 2 FLOPs per output element and element of one filter, and
// a matmul per output element and column of A. Only attention has matmuls.
static void note_work(Descriptor *descriptor, int name, int64_t count, Descriptor *const *others) {
  Work *work = &descriptor->work;
  int is_filter = name == FORWARD_W || name == DATA_W || name == FILTER_DW;
  if (count > 0) work->bytes += uncounted_bytes(others[0]);
  if (is_filter || name == FORWARD_Y || name == DATA_DY || name == FILTER_DY || name == MATMUL_A || name == MATMUL_C) {
    int from = name == MATMUL_A ? find(others[0], TENSOR_DIMENSIONS)->count - 1 : is_filter;
    work->flops = (work->flops ? work->flops : 2) * elements(others[0], from);
    if (is_filter || name == MATMUL_A) work->type = find(others[0], TENSOR_TYPE)->number;
    work->is_attention |= name == MATMUL_A;
    if (name == MATMUL_C) work->workspace = score_bytes(others[0]);
  } else if (name == GRAPH_OPERATIONS) {
    int matmuls = 0;
    double scores = 0;
    for (int at = 0; at < count; at++) {
      Work part = others[at]->work;
      if (!work->flops) work->type = part.type, work->is_attention = part.is_attention;
      work->flops += part.flops, work->bytes += part.bytes;
      if (part.is_attention && matmuls++ == 0) scores = part.workspace;
    }
    // The forward pass has two matmuls. The backward pass writes the gradient of the scores, and reads it again.
    if (matmuls > 2) work->workspace = scores, work->bytes += 2 * scores;
  } else if (name == HEURISTICS_GRAPH || name == ENGINE_GRAPH || name == CONFIG_ENGINE || name == PLAN_CONFIG) {
    *work = others[0]->work;
  }
}

int cudnnBackendCreateDescriptor(int kind, Descriptor **made) { return *made = calloc(1, sizeof **made), OK; }
int cudnnBackendDestroyDescriptor(Descriptor *descriptor) { return free(descriptor), OK; }

int cudnnBackendSetAttribute(Descriptor *descriptor, int name, int type, int64_t count, const void *values) {
  if (type == DESCRIPTOR) return note_work(descriptor, name, count, values), OK;
  Work *work = &descriptor->work;
  if (name == PLAN_JSON)
    return sscanf(values, WORK_JSON, &work->flops, &work->bytes, &work->workspace, &work->type, &work->is_attention), OK;
  Attribute *attribute = find(descriptor, name);
  if (!attribute && descriptor->used < ATTRIBUTES_MAX) attribute = descriptor->attributes + descriptor->used++;
  if (!attribute || count * width_of(type) > VALUE_BYTES) return OK;
  attribute->name = name, attribute->count = count;
  return memcpy(attribute->bytes, values, count * width_of(type)), OK;
}

int cudnnBackendGetAttribute(Descriptor *descriptor, int name, int type, int64_t wanted, int64_t *count, void *values) {
  Attribute *attribute = find(descriptor, name);
  int is_filled = wanted > 0 && values;
  int64_t found = 0; // no knobs, and no notes such as "not deterministic"
  if (attribute) {
    found = attribute->count;
    if (is_filled) memcpy(values, attribute->bytes, (found < wanted ? found : wanted) * width_of(type));
  } else if (descriptor->work.is_attention && has_defect("attention", "error")) {
    found = 0; // no engine supports the graph
  } else if (name == PLAN_JSON) {
    Work work = descriptor->work;
    found = 1 + snprintf(values, is_filled ? wanted : 0, WORK_JSON, work.flops, work.bytes, work.workspace,
                         work.type, work.is_attention);
  } else if (name == CONFIG_SHARED_MEMORY) {
    found = 1;
    if (is_filled) *(int32_t *)values = 0;
  } else if (name == HEURISTICS_RESULTS || name == CONFIG_ENGINE || name == PLAN_CONFIG || name == ENGINE_GRAPH) {
    found = 1;
    if (is_filled) (*(Descriptor **)values)->work = descriptor->work;
  } else if (name == GRAPH_ENGINES || name == ENGINE_INDEX || name == PLAN_WORKSPACE || name == CONFIG_WORKSPACE) {
    found = 1;
    if (is_filled) *(int64_t *)values = name == GRAPH_ENGINES ? 1 : name == ENGINE_INDEX ? 0 : descriptor->work.workspace;
  }
  if (count) *count = found;
  return OK;
}

int cudnnBackendExecute(Library *handle, Descriptor *plan, void *arguments) {
  Work work = plan->work;
  Precision precision = work.type == BF16 ? BFLOAT16 : work.type == F16 ? FLOAT16 : tf32_if_available();
  if (work.is_attention) suffer_defect("attention");
  return run_matmul(handle->stream, work.is_attention ? "attention" : "conv", precision, work.flops, work.bytes), OK;
}

int cudnnGetProperty(int part, int *value) { return *value = (int[]){9, 10, 2}[part], OK; }
size_t cudnnGetVersion(void) { return 91002; }
size_t cudnnGetCudartVersion(void) { return 12090; }
const char *cudnnGetErrorString(int status) { return "refused by the null driver"; }
int cudnnCreate(Library **handle) { return *handle = calloc(1, sizeof **handle), OK; }
int cudnnSetStream(Library *handle, Timeline *stream) { return handle->stream = stream, OK; }

// The older API, which TensorFlow uses for pooling and batch normalization.
typedef struct { double bytes; } Tensor;

int cudnnSetTensorNdDescriptor(Tensor *tensor, int type, int rank, const int *dimensions) {
  tensor->bytes = type == F16 || type == BF16 ? 2 : 4;
  for (int axis = 0; axis < rank; axis++) tensor->bytes *= dimensions[axis];
  return OK;
}

int cudnnCreateTensorDescriptor(Tensor **made) { return *made = calloc(1, sizeof **made), OK; }
int cudnnDestroyTensorDescriptor(Tensor *tensor) { return free(tensor), OK; }
int cudnnCreateFilterDescriptor(void **made) { return new_handle(made); }
int cudnnCreateConvolutionDescriptor(void **made) { return new_handle(made); }
int cudnnCreatePoolingDescriptor(void **made) { return new_handle(made); }
int cudnnCreateActivationDescriptor(void **made) { return new_handle(made); }

static int launch(Library *handle, double bytes) { return run_kernel(handle->stream, "launch", bytes), OK; }

#define POOLING Library *handle, void *pooling, void *alpha
int cudnnPoolingForward(POOLING, Tensor *x, void *x_data, void *beta, Tensor *y) {
  return launch(handle, x->bytes + y->bytes);
}
int cudnnPoolingBackward(POOLING, Tensor *y, void *y_data, Tensor *dy, void *dy_data, Tensor *x) {
  return launch(handle, 2 * (x->bytes + y->bytes));
}

// In training, batch normalization reads its inputs twice: for the sums, and for the output.
#define MODE Library *handle, int mode
#define MODE_EX MODE, int operations
#define FORWARD void *alpha, void *beta, Tensor *x
#define BACKWARD void *data_alpha, void *data_beta, FORWARD
int cudnnBatchNormalizationForwardInference(MODE, FORWARD) { return launch(handle, 2 * x->bytes); }
int cudnnBatchNormalizationForwardTraining(MODE, FORWARD) { return launch(handle, 3 * x->bytes); }
int cudnnBatchNormalizationForwardTrainingEx(MODE_EX, FORWARD) { return launch(handle, 3 * x->bytes); }
int cudnnBatchNormalizationBackward(MODE, BACKWARD) { return launch(handle, 5 * x->bytes); }
int cudnnBatchNormalizationBackwardEx(MODE_EX, BACKWARD) { return launch(handle, 5 * x->bytes); }

int cudnnGetBatchNormalizationForwardTrainingExWorkspaceSize(MODE_EX, void *x, void *z, void *y, void *scale,
                                                             void *activation, size_t *bytes) {
  return *bytes = 0, OK;
}
int cudnnGetBatchNormalizationBackwardExWorkspaceSize(MODE_EX, void *x, void *y, void *dy, void *dz, void *dx, void *scale,
                                                      void *activation, size_t *bytes) {
  return *bytes = 0, OK;
}
int cudnnGetBatchNormalizationTrainingExReserveSpaceSize(MODE_EX, void *activation, void *x, size_t *bytes) {
  return *bytes = 0, OK;
}
