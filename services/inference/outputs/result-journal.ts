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
import type { NamedFile } from '../inputs/named-file.ts';
import type { PartialFolder } from './output-file.ts';
import { resultKeys } from './result-keys.ts';

/** A result waits at most this long for others to share its segment. A kill loses only the waiting results. */
const waitMilliseconds = 1000;
/** A segment of this size is saved at once, and the command waits for that. */
const segmentCharactersMax = 2 ** 22;
const concurrentReads = 8;
/** The pattern also matches the temporary file of a segment whose writer was killed. */
const segmentNames = /^results-[0-9a-f]{16}\.jsonl/;

const lineSchema = z.object({ key: z.string(), result: z.unknown() });

interface Segment {
  readonly name: string;
  /** The lines of a segment that is not saved yet; null afterward. */
  text: string | null;
}

export class ResultJournal<Result> {
  readonly #context: InferenceContext;
  readonly #folder: PartialFolder;
  /** Each sample's key, in input order. */
  readonly #keys: Map<NamedFile, string>;
  readonly #segmentOf = new Map<string, Segment>();
  readonly #savedNames: string[] = [];
  #unsaved: Segment | undefined;
  #timer: NodeJS.Timeout | undefined;
  #saving: Promise<void> = Promise.resolve();

  /** Finds the results of earlier attempts. `settings` identifies the model and the options that affect results. */
  static async open<Result>(
    context: InferenceContext,
    folder: PartialFolder,
    samples: readonly NamedFile[],
    settings: object,
  ) {
    const keys = await resultKeys(context, samples, settings);
    const journal = new ResultJournal<Result>(
      context,
      folder,
      new Map(samples.map((one, i) => [one, keys[i] as string])),
    );
    await journal.#restore();
    context.onUnfinished(async () => {
      await journal.#save();
      if (folder.shown === null || journal.count === 0) return;
      journal.#report(
        `${journal.count} of ${samples.length} results are saved in ${folder.shown}; run the same command to resume`,
      );
    });
    return journal;
  }

  constructor(context: InferenceContext, folder: PartialFolder, keys: Map<NamedFile, string>) {
    this.#context = context;
    this.#folder = folder;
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
      this.#unsaved ??= { name: `results-${randomBytes(8).toString('hex')}.jsonl`, text: '' };
      this.#unsaved.text += `${JSON.stringify({ key, result })}\n`;
      this.#segmentOf.set(key, this.#unsaved);
    }
    this.#timer ??= setTimeout(() => this.#save().catch(() => undefined), waitMilliseconds);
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
          `${this.#folder.shown}/${segment.name} has changed; run the command again`,
        );
      });
    };
    for await (const results of pMapIterable(this.#runs(), read, { concurrency: concurrentReads })) {
      this.#context.ending.throwIfAborted();
      yield results;
    }
  }

  /** Lets `write` create the output, and then deletes the journal. */
  async finish(write: () => Promise<void>): Promise<void> {
    clearTimeout(this.#timer);
    await this.#saving;
    this.#context.ending.throwIfAborted();
    await write();
    this.#unsaved = undefined;
    this.#segmentOf.clear();
    await this.#folder.remove(this.#savedNames).catch(({ message }: Error) => this.#report(`warning: ${message}`));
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

  async #restore(): Promise<void> {
    for (const name of await this.#folder.list()) if (segmentNames.test(name)) this.#savedNames.push(name);
    if (this.#savedNames.length === 0) return;
    const wanted = new Set(this.#keys.values());
    let others = 0;
    const index = async (name: string): Promise<void> => {
      const segment = { name, text: null };
      for (const key of (await this.#read(segment)).keys()) {
        if (wanted.has(key)) this.#segmentOf.set(key, segment);
        else others += 1;
      }
    };
    for await (const _ of pMapIterable(this.#savedNames, index, { concurrency: concurrentReads }));
    const { shown } = this.#folder;
    if (others > 0)
      this.#report(
        `ignoring ${plural(others, 'result')} in ${shown}: the model, the inputs, the options or Thaw's version changed`,
      );
    if (this.count > 0) this.#report(`resuming with ${this.count} of ${this.#keys.size} results from ${shown}`);
  }

  async #read({ name, text }: Segment): Promise<Map<string, Result>> {
    const results = new Map<string, Result>();
    for (const line of (text ?? String(await this.#folder.read(name))).trimEnd().split('\n')) {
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
    this.#saving = this.#saving.then(async () => {
      if (!segment?.text) return;
      await this.#folder.write(segment.name, segment.text);
      this.#savedNames.push(segment.name);
      segment.text = null;
    });
    return this.#saving;
  }

  #report(line: string): void {
    writeText(this.#context.world.stderr, `${plainText(line)}\n`);
  }
}
