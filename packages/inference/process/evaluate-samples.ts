// Evaluates a trained model on labeled samples, with the same partitioning and summation as a job.

import { type PieceColumn, PieceList } from '@thaw/common/data/columns.ts';
import { evaluationParts } from '@thaw/common/data/evaluation-parts.ts';
import type { DataManifest, SampleColumns } from '@thaw/common/data/manifest.ts';
import { type SamplePosition, sampleFile } from '@thaw/common/data/sample-file.ts';
import { isMountedPath } from '@thaw/datasets/storage/mounts.ts';
import type { Evaluated__Output } from '@thaw/proto/gen/thaw/v1/Evaluated.ts';
import { addTotals } from '@thaw/tasks/evaluation/totals.ts';
import type { TestViews } from '@thaw/tasks/modalities/test-views.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import type { LoadBlock } from '@thaw/training/cache/input-level.ts';
import { programSource } from '@thaw/training/cache/program-source.ts';
import { windowsIn } from '@thaw/training/cache/sample-windows.ts';
import { featuresOfWindows } from '@thaw/training/cache/window-features.ts';
import { type LabeledData, labelsOf } from '@thaw/training/data/labels.ts';
import { downloadRequester, lend, type RequestDownloads, type SampleLease } from '@thaw/training/data/lease-channel.ts';
import { gpuLoader } from '@thaw/training/data/loader-pool.ts';
import { createRowSource, type RowSourceOptions } from '@thaw/training/data/row-source.ts';
import { type DuplicateCheck, SampleMatcher, scoredVideos } from '@thaw/training/duplicates/sample-matcher.ts';
import { type PrintWork, SamplePrints } from '@thaw/training/duplicates/sample-prints.ts';
import { newBoardBuffer, progressBoard } from '@thaw/training/link/progress-board.ts';
import { evaluateParts } from '@thaw/training/step/evaluation.ts';
import { borrowFile } from './borrowed-files.ts';
import type { LabeledSamples, Notice } from './messages.ts';
import { readSampleInput } from './read-sample-input.ts';
import type { SizedModel, SizedModels } from './sized-models.ts';

/** Memory budget for features that await evaluation; features that do not fit are recomputed. */
const featureBytesMax = 256 * 1024 * 1024;

interface EvaluateOptions extends Pick<LabeledData, 'job'> {
  readonly views?: TestViews | undefined;
  readonly gpus?: number;
  readonly notify: (notice: Notice) => void;
}

/** Evaluates samples grouped by input size. The sums do not depend on the order. */
export async function evaluateSamples(
  models: SizedModels,
  samples: LabeledSamples,
  options: EvaluateOptions,
): Promise<Evaluated__Output> {
  const manifest = manifestOf(samples);
  const { confidenceThreshold, trainedPrints } = samples;
  const all = samples.ids.map((_, index) => index);
  if (!models.hasVariableSize)
    return evaluate(models.usual, { manifest, indices: all, confidenceThreshold, trainedPrints }, options);
  const indicesByModel = new Map<SizedModel, number[]>();
  let [truncated, maxTokensRead] = [0, 0];
  for (const index of all) {
    const [file, piece] = [samples.files[index] as string, samples.pieces?.[index]];
    const row = await readSampleInput(models, piece ? { file, ...piece } : file);
    // Unreadable samples are reported later, during evaluation.
    const model = typeof row === 'string' ? models.usual : models.sized(row.bytes.length);
    const sameSize = indicesByModel.get(model) ?? [];
    indicesByModel.set(model, sameSize);
    sameSize.push(index);
    if (typeof row === 'string' || !row.cut) continue;
    truncated += 1;
    maxTokensRead = Math.max(maxTokensRead, row.cut.read);
  }
  if (truncated > 0) options.notify({ kind: 'textsCut', texts: truncated, of: all.length, read: maxTokensRead });
  const evaluated: Evaluated__Output[] = [];
  for (const [model, indices] of indicesByModel) evaluated.push(await evaluate(model, { manifest, indices }, options));
  const counts = addTotals(evaluated.map(({ counts }) => ({ sums: {}, counts, kept: {} })));
  return { parts: evaluated.flatMap(({ parts }) => parts), counts: counts.counts };
}

interface Chosen extends Pick<LabeledSamples, 'confidenceThreshold' | 'trainedPrints'> {
  readonly manifest: DataManifest;
  /** The samples' indices in the test set. */
  readonly indices: readonly number[];
}

