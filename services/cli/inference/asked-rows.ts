// Prepares the model inputs of each sample for `thaw predict`: the file itself, or sliding windows for a question whose
// context may exceed the sequence length.

import { blockSize } from '@thaw/common/data/block-size.ts';
import { unpackRegions } from '@thaw/common/data/regions.ts';
import type { CutText } from '@thaw/common/modalities/modality.ts';
import { networkOutput } from '@thaw/common/model/network-output.ts';
import type { AskedWindow } from '@thaw/common/objectives/label.ts';
import type { Seen } from '@thaw/common/objectives/objective.ts';
import { objectiveOf } from '@thaw/common/tasks.ts';
import type { Inference } from '@thaw/trainer/inference/inference-process.ts';
import type { PlacedSample } from '@thaw/trainer/inference/messages.ts';
import { cutRows, rowSettings } from './cut-rows.ts';
import type { NamedFile } from './list-files.ts';
import type { Result } from './open-result.ts';
import { unmoved } from './seen-words.ts';

export interface AskedSample extends NamedFile {
  readonly rows: readonly PlacedSample[];
  /** The windows of a question's context, one per input sequence. */
  readonly windows?: readonly AskedWindow[];
}

export interface AskedRows {
  readonly samples: readonly AskedSample[];
  /** Preprocessing settings for these inputs. */
  readonly preprocessing: object;
  readonly unreadable: readonly { readonly name: string; readonly reason: string }[];
}

/** Returns the preprocessing settings for inputs prepared by askedRows. */
export function askedSettings(result: Pick<Result, 'task' | 'preprocessing'>): object {
  return objectiveOf(result.task).labels === 'answers' ? rowSettings(result) : result.preprocessing;
}

/** Prepares the inputs, writing tokenized sequences to `folder`. */
export async function askedRows(files: readonly NamedFile[], result: Result, folder: string): Promise<AskedRows> {
  if (objectiveOf(result.task).labels !== 'answers') {
    const samples = files.map((one) => ({ ...one, rows: [one.piece ? { file: one.file, ...one.piece } : one.file] }));
    return { samples, preprocessing: result.preprocessing, unreadable: [] };
  }
  const data = {
    ids: files.map((_, place) => String(place)),
    files: files.map(({ file }) => file),
    labels: files.map(() => 0),
    pieces: files.flatMap(({ piece }) => piece ?? []),
  };
  const { samples: cut, preprocessing, badSamples } = await cutRows(data, { result, folder, tell: () => {} });
  const found = new Map<string, { rows: PlacedSample[]; windows: AskedWindow[] }>();
  for (const [row, id] of cut.ids.entries()) {
    const region = unpackRegions(cut.regions?.[row] as Uint8Array);
    const [sample = ''] = id.split('#');
    const own = found.get(sample) ?? { rows: [], windows: [] };
    found.set(sample, own);
    own.rows.push({ file: cut.files[row] as string, ...(cut.pieces?.[row] ?? { offset: 0, bytes: 0 }) });
    if (region.kind === 'answer' && region.window) own.windows.push(region.window);
  }
  const nameOf = (id: string): string => (files[Number(id)] as NamedFile).name;
  return {
    samples: Array.from(found, ([id, own]) => ({ ...(files[Number(id)] as NamedFile), ...own })),
    preprocessing,
    unreadable: badSamples.map(({ id, reason }) => ({ name: nameOf(id), reason: `cannot be read: ${reason}` })),
  };
}

export interface AnsweredSample {
  readonly sample: AskedSample;
  /** Concatenated outputs for the sample's inputs; null if any input is unreadable. */
  readonly outputs: Float32Array | null;
  readonly reason: string;
  /** Set if the sample is a text that was truncated. */
  readonly cut?: CutText | undefined;
}

/** Yields model outputs in sample order. `atOnce` is the number of inputs per request, one block by default. */
export async function* answersTo(
  samples: readonly AskedSample[],
  inference: Pick<Inference, 'predict'>,
  tell: (done: number, total: number) => void,
  atOnce = blockSize,
): AsyncGenerator<AnsweredSample> {
  const rows = samples.flatMap((one) => one.rows);
  const outputs: Float32Array[] = [];
  let [asked, reason] = [0, ''];
  let answers: Awaited<ReturnType<Inference['predict']>> = [];
  for (const sample of samples) {
    outputs.length = 0;
    reason = '';
    let cut: CutText | undefined;
    for (const _ of sample.rows) {
      if (asked % atOnce === 0) {
        if (asked > 0) tell(asked, rows.length);
        answers = await inference.predict(rows.slice(asked, asked + atOnce), false, (notice) => {
          if (notice.kind === 'progress') tell(notice.done, notice.total);
        });
      }
      const answer = answers[asked++ % atOnce];
      if (answer?.kind === 'predicted') {
        outputs.push(answer.outputs);
        cut = answer.cut;
      } else reason = answer?.reason ?? 'has no prediction';
    }
    yield { sample, outputs: reason === '' ? joined(outputs) : null, reason, cut };
  }
}

function joined(parts: readonly Float32Array[]): Float32Array {
  const [first = new Float32Array()] = parts;
  if (parts.length < 2) return first;
  const all = new Float32Array(first.length * parts.length);
  for (const [i, part] of parts.entries()) all.set(part, i * first.length);
  return all;
}

export function seenWindows({ graph }: Pick<Result, 'graph'>, windows: readonly AskedWindow[]): Seen {
  return { ...networkOutput(graph), size: unmoved, placement: unmoved, windows };
}
