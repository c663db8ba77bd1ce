// POST /predict: returns predictions in the format of `thaw predict --json`.

import type { IncomingMessage } from 'node:http';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import { scoreNumber } from '@thaw/terminal/command/options.ts';
import { optionApplies } from '../prediction/localizer.ts';
import { spoolingStore } from './body-store.ts';
import { tooBusy } from './http-responses.ts';
import type { Route } from './model-server.ts';
import type { PredictionQueue } from './prediction-queue.ts';
import { startsRawVideo } from './request-body.ts';
import { expectedBody, type ModelInputKind, samplesMax, samplesOf } from './request-samples.ts';
import { createBodies } from './uploads.ts';

export interface PredictOptions extends ModelInputKind {
  readonly queue: PredictionQueue;
  readonly bodyBytesMax: number;
}

/** With this many samples queued, new requests get a 503 response. */
const waitingMax = 4 * samplesMax;

export function predictRoute({ queue, bodyBytesMax, ...model }: PredictOptions): Route {
  const bodies = createBodies(bodyBytesMax, 'raise the limit with --body-megabytes');
  const { opensFiles = false } = modalityOf(model.task);
  return {
    path: '/predict',
    wanted: expectedBody(model),
    waiting: queue.waiting,
    unhealthy: queue.unhealthy,
    close: queue.close,
    async serve(request) {
      if (queue.waiting() >= waitingMax) throw tooBusy();
      const { 'content-type': contentType = '' } = request.headers;
      const store = spoolingStore((start) => opensFiles && startsRawVideo(start, contentType));
      return bodies.readInto(request, store, async (body) => {
        const { samples, isList } =
          typeof body === 'string'
            ? { samples: [{ name: 'sample', file: body }], isList: false }
            : await samplesOf(body, contentType, model);
        const score = scoreOf(request, model);
        const predictions = await queue.submit(
          score === null ? samples : samples.map((sample) => ({ ...sample, score })),
        );
        if (isList) return { status: 200, body: predictions, samples: samples.length };
        const [one = { error: 'has no prediction' }] = predictions;
        return { status: 'error' in one ? 422 : 200, body: one, samples: 1 };
      });
    },
  };
}

/**
 * Parses the confidence threshold `?score=`, the equivalent of `--score`. Returns null if it is absent or does not
 * apply to the task. Throws DataInvalid.
 */
function scoreOf({ url = '' }: IncomingMessage, { task }: ModelInputKind): number | null {
  const text = new URL(url, 'http://model').searchParams.get('score');
  if (text === null || !optionApplies('score', task)) return null;
  try {
    return scoreNumber(text);
  } catch (cause) {
    throw new ThawError('DataInvalid', `?score: ${(cause as Error).message}`, { cause });
  }
}
