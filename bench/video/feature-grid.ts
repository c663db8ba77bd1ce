// Measures the accuracy cost of smaller cached features. V-JEPA 2's default head learns nine camera directions from
// each form, in five folds grouped by scene. Layers, rounding, folds and updates match `thaw run --folds 5`, but run in
// one process to avoid loading the model 25 times. Run feature-reuse.ts first.

import { openSync, readFileSync, statSync } from 'node:fs';
import path from 'node:path';
import { epochOrder } from '@thaw/common/data/epoch-order.ts';
import { featureFolder } from '@thaw/common/data/feature-files.ts';
import { viewBytes } from '@thaw/common/data/view-bytes.ts';
import type { Layer } from '@thaw/common/layers/layer.ts';
import type { Graph } from '@thaw/common/model/graph.ts';
import { headInput, initialHeadWeights, replaceHead } from '@thaw/common/model/head.ts';
import { addLayer } from '@thaw/common/model/infer.ts';
import { type StoredFeatures, sampleBytesAt } from '@thaw/common/model/stored-features.ts';
import { argmax } from '@thaw/common/objectives/classification/argmax.ts';
import type { ResolvedStage } from '@thaw/common/schedule/resolved-stage.ts';
import { fromFloat16, toFloat16 } from '@thaw/common/tensors/half-precision.ts';
import { prepareJob } from '@thaw/plan/prepare-job.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import { bytesOfFile, indexPack, readPackRow } from '@thaw/trainer/cache/disk/pack-file.ts';
import { packsOf, storedLevels } from '@thaw/trainer/cache/disk/pack-folder.ts';
import { sampleKeys } from '@thaw/trainer/cache/sample-key.ts';
import { createEngine } from '@thaw/trainer/engine/create-engine.ts';
import type { Engine } from '@thaw/trainer/engine/engine.ts';
import { enterStage, type TrainState } from '@thaw/trainer/train/state/train-state.ts';
import { applyUpdate } from '@thaw/trainer/train/state/update-rule.ts';
import { reduce } from '../../test/support/production-step.ts';
import { type BenchmarkOptions, type Print, UsageError } from '../harness/benchmark.ts';
import { meanOf, percentage } from '../harness/statistics.ts';

const [folds, epochs, batch] = [5, 10, 16];
const forms: readonly StoredFeatures[] = [
  { grid: 1, precision: 'float16' },
  { grid: 2, precision: 'float16' },
  { grid: 4, precision: 'float16' },
  { precision: 'float32' },
];

interface Sample {
  readonly features: Float32Array;
  readonly label: number;
}

export interface GridResult {
  readonly features: StoredFeatures;
  readonly bytesPerClip: number;
  /** One per fold. */
  readonly accuracies: readonly number[];
}

export async function benchFeatureGrid(options: BenchmarkOptions, print: Print): Promise<GridResult[]> {
  if (options.folder === undefined) throw new UsageError('--folder must name the folder of a feature-reuse run');
  const folder = path.resolve(options.folder);
  const cacheDirectory = path.join(folder, 'cache');
  const patches = storedPatches(cacheDirectory);
  const engine = await createEngine({ kind: 'tensorflow', threads: 1, gpus: 0 });
  const jobs: PreparedJob[] = [];
  for (let fold = 1; fold <= folds; fold++) {
    const set = ['data.columns.label=move', `data.split.fold=${fold}/${folds}`];
    const jobText = readFileSync(path.join(folder, 'job.yaml'), 'utf8');
    jobs.push(await prepareJob({ jobText, fileName: 'job.yaml', set, baseDir: folder, cacheDirectory }));
  }
  return forms.map((features) => {
    const trials = jobs.map((job) => trained(engine, job, patches, features));
    const accuracies = trials.map(({ accuracy }) => accuracy);
    const bytesPerClip = trials[0]?.bytes ?? 0;
    print(`${JSON.stringify(features)}, ${bytesPerClip} bytes: ${accuracies.map(percentage).join(', ')}`);
    return { features, bytesPerClip, accuracies };
  });
}

/** Every patch of every clip, by the clips' keys. */
function storedPatches(cacheDirectory: string): ReadonlyMap<string, Uint8Array> {
  const level = storedLevels(path.join(cacheDirectory, featureFolder)).find(({ name }) => name.endsWith('patch_grid'));
  if (!level) throw new UsageError(`found no features in ${cacheDirectory}; run feature-reuse first`);
  const { rowBytes } = JSON.parse(readFileSync(path.join(level.directory, 'level.json'), 'utf8'));
  const rows = new Map<string, Uint8Array>();
  for (const pack of packsOf(level.directory)) {
    const file = openSync(pack, 'r');
    const whole = { from: 0, to: statSync(pack).size };
    for (const [key, place] of indexPack(bytesOfFile(file), whole, { levelKey: level.key, rowBytes }).places) {
      rows.set(key, readPackRow(file, key, place, rowBytes) as Uint8Array);
    }
  }
  return rows;
}

