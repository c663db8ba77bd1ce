// Finds the embedding of each `thaw nearest` query. A sample in the embedding set uses its stored embedding. Other
// samples are embedded with the set's model, which must be unchanged.

import { existsSync } from 'node:fs';
import path from 'node:path';
import { isBucketAddress } from '@thaw/common/data/bucket-address.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { systemClock } from '@thaw/common/system/clock.ts';
import { isSampleFile } from '@thaw/datasets/formats/data-path.ts';
import { namesTars } from '@thaw/datasets/formats/tars/tar-names.ts';
import { embeddingSettings } from '@thaw/results/migration/embedding-settings.ts';
import { clipModality } from '@thaw/tasks/modalities/clips/clips.ts';
import { imageModality } from '@thaw/tasks/modalities/images/images.ts';
import type { Modality } from '@thaw/tasks/modalities/modality.ts';
import { textModality } from '@thaw/tasks/modalities/texts/texts.ts';
import { anySample } from '@thaw/tasks/tasks.ts';
import { suggestSimilarFile } from '@thaw/terminal/command/similar-file.ts';
import { loggedProgress } from '@thaw/terminal/progress-line.ts';
import type { InferenceContext } from '../inference-context.ts';
import { tableExtensions } from '../inputs/list-files.ts';
import { isExample, listInputs, scratchSample } from '../inputs/list-inputs.ts';
import { watchVideoLengths } from '../inputs/long-videos.ts';
import { fromStdin, type NamedFile } from '../inputs/named-file.ts';
import type { DeviceChoice } from '../model/device-choice.ts';
import { computeEmbeddings } from './compute-embeddings.ts';
import { type Embedder, openEmbedderAt } from './embedder.ts';
import type { EmbeddingMetadata, EmbeddingSet, Entry } from './embedding-set.ts';
import { entryLocation, entryOf, entryWithoutText, hasOwnText } from './named-samples.ts';
import type { Query } from './nearest-rows.ts';
import { type SampleNotes, sampleNotes } from './sample-notes.ts';

/** An embedding set with the file name that the user gave. */
export interface NamedSet extends EmbeddingSet {
  readonly name: string;
  /** Absolute base folder for the paths of the model and the samples. */
  readonly folder: string;
}

export interface QueryOptions extends DeviceChoice {
  /** The model's current location, if it has moved since the set was written. */
  readonly model?: string;
  readonly onUnreadable?: (queries: SampleNotes['unreadable']) => void;
}

/** An entry whose `file` is absolute, where it has one. */
export type LocatedEntry = Entry;

export interface FoundQuery extends Query {
  readonly entry: LocatedEntry;
}

/** A query without its embedding yet: a row of the set, or a sample to embed. */
type PendingQuery = { readonly entry: LocatedEntry; readonly row: number } | NamedFile;

/** Up to this many samples are computed one by one, which is faster than a padded block. */
const fewSamplesMax = 8;

export function modalityOfSet({ samples }: EmbeddingMetadata): Modality {
  return { picture: imageModality, clip: clipModality, text: textModality }[samples];
}

/** Makes the file path of an entry absolute. An entry that contains its text is returned unchanged. */
export function located(entry: Entry, folder: string): LocatedEntry {
  return typeof entry.text === 'string' ? entry : { ...entry, file: entryLocation(folder, entry.file ?? entry.id) };
}

/** Returns the readable queries in order and reports the rest. Throws if the model has changed. */
export async function findQueries(
  work: InferenceContext,
  set: NamedSet,
  names: readonly string[],
  options: QueryOptions,
) {
  const notes = sampleNotes(work.world);
  const { pending, refused } = await listQueries(work, set, { names, notes });
  const rows = [...new Set(pending.flatMap((one) => ('row' in one ? one.row : [])))].sort((a, b) => a - b);
  const stored = new Map((await set.vectorsAt(rows)).map((vector, i) => [rows[i], vector]));
  const samples = pending.flatMap((one) => ('row' in one ? [] : one));
  const computed = new Map<NamedFile, FoundQuery>();
  if (samples.length > 0) {
    const { world, ending, downloads } = work;
    const embedder = await modelOfSet(work, set, options.model);
    const computing = {
      network: embedder,
      engine: options.engine,
      gpus: options.gpus,
      isUnbatched: samples.length <= fewSamplesMax,
      ending,
      lend: downloads.lend,
    };
    downloads.expect(samples);
    await watchVideoLengths(work, samples, embedder);
    const progress = loggedProgress(world.stderr, systemClock);
    await computeEmbeddings(world, samples, computing, async (part, embedded) => {
      if (embedded.some(({ kind }) => kind === 'unreadable')) progress.clear();
      for (const { sample, vector } of notes.readable(part, embedded)) {
        const entry = await entryOf(work, sample, modalityOfSet(set.about));
        computed.set(sample, { vector, entry: located({ ...entry, file: sample.file }, world.cwd) });
      }
      progress.show('embedded', computed.size, samples.length);
    }).finally(() => progress.clear());
  }
  notes.end(pending.length + refused);
  options.onUnreadable?.(notes.unreadable);
  return pending.flatMap((one): FoundQuery[] | FoundQuery =>
    'row' in one ? { ...one, vector: stored.get(one.row) as Float32Array } : (computed.get(one) ?? []),
  );
}

interface QueryArguments {
  readonly names: readonly string[];
  readonly notes: SampleNotes;
}

