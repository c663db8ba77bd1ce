// Reads the members of a tar that accompany its samples, and ranks the labels in them.

import { decodeText, encodingRemedy } from '@thaw/common/text/decode-text.ts';
import { type Fields, isFields } from '@thaw/common/text/parsed-fields.ts';
import type { ColumnNames } from '@thaw/job/resolved-job.ts';
import type { Encoding } from '../records/read-text.ts';
import { isEmptyValue } from '../shared/cell-values.ts';
import { columnKey, commonColumnNames } from '../tables/column-names.ts';
import type { TarMember } from './tar-members.ts';

export interface TarLabelOptions extends Encoding {
  /** The file extensions or JSON fields that the job specifies for samples and labels. */
  readonly columns?: ColumnNames | undefined;
  /** Whether the task uses labels. */
  readonly hasLabels: boolean;
  /** Extensions (".txt") and fields ("json.label") that must not supply labels. */
  readonly without?: readonly string[];
}

/** A member that is not a sample. */
export interface Sidecar {
  readonly name: string;
  /** The lowercase extension with its dot. */
  readonly extension: string;
  /** The label from the member's best source, and that source's rank. */
  readonly label?: readonly [rank: number, label: string] | undefined;
  /** The content of a JSON object. */
  readonly fields?: Fields;
  /** Why the member cannot be read. */
  readonly problem?: string;
}

/** Maximum sizes of a label file, and of a JSON file that is only read to account for its fields. */
const [labelBytesMax, unusedBytesMax] = [2 ** 24, 2 ** 14];
const captionsMin = 6;

/** The possible label sources in priority order: extensions, and then JSON fields. */
export class LabelSources {
  readonly #endings: readonly string[];
  readonly #fields: readonly string[];
  readonly #options: TarLabelOptions;
  /** The rank of each field name; -1 if it is no label source. */
  readonly #ranks = new Map<string, number>();
  #hasLabelFiles = false;

  constructor(options: TarLabelOptions) {
    const { columns, hasLabels, without = [] } = options;
    const named = columns?.label;
    const labelNames = commonColumnNames('label').flat();
    const endings = named === undefined ? ['cls', ...labelNames, 'txt'] : [named.toLowerCase().replace(/^\./, '')];
    this.#options = options;
    this.#endings = hasLabels ? endings.map((one) => `.${one}`).filter((one) => !without.includes(one)) : [];
    this.#fields = hasLabels ? (named === undefined ? labelNames : [columnKey(named)]) : [];
  }

  titleOf(rank: number): string {
    return this.#endings[rank] ?? `the field "${this.#fields[rank - this.#endings.length]}" of .json`;
  }

  rankOfField(name: string): number {
    if (!this.#ranks.has(name)) {
      const index = this.#options.without?.includes(`json.${name}`) ? -1 : this.#fields.indexOf(columnKey(name));
      this.#ranks.set(name, index < 0 ? -1 : this.#endings.length + index);
    }
    return this.#ranks.get(name) as number;
  }

  /** `suffix` is the member's name from the first dot on, in lowercase. */
  async read(member: TarMember, suffix: string): Promise<Sidecar> {
    const { name, bytes } = member;
    const { without, hasLabels, encoding } = this.#options;
    const extension = this.#endings.find((one) => suffix.endsWith(one)) ?? suffix.slice(suffix.lastIndexOf('.'));
    const rank = this.#endings.indexOf(extension);
    const isJson = extension === '.json' && !without?.includes(extension);
    const bytesMax = rank < 0 && (this.#hasLabelFiles || !hasLabels) ? unusedBytesMax : labelBytesMax;
    if ((rank < 0 && !isJson) || bytes > bytesMax) return { name, extension };
    const text = decodeText(await member.read(), encoding);
    if (typeof text !== 'string') {
      const remedy = text.isMisencoded ? `: ${encodingRemedy({ encoding, setting: 'spec.data.encoding' })}` : '';
      return { name, extension, problem: `${name}: found ${text.found}; expected a label${remedy}` };
    }
    if (rank < 0) return this.#parse(name, text);
    const label = labelOf(rank, text);
    this.#hasLabelFiles ||= label !== undefined && extension === suffix && extension !== '.txt';
    return { name, extension, label };
  }

  #parse(name: string, text: string): Sidecar {
    const extension = '.json';
    let fields: unknown;
    try {
      // Python writes NaN for a missing value.
      fields = JSON.parse(text.includes('NaN') ? text.replace(/(?<=[^\\]": ?)NaN(?=[,}\s])/g, 'null') : text);
    } catch (cause) {
      return { name, extension, problem: `${name} is not valid JSON: ${(cause as Error).message}` };
    }
    if (!isFields(fields)) return { name, extension };
    let [rank, label] = [Infinity, ''];
    const kept: Record<string, unknown> = {};
    for (const [key, value] of Object.entries(fields)) {
      // Large values would stay in memory until the end of the tar.
      kept[key] = text.length > unusedBytesMax && typeof value === 'object' && !isEmptyValue(value) ? '…' : value;
      const fieldRank = this.rankOfField(key);
      if (fieldRank >= 0 && fieldRank <= rank && typeof value !== 'object') [rank, label] = [fieldRank, String(value)];
    }
    return { name, extension, fields: kept, label: labelOf(rank, label) };
  }
}

function labelOf(rank: number, text: string): Sidecar['label'] {
  const label = text.trim();
  return label === '' ? undefined : [rank, label];
}

/** Whether texts are captions instead of class names: phrases that hardly ever repeat. */
export function areCaptions(distinct: readonly string[], count: number): boolean {
  const phrases = distinct.filter((text) => /\p{L}\s+\p{L}/u.test(text));
  return count >= captionsMin && distinct.length >= 0.9 * count && phrases.length > count / 2;
}
