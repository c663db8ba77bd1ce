// The inference API: loads a trained model once and returns its predictions.

import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { type ErrorCode, errorCatalogue } from '@thaw/common/errors/catalogue.ts';
import { type Command, type CommonOptions, startCommand } from './command.ts';
import { ThawError } from './thaw-error.ts';

/**
 * A model input. Depending on the task: a file path, file contents, a text, a text pair, or a question with its
 * context.
 */
export type Sample =
  | string
  | Uint8Array
  | { readonly text: string }
  | { readonly text: string; readonly text_pair: string }
  | { readonly question: string; readonly context: string };

/**
 * The prediction for one sample, as printed by `thaw predict --json`: `label`, `probability` and `probabilities` for a
 * classifier, `objects` for a detector, and so on. An unreadable sample has only `error`.
 */
export interface Answer {
  readonly label?: string;
  readonly probability?: number;
  readonly probabilities?: Readonly<Record<string, number>>;
  /**
   * Set if the text was truncated to the model's maximum sequence length: its token count, and the number of tokens
   * used.
   */
  readonly cut?: { readonly tokens: number; readonly read: number };
  /** Action detection: the time ranges, in seconds, that could not be decoded. */
  readonly undecoded?: readonly {
    readonly start: number;
    readonly end: number;
    readonly reason: string;
    /** Whether the model saw the frames with their damage concealed. Otherwise it saw nothing. */
    readonly concealed: boolean;
  }[];
  readonly error?: string;
  readonly [field: string]: unknown;
}

export interface Model {
  /** The model's task, such as `imageClassification`. */
  readonly task: string;
  predict(sample: Sample): Promise<Answer>;
  /** Returns predictions in the order of the samples. */
  predictAll(samples: readonly Sample[]): Promise<readonly Answer[]>;
  /** Stops the model's process. */
  close(): Promise<void>;
}

/** Maximum number of concurrent requests, equal to the server's batch size. */
const concurrentRequestsMax = 32;
const busyRetryMilliseconds = 250;
/** How long to wait for the process's exit to be reported after a request fails. */
const endMilliseconds = 1000;

export interface LoadOptions extends CommonOptions {
  /** Maximum size of a sample in megabytes. Default: 64. */
  readonly bodyMegabytes?: number;
  /** 1 to run on a GPU, 0 on the CPU. Default: a GPU if one is usable. */
  readonly gpus?: 0 | 1;
}

/**
 * Loads the trained model in the output folder `out`. Predictions may differ from `thaw predict` in the last digits.
 */
export async function load(out: string, options: LoadOptions = {}): Promise<Model> {
  const bodyLimitArgs = options.bodyMegabytes === undefined ? [] : ['--body-megabytes', String(options.bodyMegabytes)];
  const gpuArgs = options.gpus === undefined ? [] : ['--gpus', String(options.gpus)];
  const command = startCommand(
    ['serve', out, '--listen', '127.0.0.1:0', '--json', ...bodyLimitArgs, ...gpuArgs],
    options,
  );
  const lines = command.lines()[Symbol.asyncIterator]();
  const { value: line } = await lines.next();
  if (line === undefined) {
    await command.ended;
    throw new ThawError('Internal', `${out}: the model's process exited before it was ready`);
  }
  const { url, task } = JSON.parse(line as string) as { readonly url: string; readonly task: string };
  const predictOne = async (sample: Sample): Promise<Answer> => {
    const { body, type } = await bodyOf(sample, options.cwd);
    for (;;) {
      const request = { method: 'POST', body, headers: { 'content-type': type } };
      const response = await fetch(`${url}predict`, request).catch((cause: Error) =>
        throwRequestFailure(command, cause),
      );
      const prediction = (await response.json()) as Answer;
      if (response.status === 200 || response.status === 422) return prediction;
      if (response.status !== 503) throw new ThawError(codeOf(prediction), prediction.error ?? 'the prediction failed');
      await delay(busyRetryMilliseconds); // the server's queue is full
    }
  };
  return {
    task,
    predict: predictOne,
    async predictAll(samples) {
      const predictions: Answer[] = [];
      for (let from = 0; from < samples.length; from += concurrentRequestsMax) {
        predictions.push(...(await Promise.all(samples.slice(from, from + concurrentRequestsMax).map(predictOne))));
      }
      return predictions;
    },
    async close() {
      command.end();
      await command.ended.catch(() => undefined);
    },
  };
}

/** Loads a trained model, returns its predictions for the samples, and closes it. */
export async function predict(out: string, samples: readonly Sample[], options: LoadOptions = {}) {
  const model = await load(out, options);
  try {
    return await model.predictAll(samples);
  } finally {
    await model.close();
  }
}

/** Throws the error that ended the model's process or, if the process is still running, the connection error. */
async function throwRequestFailure({ ended }: Command, cause: Error): Promise<never> {
  const hasExited = await Promise.race([ended.then(() => true), delay(endMilliseconds).then(() => false)]);
  if (hasExited) throw new ThawError('Cancelled', 'the model was closed', { cause });
  const reason = cause.cause instanceof Error ? cause.cause.message : cause.message;
  throw new ThawError('Internal', `the prediction request failed: ${reason}`, { cause });
}

function codeOf({ code }: Answer): ErrorCode {
  return typeof code === 'string' && Object.hasOwn(errorCatalogue, code) ? (code as ErrorCode) : 'Internal';
}

async function bodyOf(
  sample: Sample,
  cwd = '',
): Promise<{ readonly body: string | Uint8Array<ArrayBuffer>; readonly type: string }> {
  const binaryType = 'application/octet-stream';
  if (sample instanceof Uint8Array) return { body: new Uint8Array(sample), type: binaryType };
  if (typeof sample === 'object') return { body: JSON.stringify(sample), type: 'application/json' };
  const bytes = await readFile(path.resolve(cwd, sample)).catch((cause: Error) => {
    throw new ThawError('SourceNotFound', `${sample}: cannot be read: ${cause.message}`, { cause });
  });
  return { body: new Uint8Array(bytes), type: binaryType };
}
