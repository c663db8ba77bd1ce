// The limit on background uploads that trainers keep and the coordinator relies on.

/** Training waits if an unfinished upload is this many checkpoints old. The coordinator remembers more schedules. */
export const uploadLagMax = 32;
