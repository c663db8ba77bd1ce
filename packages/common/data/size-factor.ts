// Lets a test run a small dataset as if it were a large one. With THAW_TEST_SIZE_FACTOR=200, every rule treats 1,250 clips
// as 250,000, and the numbers of samples that the rules choose shrink by the same factor. Without it, both functions
// return their argument.

function sizeFactor(): number {
  return Number(process.env.THAW_TEST_SIZE_FACTOR) || 1;
}

/** The size by which rules judge this many samples. */
export function nominalSize(samples: number): number {
  return samples * sizeFactor();
}

/** The number of samples or steps that stands for a rule's number. */
export function actualSize(count: number): number {
  return Math.ceil(count / sizeFactor());
}
