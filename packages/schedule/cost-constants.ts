// The constants behind the estimates of step, exchange and job times. The costs of kernels were fitted to an H200
// (docs/benchmarks.md), and the others to runs under the null driver's timing mode (test/gpu/README.md).

/** The all-reduce. "Per byte" means per byte that a trainer sends; it receives as many. */
export const exchangeCosts = {
  /** Wall time of one level of an all-reduce, independent of its size. */
  latencySeconds: 0.002,
  /**
   * CPU time through NATS: the sender's thread, the receiver's nats-server and the receiver's thread together, and the
   * copies from and to a GPU.
   */
  cpuSecondsPerByte: { tls: 4.5e-9, plaintext: 3.5e-9 },
  /** The share of that time that falls on the busiest thread, the trainer's communication thread. */
  threadShare: 0.4,
  /** Time through shared memory per byte of the vector, including the copies from and to a GPU, with a core per trainer. */
  sharedMemorySecondsPerByte: 2e-9,
} as const;

export interface GpuProfile {
  readonly name: string;
  readonly memoryBytes: number;
  /** The peak rates of the data sheet. */
  readonly matmulFlops: Readonly<Record<'float32' | 'tf32' | 'bfloat16', number>>;
  readonly memoryBytesPerSecond: number;
}

export const gpuProfiles = {
  a100: {
    name: 'NVIDIA A100 40GB',
    memoryBytes: 40 * 2 ** 30,
    matmulFlops: { float32: 19.5e12, tf32: 156e12, bfloat16: 312e12 },
    memoryBytesPerSecond: 1555e9,
  },
  h200: {
    name: 'NVIDIA H200',
    memoryBytes: 140 * 2 ** 30,
    matmulFlops: { float32: 67e12, tf32: 495e12, bfloat16: 990e12 },
    memoryBytesPerSecond: 4800e9,
  },
} as const satisfies Record<string, GpuProfile>;

/** The GPU that estimates assume by default, and by which rules size a job. */
export const referenceGpu: GpuProfile = gpuProfiles.a100;

/** The costs of a kernel on an H200. Other GPUs are assumed to have the same. */
export const kernelCosts = {
  /** The shares of the peak rates that large kernels reach. */
  matmulShare: 0.65,
  attentionShare: 0.3,
  memoryShare: 0.85,
  /** The GPU's time for a kernel of any size. */
  fixedSeconds: 3.5e-6,
  /** The host's time for a launch: in TensorFlow, in cuBLAS or cuDNN, and in the driver. */
  launchSeconds: 15e-6,
} as const;

/**
 * The mean number of kernels in a forward pass and in a training step: for each layer, each LoRA adapter, and each of the
 * additional `memoryPasses`.
 */
export const kernelCounts = {
  compiled: { forward: { layer: 1.6, adapter: 0, pass: 0 }, step: { layer: 4.2, adapter: 5, pass: 0 } },
  opByOp: { forward: { layer: 1, adapter: 4, pass: 0.5 }, step: { layer: 7, adapter: 12, pass: 0.5 } },
} as const;

/** GPU memory traffic outside matmuls and convolutions, in passes over a float32 tensor. */
export const memoryPasses = {
  /** Over each layer's output, in the forward and backward pass together. */
  layer: 6,
  /** Additional passes for functions that TensorFlow computes with several kernels. */
  gelu: 36,
  silu: 15,
  layerNormalization: 20,
  /** The forward pass's share of all of these. */
  forwardShare: 0.4,
  /** Over the trainable parameters, for one optimizer update. */
  update: 7,
  /** Over the trainable parameters, to quantize one shard's gradient. */
  quantization: 4,
} as const;

/** A compiled backbone, whose elementwise operations are fused and whose attention scores stay out of memory. */
export const compiledCosts = {
  /** Replace `layer` and `forwardShare` of memoryPasses. */
  layerPasses: 5.2,
  forwardShare: 1 / 3,
  /** The compilation check and the compilation. */
  startSeconds: 60,
} as const;

/** A GPU trainer's host time. Launching overlaps with the GPU's work. */
export const hostCosts = {
  secondsPerStep: 0.002,
  /** Per step and trainable tensor. */
  secondsPerTensor: 75e-6,
  /** Per micro-batch. */
  secondsPerShard: 0.0017,
  /** Reading, assembling and uploading a micro-batch that is not resident on the GPU. */
  secondsPerInputByte: 1.8e-9,
  /** The upload's share of that time. Local steps do the rest while the GPU computes the previous step. */
  uploadShare: 0.3,
  /** Per block of feature extraction or validation. */
  secondsPerBlock: 0.003,
} as const;

/** Wall time of a GPU job outside its steps. */
export const jobCosts = {
  /** Starting the processes, compiling the graphs, and writing the report. */
  startSeconds: 15,
  startSecondsPerTrainer: 1,
  preprocessorStartSeconds: 3,
  /** Scoring one depth of a head search on a trainer's CPU, per squared number of its samples. */
  searchSecondsPerPair: 1.5e-6,
  /** Sending the model's float32 weights to one trainer. */
  startSecondsPerWeightByte: 4e-9,
  /** Listing the dataset and building its manifest. A bucket returns 1,000 names per request. */
  listSecondsPerSample: { local: 50e-6, remote: 150e-6 },
  exportSecondsPerWeightByte: 4e-9,
  /** The share of a block's rows that hold a sample during feature extraction, where each sample has a fixed row. */
  blockFill: 0.9,
  epochEndSeconds: 0.1,
  /** Downloading, hashing and storing the training state at the end of a stage. */
  storeSecondsPerStateByte: 4.6e-9,
} as const;

/** The default limit of a pod's disk cache. A pod reads further features from the shared store in every epoch. */
export const podCacheBytesMax = 32 * 2 ** 30;
/**
 * The largest default requests of a trainer pod, which uses more if its node has room. They fit a node with 4 cores and a
 * 20 GiB disk that also runs the coordinator and system pods.
 */
export const podCoresMax = 2;
export const podDiskBytesMax = 10 * 2 ** 30;
