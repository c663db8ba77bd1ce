// Prefaults memory. The OS maps each page on first access, which costs microseconds per page: 0.1 s or more for 100 MB.

const wordsPerPage = 1024;

/** Touches every page of a vector without changing its values. */
export function prefault(vector: Float32Array | Int32Array): void {
  for (let word = 0; word < vector.length; word += wordsPerPage) vector[word] = vector[word] as number;
}
