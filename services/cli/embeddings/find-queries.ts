// Finds the vector of each query of `thaw nearest`. A sample of the set has its stored one; any other goes through the
// network that made the set, which has to be unchanged.

import { existsSync } from 'node:fs';
import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { clips } from '@thaw/common/modalities/clips/clips.ts';
import { pictures } from '@thaw/common/modalities/images/pictures.ts';
import type { Modality } from '@thaw/common/modalities/modality.ts';
import { texts } from '@thaw/common/modalities/texts/texts.ts';
import { systemClock } from '@thaw/common/system/clock.ts';
import { anySample } from '@thaw/common/tasks.ts';
import { isFileOf } from '@thaw/datasets/formats/listed-place.ts';
import { namesTars } from '@thaw/datasets/formats/tars/tar-names.ts';
import { meantFile } from '../arguments/similar-file.ts';
import type { EngineChoice } from '../inference/engine-choice.ts';
import { fromStdin, listExtensions, type NamedFile } from '../inference/list-files.ts';
import { progressLine } from '../inference/progress-line.ts';
import { computeVectors } from './compute-vectors.ts';
import { entryOf, hasOwnText, isExample, listSamples, placedEntry, scratchSample, type Work } from './named-samples.ts';
import type { Query } from './nearest-rows.ts';
import { type SampleNotes, sampleNotes } from './sample-notes.ts';
import { openVectorNetwork, type VectorNetwork } from './vector-network.ts';
import type { About, Entry, VectorSet } from './vector-set.ts';

/** A set as a user named it. */
export interface NamedSet extends VectorSet {
  readonly name: string;
  /** The absolute folder in which the paths of its network and its samples start. */
  readonly folder: string;
}

export interface QueryOptions {
  /** The network, where it is no longer at the place that the set names. */
  readonly model?: string;
  readonly engine: EngineChoice;
}

/** An entry whose `file` is absolute, where it has one. */
export type LocatedEntry = Entry;

export interface FoundQuery extends Query {
  readonly entry: LocatedEntry;
}

/** A query before it has a vector: a row of the set, or a sample for the network. */
type Asked = { readonly entry: LocatedEntry; readonly row: number } | NamedFile;

/** So few samples are computed one by one, which is sooner than a whole block. */
const fewSamplesMax = 8;

export function modalityOfSet({ samples }: About): Modality {
  return { picture: pictures, clip: clips, text: texts }[samples];
}

export function located(entry: Entry, folder: string): LocatedEntry {
  return typeof entry.text === 'string' ? entry : { ...entry, file: path.resolve(folder, entry.file ?? entry.id) };
}

/** The queries that can be read, in their order; the others are listed. Throws where the network is another one. */
export async function findQueries(work: Work, set: NamedSet, names: readonly string[], options: QueryOptions) {
  const notes = sampleNotes(work.world);
  const { asked, refused } = await listQueries(work, set, { names, notes });
  const rows = [...new Set(asked.flatMap((one) => ('row' in one ? one.row : [])))].sort((a, b) => a - b);
  const stored = new Map((await set.vectorsAt(rows)).map((vector, i) => [rows[i], vector]));
  const samples = asked.flatMap((one) => ('row' in one ? [] : one));
  const computed = new Map<NamedFile, FoundQuery>();
  if (samples.length > 0) {
    const { world, ending } = work;
    const network = await networkOfSet(work, set, options.model);
    const computing = { network, engine: options.engine, isSoon: samples.length <= fewSamplesMax, ending };
    const progress = progressLine(world.stderr, systemClock);
    await computeVectors(world, samples, computing, async (part, embedded) => {
      if (embedded.some(({ kind }) => kind === 'unreadable')) progress.clear();
      for (const { sample, vector } of notes.readable(part, embedded)) {
        const entry = await entryOf(work, sample, modalityOfSet(set.about));
        computed.set(sample, { vector, entry: located({ ...entry, file: sample.file }, world.cwd) });
      }
      progress.show('embedded', computed.size, samples.length);
    }).finally(() => progress.clear());
  }
  notes.end(asked.length + refused);
  return asked.flatMap((one): FoundQuery[] | FoundQuery =>
    'row' in one ? { ...one, vector: stored.get(one.row) as Float32Array } : (computed.get(one) ?? []),
  );
}

interface Typed {
  readonly names: readonly string[];
  readonly notes: SampleNotes;
}

