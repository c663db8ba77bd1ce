// Anchor-free target assignment and decoding for action segments, as in ActionFormer (Zhang et al., ECCV 2022) with a
// single pyramid level. Time steps near an action's center predict its class and the distances to its start and end.

import type { Boxes } from '@thaw/common/labels/label.ts';
import type { GridSize } from '@thaw/graph/output-spec.ts';
import { type DetectedObject, distanceOf, priorBias } from '../object-detection/fcos.ts';
import { type Candidate, scoreMin, softNms } from './soft-nms.ts';

/** The center-sampling radius, in time steps and as a fraction of the segment. The larger one applies. */
const radius = 1.5;
const radiusFraction = 0.25;
/** The typical fraction of positive time steps, used to normalize the loss. */
const positiveFraction = 1 / 8;

/** Target values per time step: one per class, two distances, and the weights of the distance and class losses. */
export const targetChannels = (classes: number): number => classes + 4;

/** Writes segments into a target of shape [time steps, classes + 4]. Distances are in time steps. */
export function addSegmentTargets(row: Float32Array, { boxes, width }: Boxes, grid: GridSize): void {
  const channels = row.length / grid.width;
  const classes = channels - 4;
  const scale = grid.width / width;
  const lossWeight = 1 / (positiveFraction * grid.width);
  for (let at = 0; at < row.length; at += channels) {
    row.fill(1, at + classes, at + classes + 2);
    row[at + classes + 3] = lossWeight;
  }
  // Assign the shortest segment last, so that a nested segment takes precedence.
  const segments = boxes
    .map(({ label, isIgnored, edges: [start, , end] }) => {
      return { label, isIgnored, start: start * scale, end: end * scale };
    })
    .sort((a, b) => b.end - b.start - (a.end - a.start));
  for (const { label, isIgnored, start, end } of segments) {
    const middle = (start + end) / 2;
    const samplingRadius = isIgnored ? end - start : Math.max(radius, radiusFraction * (end - start));
    const least = Math.max(start, middle - samplingRadius);
    const most = Math.min(end, middle + samplingRadius);
    const first = Math.max(0, Math.ceil(least - 0.5));
    const last = Math.min(grid.width - 1, Math.floor(most - 0.5));
    // A segment that covers no time step's center is assigned to the step that contains its midpoint.
    const steps = first <= last ? [first, last] : [Math.floor(middle), Math.floor(middle)];
    for (let step = Math.max(0, steps[0] as number); step <= Math.min(grid.width - 1, steps[1] as number); step++) {
      const at = step * channels;
      if (isIgnored) {
        row[at + classes + 3] = 0;
        continue;
      }
      row.fill(0, at, at + classes);
      row[at + label] = 1;
      row[at + classes] = Math.max(0.05, step + 0.5 - start);
      row[at + classes + 1] = Math.max(0.05, end - step - 0.5);
      row[at + classes + 2] = lossWeight;
      row[at + classes + 3] = lossWeight;
    }
  }
}

/**
 * Decodes an output, [time steps, classes + 2], to segments in descending confidence, as full-height boxes in fractions
 * of the duration.
 */
export function decodeSegments(output: Float32Array, { width }: GridSize): DetectedObject[] {
  const channels = output.length / width;
  const classes = channels - 2;
  const all: Candidate[] = [];
  for (let step = 0; step < width; step++) {
    for (let label = 0; label < classes; label++) {
      const score = 1 / (1 + Math.exp(priorBias - (output[step * channels + label] as number)));
      if (!(score >= scoreMin)) continue;
      const distanceAt = (i: number): number => distanceOf(output[step * channels + classes + i] as number);
      const start = Math.max(0, step + 0.5 - distanceAt(0));
      all.push({ label, score, start, end: Math.min(width, step + 0.5 + distanceAt(1)) });
    }
  }
  return softNms(all).map(({ label, score, start, end }) => {
    return { label, score: Math.fround(score), box: [start / width, 0, (end - start) / width, 1] };
  });
}
