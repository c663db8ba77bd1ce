// The size limit of a tensor on a GPU, and the chunks that keep logits and attention scores below it.

/** TensorFlow's GPU kernels compute offsets with 32-bit integers. */
export const gpuElementsMax = 2 ** 31 - 1;

/** 1 GiB of float32. */
const chunkElementsMax = 2 ** 28;

/** The rows per chunk of a [rows, columns] result: the fewest equal chunks within the limit, of at least one row. */
export function gpuRowsPerChunk({ rows, columns }: { readonly rows: number; readonly columns: number }): number {
  const chunks = Math.ceil(rows / Math.max(1, Math.floor(chunkElementsMax / columns)));
  return Math.ceil(rows / chunks);
}
