// Saves a command's results as they come, so that the same command continues after a stop or a kill (ADR 43). The journal
// is a folder of immutable JSONL files, called segments, because objects in a bucket cannot be appended to.

import { randomBytes } from 'node:crypto';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { plainText } from '@thaw/terminal/display-width.ts';
import { writeText } from '@thaw/terminal/write-text.ts';
import { pMapIterable } from 'p-map';
import { z } from 'zod';
import type { InferenceContext } from '../inference-context.ts';
import type { InputPart } from '../inputs/input-parts.ts';
import type { NamedFile } from '../inputs/named-file.ts';
import type { JournalFolder, OutputFile } from './output-file.ts';
import { buildKeys, type ResultSource, resultKeys } from './result-keys.ts';

/** A result waits at most this long for others to share its segment. A kill loses only the waiting results. */
const waitMilliseconds = 1000;
/**
 * In a bucket, the wait grows by this factor with each segment, because a versioned bucket retains deleted segments. A
 * kill then loses at most a further 5% of the work.
 */
const bucketWaitGrowth = 1.05;
const bucketWaitMillisecondsMax = 60_000;
/** A segment of this size is saved at once, and the command waits for that. */
const segmentCharactersMax = 2 ** 22;
const concurrentReads = 8;
/** The pattern also matches the temporary file of a segment whose writer was killed. */
const segmentNames = /^results-[0-9a-f]{16}\.jsonl/;

const lineSchema = z.object({ key: z.string(), result: z.unknown() });

type JournalEnding = 'keep' | 'archive' | 'delete';

/**
 * Decides what happens to a journal once the output is written. A failed part keeps it for its retry. Other results move
 * to a hidden folder if the command is likely to be repeated: to fill gaps, or because another part has failed.
 */
export function journalEnding(isFailure: boolean, part: InputPart | undefined): JournalEnding {
  if (isFailure && part) return 'keep';
  return isFailure || part ? 'archive' : 'delete';
}

interface Segment {
  readonly folder: JournalFolder;
  readonly name: string;
  /** The lines of a segment that is not saved yet; null afterward. */
  text: string | null;
}

export class ResultJournal<Result> {
  readonly #context: InferenceContext;
  readonly #output: OutputFile;
  /** Each sample's key, in input order. */
  readonly #keys: Map<NamedFile, string>;
  readonly #segmentOf = new Map<string, Segment>();
  readonly #saved: Segment[] = [];
  /** The number of saved results that belong to no sample. */
  #stale = 0;
  #waitMilliseconds = waitMilliseconds;
  #unsaved: Segment | undefined;
  #timer: NodeJS.Timeout | undefined;
  #saving: Promise<void> = Promise.resolve();

