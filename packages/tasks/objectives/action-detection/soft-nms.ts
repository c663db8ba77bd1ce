// Gaussian Soft-NMS for action segments (Bodla et al., 2017): the most confident segment is kept, and the scores of the
// others decay with their IoU. Only nearby segments are compared, so the cost is linear in the video's length.

export interface Candidate {
  readonly label: number;
  readonly score: number;
  readonly start: number;
  readonly end: number;
}

/** Segments with a lower score are dropped. */
export const scoreMin = 0.02;
/** The Gaussian decay parameter. Smaller values suppress more strongly. */
const sigma = 0.3;

/** Returns the surviving segments with their decayed scores, in descending order. Classes do not suppress each other. */
export function softNms(candidates: readonly Candidate[]): Candidate[] {
  const all = candidates.toSorted((a, b) => a.start - b.start);
  const scores = Float64Array.from(all, ({ score }) => score);
  const neighborsOf = overlapFinder(all);
  const scoreOf = (index: number): number => scores[index] as number;
  const isRemaining = (index: number): boolean => scoreOf(index) >= scoreMin;
  const kept: Candidate[] = [];
  // A segment that outscores all overlapping segments has its final score, regardless of the rest of the video.
  const waiting = [...all.keys()].reverse();
  for (let index = waiting.at(-1); index !== undefined; index = waiting.at(-1)) {
    if (!isRemaining(index)) {
      waiting.pop();
      continue;
    }
    const neighbors = neighborsOf(index).filter(isRemaining);
    const mostConfident = neighbors.reduce((best, one) => (scoreOf(one) > scoreOf(best) ? one : best));
    if (mostConfident !== index) {
      waiting.push(mostConfident);
      continue;
    }
    const best = all[index] as Candidate;
    kept.push({ ...best, score: scoreOf(index) });
    for (const neighbor of neighbors) {
      scores[neighbor] = scoreOf(neighbor) * Math.exp(-(temporalIou(all[neighbor] as Candidate, best) ** 2) / sigma);
    }
    scores[index] = 0;
  }
  return kept.sort((a, b) => b.score - a.score || a.start - b.start);
}

/** Returns a function that lists the indices of a segment and those overlapping it. `all` is sorted by start. */
function overlapFinder(all: readonly Candidate[]): (index: number) => number[] {
  let latest = Number.NEGATIVE_INFINITY;
  const latestEnds = all.map(({ end }) => {
    latest = Math.max(latest, end);
    return latest;
  });
  return (index) => {
    const { label, start, end } = all[index] as Candidate;
    let at = index;
    while (at > 0 && (latestEnds[at - 1] as number) > start) at -= 1;
    const neighbors: number[] = [];
    for (let one = all[at]; one && (at <= index || one.start < end); one = all[++at]) {
      if (at === index || (one.end > start && one.label === label)) neighbors.push(at);
    }
    return neighbors;
  };
}

function temporalIou(one: Candidate, other: Candidate): number {
  const intersection = Math.min(one.end, other.end) - Math.max(one.start, other.start);
  return intersection <= 0 ? 0 : intersection / (Math.max(one.end, other.end) - Math.min(one.start, other.start));
}
