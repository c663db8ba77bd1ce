// cuBLAS and cuBLASLt: matmuls are counted with their FLOPs and bytes, by the type of their inputs.
#include "null-gpu.h"

enum { F32 = 0, F64 = 1, F16 = 2, BF16 = 14 }; // cudaDataType values
enum { TF32_TENSOR_OP_MATH = 3, COMPUTE_32F_FAST_TF32 = 77, EXECUTION_FAILED = 13 };

// The math mode that TensorFlow last requested.
static __thread int math_mode;

typedef struct { int type; double m, n, k, batch; const void *beta; int compute_type; } Gemm;

static int matmul(Timeline *stream, Gemm g) {
  int requests_tf32 = math_mode == TF32_TENSOR_OP_MATH || g.compute_type == COMPUTE_32F_FAST_TF32;
  Precision precision = g.type == BF16  ? BFLOAT16
                        : g.type == F16 ? FLOAT16
                        : g.type == F64 ? FLOAT64
                        : requests_tf32 ? tf32_if_available()
                                        : FLOAT32;
  if (precision == BFLOAT16 && has_defect("bfloat16", "error")) return EXECUTION_FAILED;
  if (precision == BFLOAT16) suffer_defect("bfloat16");
  int reads_output = g.type == F64 ? *(double *)g.beta != 0 : *(float *)g.beta != 0;
  double elements = (g.m * g.k + g.k * g.n + (1 + reads_output) * g.m * g.n) * g.batch;
  double bytes = elements * (g.type == F64 ? 8 : g.type == F32 ? 4 : 2);
  return run_matmul(stream, "gemm", precision, 2 * g.m * g.n * g.k * g.batch, bytes), OK;
}

int cublasCreate_v2(Library **handle) { return *handle = calloc(1, sizeof **handle), OK; }
int cublasSetStream_v2(Library *handle, Timeline *stream) { return handle->stream = stream, OK; }
int cublasGetStream_v2(Library *handle, Timeline **stream) { return *stream = handle->stream, OK; }
int cublasGetProperty(int part, int *value) { return *value = (int[]){12, 9, 3}[part], OK; }
int cublasGetVersion_v2(void *handle, int *version) { return *version = 120903, OK; }
int cublasGetMathMode(void *handle, int *mode) { return *mode = math_mode, OK; }
int cublasSetMathMode(void *handle, int mode) { return math_mode = mode, OK; }
int cublasGetPointerMode_v2(void *handle, int *mode) { return *mode = 0, OK; }

// Arguments after the last one that is read are left out.
#define SHAPE Library *handle, int transpose_a, int transpose_b, int m, int n, int k, void *alpha
#define OPERANDS void *a, int lda, void *b, int ldb, void *beta, void *c, int ldc
#define TYPED_OPERANDS void *a, int type, int lda, void *b, int type_b, int ldb, void *beta, void *c, int type_c, int ldc
int cublasSgemm_v2(SHAPE, OPERANDS) { return matmul(handle->stream, (Gemm){F32, m, n, k, 1, beta}); }
int cublasDgemm_v2(SHAPE, OPERANDS) { return matmul(handle->stream, (Gemm){F64, m, n, k, 1, beta}); }
int cublasSgemv_v2(Library *handle, int transpose, int m, int n, void *alpha, OPERANDS) {
  return matmul(handle->stream, (Gemm){F32, m, 1, n, 1, beta});
}
int cublasSgemmEx(SHAPE, TYPED_OPERANDS) { return matmul(handle->stream, (Gemm){type, m, n, k, 1, beta}); }
int cublasGemmEx(SHAPE, TYPED_OPERANDS, int compute_type) {
  return matmul(handle->stream, (Gemm){type, m, n, k, 1, beta, compute_type});
}
int cublasSgemmBatched(SHAPE, OPERANDS, int batch) { return matmul(handle->stream, (Gemm){F32, m, n, k, batch, beta}); }
int cublasSgemmStridedBatched(SHAPE, void *a, int lda, long stride_a, void *b, int ldb, long stride_b, void *beta, void *c,
                              int ldc, long stride_c, int batch) {
  return matmul(handle->stream, (Gemm){F32, m, n, k, batch, beta});
}
int cublasGemmBatchedEx(SHAPE, TYPED_OPERANDS, int batch, int compute_type) {
  return matmul(handle->stream, (Gemm){type, m, n, k, batch, beta, compute_type});
}
int cublasGemmStridedBatchedEx(SHAPE, void *a, int type, int lda, long stride_a, void *b, int type_b, int ldb, long stride_b,
                               void *beta, void *c, int type_c, int ldc, long stride_c, int batch, int compute_type) {
  return matmul(handle->stream, (Gemm){type, m, n, k, batch, beta, compute_type});
}

// cuBLASLt -----------------------------------------------------------------------------------------------------------

typedef struct { int type, batch; uint64_t rows, columns; } Layout;

int cublasLtCreate(void **handle) { return new_handle(handle); }
// A matmul's descriptor is just its compute type.
int cublasLtMatmulDescCreate(intptr_t *description, int compute_type) { return *description = compute_type, OK; }
int cublasLtMatmulPreferenceCreate(void **preference) { return new_handle(preference); }
int cublasLtMatrixLayoutDestroy(Layout *layout) { return free(layout), OK; }

int cublasLtMatrixLayoutCreate(Layout **layout, int type, uint64_t rows, uint64_t columns) {
  *layout = malloc(sizeof **layout);
  return **layout = (Layout){type, 1, rows, columns}, OK;
}

int cublasLtMatrixLayoutSetAttribute(Layout *layout, int which, const int *value) {
  enum { BATCH_COUNT = 5 };
  if (which == BATCH_COUNT) layout->batch = *value;
  return OK;
}

// Offers one algorithm, which needs no workspace.
int cublasLtMatmulAlgoGetHeuristic(void *handle, void *description, Layout *a, Layout *b, Layout *c, Layout *d,
                                   void *preference, int wanted, void *results, int *count) {
  enum { RESULT_BYTES = 96 };
  return memset(results, 0, RESULT_BYTES), *count = 1, OK;
}

int cublasLtMatmul(void *handle, intptr_t description, void *alpha, void *a_data, Layout *a, void *b_data, Layout *b,
                   void *beta, void *c_data, Layout *c, void *d_data, Layout *d, void *algorithm, void *workspace,
                   size_t workspace_bytes, Timeline *stream) {
  double k = (double)a->rows * a->columns / d->rows;
  return matmul(stream, (Gemm){a->type, d->rows, d->columns, k, d->batch, beta, description});
}
