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

/**
 * Returns the surviving segments with their decayed scores, in descending order. With `isOneThing`, segments of
 * different classes also suppress each other.
 */
export function suppressed(candidates: readonly Candidate[], isOneThing: boolean): Candidate[] {
  const all = candidates.toSorted((a, b) => a.start - b.start);
  const scores = Float64Array.from(all, ({ score }) => score);
  const rivalsOf = rivalsIn(all, isOneThing);
  const scoreOf = (place: number): number => scores[place] as number;
  const isLeft = (place: number): boolean => scoreOf(place) >= scoreMin;
  const kept: Candidate[] = [];
  // A segment that outscores all overlapping segments has its final score, regardless of the rest of the video.
  const waiting = [...all.keys()].reverse();
  for (let place = waiting.at(-1); place !== undefined; place = waiting.at(-1)) {
    if (!isLeft(place)) {
      waiting.pop();
      continue;
    }
    const rivals = rivalsOf(place).filter(isLeft);
    const surest = rivals.reduce((best, one) => (scoreOf(one) > scoreOf(best) ? one : best));
    if (surest !== place) {
      waiting.push(surest);
      continue;
    }
    const best = all[place] as Candidate;
    kept.push({ ...best, score: scoreOf(place) });
    for (const rival of rivals) {
      scores[rival] = scoreOf(rival) * Math.exp(-(shareOf(all[rival] as Candidate, best) ** 2) / sigma);
    }
    scores[place] = 0;
  }
  return kept.sort((a, b) => b.score - a.score || a.start - b.start);
}

/** Returns a function that lists the indices of a segment and those overlapping it. `all` is sorted by start. */
function rivalsIn(all: readonly Candidate[], isOneThing: boolean): (place: number) => number[] {
  let latest = Number.NEGATIVE_INFINITY;
  const latestEnds = all.map(({ end }) => {
    latest = Math.max(latest, end);
    return latest;
  });
  return (place) => {
    const { label, start, end } = all[place] as Candidate;
    let at = place;
    while (at > 0 && (latestEnds[at - 1] as number) > start) at -= 1;
    const rivals: number[] = [];
    for (let one = all[at]; one && (at <= place || one.start < end); one = all[++at]) {
      if (at === place || (one.end > start && (isOneThing || one.label === label))) rivals.push(at);
    }
    return rivals;
  };
}

function shareOf(one: Candidate, other: Candidate): number {
  const both = Math.min(one.end, other.end) - Math.max(one.start, other.start);
  return both <= 0 ? 0 : both / (Math.max(one.end, other.end) - Math.min(one.start, other.start));
}
