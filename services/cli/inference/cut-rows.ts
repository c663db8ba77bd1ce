// Cuts texts into rows for an evaluation, as in training: those for a language model go on from one text to the next,
// and those for a model that finds names have a label for each word.

import { open } from 'node:fs/promises';
import path from 'node:path';
import type { EarlierRules } from '@thaw/common/data/earlier-rules.ts';
import { readSampleFile } from '@thaw/common/data/sample-file.ts';
import { invariant, ThawError } from '@thaw/common/errors/thaw-error.ts';
import { BadSample } from '@thaw/common/modalities/bad-sample.ts';
import type { TokenizerFiles } from '@thaw/common/modalities/modality.ts';
import type { TextSettings } from '@thaw/common/modalities/texts/text-settings.ts';
import { modalityOf, objectiveOf } from '@thaw/common/tasks.ts';
import type { LabelledSamples } from '@thaw/trainer/inference/messages.ts';
import type { BadSample as ToldSample } from './evaluation.ts';
import type { LabelledData } from './labelled-data.ts';
import type { Result } from './open-result.ts';

export interface CutRows {
  readonly samples: LabelledSamples;
  /** Settings by which the model reads these rows. */
  readonly preprocessing: object;
  readonly badSamples: readonly ToldSample[];
}

export interface CutOptions {
  readonly result: Pick<Result, 'task' | 'graph' | 'preprocessing'>;
  /** An existing folder in which the rows are written. */
  readonly folder: string;
  readonly tell: (done: number, total: number) => void;
}

/** Settings by which a model reads rows that are cut already: it needs no tokenizer. */
export function rowSettings({ preprocessing }: Pick<Result, 'preprocessing'>): Omit<TextSettings, 'tokenizer'> {
  const { tokenizer: _, ...settings } = preprocessing as TextSettings;
  return settings;
}

/**
 * The rules by which a language model has read the ends of texts. Results of today name the token for them in the files
 * of their tokenizer. Where an earlier release has left it without a name, the model has learned no ends, and is
 * measured so.
 */
async function rulesOf(tokenizer: TokenizerFiles): Promise<EarlierRules | undefined> {
  const { openTokenizer } = await import('@thaw/common/modalities/texts/tokenize.ts');
  return (await openTokenizer(tokenizer)).endToken?.isNamed === false ? 3 : undefined;
}

/** Cuts the texts. There are no rows where the texts do not fill one, or none can be read. */
export async function cutRows(data: LabelledData, { result, folder, tell }: CutOptions): Promise<CutRows> {
  const { tokenizer } = result.preprocessing as TextSettings;
  const preprocessing = rowSettings(result);
  const { openCutter } = modalityOf(result.task);
  const { labels } = objectiveOf(result.task);
  invariant(tokenizer !== undefined && openCutter !== undefined, 'a model of texts has a tokenizer, and texts are cut');
  const cutter = await openCutter({
    settings: preprocessing,
    input: preprocessing,
    graph: result.graph,
    tokenizer,
    labels,
    classes: [],
    areParts: data.areParts === true,
    dataRules: labels === 'none' ? await rulesOf(tokenizer) : undefined,
    some: async function* () {},
  });
  const file = path.join(folder, 'rows');
  const cut = cutter.begin('test');
  const ids: string[] = [];
  const regions: Uint8Array[] = [];
  const badSamples: ToldSample[] = [];
  const handle = await open(file, 'wx');
  try {
    for (const [place, id] of data.ids.entries()) {
      tell(place, data.ids.length);
      try {
        const text = await readSampleFile({ ...pieceAt(data, place), content: undefined });
        const rows = cut(id, text, data.regions?.[place]);
        for (const row of rows) {
          ids.push(row.id);
          if (row.regions) regions.push(row.regions);
        }
        await handle.write(Buffer.concat(rows.map(({ bytes }) => bytes)));
      } catch (thrown) {
        if (!(thrown instanceof BadSample)) throw thrown;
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

function pieceAt({ files, pieces }: LabelledData, place: number) {
  return { file: files[place] as string, bytes: undefined, ...pieces?.[place] };
}

/** Throws DataInvalid where the texts do not fill a row, so that there is nothing to evaluate. */
export function requireRows({ samples, preprocessing, badSamples: [bad] }: CutRows): void {
  if (samples.ids.length > 0) return;
  const why = bad ? `; ${bad.id}: ${bad.reason}` : '';
  const found = `the texts that can be read do not fill one row of ${(preprocessing as TextSettings).tokens} tokens`;
  throw new ThawError('DataInvalid', `DATA: ${found}${why}; expected more of them`);
}
