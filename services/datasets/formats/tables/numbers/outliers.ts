// Finds outliers among regression targets: typos, or missing-value codes such as 9999 or -1.

/** Minimum number of distinct values for a meaningful median. */
const valuesMin = 10;
/** Maximum number of outliers; more than that are part of the distribution. */
const outliersMax = 3;
/** An outlier is at least this many times as far from the median as the next value. */
const distanceMin = 10;
/** How many times larger than the next number a code of nines must be. */
const codeRatioMin = 2;

/** Returns the distinct outliers. */
export function findOutliers(labels: Float64Array): number[] {
  const values = labels.toSorted().filter((value, i, sorted) => i === 0 || value !== sorted[i - 1]);
  if (values.length < valuesMin) return [];
  const median = values[values.length >> 1] as number;
  const ends = [...values.slice(0, outliersMax + 1), ...values.slice(-outliersMax - 1)];
  const distanceOf = (value: number): number => Math.abs(value - median);
  const outermost = ends.sort((a, b) => distanceOf(a) - distanceOf(b)).slice(-outliersMax - 1);
  const first = outermost.findIndex((value, i) => {
    const next = i === 0 ? 0 : distanceOf(outermost[i - 1] as number);
    return next > 0 && distanceOf(value) >= distanceMin * next;
  });
  return [...new Set([...(first < 0 ? [] : outermost.slice(first)), ...codesIn(values)])];
}

/**
 * Finds missing-value codes in sorted `values`: the maximum if it is all nines, and the only negative value if it is -1
 * or all nines.
 */
function codesIn(values: Float64Array): number[] {
  const [smallest = 0, above = 0] = values;
  const [next = 0, largest = 0] = values.slice(-2);
  const isOver = /^9{4,}$/.test(String(largest)) && largest > codeRatioMin * next;
  const isUnder = /^-(1|9+)$/.test(String(smallest)) && above >= 0;
  return [...(isOver ? [largest] : []), ...(isUnder ? [smallest] : [])];
}
