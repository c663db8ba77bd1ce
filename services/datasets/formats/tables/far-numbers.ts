// Finds numbers far outside of the others: typing errors, or codes for a missing value such as 9999 or -1.

/** Fewest different numbers; fewer have no middle that one of them could be far from. */
const valuesMin = 10;
/** Most numbers that count as far; more would be a part of the data. */
const farMax = 3;
/** How many times further from the middle a number must be than the next one. */
const distanceMin = 10;
/** How many times larger than the next number a code of nines must be. */
const codeRatioMin = 2;

/** Numbers far from the others, each once. */
export function farNumbers(labels: Float64Array): number[] {
  const values = labels.toSorted().filter((value, i, sorted) => i === 0 || value !== sorted[i - 1]);
  if (values.length < valuesMin) return [];
  const middle = values[values.length >> 1] as number;
  const ends = [...values.slice(0, farMax + 1), ...values.slice(-farMax - 1)];
  const distanceOf = (value: number): number => Math.abs(value - middle);
  const outermost = ends.sort((a, b) => distanceOf(a) - distanceOf(b)).slice(-farMax - 1);
  const first = outermost.findIndex((value, i) => {
    const next = i === 0 ? 0 : distanceOf(outermost[i - 1] as number);
    return next > 0 && distanceOf(value) >= distanceMin * next;
  });
  return [...new Set([...(first < 0 ? [] : outermost.slice(first)), ...codesIn(values)])];
}

/**
 * Codes for missing values: the largest number if it is a row of nines, and the only negative one if it is -1 or a row
 * of nines. `values` are sorted.
 */
function codesIn(values: Float64Array): number[] {
  const [smallest = 0, above = 0] = values;
  const [next = 0, largest = 0] = values.slice(-2);
  const isOver = /^9{4,}$/.test(String(largest)) && largest > codeRatioMin * next;
  const isUnder = /^-(1|9+)$/.test(String(smallest)) && above >= 0;
  return [...(isOver ? [largest] : []), ...(isUnder ? [smallest] : [])];
}
