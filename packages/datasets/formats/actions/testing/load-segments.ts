// Test support: writes tiny videos and reads their action segments from an annotation file.

import path from 'node:path';
import { unpackAnnotations } from '@thaw/common/labels/annotations.ts';
import { clipModality } from '@thaw/tasks/modalities/clips/clips.ts';
import { writeVideo } from '../../../../../test/support/fixtures/small-video.ts';
import { listSamplesAt } from '../../../list-samples.ts';
import type { ListedSample, SampleList } from '../../../sample-list.ts';
import type { SampleReadOptions } from '../../sample-format.ts';

/** Writes 1 fps videos with the given names and durations. */
export async function writeVideos(folder: string, seconds: Readonly<Record<string, number>>): Promise<void> {
  for (const [name, duration] of Object.entries(seconds))
    await writeVideo(folder, { name, seconds: duration, rate: '1', size: '16x16' });
}

export interface LoadedSegments {
  /**
   * One line per segment, such as `a.mp4 run 1-2.5`, with `~` if it is ignored. A video without segments has only its
   * name.
   */
  readonly lines: readonly string[];
  readonly samples: readonly ListedSample[];
  readonly column: SampleList;
  readonly warnings: readonly string[];
}

export async function loadSegments(file: string, options: Partial<SampleReadOptions> = {}): Promise<LoadedSegments> {
  const reading = { of: clipModality, labels: 'moments', ...options } as const;
  const { samples, column, warnings } = await listSamplesAt(path.resolve(file), 'spec.data.source', reading);
  const lines = samples.flatMap((sample) =>
    segmentLines(sample.id, sample.regions as Uint8Array, column.annotationClasses),
  );
  return { lines, samples, column, warnings };
}

export function segmentLines(id: string, regions: Uint8Array, names: readonly string[]): string[] {
  const found = unpackAnnotations(regions);
  if (found.kind !== 'boxes') throw new Error('expected boxes');
  const lines = found.boxes.map(({ label, isIgnored, edges: [start, , end] }) => {
    const [from, to] = [start, end].map((time) => Math.round(time * 1000) / 1000);
    return `${id} ${isIgnored ? '~' : ''}${names[label]} ${from}-${to}`;
  });
  return lines.length > 0 ? lines : [id];
}
