// The number of chunks into which feature extraction divides a dataset. A chunk is the unit that the coordinator assigns
// to a trainer, that is stored at once, and that is lost with a trainer. Results do not depend on it.

/** Keeps the coordinator's stored state small. */
const chunksMax = 2048;

/**
 * Many chunks balance the trainers, and large ones need few requests, so both grow with the square root of the dataset.
 * With blocks of 8, 4,000 samples have chunks of 24, and 250,000 samples have chunks of 184.
 */
export function chunkCount(samples: number, blockSize: number): number {
  const blocks = Math.max(1, Math.ceil(samples / blockSize));
  return Math.min(chunksMax, Math.ceil(blocks / Math.ceil(Math.sqrt(blocks) / 8)));
}