async function evaluate(
  { program: programOf, reader, blockSize }: SizedModel,
  { manifest, indices, confidenceThreshold, trainedPrints }: Chosen,
  { notify, job, views, gpus = 0 }: EvaluateOptions,
): Promise<Evaluated__Output> {
  const program = programOf();
  const reading: Omit<RowSourceOptions, 'reader'> = {
    manifest,
    root: '/',
    seed: 0,
    blockSize,
    requestDownloads: borrowedDownloads(manifest),
    onBad(samples) {
      for (const { id, reason } of samples) notify({ kind: 'badSample', id, reason });
    },
  };
  // Loader threads open the model's usual reader, whereas texts have a reader for each length.
  const rows =
    gpus > 0 && !modalityOf(job.task).canBeInline
      ? gpuLoader({
          ...reading,
          task: job.task,
          settings: job.model.preprocessing,
          augment: [],
          rowBytes: reader.rowBytes,
        })
      : createRowSource({ ...reading, reader });
  const board = progressBoard(newBoardBuffer());
  const checkCanceled = async (): Promise<void> => {
    await new Promise((resolve) => setImmediate(resolve));
    const phase = board.phase() === 'features' ? 'features' : 'evaluate';
    const total = board.get('total');
    notify({ kind: 'progress', phase, done: Math.min(board.get('done'), total), total });
  };
  const windowing = modalityOf(job.task).windows?.(job.model.preprocessing);
  const prints = trainedPrints && new SamplePrints({ context: { job, manifest }, blockSize });
  const loadBlock = reportingWindows(rows.loadBlock, manifest, notify);
  const source = programSource({
    program,
    memoryBytes: featureBytesMax,
    blockSize,
    ...rows,
    loadBlock: prints?.observing(loadBlock) ?? loadBlock,
    board,
    checkCanceled,
  });
  const features = windowing ? featuresOfWindows(source, windowsIn(manifest, windowing)) : source;
  const indexBatches = evaluationParts(indices.length, blockSize).map((rows) =>
    rows.map((row) => indices[row] as number),
  );
  const parts = new Map(indexBatches.entries());
  const duplicates = prints && duplicateCheck(new SampleMatcher(prints, trainedPrints), rows.loadBlock);
  const { videos } = manifest.sets.test;
  return evaluateParts({
    set: 'test',
    duplicates,
    parts,
    samples: manifest.sets.test.ids.length,
    labels: (refs) => labelsOf({ manifest, job }, refs),
    temperatures: [],
    confidenceThreshold,
    videos: await scoredVideos({ set: 'test', parts, videos, duplicates }),
    views,
    blockSize,
    program,
    features,
    board,
    checkCanceled,
  });
}

function duplicateCheck(matcher: SampleMatcher, loadBlock: LoadBlock): DuplicateCheck {
  const work: PrintWork = { loadBlock, wait: (pending) => pending };
  return { leavesOut: true, prepare: async () => undefined, matches: (samples) => matcher.matches(samples, work) };
}

/** Passes the files that the parent lends on to the loader; undefined if all samples are on this machine. */
function borrowedDownloads(manifest: DataManifest): RequestDownloads | undefined {
  if (!Array.from(manifest.sets.test.paths).some(isMountedPath)) return undefined;
  const borrow = (position: SamplePosition): SampleLease => {
    const { file, offset, bytes = 0 } = sampleFile(manifest, '/', position);
    return borrowFile({ file, piece: offset === undefined ? undefined : { offset, bytes } });
  };
  return downloadRequester(({ groups }) => {
    for (const { port, positions } of groups) lend(port, positions.map(borrow));
  });
}

/** The row source reports a long video only once, however many of its windows are bad. */
function reportingWindows(load: LoadBlock, { sets }: DataManifest, notify: EvaluateOptions['notify']): LoadBlock {
  return async (refs, ...rest) => {
    const block = await load(refs, ...rest);
    for (const [row, { index, window }] of refs.entries()) {
      if (!window || block.present[row]) continue;
      const { start, end = start } = window.timeRange;
      notify({ kind: 'badWindow', id: sets.test.ids.at(index) as string, start, end });
    }
    return block;
  };
}

function columnOfPieces(pieces: readonly Uint8Array[]): PieceColumn {
  const list = new PieceList();
  for (const piece of pieces) list.push(piece);
  return list.packed();
}

function manifestOf({ ids, files, labels, timeRanges, pieces, regions, videos }: LabeledSamples): DataManifest {
  const none: SampleColumns = { ids: [], paths: [], labels: [], byteLengths: [] };
  const test = {
    ids,
    paths: files,
    labels,
    byteLengths: pieces?.map(({ bytes }) => bytes) ?? [],
    ...(videos && { videos }),
    ...(timeRanges && { timeRanges }),
    ...(pieces && { offsets: pieces.map(({ offset }) => offset) }),
    ...(regions && { regions: columnOfPieces(regions) }),
  };
  return { classes: [], sets: { train: none, validation: none, test }, digest: '' };
}
