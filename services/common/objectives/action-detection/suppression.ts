// Keeps one of the many answers that tell of the same moment, by soft suppression (Bodla et al., 2017): the surest one
// stays, and the others lose score by how much they overlap it. Only moments near each other are compared, so that the
// work grows with the length of a video and no more.

export interface Candidate {
  readonly label: number;
  readonly score: number;
  readonly start: number;
  readonly end: number;
}

/** Moments with less are dropped. */
export const scoreMin = 0.02;
/** How soon a moment loses its score beside a surer one that it overlaps. */
const sigma = 0.3;

/**
 * The moments that are left, with the scores that are left, the surest first. `isOneThing`: moments of different classes
 * take from each other too.
 */
export function suppressed(candidates: readonly Candidate[], isOneThing: boolean): Candidate[] {
  const all = candidates.toSorted((a, b) => a.start - b.start);
  const scores = Float64Array.from(all, ({ score }) => score);
  const rivalsOf = rivalsIn(all, isOneThing);
  const scoreOf = (place: number): number => scores[place] as number;
  const isLeft = (place: number): boolean => scoreOf(place) >= scoreMin;
  const kept: Candidate[] = [];
  // A moment that is surer than all its rivals can lose nothing more, whatever happens elsewhere in the video.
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

/** Finds the places of a moment and of its rivals, in their order. `all` is sorted by start. */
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
