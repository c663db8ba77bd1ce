// Answers about samples: those that came while the model was busy are answered together.

import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { toThawError } from '@thaw/common/errors/thaw-error.ts';
import { modalityOf, objectiveOf } from '@thaw/common/tasks.ts';
import type { Inference } from '@thaw/trainer/inference/inference-process.ts';
import { answerSamples } from '../inference/answer-samples.ts';
import { type AskedRows, askedRows } from '../inference/asked-rows.ts';
import { type FoundRegions, foundRegions } from '../inference/found-regions.ts';
import type { NamedFile } from '../inference/list-files.ts';
import type { Result } from '../inference/open-result.ts';
import { isEndOfProcess, type ModelQueueOptions, openModelQueue, type Waiting } from './model-queue.ts';
import type { SentSample } from './request-samples.ts';

/** What `thaw predict --json` says of a sample, or why there is no answer. */
export type ServedAnswer = Readonly<Record<string, unknown>> | { readonly error: string };

export interface AnswerQueue {
  /** Answers in the order of the samples. Throws what ended the model's process, and Cancelled once the queue is closed. */
  ask(samples: readonly SentSample[]): Promise<readonly ServedAnswer[]>;
  /** Samples that wait or are being answered. */
  waiting(): number;
  /** Why nobody is answered now, in words; null as long as the model works. */
  unhealthy(): string | null;
  close(): Promise<void>;
}

type Asked = Waiting<readonly SentSample[], readonly ServedAnswer[]>;

/** Resolves once the model is open. Throws what keeps it from opening. */
export async function openAnswerQueue(options: ModelQueueOptions): Promise<AnswerQueue> {
  const { result } = options;
  let waiting = 0;
  let samplesAtOnce = 1;
  const queue = await openModelQueue<readonly SentSample[], readonly ServedAnswer[]>(options, {
    atOnce: 2,
    async warmUp(inference) {
      samplesAtOnce = await inference.prepare();
    },
    answer: (asked, inference, processes) =>
      answerTogether(nextOf(asked, { samplesAtOnce, processes }), { inference, result }),
  });
  return {
    async ask(samples) {
      waiting += samples.length;
      try {
        return await queue.ask(samples);
      } finally {
        waiting -= samples.length;
      }
    },
    waiting: () => waiting,
    unhealthy: queue.unhealthy,
    close: queue.close,
  };
}

interface Work {
  readonly inference: Inference;
  readonly result: Result;
}

interface Sharing {
  /** How many samples the network is better asked about at once. */
  readonly samplesAtOnce: number;
  readonly processes: number;
}

/** Takes a process' share of the requests, but one at least: others that it answered together would wait while a process is idle. */
export function nextOf<One extends { readonly request: readonly SentSample[] }>(
  asked: One[],
  { samplesAtOnce, processes }: Sharing,
): One[] {
  const waiting = asked.reduce((sum, { request }) => sum + request.length, 0);
  const samplesMax = Math.min(samplesAtOnce, Math.ceil(waiting / processes));
  let [requests, samples] = [0, 0];
  for (const { request: own } of asked) {
    if (requests > 0 && samples + own.length > samplesMax) break;
    requests++;
    samples += own.length;
  }
  return asked.splice(0, requests);
}

async function answerTogether(asked: readonly Asked[], work: Work): Promise<void> {
  try {
    const answers = await answersOf(
      asked.flatMap(({ request }) => request),
      work,
    );
    for (const { request, resolve } of asked) resolve(answers.splice(0, request.length));
  } catch (thrown) {
    const error = toThawError(thrown);
    for (const { reject } of asked) reject(error);
    if (isEndOfProcess(error)) throw error;
  }
}

/** Samples in their order, by names that tell them apart while they are answered together. */
type NamedSamples = ReadonlyMap<string, SentSample>;

async function answersOf(unnamed: readonly SentSample[], work: Work): Promise<ServedAnswer[]> {
  const sent: NamedSamples = new Map(unnamed.map((sample, place) => [String(place), sample]));
  const { result } = work;
  if (isReadOnce(result)) {
    const samples = Array.from(sent, ([name, { bytes }]) => ({ name, file: '', rows: [bytes] }));
    return inOrder(sent, { samples, regions: null, unreadable: [] }, work);
  }
  return inFolderOfTheirOwn(sent, async (files, place) => {
    const { preprocessing, ...asked } = await askedRows(files, result, place);
    const regions = await foundRegions({ ...result, preprocessing }, {}, place);
    return inOrder(sent, { ...asked, regions: regions && withScores(regions, sent) }, work);
  });
}

/** Gives each sample the lowest score of its own request: several requests are answered together. */
function withScores(regions: FoundRegions, sent: NamedSamples): FoundRegions {
  return {
    ...regions,
    seen: async (file, outputs) => ({
      ...(await regions.seen(file, outputs)),
      scoreMin: sent.get(file.name)?.score,
    }),
  };
}

/** Whether only the network reads a sample, so that it needs no file: places and words are looked up in it again, and videos are opened. */
function isReadOnce({ task }: Result): boolean {
  const { labels } = objectiveOf(task);
  return ['classes', 'tags', 'numbers'].includes(labels) && !modalityOf(task).opensFiles;
}

interface Asking extends Omit<AskedRows, 'preprocessing'> {
  readonly regions: FoundRegions | null;
}

async function inOrder(
  sent: NamedSamples,
  { samples, regions, unreadable }: Asking,
  { inference, result }: Work,
): Promise<ServedAnswer[]> {
  const answers = new Map<string, ServedAnswer>(unreadable.map(({ name, reason }) => [name, { error: reason }]));
  const soon = { predict: (rows: Parameters<Inference['predict']>[0]) => inference.predict(rows, true) };
  for await (const found of answerSamples(samples, { result, inference: soon, regions })) {
    const answer = found.answer === null ? { error: found.reason } : found.answer.fields;
    answers.set(found.sample.name, answer);
  }
  return Array.from(sent.keys(), (name) => answers.get(name) ?? { error: 'was not answered' });
}

/** Gives `work` the samples as files of the same names, which go when it is through. */
async function inFolderOfTheirOwn<T>(
  sent: NamedSamples,
  work: (files: readonly NamedFile[], folder: string) => Promise<T>,
): Promise<T> {
  const folder = await mkdtemp(path.join(tmpdir(), 'thaw-serve-'));
  try {
    const written = Array.from(sent, async ([name, { bytes }]): Promise<NamedFile> => {
      const file = path.join(folder, name);
      await writeFile(file, bytes);
      return { name, file };
    });
    return await work(await Promise.all(written), folder);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}
