// The programs that Thaw starts as processes or threads, with their entry points. Setup compiles each to a file of the
// same name (packages/setup/programs.mjs).

export const programSources = {
  cli: '@thaw/cli/main.ts',
  coordinator: '@thaw/coordinator/main.ts',
  digests: '@thaw/datasets/digests/read-thread.ts',
  trainer: '@thaw/trainer/main.ts',
  comms: '@thaw/trainer/comms/worker.ts',
  loading: '@thaw/training/data/loading-thread.ts',
  probes: '@thaw/tasks/probes/probe-thread.ts',
  trial: '@thaw/trainer/compile-check/main.ts',
  preprocessor: '@thaw/trainer/preprocessor/main.ts',
  inference: '@thaw/inference/process/main.ts',
  decoding: '@thaw/inference/process/decoding-thread.ts',
  operator: '@thaw/operator/main.ts',
} as const;

/** Each program's V8 flags. They are set before it starts, because V8's code cache is valid only for the same flags. */
export const programFlags = {
  // Incremental marking would scan the heap after every gradient, costing 20% of the CPU time. collectGarbage() needs
  // --expose-gc.
  trainer: '--no-incremental-marking --expose-gc',
} as const;

export type ProgramName = keyof typeof programSources;
