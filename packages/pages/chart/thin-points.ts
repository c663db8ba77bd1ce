// Min-max downsampling for lines with more points than pixels. Keeps the extremes of each bucket, so that a
// single-epoch spike stays visible.

export interface Point {
  readonly x: number;
  readonly y: number;
}

/** Picks at most `pointsMax` (4 or more) of the points, in their order, the first and the last among them. */
export function thinPoints(points: readonly Point[], pointsMax: number): readonly Point[] {
  if (points.length <= pointsMax) return points;
  const inner = points.slice(1, -1);
  const buckets = Math.max(1, Math.floor((pointsMax - 2) / 2));
  const kept = Array.from({ length: buckets }, (_, bucket) => {
    const from = Math.floor((inner.length * bucket) / buckets);
    return extremes(inner.slice(from, Math.floor((inner.length * (bucket + 1)) / buckets)));
  });
  return [points[0] as Point, ...kept.flat(), points.at(-1) as Point];
}

function extremes(bucket: readonly Point[]): Point[] {
  if (bucket.length === 0) return [];
  let [low, high] = [0, 0];
  for (const [i, { y }] of bucket.entries()) {
    if (y < (bucket[low] as Point).y) low = i;
    if (y > (bucket[high] as Point).y) high = i;
  }
  return [...new Set([Math.min(low, high), Math.max(low, high)])].map((i) => bucket[i] as Point);
}
