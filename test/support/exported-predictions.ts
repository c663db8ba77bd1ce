// Runs a trained model's exports in onnxruntime, TensorFlow and PyTorch, and converts their outputs to the format of
// `thaw predict --json` for comparison.

import assert from 'node:assert/strict';
import { mkdtemp, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { readSampleFile } from '@thaw/common/data/sample-file.ts';
import { inputShapeOf, outputShapeOf } from '@thaw/graph/grid.ts';
import { listFiles } from '@thaw/inference/inputs/list-files.ts';
import { listQuestions } from '@thaw/inference/inputs/list-questions.ts';
import { openTrainedModel, type TrainedModel } from '@thaw/inference/model/open-trained-model.ts';
import { createLocalizer } from '@thaw/inference/prediction/localizer.ts';
import { prepareInputs } from '@thaw/inference/prediction/model-inputs.ts';
import { predictSamples } from '@thaw/inference/prediction/predict-samples.ts';
import type { SampleInput } from '@thaw/inference/process/messages.ts';
import type { Modality, Sample } from '@thaw/tasks/modalities/modality.ts';
import { baseDistance, priorBias } from '@thaw/tasks/objectives/object-detection/fcos.ts';
import { modalityOf, objectiveOf } from '@thaw/tasks/tasks.ts';
import { kerasPython } from './keras.ts';
import { type Python, pythonWith } from './python.ts';

export type Program = 'onnxruntime' | 'tensorflow' | 'pytorch';
type Nested = number | readonly Nested[];
type Outputs = Readonly<Record<string, Nested>>;

/** A string is the reason to skip. */
export async function exportPythons(): Promise<Readonly<Record<'onnxruntime' | 'tensorflow', Python>> | string> {
  const onnxruntime = await pythonWith(['onnxruntime==1.32.0', 'numpy==2.4.6']);
  const tensorflow = await kerasPython();
  if (typeof onnxruntime === 'string') return onnxruntime;
  return typeof tensorflow === 'string' ? tensorflow : { onnxruntime, tensorflow };
}

export interface ExportQuery {
  /** The trained model's output folder. */
  readonly out: string;
  /** Samples as `thaw predict` is given them. */
  readonly names: readonly string[];
  /** The base folder for sample names and temporary files. */
  readonly folder: string;
}

/** Returns a runtime's predictions for several trained models, as the fields of `thaw predict --json`. */
export async function exportedPredictions(
  program: Program,
  python: Python,
  asked: readonly ExportQuery[],
): Promise<object[][]> {
  const prepared = await Promise.all(asked.map(prepare));
  const said = await ask(program, python, prepared);
  return Promise.all(prepared.map(({ prediction }, i) => prediction(said[i] ?? [])));
}

/** Returns a runtime's raw outputs for one trained model, by output name. */
export async function exportedOutputs(program: Program, python: Python, asked: ExportQuery): Promise<Outputs[]> {
  return (await ask(program, python, [await prepare(asked)]))[0] ?? [];
}

async function ask(
  program: Program,
  python: Python,
  prepared: readonly { readonly request: object }[],
): Promise<Outputs[][]> {
  const requests = JSON.stringify(prepared.map(({ request }) => request));
  return JSON.parse(await python.run(path.join(import.meta.dirname, 'exported.py'), [program, requests]));
}

async function prepare({ out, names, folder }: ExportQuery) {
  const own = await mkdtemp(path.join(folder, 'exported-'));
  const result = await openTrainedModel(out);
  const modality = modalityOf(result.task);
  const from = { cwd: folder, cacheDirectory: own };
  const given = names.map((name) => ({ name, file: path.resolve(folder, name) }));
  const isUnlabeled = objectiveOf(result.task).labels === 'answers';
  const { files } = await (isUnlabeled
    ? listQuestions(given, {}, { ...from, of: modality })
    : listFiles(names, from, modality));
  const { samples, preprocessing } = await prepareInputs(files, result, own);
  const reader = await modality.open({ settings: preprocessing, augment: [] });
  const whole = await modality.openFullLength?.(preprocessing, result.graph);
  const read = whole
    ? async (sample: Sample) => (await whole.read(sample)).bytes
    : (sample: Sample) => reader.read(sample, null);
  const rows = samples.flatMap((one) => one.rows);
  const bytes: Uint8Array[] = [];
  for (const row of rows) bytes.push(await read({ bytes: await contentOf(row, reader) }));
  // Sequences are padded with -1 to the longest length.
  const rowBytes = Math.max(...bytes.map(({ length }) => length));
  const filled = bytes.map((row) => Buffer.concat([row, Buffer.alloc(rowBytes - row.length, 0xff)]));
  const file = path.join(own, 'read');
  await writeFile(file, Buffer.concat(filled));
  const shape = whole ? [rowBytes / 4] : inputShapeOf(result.graph);
  return {
    request: { model: path.join(out, 'model'), rows: file, shape },
    async prediction(said: readonly Outputs[]): Promise<object[]> {
      const outputs = new Map(rows.map((row, i) => [row, modelOutputs(result, said[i] ?? {})]));
      const inference = {
        predict: async (some: readonly SampleInput[]) =>
          some.map((row) => ({ kind: 'predicted', outputs: outputs.get(row) ?? new Float32Array() }) as const),
      };
      const found: object[] = [];
      const regions = await createLocalizer(result, {}, folder);
      for await (const one of predictSamples(samples, { result, inference, regions }))
        found.push(one.prediction?.fields ?? {});
      return found;
    },
  };
}

function contentOf(sample: SampleInput, { opensFiles }: Awaited<ReturnType<Modality['open']>>) {
  if (sample instanceof Uint8Array) return sample;
  assert.ok(typeof sample === 'string' || 'file' in sample, 'exports are compared on whole files');
  if (typeof sample !== 'string') return readSampleFile({ ...sample, content: undefined });
  return opensFiles ? sample : readFile(sample);
}

/** Converts exported outputs back to the raw outputs that Thaw formats predictions from. */
function modelOutputs({ task, graph }: TrainedModel, said: Outputs): Float32Array {
  const flat = (name: string): number[] => numbersIn(said[name] ?? []);
  const { labels } = objectiveOf(task);
  if (labels === 'numbers') return Float32Array.from(flat('value'));
  if (labels === 'answers') {
    const ends = flat('end_logits');
    return Float32Array.from(flat('start_logits').flatMap((start, i) => [start, ends[i] as number]));
  }
  if (labels !== 'boxes') return Float32Array.from(flat('probabilities'));
  const [, width = 0, numbers = 0] = outputShapeOf(graph);
  const height = outputShapeOf(graph)[0] as number;
  const [scores, boxes] = [flat('scores'), flat('boxes')];
  const places = Array.from({ length: height * width }, (_, place) => {
    const middle = [((place % width) + 0.5) / width, (Math.floor(place / width) + 0.5) / height];
    const own = scores.slice(place * (numbers - 4), (place + 1) * (numbers - 4));
    const edges = boxes.slice(4 * place, 4 * place + 4).map((edge, i) => Math.abs(edge - (middle[i % 2] as number)) * (i % 2 ? height : width)); // biome-ignore format: one chain
    return [...own.map((score) => priorBias + Math.log(score / (1 - score))), ...edges.map((edge) => Math.log(edge / baseDistance))]; // biome-ignore format: one row
  });
  // Scores and distances that rounded to 0 or 1 have no finite logarithm. A large value is equivalent.
  return Float32Array.from(places.flat(), (one) => Math.min(30, Math.max(-30, one)));
}

function numbersIn(nested: Nested): number[] {
  return typeof nested === 'number' ? [nested] : nested.flatMap(numbersIn);
}

/** Returns the largest numeric difference between two predictions, or infinity if they differ otherwise. */
export function predictionDistance(one: unknown, other: unknown): number {
  if (typeof one === 'number' && typeof other === 'number') return Math.abs(one - other);
  if (typeof one !== 'object' || typeof other !== 'object' || !one || !other) return one === other ? 0 : Number.POSITIVE_INFINITY; // biome-ignore format: one line
  const [left, right] = [Object.entries(one), new Map(Object.entries(other))];
  if (left.length !== right.size) return Number.POSITIVE_INFINITY;
  return Math.max(0, ...left.map(([key, value]) => predictionDistance(value, right.get(key))));
}
