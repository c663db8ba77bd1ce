// Decodes every clip that a job would decode, with a trainer's own row source: each augmented view, test view and window.

import { createHash } from 'node:crypto';
import type { DurationCache } from '@thaw/common/data/duration-cache.ts';
import { plainView } from '@thaw/common/data/epoch-order.ts';
import { groupBy } from '@thaw/common/data/group-by.ts';
import { columnsOf, fileNameOf, splitNames } from '@thaw/common/data/manifest.ts';
import { readSamplePieces, type SampleFile, sampleFile } from '@thaw/common/data/sample-file.ts';
import { sumOf } from '@thaw/common/data/sum.ts';
import { BadSample } from '@thaw/common/errors/bad-sample.ts';
import type { ReadFindings } from '@thaw/datasets/check-data.ts';
import { withLocalCopy } from '@thaw/datasets/remote/local-copy.ts';
import { withFaultsAsBadSamples } from '@thaw/datasets/remote/object-faults.ts';
import { remoteSample } from '@thaw/datasets/remote/remote-files.ts';
import { epochsOf } from '@thaw/job/job-plan.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import { refKey, type SampleRef } from '@thaw/training/cache/level.ts';
import { windowsIn } from '@thaw/training/cache/sample-windows.ts';
import { createRowSource, type UnreadableSample } from '@thaw/training/data/row-source.ts';
import { evaluationRefs } from '@thaw/training/pass/job-extractor.ts';
import { rowsNewIn, trainRefs } from '@thaw/training/stage/train-refs.ts';
import { pMapIterable } from 'p-map';

const concurrentFilesMax = 16;
/** Limits on the downloaded files that exist at once, and on the decoded rows of one file. */
const [downloadedBytesMax, decodedBytesMax] = [2 ** 31, 2 ** 25];

export async function readAsTraining(
  prepared: PreparedJob,
  lengths: DurationCache,
  onProgress: (done: number, total: number) => void,
): Promise<ReadFindings> {
  const { job, manifest, dataRoot: root, remote } = prepared;
  const reader = await modalityOf(job.task).open({ settings: job.model.preprocessing, augment: job.data.augment });
  const fileOf = ({ set, index }: Pick<SampleRef, 'set' | 'index'>): string =>
    `${set} ${fileNameOf(columnsOf(manifest, set), index)}`;
  const [bad, copies]: [UnreadableSample[], Map<string, string>] = [[], new Map()];
  const downloaded = async (ref: Pick<SampleRef, 'set' | 'index'>) => copies.get(fileOf(ref)) as string;
  const rows = createRowSource({
    manifest,
    root,
    reader,
    lengths,
    seed: job.train.seed,
    blockSize: 1,
    onBad: (samples) => bad.push(...samples),
    ...(remote && {
      samples: { fileOf: downloaded, read: () => Promise.reject(new Error('clips are opened as files')) },
    }),
  });
  const rowsMax = Math.max(1, Math.floor(decodedBytesMax / reader.rowBytes));
  const decode = async (all: readonly SampleRef[]): Promise<void> => {
    for (let start = 0; start < all.length; start += rowsMax) {
      const refs = all.slice(start, start + rowsMax);
      await rows.load({ refs, rows: refs.length });
    }
  };
  const objects = remote && withFaultsAsBadSamples(remote, manifest);
  const contents = new Map<string, string>();
  const readFile = async ([name, refs]: [string, SampleRef[]]): Promise<void> => {
    const first = refs[0] as SampleRef;
    const columns = columnsOf(manifest, first.set);
    const read = async (file: SampleFile): Promise<void> => {
      await decode(refs);
      if (!columns.contents) contents.set(fileNameOf(columns, first.index), await digestOfFile(file));
    };
    const readCopy = (file: string): Promise<void> => {
      copies.set(name, file);
      return read({ file, bytes: undefined, content: undefined }).finally(() => copies.delete(name));
    };
    try {
      if (objects) await withLocalCopy(objects, remoteSample(manifest, first), readCopy);
      else await read(sampleFile(manifest, root, first));
    } catch (thrown) {
      if (!(thrown instanceof BadSample)) throw thrown;
      for (const { set, index } of columns.videos ? [first] : refs)
        bad.push({ set, id: columns.ids.at(index) as string, reason: thrown.message });
    }
  };
  const files = groupBy(decodedRefs(prepared), fileOf);
  let done = 0;
  for await (const _ of pMapIterable(files, readFile, { concurrency: concurrencyOf(prepared) }))
    onProgress(++done, files.size);
  return { ...findingsOf(prepared, bad), contents };
}

async function digestOfFile(file: SampleFile): Promise<string> {
  const hash = createHash('sha256');
  for await (const piece of readSamplePieces(file, { offset: 0, pieceBytes: 2 ** 20 })) hash.update(piece);
  return hash.digest('base64');
}

function decodedRefs(prepared: PreparedJob): SampleRef[] {
  const { job, manifest, plan } = prepared;
  const [refsOf, newIn] = [trainRefs(prepared), rowsNewIn(prepared)];
  const rows = Uint32Array.from(manifest.sets.train.labels, (_, row) => row);
  const views = Math.min(job.data.views, sumOf(plan.stages.map(epochsOf)));
  // Fresh views are never the same twice, so the plain view represents them.
  const read = job.stages.every((stage) => stage.views) ? [plainView] : [...Array(views).keys()];
  const training = read.map((view) => refsOf(newIn(rows, view), view));
  const samples = [...training.flat(), ...evaluationRefs(prepared)];
  const windowing = modalityOf(job.task).windows?.(job.model.preprocessing);
  if (!windowing) return samples;
  const windows = samples.flatMap(windowsIn(manifest, windowing).of);
  return [...new Map(windows.map((window) => [refKey(window), window])).values()];
}

function concurrencyOf({ manifest, remote }: PreparedJob): number {
  let largest = 1;
  for (const set of remote ? splitNames : [])
    for (const bytes of manifest.sets[set].byteLengths) largest = Math.max(largest, bytes);
  return Math.max(1, Math.min(concurrentFilesMax, Math.floor(downloadedBytesMax / largest)));
}

/** A trainer names a long video by its first chunk, and its limit on bad samples counts chunks. */
function findingsOf({ manifest: { sets }, plan }: PreparedJob, bad: readonly UnreadableSample[]): ReadFindings {
  const reasons = new Map(bad.map(({ set, id, reason }) => [`${set} ${id}`, reason]));
  const unreadable = splitNames.flatMap((set) =>
    [...sets[set].ids].flatMap((id) => {
      const reason = reasons.get(`${set} ${id}`);
      return reason === undefined ? [] : [{ set, id: sets[set].videos ? id.replace(/ from [\d:]+$/, '') : id, reason }];
    }),
  );
  return { unreadable, samples: plan.samples };
}
