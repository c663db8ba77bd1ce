import assert from 'node:assert/strict';
import { it } from 'node:test';
import { requestWatch } from './sample-downloads.ts';

function aWatch() {
  const changes: boolean[] = [];
  const watch = requestWatch((isDownloading) => changes.push(isDownloading));
  const request = () => {
    let resolve = (_path: string): void => undefined;
    const promise = new Promise<string>((given) => {
      resolve = given;
    });
    const [lease] = watch([{ path: promise, release: () => undefined }]);
    const arrive = async (): Promise<void> => {
      resolve('file');
      await promise;
    };
    return { arrive, release: () => lease?.release() };
  };
  return { changes, request };
}

it("the data loader reports a download stall only while the next batch's files are missing", async () => {
  const { changes, request } = aWatch();
  const [first, second] = [request(), request()];
  assert.deepEqual(changes, [true]);
  await first.arrive();
  assert.deepEqual(changes, [true, false], 'the first is being decoded');
  first.release();
  assert.deepEqual(changes, [true, false, true]);
  await second.arrive();
  assert.deepEqual(changes, [true, false, true, false]);
});

it('the data loader stops reporting a download stall when the stalled request is cancelled', () => {
  const { changes, request } = aWatch();
  request().release();
  assert.deepEqual(changes, [true, false]);
});
