// Lists the fingerprints of each split: one per image or clip, and one for each of a few windows of a long video (ADR 55).

import { plainView } from '@thaw/common/data/epoch-order.ts';
import { columnsOf, type DataManifest, type SetName } from '@thaw/common/data/manifest.ts';
import { windowsPerVideoMax } from '@thaw/tasks/evaluation/pixel-print.ts';
import type { Windowing } from '@thaw/tasks/modalities/modality.ts';
import type { SampleRef } from '../cache/level.ts';
import { windowsIn } from '../cache/sample-windows.ts';

export interface PrintRows {
  readonly count: number;
  /** The unaugmented sample or window of a row. */
  refAt(row: number): SampleRef;
  /** Undefined for a window that has no fingerprint. */
  rowOf(ref: SampleRef): number | undefined;
  /** The first sample that includes a row. */
  sampleAt(row: number): number;
  /** The rows that decide whether a sample is a near-duplicate: for a chunk, those of its whole video. */
  rowsOf(sample: number): readonly number[];
}

export function printRows(manifest: Pick<DataManifest, 'sets'>, set: SetName, windowing?: Windowing): PrintRows {
  const { ids, videos } = columnsOf(manifest, set);
  const refOf = (index: number): SampleRef => ({ set, index, view: set === 'train' ? plainView : 0 });
  if (!windowing || !videos)
    return {
      count: ids.length,
      refAt: refOf,
      rowOf: ({ index }) => index,
      sampleAt: (row) => row,
      rowsOf: (row) => [row],
    };
  const windows = windowsIn(manifest, windowing);
  const printed: { readonly ref: SampleRef; readonly chunk: number }[] = [];
  const rowsByChunk = new Map<number, number[]>();
  for (const { rows: chunks } of videos) {
    const all = chunks.flatMap((chunk) => windows.of(refOf(chunk)).map((ref) => ({ ref, chunk })));
    const distinct = [...new Map(all.toReversed().map((one) => [keyOf(one.ref), one])).values()].sort(
      (a, b) => (a.ref.window?.number ?? 0) - (b.ref.window?.number ?? 0),
    );
    const count = Math.min(windowsPerVideoMax, distinct.length);
    const chosen = Array.from(
      { length: count },
      (_, i) => distinct[Math.floor(((i + 0.5) * distinct.length) / count)] ?? [],
    ).flat();
    const rows = chosen.map((one) => printed.push(one) - 1);
    for (const chunk of chunks) rowsByChunk.set(chunk, rows);
  }
  const rowByKey = new Map(printed.map(({ ref }, row) => [keyOf(ref), row]));
  return {
    count: printed.length,
    refAt: (row) => printed[row]?.ref as SampleRef,
    rowOf: (ref) => rowByKey.get(keyOf(ref)),
    sampleAt: (row) => printed[row]?.chunk as number,
    rowsOf: (chunk) => rowsByChunk.get(chunk) ?? [],
  };
}

function keyOf({ index, window }: SampleRef): string {
  return `${index}/${window?.number}`;
}
