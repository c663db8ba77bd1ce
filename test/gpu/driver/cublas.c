// cuBLAS and cuBLASLt: matmuls are counted with their FLOPs, by the type of their inputs.
#include "null-gpu.h"

enum { F32 = 0, F64 = 1, F16 = 2, BF16 = 14 }; // cudaDataType values

// The math mode that TensorFlow last requested. Like cuBLAS, the driver lets NVIDIA_TF32_OVERRIDE=0 veto TF32.
static __thread int math_mode;

static int uses_tf32(void) {
  enum { TF32_TENSOR_OP_MATH = 3 };
  return math_mode == TF32_TENSOR_OP_MATH && atoi(setting("NVIDIA_TF32_OVERRIDE", "1")) &&
         atoi(setting("NULL_GPU_CAPABILITY", "8.0")) >= 8;
}

static int matmul(Timeline *stream, int type, double m, double n, double k, double batch) {
  const char *name = type == F32    ? (uses_tf32() ? "flops gemm tf32" : "flops gemm f32")
                     : type == BF16 ? "flops gemm bf16"
                     : type == F16  ? "flops gemm f16"
                     : type == F64  ? "flops gemm f64"
                                    : "flops gemm other";
  return run_matmul(stream, name, 2 * m * n * k * batch), OK;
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
int cublasSgemm_v2(SHAPE) { return matmul(handle->stream, F32, m, n, k, 1); }
int cublasDgemm_v2(SHAPE) { return matmul(handle->stream, F64, m, n, k, 1); }
int cublasSgemv_v2(Library *handle, int transpose, int m, int n) { return matmul(handle->stream, F32, m, n, 1, 1); }
int cublasSgemmEx(SHAPE, void *a, int type) { return matmul(handle->stream, type, m, n, k, 1); }
int cublasGemmEx(SHAPE, void *a, int type) { return matmul(handle->stream, type, m, n, k, 1); }
int cublasSgemmBatched(SHAPE, void *a, int lda, void *b, int ldb, void *beta, void *c, int ldc, int batch) {
  return matmul(handle->stream, F32, m, n, k, batch);
}
int cublasSgemmStridedBatched(SHAPE, void *a, int lda, long stride_a, void *b, int ldb, long stride_b, void *beta, void *c,
                              int ldc, long stride_c, int batch) {
  return matmul(handle->stream, F32, m, n, k, batch);
}
int cublasGemmBatchedEx(SHAPE, void *a, int type, int lda, void *b, int type_b, int ldb, void *beta, void *c, int type_c,
                        int ldc, int batch) {
  return matmul(handle->stream, type, m, n, k, batch);
}
int cublasGemmStridedBatchedEx(SHAPE, void *a, int type, int lda, long stride_a, void *b, int type_b, int ldb, long stride_b,
                               void *beta, void *c, int type_c, int ldc, long stride_c, int batch) {
  return matmul(handle->stream, type, m, n, k, batch);
}

// cuBLASLt -----------------------------------------------------------------------------------------------------------

typedef struct { int type, batch; uint64_t rows, columns; } Layout;

int cublasLtCreate(void **handle) { return new_handle(handle); }
int cublasLtMatmulDescCreate(void **description) { return new_handle(description); }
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

int cublasLtMatmul(void *handle, void *description, void *alpha, void *a_data, Layout *a, void *b_data, Layout *b,
                   void *beta, void *c_data, Layout *c, void *d_data, Layout *d, void *algorithm, void *workspace,
                   size_t workspace_bytes, Timeline *stream) {
  return matmul(stream, a->type, d->rows, d->columns, (double)a->rows * a->columns / d->rows, d->batch);
}
