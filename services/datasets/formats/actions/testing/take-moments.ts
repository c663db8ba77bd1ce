// Test support: writes tiny videos and reads their action segments from an annotation file.

import path from 'node:path';
import { unpackRegions } from '@thaw/common/data/regions.ts';
import { clips } from '@thaw/common/modalities/clips/clips.ts';
import { writeVideo } from '../../../../../test/support/fixtures/small-video.ts';
import { listPlace } from '../../../list-samples.ts';
import type { ListedSample, SampleList } from '../../../sample-list.ts';
import type { SampleWishes } from '../../sample-format.ts';

/** Writes 1 fps videos with the given names and durations. */
export async function writeVideos(folder: string, seconds: Readonly<Record<string, number>>): Promise<void> {
  for (const [name, lasting] of Object.entries(seconds))
    await writeVideo(folder, { name, seconds: lasting, rate: '1', size: '16x16' });
}

export interface TakenMoments {
  /**
   * One line per segment, such as `a.mp4 run 1-2.5`, with `~` if it is ignored. A video without segments has only its
   * name.
   */
  readonly lines: readonly string[];
  readonly samples: readonly ListedSample[];
  readonly column: SampleList;
  readonly warnings: readonly string[];
}

export async function takeMoments(file: string, options: Partial<SampleWishes> = {}): Promise<TakenMoments> {
  const reading = { of: clips, labels: 'moments', ...options } as const;
  const { samples, column, warnings } = await listPlace(path.resolve(file), 'spec.data.source', reading);
  const lines = samples.flatMap((sample) => momentLines(sample.id, sample.regions as Uint8Array, column.regionNames));
  return { lines, samples, column, warnings };
}

export function momentLines(id: string, regions: Uint8Array, names: readonly string[]): string[] {
  const found = unpackRegions(regions);
  if (found.kind !== 'boxes') throw new Error('expected boxes');
  const lines = found.boxes.map(({ label, isIgnored, edges: [start, , end] }) => {
    const [from, to] = [start, end].map((time) => Math.round(time * 1000) / 1000);
    return `${id} ${isIgnored ? '~' : ''}${names[label]} ${from}-${to}`;
  });
  return lines.length > 0 ? lines : [id];
}
