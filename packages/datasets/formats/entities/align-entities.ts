// Aligns listed entities with their texts. Tools count offsets in different units, and few files state the unit. It is
// inferred from the entity's text if the file includes it, and otherwise from how well the offsets match word
// boundaries across all texts.

import type { TextWord } from '@thaw/common/labels/label.ts';
import {
  charactersIn,
  hasAmbiguousOffsets,
  type OffsetConvention,
  type OffsetConverter,
  offsetConventions,
  offsetConverter,
} from '@thaw/common/text/characters.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { normalizeNewlines } from '@thaw/tasks/modalities/texts/read-text.ts';
import { identifiersIn, isWithinWord } from '@thaw/tasks/modalities/texts/word-segmentation.ts';
import type { ListedEntity, ListedText } from './listed-text.ts';

interface AlignedEntity {
  /** The entity class, such as PER. */
  readonly name: string;
  /** String index of the entity's start in the normalized text that the model reads; `end` is exclusive. */
  readonly start: number;
  readonly end: number;
}

export interface AlignedText {
  /** The entities in text order, without overlaps. */
  readonly names: readonly AlignedEntity[];
  /** Why the text is unusable, as a predicate to follow its id. */
  readonly misplaced?: string;
}

/** Aligns entities one text at a time. All texts must come from the same tool. */
export class EntityAligner {
  readonly #counting: OffsetConvention;
  readonly #blank = new EntityWarning();
  /** Entities that start or end inside a word. */
  readonly #within = new EntityWarning();
  readonly #overlapping = new EntityWarning();

  constructor(texts: Iterable<ListedText>) {
    this.#counting = inferOffsetUnit(texts);
  }

