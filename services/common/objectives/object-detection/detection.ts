// What tells one kind of detection from another: objects in pictures by their boxes, points or outlines, or moments in
// videos, which are boxes of one height.

import type { Tally } from '../../evaluation/totals.ts';
import { gridOf } from '../grid-of.ts';
import type { Boxes, LabelledBox } from '../label.ts';
import type { Answered, GridSize, Outputs } from '../objective.ts';
import { type Judged, judged } from './match-boxes.ts';
import type { FoundObject } from './places.ts';

/** How a network tells what is where, and when that is right. */
export interface Detection {
  /** What is found, in the singular: `object`. */
  readonly noun: string;
  /** How many numbers a place answers at least beside those of the classes. */
  readonly edges: number;
  /** The place of half an overlap among those at which a found object is judged. */
  readonly half: number;
  /** The lowest score that people are shown. */
  readonly shownMin: number;
  /** Compares an answer with its label. It may count figures of its own in `part`. */
  judge(answered: Answered<Boxes>, network: Outputs, part: Tally): Judgement;
  /** Metrics of the average precisions of the classes, at each overlap. */
  figures(precisions: readonly (readonly number[])[]): object;
}

export interface Judgement {
  /** For each class what was found of it, and how many objects were to be found. */
  readonly classes: readonly { readonly found: readonly Judged[]; readonly objects: number }[];
  /** What people are shown of the answer from some score on, in pixels of the row. */
  shown(scoreMin: number): readonly LabelledBox[];
}

interface ByBoxes {
  /** How many numbers a place answers beside those of the classes. */
  readonly edges: number;
  /** What an answer tells, the surest first. `isOneThing`: what is in one place has one class. */
  objectsIn(answer: Float32Array, grid: GridSize, isOneThing?: boolean): FoundObject[];
  /** The overlaps at which a found box is judged. */
  readonly overlaps: readonly number[];
}

/** Judges by the overlap of boxes, each class by itself. */
export function byBoxes({ edges, objectsIn, overlaps }: ByBoxes): Pick<Detection, 'edges' | 'half' | 'judge'> {
  const judge: Detection['judge'] = ({ label: { boxes: truths, width, height }, outputs: answer }, network) => {
    const grid = gridOf(network.grid);
    const found = objectsIn(answer, grid).map(({ label, score, box: [x, y, across, down] }) => {
      return { label, score, box: [x * width, y * height, across * width, down * height] as const };
    });
    const classes = Array.from({ length: network.outputs - edges }, (_, label) => {
      const own = truths
        .filter((one) => one.label === label)
        .map(({ isIgnored, edges: [left, top, right, bottom] }) => ({
          isIgnored,
          box: [left, top, right - left, bottom - top] as const,
        }));
      const ofClass = found.filter((one) => one.label === label);
      return { found: judged(ofClass, own, overlaps), objects: own.filter(({ isIgnored }) => !isIgnored).length };
    });
    const shown = (scoreMin: number) =>
      objectsIn(answer, grid, true)
        .filter(({ score }) => score >= scoreMin)
        .map(({ label, box: [x, y, across, down] }) => {
          const edges = [x * width, y * height, (x + across) * width, (y + down) * height] as const;
          return { label, edges, isIgnored: false };
        });
    return { classes, shown };
  };
  return { edges, half: overlaps.indexOf(0.5), judge };
}
