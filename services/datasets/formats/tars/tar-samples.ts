// Indexes one tar in WebDataset format: files with the same name up to the first dot form one sample, such as 0001.mp4
// and 0001.cls. The index is cached, so it must be serializable as JSON.

import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { ColumnNames } from '@thaw/common/job/resolved-job.ts';
import type { SampleFiles } from '@thaw/common/modalities/modality.ts';
import { decodeText } from '@thaw/common/text/decode-text.ts';
import { columnKey, commonColumnNames } from '../tables/column-names.ts';
import { type OpenTar, type TarMember, tarMembers } from './tar-members.ts';

export interface TarOptions {
  readonly of: Pick<SampleFiles, 'noun' | 'extensions'>;
  /** The file extensions or JSON fields that the job specifies for samples and labels. */
  readonly columns?: ColumnNames | undefined;
  /** Whether the task uses labels. */
  readonly hasLabels: boolean;
}

export interface TarSamples {
  readonly samples: readonly TarSample[];
  /**
   * The source of the labels, such as ".cls"; absent without labels. The wording is cached and compared between tars,
   * so changing it requires a new cache version.
   */
  readonly labelledBy?: string;
  /** Names of the files that belong to no sample. */
  readonly others: readonly string[];
  /** Files that are stored as links to others. */
  readonly links: readonly string[];
}

/** A sample's file name, offset in the tar, length and optional label. */
export type TarSample = readonly [name: string, offset: number, bytes: number, label?: string];

/** The files seen so far for one sample key (the name up to the first dot). */
interface Group {
  readonly names: Set<string>;
  /** The members with a sample extension, such as .jpg. */
  readonly found: TarMember[];
  /** The label from the highest-priority source, and that source's rank. */
  label?: readonly [rank: number, label: string];
}

/** Maximum size of a label file. */
const labelBytesMax = 2 ** 24;

/** Reads the byte ranges and labels of the samples. Throws DataInvalid. */
export async function readTarSamples(tar: OpenTar, options: TarOptions): Promise<TarSamples> {
  const groups = new Map<string, Group>();
  const labelSources = new LabelSources(options);
  const links: string[] = [];
  for await (const member of tarMembers(tar)) {
    const { name } = member;
    if (path.posix.basename(name).startsWith('.')) continue;
    if (member.isLink) {
      links.push(name);
      continue;
    }
    const [key, extension] = partsOf(name);
    const group = groups.get(key) ?? { names: new Set(), found: [] };
    groups.set(key, group);
    if (group.names.has(name)) throw invalid(tar, `${name} occurs twice, the second time at byte ${member.offset}`);
    group.names.add(name);
    if (isSample(extension, options)) group.found.push(member);
    else if (options.hasLabels && member.bytes <= labelBytesMax) {
      const label = await labelSources.labelIn(member, extension, tar);
      if (label && label[0] <= (group.label?.[0] ?? Number.POSITIVE_INFINITY)) group.label = label;
    }
  }
  const samples: TarSample[] = [];
  const others: string[] = [];
  const best = labelSources.best;
  for (const { names, found, label } of groups.values()) {
    const [one, second] = chosen(found, options);
    if (second) {
      const conflict = `${one?.name} and ${second.name} are one sample, because their names match up to the first dot`;
      throw invalid(tar, `${conflict}; expected one ${options.of.noun} per name, or data.columns: {path: EXTENSION}`);
    }
    if (one) {
      const entry = [one.name, one.offset, one.bytes] as const;
      samples.push(label && label[0] === best ? [...entry, label[1]] : entry);
    } else others.push(...names);
  }
  if (best !== undefined) return { samples, others, links, labelledBy: labelSources.titleOf(best) };
  const areInFolders = options.hasLabels && samples.length > 0 && samples.every(([name]) => name.includes('/'));
  if (!areInFolders) return { samples, others, links };
  const inFolders = samples.map(([name, offset, bytes]): TarSample => {
    return [name, offset, bytes, path.posix.basename(path.posix.dirname(name))];
  });
  return { samples: inFolders, others, links, labelledBy: 'names of folders' };
}

