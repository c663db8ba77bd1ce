// Tokenizes texts into sequences for evaluation, as in training. Language modeling sequences span consecutive texts;
// NER sequences have a label per word.

import { open } from 'node:fs/promises';
import path from 'node:path';
import { BadSample } from '@thaw/common/errors/bad-sample.ts';
import { invariant, ThawError } from '@thaw/common/errors/thaw-error.ts';
import { labelRules } from '@thaw/common/labels/label-kinds.ts';
import type { TokenizerFiles } from '@thaw/tasks/modalities/modality.ts';
import type { TextSettings } from '@thaw/tasks/modalities/texts/text-settings.ts';
import { modalityOf, objectiveOf } from '@thaw/tasks/tasks.ts';
import { isUnavailable } from '@thaw/training/data/row-source.ts';
import type { BadSample as SkippedSample } from '../evaluation/evaluation.ts';
import type { TrainedModel } from '../model/open-trained-model.ts';
import type { LabeledSamples } from '../process/messages.ts';
import type { LabeledData } from './labeled-data.ts';
import { type SampleAccess, sampleBytes } from './named-file.ts';

export interface TokenizedSequences {
  readonly samples: LabeledSamples;
  /** Preprocessing settings for these sequences. */
  readonly preprocessing: object;
  readonly badSamples: readonly SkippedSample[];
}

export interface SequenceOptions {
  readonly result: Pick<TrainedModel, 'task' | 'graph' | 'preprocessing'>;
  /** An existing folder to write the sequences to. */
  readonly folder: string;
  readonly access?: SampleAccess;
  /** Progress callback, counted in texts. */
  readonly onProgress: (done: number, total: number) => void;
}

/** Returns the preprocessing settings for pre-tokenized sequences, which need no tokenizer. */
export function pretokenizedSettings({
  preprocessing,
}: Pick<TrainedModel, 'preprocessing'>): Omit<TextSettings, 'tokenizer'> {
  const { tokenizer: _, ...settings } = preprocessing as TextSettings;
  return settings;
}

/** A language model that was trained with an EOS token names it in its tokenizer_config.json. */
async function isTrainedWithoutEos(tokenizer: TokenizerFiles): Promise<boolean> {
  const { openTokenizer } = await import('@thaw/tasks/modalities/texts/tokenize.ts');
  return (await openTokenizer(tokenizer)).endToken?.isNamed === false;
}

/** Tokenizes the texts. Returns no sequences if the readable texts are too short to fill one. */
export async function tokenizeSequences(
  data: LabeledData,
  { result, folder, access, onProgress }: SequenceOptions,
): Promise<TokenizedSequences> {
  const { tokenizer } = result.preprocessing as TextSettings;
  const preprocessing = pretokenizedSettings(result);
  const { openChunker } = modalityOf(result.task);
  const { labels } = objectiveOf(result.task);
  invariant(
    tokenizer !== undefined && openChunker !== undefined,
    'a text model has a tokenizer and splits texts into sequences',
  );
  const chunker = await openChunker({
    settings: preprocessing,
    input: preprocessing,
    graph: result.graph,
    tokenizer,
    labels,
    classes: [],
    areParts: data.areParts === true,
    omitsEos: labelRules(labels).textLayout === 'corpus' && (await isTrainedWithoutEos(tokenizer)),
    some: async function* () {},
  });
  const file = path.join(folder, 'rows');
  const toSequences = chunker.begin('test');
  const ids: string[] = [];
  const regions: Uint8Array[] = [];
  const badSamples: SkippedSample[] = [];
  const handle = await open(file, 'wx');
  try {
    for (const [index, id] of data.ids.entries()) {
      onProgress(index, data.ids.length);
      try {
        const text = await sampleBytes({ file: data.files[index] as string, piece: data.pieces?.[index] }, access);
        const rows = toSequences(id, text, data.regions?.[index]);
        for (const row of rows) {
          ids.push(row.id);
          if (row.regions) regions.push(row.regions);
        }
        await handle.write(Buffer.concat(rows.map(({ bytes }) => bytes)));
      } catch (thrown) {
        if (!(thrown instanceof BadSample) && !isUnavailable(thrown)) throw thrown;
        badSamples.push({ id, reason: thrown.message });
      }
    }
  } finally {
    await handle.close();
  }
  const bytes = 4 * preprocessing.tokens;
  const samples = {
    ids,
    files: ids.map(() => file),
    labels: ids.map(() => 0),
    pieces: ids.map((_, row) => ({ offset: row * bytes, bytes })),
    ...(regions.length > 0 && { regions }),
  };
  return { samples, preprocessing, badSamples };
}

/** Throws DataInvalid if there is no full sequence to evaluate. */
export function requireSequences({ samples, preprocessing, badSamples: [bad] }: TokenizedSequences): void {
  if (samples.ids.length > 0) return;
  const why = bad ? `; ${bad.id}: ${bad.reason}` : '';
  const found = `the readable texts do not fill one sequence of ${(preprocessing as TextSettings).tokens} tokens`;
  throw new ThawError('DataInvalid', `DATA: ${found}${why}; expected more text`);
}