/** Tells what each name is: a file or folder, else an id of the set, else a text if the set has texts. */
async function listQueries(work: Work, set: NamedSet, { names, notes }: Typed) {
  const { cwd } = work.world;
  const modality = modalityOfSet(set.about);
  const typed: (string | { readonly sample: NamedFile; readonly key: string })[] = [];
  let refused = 0;
  const refuse = (name: string, reason: string): void => {
    refused += 1;
    notes.refuse(name, reason);
  };
  for (const name of new Set(names)) {
    const file = path.resolve(cwd, name);
    if (
      name === '' ||
      !(name === fromStdin || isExample(name) || existsSync(file) || (namesTars(file) && name.includes('{')))
    ) {
      typed.push(name);
      continue;
    }
    if (modality.standsInLists && [pictures, clips].some((other) => isFileOf(other, name))) {
      refuse(name, `is no text; the texts of ${set.name} are found by a text`);
      continue;
    }
    const { files, unreadable } = await listSamples(work, [name], { of: modality });
    for (const one of unreadable) refuse(one.name, one.reason);
    for (const sample of files) {
      const isListed = sample.piece !== undefined && hasOwnText(work, sample, modality);
      const entry = isListed ? await entryOf(work, sample, modality).catch(() => null) : placedEntry(work, sample);
      typed.push({ sample, key: entry && name !== fromStdin ? keyOf(located(entry, cwd)) : '' });
    }
  }
  const members = await membersOf(set, new Set(typed.map((one) => (typeof one === 'string' ? idKey(one) : one.key))));
  const asked: Asked[] = [];
  for (const one of typed) {
    const member = members.get(typeof one === 'string' ? idKey(one) : one.key);
    if (member) asked.push(member);
    else if (typeof one !== 'string') asked.push(one.sample);
    else if (modality.standsInLists && !looksLikeFile(one)) asked.push(await typedText(work, one));
    else refuse(one, `is neither a file nor an id of ${set.name}${await whatIsMeant(work, set, one)}`);
  }
  return { asked, refused };
}

function typedText({ scratch }: Work, text: string): Promise<NamedFile> {
  return scratchSample(scratch, text, Buffer.from(text));
}

/** Whether a name that is no file was meant as one, or as a line of a list, and not as a text. */
function looksLikeFile(name: string): boolean {
  const extension = path.extname(name.replace(/:\d+$/, '')).toLowerCase();
  return !/\s/.test(name) && (anySample.extensions.has(extension) || listExtensions.has(extension));
}

async function whatIsMeant({ world }: Work, { about }: NamedSet, name: string): Promise<string> {
  const isText = about.samples !== 'text' && path.extname(name) === '' && !name.includes(path.sep);
  const folder = name.slice(0, name.lastIndexOf(path.sep) + 1);
  const meant = await meantFile(path.resolve(world.cwd, name), folder);
  return meant || (isText ? `; its ${about.samples}s are found by a ${about.samples}, not by words` : '');
}

function idKey(id: string): string {
  return JSON.stringify([id]);
}

/** Equal for two entries of one sample: the same place in a file, or the same text under the same id. */
function keyOf({ id, text, file, offset }: LocatedEntry): string {
  return JSON.stringify(typeof text === 'string' ? [id, text] : [file, offset ?? -1]);
}

/** The rows of the set that have one of the keys, by their ids or by their places. */
async function membersOf(set: NamedSet, keys: ReadonlySet<string>): Promise<Map<string, Asked>> {
  const members = new Map<string, Asked>();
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

/** Opens the network that made the set. Throws SourceNotFound where it is gone, and ModelInvalid where it differs. */
async function networkOfSet({ world }: Work, set: NamedSet, given: string | undefined): Promise<VectorNetwork> {
  const { model, set: fields, commit, digest, samples } = set.about;
  const wishes = { folder: set.folder, set: fields, areClips: async () => samples === 'clip' };
  const ofRecord = async (): Promise<VectorNetwork> => {
    // The hub's branch may have moved on, so the commit is asked for first; some mirrors know branches alone.
    const atCommit = commit && (await openVectorNetwork(world, model, { ...wishes, commit }).catch(() => null));
    return atCommit || openVectorNetwork(world, model, wishes);
  };
  const opening = given === undefined ? ofRecord() : openVectorNetwork(world, given, { ...wishes, folder: world.cwd });
  const network = await opening.catch((cause: unknown) => {
    if (given !== undefined || !(cause instanceof ThawError) || cause.code !== 'SourceNotFound') throw cause;
    const found = `the network that made it cannot be opened from ${set.folder}: ${cause.message.replace(/; expected .*/, '')}`;
    throw new ThawError('SourceNotFound', `${set.name}: ${found}; --model names it where it is now`, { cause });
  });
  if (network.digest === digest) return network;
  const found =
    given === undefined
      ? `${set.name}: found that ${model} has changed since it made these vectors`
      : `--model: found that ${given} is another network than ${model}, which made ${set.name}`;
  const remedy = 'embed the set again, or name the network as it was with --model';
  throw new ThawError('ModelInvalid', `${found}; vectors of two networks cannot be compared: ${remedy}`);
}