/** Splits a member name at the first dot of its base name, into the sample key and the lowercase extension. */
function partsOf(name: string): readonly [key: string, ending: string] {
  const dot = name.indexOf('.', name.lastIndexOf('/') + 1);
  return dot < 0 ? [name, ''] : [name.slice(0, dot), name.slice(dot + 1).toLowerCase()];
}

function isSample(extension: string, { of, columns }: TarOptions): boolean {
  const named = columns?.path?.toLowerCase().replace(/^\./, '');
  return named === undefined ? of.extensions.has(path.posix.extname(`_.${extension}`)) : named === extension;
}

/** Prefers files with a plain extension if a sample has several: 1.jpg over 1.mask.jpg. */
function chosen(found: readonly TarMember[], { of }: TarOptions): readonly TarMember[] {
  const plain = found.filter(({ name }) => of.extensions.has(`.${partsOf(name)[1]}`));
  return plain.length > 0 ? plain : found;
}

/** The possible label sources in priority order, and the best one found so far. */
class LabelSources {
  /** Extensions of label files. They rank before the JSON fields in `#fields`. */
  readonly #endings: readonly string[];
  readonly #fields: readonly string[];
  best: number | undefined;

  constructor({ columns }: TarOptions) {
    const named = columns?.label;
    const labelNames = commonColumnNames('label').flat();
    this.#endings = named === undefined ? ['cls', ...labelNames, 'txt'] : [named.toLowerCase().replace(/^\./, '')];
    this.#fields = named === undefined ? labelNames : [columnKey(named)];
  }

  titleOf(rank: number): string {
    const field = this.#fields[rank - this.#endings.length];
    return field === undefined ? `.${this.#endings[rank]}` : `the field "${field}" of .json`;
  }

  /** Returns a file's label with the rank of its source; null if it has none, or if a better source has been found. */
  async labelIn(member: TarMember, extension: string, tar: OpenTar): Promise<readonly [number, string] | null> {
    const rank = this.#endings.indexOf(extension);
    if (rank >= 0) return this.#isWorse(rank) ? null : this.#taken(rank, textOf(await member.read(), member, tar));
    if (extension !== 'json' || this.#isWorse(this.#endings.length)) return null;
    const fields = fieldsOf(textOf(await member.read(), member, tar), member, tar);
    const known = new Map(Object.entries(fields).map(([name, value]) => [columnKey(name), value]));
    const index = this.#fields.findIndex((field) => isValue(known.get(field)));
    return index < 0
      ? null
      : this.#taken(this.#endings.length + index, String(known.get(this.#fields[index] as string)));
  }

  #isWorse(rank: number): boolean {
    return this.best !== undefined && rank > this.best;
  }

  /** Returns the rank with the trimmed label, and updates `best`; null for an empty label. */
  #taken(rank: number, text: string): readonly [number, string] | null {
    const label = text.trim();
    if (label === '') return null;
    if (!this.#isWorse(rank)) this.best = rank;
    return [rank, label];
  }
}

function isValue(value: unknown): boolean {
  return ['string', 'number', 'boolean'].includes(typeof value);
}

function textOf(bytes: Buffer, { name }: TarMember, tar: OpenTar): string {
  const text = decodeText(bytes);
  if (typeof text === 'string') return text;
  throw invalid(tar, `${name}: found ${text.found}; expected a label in UTF-8`);
}

function fieldsOf(text: string, { name }: TarMember, tar: OpenTar): object {
  try {
    const value: unknown = JSON.parse(text);
    return typeof value === 'object' && value !== null ? value : {};
  } catch (cause) {
    throw invalid(tar, `${name} is not valid JSON: ${(cause as Error).message}`);
  }
}

function invalid({ shown }: OpenTar, what: string): ThawError {
  return new ThawError('DataInvalid', `${shown}: ${what}`);
}
