// Feeds a GPU with images or clips. As in training, they are decoded ahead in worker threads, which continue while this
// thread waits for the device.

import { setImmediate as turn } from 'node:timers/promises';
import { errorCodeOf } from '@thaw/common/errors/catalogue.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { usableCpuCores } from '@thaw/common/system/cpu-cores.ts';
import { programFile } from '@thaw/common/system/program-file.ts';
import { startThread } from '@thaw/common/system/start-thread.ts';
import { loaderLayout } from '@thaw/tasks/modalities/loader-layout.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import { requestThread } from '@thaw/training/data/request-thread.ts';
import { semaphore } from '@thaw/training/data/semaphore.ts';
import type { InferenceModel, SampleInput } from './messages.ts';
import { type DecodedView, type Framings, type LocalSample, sampleViews, type ViewQueue } from './read-sample-input.ts';
import type { SizedModel } from './sized-models.ts';

export interface DecodingOptions
  extends Pick<InferenceModel, 'task' | 'preprocessing'>,
    Pick<LocalSample, 'secondsMax'> {
  readonly framings: Framings;
}

export type DecodingReply = { readonly views: DecodedView[] } | { readonly code: string; readonly message: string };

/** Returns a function that queues the samples of a request behind those of all earlier requests. */
export function decodingPool(
  options: DecodingOptions,
  { blockSize, reader }: SizedModel,
): (samples: readonly SampleInput[]) => ViewQueue {
  const { task, framings, secondsMax } = options;
  const { threads, decoders, blocksAhead } = loaderLayout({
    modality: modalityOf(task),
    cores: usableCpuCores(),
    blockSize,
    rowBytes: reader.rowBytes,
  });
  const workers = Array.from({ length: threads }, () =>
    requestThread<LocalSample, DecodingReply>(() =>
      startThread(programFile('decoding'), { workerData: { ...options, decoders } }),
    ),
  );
  let decoded = 0;
  const decode = async (sample: LocalSample): Promise<DecodedView[]> => {
    const reply = await (workers[decoded++ % threads] as (typeof workers)[number])({ ...sample, secondsMax });
    if ('code' in reply) throw new ThawError(errorCodeOf(reply.code), reply.message);
    return reply.views;
  };
  const samplesAhead = Math.ceil(((1 + blocksAhead) * blockSize) / framings.length);
  return viewQueues((sample) => sampleViews(sample, framings, decode), samplesAhead);
}

/** All queues together read at most `samplesMax` samples that have not been taken. No `take` may exceed that number. */
export function viewQueues(
  read: (sample: SampleInput) => Promise<DecodedView[]>,
  samplesMax: number,
): (samples: readonly SampleInput[]) => ViewQueue {
  const withRoom = semaphore(samplesMax);
  const enqueue = (sample: SampleInput) => {
    let release = (): void => undefined;
    const released = new Promise<void>((resolve) => {
      release = resolve;
    });
    const views = new Promise<DecodedView[]>((resolve) => {
      void withRoom(1, () => {
        resolve(read(sample));
        return released;
      });
    });
    views.catch(() => undefined); // thrown when the sample is taken
    return { views, release };
  };
  return (samples) => {
    const queued = samples.map(enqueue);
    return {
      async take(count) {
        const views = await Promise.all(queued.slice(0, count).map((one) => one.views));
        for (const { release } of queued.splice(0, count)) release();
        // Computing blocks this thread, so the next reads must start first.
        await turn();
        return views;
      },
      close() {
        for (const { release } of queued.splice(0)) release();
      },
    };
  };
}
