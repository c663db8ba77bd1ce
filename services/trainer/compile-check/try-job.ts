// One trial of a job's compilation check: every stage's frozen prefix, step and evaluation, on the job's own samples and
// in all the shapes that the job will compile.

import { blockSizeOf } from '@thaw/graph/block-size.ts';
import { partitionIn } from '@thaw/graph/length-buckets.ts';
import { statisticsLayout, statisticsNames } from '@thaw/graph/stages/batch-statistics.ts';
import { prefixComputes } from '@thaw/graph/stages/feature-levels.ts';
import { withEveryBlock } from '@thaw/graph/stages/ranked.ts';
import { stageParts } from '@thaw/graph/stages/stage-parts.ts';
import { windowsOfSample } from '@thaw/graph/windows.ts';
import type { CompileMode } from '@thaw/job/compilation.ts';
import { type ResolvedStage, regularStages } from '@thaw/schedule/resolved-stage.ts';
import { hasFixedPositions } from '@thaw/training/cache/block-positions.ts';
import type { LoadBlock } from '@thaw/training/cache/input-level.ts';
import type { Trial } from '@thaw/training/compile-check/choose-mode.ts';
import { forwardQuantity, type Quantity } from '@thaw/training/compile-check/quantities.ts';
import { withoutRepeatedBlocks } from '@thaw/training/compile-check/short-model.ts';
import { fillZeroMatrices, repeated, tryStep } from '@thaw/training/compile-check/try-program.ts';
import { labelsOf } from '@thaw/training/data/labels.ts';
import { distinctLengths, lengthsIn } from '@thaw/training/data/text-lengths.ts';
import { batchOfProbe, bucketOfProbe, probeSamples, runProbe, withWindows } from '@thaw/training/probe/probe.ts';
import { type JobContext, programOptions } from '@thaw/training/stage/job-context.ts';
import { openJobEngine } from '@thaw/training/stage/load-job-model.ts';
import { type JobModel, stageModel } from '@thaw/training/stage/stage-model.ts';

/** `loadBlock` returns the samples of the determinism check. */
export async function tryJob(context: JobContext, mode: CompileMode, loadBlock: LoadBlock): Promise<Trial> {
  const { engine, model } = await openJobEngine(context, mode);
  const { engineClass } = engine;
  // The trainer runs this check next, when a failure would end the job.
  if (model.isCompiled)
    await runProbe({
      model,
      context,
      loadBlock,
      hasFixedPositions: hasFixedPositions(engineClass),
      tick: () => undefined,
    });
  return { gpu: engineClass.gpu, quantities: await tryStages({ context, model }, loadBlock) };
}

export async function tryStages(planned: JobModel, loadBlock: LoadBlock): Promise<Quantity[]> {
  const { job, graph } = planned.context;
  const quantities: Quantity[] = [];
  // A fallback stage runs the first stage's programs.
  for (const stage of regularStages(job.stages)) {
    const found = await tryStage(stageModel(planned, stage), withEveryBlock(stage, graph), loadBlock);
    quantities.push(...found.map((one) => ({ ...one, name: `stage "${stage.name}", ${one.name}` })));
  }
  return quantities;
}

/** Opens the stage's program on a model with few blocks. */
function openShortened({ context: whole, model: loaded }: JobModel, stage: ResolvedStage) {
  const parts = stageParts(whole.graph, stage);
  const trained = new Set(parts.trainable);
  const moved = new Set(statisticsNames(parts.statistics.moved));
  const suffix = new Set(parts.partition.suffix);
  const graph = withoutRepeatedBlocks(whole.graph, ({ path, weights }) => ({
    isChanging: weights.map(({ name }) => trained.has(name) || moved.has(name)),
    isInSuffix: suffix.has(path),
    isBoundary: path === stage.boundary?.layer,
    isCheckpoint: stage.checkpoints?.includes(path),
  }));
  const [context, model] = [{ ...whole, graph }, loaded.onGraph(graph)];
  const trainable = graph.layers
    .flatMap(({ weights }) => weights.map(({ name }) => name))
    .filter((name) => trained.has(name));
  const statistics = statisticsLayout(
    graph.layers.filter(({ weights }) => weights.some(({ name }) => moved.has(name))),
  );
  fillZeroMatrices(model, trainable);
  const program = model.stageProgram(
    programOptions(context, { trainable, microBatch: stage.microBatch, statistics }, stage),
  );
  return { context, model, program };
}

async function tryStage(whole: JobModel, stage: ResolvedStage, loadBlock: LoadBlock): Promise<Quantity[]> {
  const { context, model, program } = openShortened(whole, stage);
  const [{ graph }, { microBatch }, refs] = [context, stage, probeSamples(context)];
  const { partition } = program;
  const quantities: Quantity[] = [];
  const forward = (name: string, compute: () => Float32Array): Float32Array => {
    const values = repeated(model, name, compute);
    quantities.push(forwardQuantity(name, values));
    return values;
  };

  const { input } = await loadBlock(refs);
  const rows = forward('features', () => program.features(input));
  const lengths = lengthsIn(context) ? distinctLengths(context) : [];
  for (const length of prefixComputes(partition) ? lengths : []) {
    const bucket = await bucketOfProbe({ model, context, loadBlock }, length);
    const targets = [partitionIn(bucket, partition)];
    const prefix = bucket.model.prefixProgram({ from: null, targets, blockSize: bucket.blockSize });
    forward(`features of ${length} tokens`, () => prefix.run(bucket.input)[0] as Float32Array);
    prefix.dispose();
  }
  // The head runs op by op in every mode.
  if (partition.suffix.some((path) => path.startsWith('backbone/'))) {
    const features = withWindows(rows, { blockSize: blockSizeOf(graph), windows: windowsOfSample(graph) });
    forward('evaluation', () => program.evaluate(features, labelsOf(context, refs)).losses);
    const batch = batchOfProbe(context, refs, features, { microBatch, count: microBatch });
    // With equal weights, the gradients of similar samples with opposite labels would cancel and leave only rounding.
    const weights = batch.weights.map((_, row) => 1 / (1 + row));
    for (const length of lengths.length > 0 ? lengths : [undefined])
      quantities.push(...tryStep(model, program, { ...batch, weights, length }));
  }
  program.dispose();
  return quantities;
}
