// Test fixture: a classifier's manifest and a trainer's feature store, with frozen features that the caller supplies.

import { textColumn } from '@thaw/common/data/columns.ts';
import type { DataManifest, SampleColumns, SplitName } from '@thaw/common/data/manifest.ts';
import { contentOf } from '@thaw/common/data/sample-file.ts';
import type { ResolvedJob } from '@thaw/job/resolved-job.ts';
import { noFeatureCounts } from '../../cache/feature-counts.ts';
import type { FeatureStore } from '../../cache/feature-store.ts';
import type { Level, SampleRef } from '../../cache/level.ts';
import { openFeatureStore } from '../../cache/open-store.ts';
import type { ChunkExtractor } from '../../pass/extract-chunks.ts';

/** Sample i of a split has the class i % classes, and the groups have four samples of a class. */
export function aManifest(sizes: Readonly<Record<SplitName, number>>, classes: number): DataManifest {
  const columnsOf = (set: SplitName): SampleColumns => {
    const rows = Array.from({ length: sizes[set] }, (_, row) => row);
    const ids = textColumn(rows, (row) => `${set}/class-${row % classes}/${row}.mp4`);
    return {
      ids,
      paths: ids,
      labels: rows.map((row) => row % classes),
      byteLengths: [],
      contents: textColumn(ids, (id) => contentOf(Buffer.from(id))),
      groups: textColumn(rows, (row) => `${set}-${row % classes}-${Math.floor(row / classes / 4)}`),
    };
  };
  return {
    classes: Array.from({ length: classes }, (_, label) => `class-${label}`),
    sets: { train: columnsOf('train'), validation: columnsOf('validation'), test: columnsOf('test') },
    digest: '',
  };
}

export function aStore(context: { job: ResolvedJob; manifest: DataManifest }, cacheDirectory: string): FeatureStore {
  return openFeatureStore({
    context,
    cacheDirectory,
    memoryBytes: 2 ** 26,
    counts: noFeatureCounts(),
    log: { warn() {} },
  });
}

/** Stands for the frozen layers. Only the latest chunk's rows are kept, in memory. */
export function anExtractor(
  chunks: readonly (readonly SampleRef[])[],
  { store, level, rowOf }: { store: FeatureStore; level: Level; rowOf(ref: SampleRef): Uint8Array },
): ChunkExtractor {
  return {
    missingRows: chunks.map(({ length }) => length),
    lookaheadRows: 0,
    room: () => 'job',
    async extract(chunk) {
      const refs = chunks[chunk] ?? [];
      store.memory.retain([]);
      store.memory.reserveLevels([{ level, refs }]);
      store.write(
        level,
        refs.map((ref) => [ref, rowOf(ref)]),
      );
    },
    flush: () => store.flush(),
  };
}