  /** Finds the results of earlier attempts. */
  static async open<Result>(
    context: InferenceContext,
    output: OutputFile,
    samples: readonly NamedFile[],
    source: ResultSource,
  ) {
    const keys = await resultKeys(context, samples, source);
    const journal = new ResultJournal<Result>(
      context,
      output,
      new Map(samples.map((one, i) => [one, keys[i] as string])),
    );
    await journal.#restore(source);
    context.onUnfinished(() => journal.#keep('resume'));
    return journal;
  }

  constructor(context: InferenceContext, output: OutputFile, keys: Map<NamedFile, string>) {
    this.#context = context;
    this.#output = output;
    this.#keys = keys;
  }

  /** The number of samples that have a result. */
  get count(): number {
    return this.finished().length;
  }

  finished(): NamedFile[] {
    return [...this.#keys.keys()].filter((sample) => this.#segmentOf.has(this.#keys.get(sample) as string));
  }

  /** The samples without a result, which include those that an earlier attempt could not read. */
  remaining(): NamedFile[] {
    return [...this.#keys.keys()].filter((sample) => !this.#segmentOf.has(this.#keys.get(sample) as string));
  }

  /** Adds results, which are saved together. Throws if earlier ones could not be saved. */
  async add(results: readonly (readonly [NamedFile, Result])[]): Promise<void> {
    this.#context.ending.throwIfAborted();
    for (const [sample, result] of results) {
      const key = this.#keys.get(sample) as string;
      this.#unsaved ??= { folder: this.#output.partial, name: newSegmentName(), text: '' };
      this.#unsaved.text += lineOf(key, result);
      this.#segmentOf.set(key, this.#unsaved);
    }
    this.#timer ??= setTimeout(() => this.#save().catch(() => undefined), this.#waitMilliseconds);
    await ((this.#unsaved?.text?.length ?? 0) >= segmentCharactersMax ? this.#save() : this.#saving);
  }

  /** Yields the results in input order, with only a few segments in memory. */
  async *results(): AsyncGenerator<(readonly [NamedFile, Result])[]> {
    const read = async ([segment, samples]: readonly [Segment, NamedFile[]]) => {
      const results = await this.#read(segment);
      return samples.map((sample) => {
        const result = results.get(this.#keys.get(sample) as string);
        if (result !== undefined) return [sample, result] as const;
        throw new ThawError(
          'StorageFailed',
          `${segment.folder.shown}/${segment.name} has changed; run the command again`,
        );
      });
    };
    for await (const results of pMapIterable(this.#runs(), read, { concurrency: concurrentReads })) {
      this.#context.ending.throwIfAborted();
      yield results;
    }
  }

  /** Lets `write` create the output, and then ends the journal. */
  async finish(write: () => Promise<void>, ending: JournalEnding): Promise<void> {
    clearTimeout(this.#timer);
    // Writing a large output takes long enough for a kill to interrupt it.
    await (this.#saved.length > 0 ? this.#save() : this.#saving);
    this.#context.ending.throwIfAborted();
    await write();
    const { partial, finished } = this.#output;
    if (ending === 'keep') await this.#keep('retry only the unreadable samples');
    const warn = ({ message }: Error): void => this.#report(`warning: ${message}`);
    let obsolete = ending === 'delete' ? this.#saved : [];
    if (ending === 'archive') obsolete = (await this.#archive().catch(warn)) ?? [];
    this.#unsaved = undefined;
    this.#segmentOf.clear();
    for (const folder of [partial, finished]) {
      const names = obsolete.filter((segment) => segment.folder === folder).map(({ name }) => name);
      await folder.remove(names).catch(warn);
    }
  }

  async #keep(purpose: string): Promise<void> {
    await this.#save();
    const shown = this.#shownFolders();
    if (shown === '' || this.count === 0) return;
    this.#report(
      `${this.count} of ${this.#keys.size} results are saved in ${shown}; run the same command to ${purpose}`,
    );
  }

  /** Copies the results to full segments in the hidden folder. Returns the segments that these replace. */
  async #archive(): Promise<Segment[]> {
    const { finished } = this.#output;
    if (!this.#unsaved && this.#stale === 0 && this.#saved.every(({ folder }) => folder === finished)) return [];
    let text = '';
    for await (const results of this.results()) {
      for (const [sample, result] of results) {
        text += lineOf(this.#keys.get(sample) as string, result);
        if (text.length < segmentCharactersMax) continue;
        await finished.write(newSegmentName(), text);
        text = '';
      }
    }
    if (text !== '') await finished.write(newSegmentName(), text);
    return this.#saved;
  }

  #shownFolders(): string {
    return [...new Set(this.#saved.flatMap(({ folder }) => folder.shown ?? []))].join(' and ');
  }

  /** Groups consecutive samples whose results are in the same segment. */
  *#runs(): Generator<readonly [Segment, NamedFile[]]> {
    let run: readonly [Segment, NamedFile[]] | undefined;
    for (const [sample, key] of this.#keys) {
      const segment = this.#segmentOf.get(key);
      if (!segment) continue;
      if (run?.[0] !== segment) {
        if (run) yield run;
        run = [segment, []];
      }
      run[1].push(sample);
    }
    if (run) yield run;
  }

  async #restore(source: ResultSource): Promise<void> {
    for (const folder of [this.#output.finished, this.#output.partial])
      for (const name of await folder.list())
        if (segmentNames.test(name)) this.#saved.push({ folder, name, text: null });
    if (this.#saved.length === 0) return;
    const index = async (segment: Segment): Promise<void> => {
      for (const key of (await this.#read(segment)).keys()) this.#segmentOf.set(key, segment);
    };
    for await (const _ of pMapIterable(this.#saved, index, { concurrency: concurrentReads }));
    const countStale = (): number =>
      this.#segmentOf.size - new Set(this.finished().map((one) => this.#keys.get(one))).size;
    if (countStale() > 0)
      for (const [sample, key] of await buildKeys(this.#context, this.remaining(), source))
        if (this.#segmentOf.has(key)) this.#keys.set(sample, key);
    this.#stale = countStale();
    const shown = this.#shownFolders();
    if (this.#stale > 0)
      this.#report(
        `ignoring ${plural(this.#stale, 'result')} in ${shown}: the model, the inputs, the options or Thaw's computation changed`,
      );
    if (this.count > 0) this.#report(`resuming with ${this.count} of ${this.#keys.size} results from ${shown}`);
  }

  async #read({ folder, name, text }: Segment): Promise<Map<string, Result>> {
    const results = new Map<string, Result>();
    for (const line of (text ?? String(await folder.read(name))).trimEnd().split('\n')) {
      try {
        const { key, result } = lineSchema.parse(JSON.parse(line));
        results.set(key, result as Result);
      } catch {
        // The sample of a damaged line is computed again.
      }
    }
    return results;
  }

  #save(): Promise<void> {
    const segment = this.#unsaved;
    clearTimeout(this.#timer);
    [this.#unsaved, this.#timer] = [undefined, undefined];
    if (this.#output.folder === null)
      this.#waitMilliseconds = Math.min(bucketWaitMillisecondsMax, this.#waitMilliseconds * bucketWaitGrowth);
    this.#saving = this.#saving.then(async () => {
      if (!segment?.text) return;
      await segment.folder.write(segment.name, segment.text);
      this.#saved.push(segment);
      segment.text = null;
    });
    return this.#saving;
  }

  #report(line: string): void {
    writeText(this.#context.world.stderr, `${plainText(line)}\n`);
  }
}

function newSegmentName(): string {
  return `results-${randomBytes(8).toString('hex')}.jsonl`;
}

function lineOf(key: string, result: unknown): string {
  return `${JSON.stringify({ key, result })}\n`;
}