  /** `id` identifies the text in warnings. */
  align({ text, names }: ListedText, id: string): AlignedText {
    const plain = normalizeNewlines(text);
    const defaultConverter = offsetConverter(text, this.#counting, true);
    const identifiers = identifiersIn(plain);
    const splitsWord = (index: number): boolean =>
      isWithinWord(plain, index) || identifiers.some(({ start, end }) => start < index && index < end);
    const found: AlignedEntity[] = [];
    for (const listed of names) {
      const span = spanOf(listed, defaultConverter, plain) ?? spanInAnyUnit(listed, text, plain);
      if (!span)
        return { names: [], misplaced: misalignmentReason(listed, text, offsetConverter(text, this.#counting)) };
      const shown = plain.slice(span.start, span.end);
      if (shown.trim() === '') {
        this.#blank.add(listed.classes[0], `${id} at ${listed.start}`);
        continue;
      }
      if (splitsWord(span.start) || splitsWord(span.end)) {
        this.#within.add(listed.classes[0], `${id} ${quoted(shown)}`);
      }
      for (const name of listed.classes) found.push({ name, ...span });
    }
    return { names: this.#withoutOverlaps(found, plain, id) };
  }

  /** Returns warnings about entities that were changed or dropped. */
  warnings(): string[] {
    const whole = 'so the whole word is labeled (offsets are 0-based, and the end is exclusive)';
    const longest = 'so only the longest is used (a word has one class; train a separate job for the others)';
    return [
      ...this.#blank.warnings('is blank', 'are blank', 'and will be skipped'),
      ...this.#within.warnings('starts or ends inside a word', 'start or end inside a word', whole),
      ...this.#overlapping.warnings('overlaps another', 'overlap others', longest),
    ];
  }

  /** Drops entities that overlap a longer one. */
  #withoutOverlaps(names: readonly AlignedEntity[], text: string, id: string): AlignedEntity[] {
    const kept: AlignedEntity[] = [];
    for (const one of names.toSorted((a, b) => b.end - b.start - (a.end - a.start))) {
      const other = kept.find(({ start, end }) => one.start < end && one.end > start);
      if (!other) kept.push(one);
      else if (other.name !== one.name || other.start !== one.start || other.end !== one.end) {
        this.#overlapping.add(one.name, `${id} ${quoted(text.slice(one.start, one.end))}`);
      }
    }
    return kept.sort((a, b) => a.start - b.start);
  }
}

/**
 * Maximum number of texts used to infer the offset unit. More add nothing, and in some scripts every text has combining
 * characters.
 */
const countedMax = 10_000;

/**
 * Returns the offset unit under which the most entities are plausible. Only texts whose offsets depend on the unit
 * count.
 */
function inferOffsetUnit(texts: Iterable<ListedText>): OffsetConvention {
  const plausibleCounts = new Map<OffsetConvention, number>();
  let defaultConverter: OffsetConvention | undefined;
  let counted = 0;
  for (const { text, names, counting: suggestedUnit } of texts) {
    defaultConverter ??= suggestedUnit;
    if (counted >= countedMax) break;
    if (names.length === 0 || !hasAmbiguousOffsets(text)) continue;
    counted += 1;
    const plain = normalizeNewlines(text);
    for (const counting of offsetConventions) {
      const indexOf = offsetConverter(text, counting, true);
      const fits = names.filter((listed) => isLikely(listed, spanOf(listed, indexOf, plain), plain));
      plausibleCounts.set(counting, (plausibleCounts.get(counting) ?? 0) + fits.length);
    }
  }
  const most = Math.max(...plausibleCounts.values());
  const best = offsetConventions.filter((counting) => plausibleCounts.get(counting) === most);
  const likely = defaultConverter ?? 'characters';
  return best.includes(likely) ? likely : (best[0] ?? likely);
}

/** Returns an entity's span under one offset unit; null if the span is invalid or has other text. */
function spanOf(listed: ListedEntity, indexOf: OffsetConverter, text: string): TextWord | null {
  const [start, end] = [indexOf(listed.start), indexOf(listed.end)];
  if (start === undefined || end === undefined || start > end) return null;
  return matchesListedText(listed, text.slice(start, end)) ? { start, end } : null;
}

/** Tries every offset unit for an entity that includes its text. */
function spanInAnyUnit(listed: ListedEntity, text: string, plain: string): TextWord | null {
  if (listed.text === undefined) return null;
  for (const counting of offsetConventions) {
    const span = spanOf(listed, offsetConverter(text, counting, true), plain);
    if (span) return span;
  }
  return null;
}

/** Whether a span is plausible: it matches the entity's text if there is one, and otherwise word boundaries. */
function isLikely(listed: ListedEntity, span: TextWord | null, text: string): boolean {
  if (!span || listed.text !== undefined) return span !== null;
  const found = text.slice(span.start, span.end);
  return found !== '' && found === found.trim() && !isWithinWord(text, span.start) && !isWithinWord(text, span.end);
}

/**
 * Whether a substring matches the entity's listed text. Browsers drop invisible characters, and Label Studio writes
 * line breaks inside an entity as `\\n`.
 */
function matchesListedText({ text }: ListedEntity, found: string): boolean {
  const bare = (one: string): string => one.normalize().replace(/\\n|[\s\p{Cf}]+/gu, '').toLowerCase(); // biome-ignore format: one line
  return text === undefined || bare(text) === bare(found);
}

function misalignmentReason({ start, end, text }: ListedEntity, whole: string, indexOf: OffsetConverter): string {
  const [first, last] = [indexOf(start), indexOf(end)];
  if (first === undefined || last === undefined || first > last) {
    return `has an entity from offset ${start} to ${end} in a text of ${plural(charactersIn(whole), 'character')}`;
  }
  const name = text === undefined ? 'an entity' : `the entity ${quoted(text)}`;
  return `has ${name} at offset ${start}, but the text there is ${quoted(whole.slice(first, last))}`;
}

const shownMax = 40;

export function quoted(text: string): string {
  return JSON.stringify(text.length > shownMax ? `${text.slice(0, shownMax)}…` : text);
}

const examplesMax = 3;

/** Collects the entities for one warning: a count per class, and the first few examples. */
class EntityWarning {
  #count = 0;
  readonly #classes = new Map<string, number>();
  readonly #first: string[] = [];

  add(name: string, location: string): void {
    this.#count += 1;
    this.#classes.set(name, (this.#classes.get(name) ?? 0) + 1);
    if (this.#first.length < examplesMax) this.#first.push(location);
  }

  /**
   * Returns the warning, if any. `one` and `many` are the singular and plural predicate, and `why` is the consequence.
   */
  warnings(one: string, many: string, why: string): string[] {
    if (this.#count === 0) return [];
    const classes = Array.from(this.#classes, ([name, count]) => `${count} ${name}`).join(', ');
    const found = this.#count === 1 ? `1 entity ${one}` : `${this.#count} entities ${many}`;
    return [`${found}, ${why}: ${classes}, such as ${this.#first.join(', ')}`];
  }
}