/** The job's head alone, with the patches as its input. */
function headOf({ job, graph }: PreparedJob, form: StoredFeatures): Graph {
  const inputShape = (graph.layers.find((layer) => layer.path === headInput(graph)) as Layer).outputShape;
  const config = { batch_input_shape: [null, ...inputShape] };
  const input = addLayer(new Map(), { path: 'backbone/patches', kind: 'InputLayer', config, inputs: [] });
  const head = job.model.head.map((layer) => (layer.kind === 'storedFeatures' ? { kind: layer.kind, ...form } : layer));
  const trunk = { version: graph.version, layers: [input], input: input.path, output: input.path };
  return replaceHead(trunk, { cut: 'patches', head, inputShape });
}

function trained(
  engine: Engine,
  prepared: PreparedJob,
  patches: ReadonlyMap<string, Uint8Array>,
  form: StoredFeatures,
) {
  const { job, manifest } = prepared;
  const { seed, loss } = job.train;
  const { optimizer, learningRate, name } = job.stages[0] as ResolvedStage;
  const graph = headOf(prepared, form);
  const source = initialHeadWeights(graph, seed);
  const shape = [batch, ...(graph.layers[0] as Layer).outputShape];
  const model = engine.loadModel(graph, source, (ops, rows) => ops.tensor(new Float32Array(rows.buffer), shape));
  const sizes = { seed, blockSize: batch, microBatch: batch };
  const program = model.stageProgram({ trainable: [...source.keys()], ...sizes, task: job.task, loss });
  const { layout, partition } = program;
  const keyOf = sampleKeys({ manifest, data: job.data, seed });
  const samplesOf = (set: 'train' | 'test'): Sample[] =>
    inBatches(Array.from(manifest.sets[set].labels, (_, index) => index)).flatMap((rows) => {
      const given = rows.map((index) => patches.get(keyOf({ set, index, view: 0 }) as string) as Uint8Array);
      const found = program.features(Buffer.concat(given, batch * (given[0] as Uint8Array).length));
      const stored = form.precision === 'float16' ? fromFloat16(viewBytes(toFloat16(found))) : found;
      return rows.map((index, i) => {
        const features = stored.subarray(i * partition.boundaryFloats, (i + 1) * partition.boundaryFloats);
        return { features, label: manifest.sets[set].labels[index] as number };
      });
    });
  const specs = graph.layers.flatMap(({ weights }) => weights);
  const state: TrainState = new Map();
  enterStage(state, specs, { optimizer, reset: true, source });
  const roles = layout.entries.map(() => 'kernel' as const);
  const plain = { l2: 0, l2sp: 0, pretrained: new Map(), clipNorm: null, emaDecay: null };
  const rule = { optimizer, rateFactors: roles.map(() => 1), roles, ...plain, stage: { index: 0, name } };
  const learned = samplesOf('train');
  for (let [epoch, step] = [0, 1]; epoch < epochs; epoch++) {
    const order = epochOrder({ seed, epoch, shard: 0, rows: Uint32Array.from(learned.keys()) });
    for (const samples of inBatches(Array.from(order, (row) => learned[row] as Sample))) {
      const { gradient } = program.gradients({ ...joined(samples), sampleIds: [], epoch });
      const reduced = reduce(layout, [gradient], { step: step++, weight: samples.length });
      applyUpdate(state, layout, { rule, reduced, learningRate });
      model.writeWeights(new Map([...state].map(([key, one]) => [key, { shape: one.shape, data: one.value }])));
    }
  }
  const answered = inBatches(samplesOf('test')).flatMap((samples) => {
    const { features, labels } = joined(samples);
    const { answers } = program.evaluate(features, labels);
    const size = answers.length / batch;
    const told = (i: number): number => argmax(answers.subarray(i * size, (i + 1) * size));
    return samples.map(({ label }, i) => Number(told(i) === label));
  });
  program.dispose();
  model.dispose();
  return { accuracy: meanOf(answered), bytes: sampleBytesAt(graph, partition) };
}

function inBatches<T>(all: readonly T[]): T[][] {
  return Array.from({ length: Math.ceil(all.length / batch) }, (_, i) => all.slice(i * batch, (i + 1) * batch));
}

/** A full batch. Padding rows have zero weight. */
function joined(samples: readonly Sample[]) {
  const floats = (samples[0] as Sample).features.length;
  const features = new Float32Array(batch * floats);
  for (const [row, sample] of samples.entries()) features.set(sample.features, row * floats);
  const labels = Array.from({ length: batch }, (_, row) => samples[row]?.label ?? 0);
  return { features, labels, weights: new Float32Array(batch).fill(1, 0, samples.length) };
}