/** Resolves each name as a file or folder, then as an id in the set, then as literal text if the set contains texts. */
async function listQueries(work: InferenceContext, set: NamedSet, { names, notes }: QueryArguments) {
  const { cwd } = work.world;
  const modality = modalityOfSet(set.about);
  const typed: (string | { readonly sample: NamedFile; readonly key: string })[] = [];
  let refused = 0;
  const refuse = (name: string, reason: string): void => {
    refused += 1;
    notes.refuse(name, reason);
  };
  // The id of an object, or of a member of a tar in a bucket, needs no request.
  const addresses = new Set(names.filter(isBucketAddress).map(idKey));
  const stored = addresses.size > 0 ? await membersOf(set, addresses) : null;
  for (const name of new Set(names)) {
    const file = path.resolve(cwd, name);
    if (
      name === '' ||
      stored?.has(idKey(name)) ||
      !(
        name === fromStdin ||
        isExample(name) ||
        isBucketAddress(name) ||
        existsSync(file) ||
        (namesTars(file) && name.includes('{'))
      )
    ) {
      typed.push(name);
      continue;
    }
    if (modality.canBeInline && [imageModality, clipModality].some((other) => isSampleFile(other, name))) {
      refuse(name, `is not a text; ${set.name} contains texts and needs a text query`);
      continue;
    }
    const { files, unreadable } = await listInputs(work, [name], { of: modality });
    for (const one of unreadable) refuse(one.name, one.reason);
    for (const sample of files) {
      const isListed = sample.piece !== undefined && hasOwnText(work, sample, modality);
      const entry = isListed ? await entryOf(work, sample, modality).catch(() => null) : entryWithoutText(work, sample);
      typed.push({ sample, key: entry && name !== fromStdin ? keyOf(located(entry, cwd)) : '' });
    }
  }
  const members = await membersOf(set, new Set(typed.map((one) => (typeof one === 'string' ? idKey(one) : one.key))));
  const pending: PendingQuery[] = [];
  for (const one of typed) {
    const member = members.get(typeof one === 'string' ? idKey(one) : one.key);
    if (member) pending.push(member);
    else if (typeof one !== 'string') pending.push(one.sample);
    else if (modality.canBeInline && !looksLikeFile(one)) pending.push(await typedText(work, one));
    else refuse(one, `is neither a file nor an id of ${set.name}${await queryHint(work, set, one)}`);
  }
  return { pending, refused };
}

function typedText({ scratch }: InferenceContext, text: string): Promise<NamedFile> {
  return scratchSample(scratch, text, Buffer.from(text));
}

/** Whether a name that matches no file looks like a file or FILE:LINE instead of literal text. */
function looksLikeFile(name: string): boolean {
  const extension = path.extname(name.replace(/:\d+$/, '')).toLowerCase();
  return !/\s/.test(name) && (anySample.extensions.has(extension) || tableExtensions.has(extension));
}

async function queryHint({ world }: InferenceContext, { about }: NamedSet, name: string): Promise<string> {
  const isText = about.samples !== 'text' && path.extname(name) === '' && !name.includes(path.sep);
  const folder = name.slice(0, name.lastIndexOf(path.sep) + 1);
  const suggestion = await suggestSimilarFile(path.resolve(world.cwd, name), folder);
  return suggestion || (isText ? `; ${modalityOfSet(about).noun} embeddings cannot be searched by text` : '');
}

function idKey(id: string): string {
  return JSON.stringify([id]);
}

/** Identifies a sample by file, offset and time range, or by id and text. */
function keyOf({ id, text, file, offset, start, end }: LocatedEntry): string {
  return JSON.stringify(typeof text === 'string' ? [id, text] : [file, offset ?? -1, start, end]);
}

/** Finds the rows that match one of the keys, by id or by file location. */
async function membersOf(set: NamedSet, keys: ReadonlySet<string>): Promise<Map<string, PendingQuery>> {
  const members = new Map<string, PendingQuery>();
  let row = 0;
  for await (const entries of set.entries()) {
    for (const stored of entries) {
      const entry = located(stored, set.folder);
      for (const key of [idKey(entry.id), keyOf(entry)]) if (keys.has(key)) members.set(key, { entry, row });
      row += 1;
    }
  }
  return members;
}

/** Opens the model that produced the set. Throws SourceNotFound if it is missing and ModelInvalid if it has changed. */
async function modelOfSet(work: InferenceContext, set: NamedSet, given: string | undefined): Promise<Embedder> {
  const { model, commit, digest, samples } = set.about;
  const open = async (fields: readonly string[]): Promise<Embedder> => {
    const options = { folder: set.folder, set: fields, areClips: async () => samples === 'clip' };
    if (given !== undefined) return openEmbedderAt(work, given, { ...options, folder: work.world.cwd });
    // Try the recorded commit first, because the branch may have moved. Some mirrors only support branches.
    const atCommit = commit && (await openEmbedderAt(work, model, { ...options, commit }).catch(() => null));
    return atCommit || openEmbedderAt(work, model, options);
  };
  const [likely, alternative] = embeddingSettings(set.about);
  const embedder = await open(likely).catch((cause: unknown) => {
    if (given !== undefined || !(cause instanceof ThawError) || cause.code !== 'SourceNotFound') throw cause;
    const found = `cannot open its model from ${set.folder}: ${cause.message.replace(/; expected .*/, '')}`;
    throw new ThawError('SourceNotFound', `${set.name}: ${found}; pass the model's current location with --model`, {
      cause,
    });
  });
  if (embedder.digest === digest) return embedder;
  const other = alternative && (await open(alternative).catch(() => null));
  if (other?.digest === digest) return other;
  const found =
    given === undefined
      ? `${set.name}: ${model} has changed since these embeddings were computed`
      : `--model: ${given} differs from ${model}, which produced ${set.name}`;
  const remedy = 'embed the samples again, or pass the original model with --model';
  throw new ThawError('ModelInvalid', `${found}; embeddings from different models cannot be compared: ${remedy}`);
}
