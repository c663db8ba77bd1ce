// The messages in which samples leave. test/integration/samples.test.ts has what a trainer makes of them.

import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { describe, it, type TestContext } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { status } from '@grpc/grpc-js';
import type { SampleColumns } from '@thaw/common/data/manifest.ts';
import type { RemoteFiles } from '@thaw/common/data/remote-files.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { SamplePart } from '@thaw/proto/gen/thaw/v1/SamplePart.ts';
import type { SamplesRequest__Output } from '@thaw/proto/gen/thaw/v1/SamplesRequest.ts';
import { assertMatches } from '../../../test/support/assert-matches.ts';
import { folderWith } from '../../../test/support/fixtures/temporary-folder.ts';
import { createSampleService } from './sample-service.ts';

const messageBytes = 512 * 1024;
const large = Buffer.alloc(messageBytes + 5, 'abcdefg');
/** The samples in the order of their rows. */
const files = { small: Buffer.from('abc'), half: large.subarray(0, messageBytes / 2), large, empty: Buffer.alloc(0) };
const names = Object.keys(files);
const contents = Object.values(files);

class Call extends EventEmitter {
  readonly messages: SamplePart[][] = [];
  cancelled = false;
  isEnded = false;
  error: { readonly code: status; readonly details: string } | null = null;
  /** Whether the trainer reads as fast as it is written to. */
  takesMore = true;

  write({ parts }: { parts: SamplePart[] }): boolean {
    this.messages.push(parts);
    this.emit('written');
    return this.takesMore;
  }

  end(): void {
    this.isEnded = true;
  }

  /** Each message in words: the row of each part, with its bytes and those of its sample, or with its error. */
  get told(): string[] {
    const words = ({ row, data, totalBytes, unreadable }: SamplePart) =>
      `${row}: ${unreadable?.code ?? `${data?.length} of ${totalBytes ?? 'more'}`}`;
    return this.messages.map((parts) => parts.map(words).join(', '));
  }

  get bytes(): Buffer {
    return Buffer.concat(this.messages.flat().map(({ data }) => data as Buffer));
  }
}

async function aService(context: TestContext, columns: Partial<SampleColumns> = {}, remote?: RemoteFiles) {
  const dataRoot = await folderWith(context, files);
  const byteLengths = contents.map(({ length }) => length);
  const train = { ids: names, paths: names, labels: [0, 0, 0, 0], byteLengths, ...columns };
  const sets = { train, validation: train, test: train, ...(remote && { retention: train }) };
  /** Samples and bytes of each message, as they are counted. */
  const counted: number[][] = [];
  const service = createSampleService(
    { manifest: { classes: ['a'], sets, digest: 'sha256:data' }, dataRoot, ...(remote && { remote }) },
    { samplesServed: (...counts) => counted.push(counts) },
  );
  const fetch = async (asked: Partial<SamplesRequest__Output>, call = new Call()): Promise<Call> => {
    const request = { dataDigest: 'sha256:data', set: 'train', rows: [0], offset: 0, wantsBytes: false, ...asked };
    call.on('error', (error) => {
      call.error = error;
    });
    await service.Fetch(Object.assign(call, { request }) as never);
    return call;
  };
  return { fetch, counted };
}

describe('serving local samples', () => {
  it('small samples are batched up to the message size, and a large sample is split', async (context) => {
    const { fetch, counted } = await aService(context);
    const call = await fetch({ rows: [1, 1, 0, 2, 3] });
    assert.deepEqual(call.told, [
      '1: 262144 of 262144, 1: 262144 of 262144',
      '0: 3 of 3',
      '2: 524288 of 524293',
      '2: 5 of 524293',
      '3: 0 of 0',
    ]);
    assert.ok(call.isEnded && call.bytes.equals(Buffer.concat([files.half, files.half, files.small, large])));
    assert.deepEqual(counted, [[2, messageBytes], [1, 3], [0, messageBytes], [1, 5], [1, 0]]); // biome-ignore format: a table
  });

  it('a response message holds at most 256 samples, and a sample of unknown size is sent alone', async (context) => {
    const many = await (await aService(context)).fetch({ rows: new Array(257).fill(3) });
    assert.deepEqual(
      many.messages.map(({ length }) => length),
      [256, 1],
    );
    const named = await (await aService(context, { byteLengths: [] })).fetch({ rows: [0, 0] });
    assert.deepEqual(named.told, ['0: 3 of 3', '0: 3 of 3']);
  });

  it('an interrupted download can resume in the middle of a sample', async (context) => {
    const { fetch, counted } = await aService(context);
    const call = await fetch({ rows: [0, 0], offset: 1 });
    assert.deepEqual([call.told, String(call.bytes)], [['0: 2 of 3', '0: 3 of 3'], 'bcabc']);
    assert.deepEqual(counted, [[1, 2], [1, 3]]); // biome-ignore format: a table
  });

  it('samples whose size has changed are reported as unreadable, and the others are sent', async (context) => {
    const { fetch, counted } = await aService(context, { byteLengths: [4, 0, 2 * messageBytes, 0] });
    assert.deepEqual((await fetch({ rows: [0, 3, 2] })).told, ['0: DataInvalid, 3: 0 of 0', '2: DataInvalid']);
    assert.deepEqual(counted, [[1, 0], [0, 0]]); // biome-ignore format: a table
  });

  for (const [asked, details] of [
    [{ rows: [0, 4] }, /row 4 .*train.* 4$/],
    [{ set: 'retention' }, /split "retention"/],
    [{ dataDigest: 'sha256:other' }, /sha256:other.*sha256:data$/],
    [{ rows: new Array(4097).fill(0) }, /4097 samples.*4096/],
  ] as [Partial<SamplesRequest__Output>, RegExp][]) {
    it(`an invalid request is rejected with ${details}`, async (context) => {
      const { error, messages } = await (await aService(context)).fetch(asked);
      assertMatches([error?.code, error?.details, messages], [status.NOT_FOUND, details, []]);
    });
  }
});

describe('serving samples from a bucket', () => {
  const bucket: RemoteFiles = {
    hasEtags: true,
    addressOf: async (path) => `bucket/${path}`,
    read: async ({ bytes = 0 }) =>
      bytes <= 1 ? Buffer.alloc(bytes) : assert.fail('a relayed sample is never held in memory'),
    async *stream({ path }, skipped) {
      if (path === 'half') throw new ThawError('SourceNotFound', 'it is gone');
      yield (contents[names.indexOf(path)] as Buffer).subarray(skipped);
    },
  };
  const stamps = ['w', 'x', 'y', 'z'];

  it('samples are sent as URLs, with their byte ranges and, if known, their ETags', async (context) => {
    const addresses = async (columns: Partial<SampleColumns>, hasEtags: boolean) => {
      const { fetch, counted } = await aService(context, columns, { ...bucket, hasEtags });
      const { messages, told } = await fetch({ rows: [3, 0] });
      assert.deepEqual([told, counted], [['3: 0 of 0, 0: 0 of 0'], [[0, 0]]]);
      return messages.flat().map(({ address }) => address);
    };
    assert.deepEqual(await addresses({ stamps }, true), [
      { url: 'bucket/empty', stamp: 'z' },
      { url: 'bucket/small', stamp: 'w' },
    ]);
    assert.deepEqual(await addresses({ stamps, offsets: [0, 10, 20, 30] }, false), [
      { url: 'bucket/empty', stamp: '', offset: 30, bytes: 0 },
      { url: 'bucket/small', stamp: '', offset: 0, bytes: 3 },
    ]);
  });

  it('samples are relayed as bytes if the trainer requests bytes', async (context) => {
    const { fetch, counted } = await aService(context, {}, bucket);
    const call = await fetch({ rows: [2, 1, 3, 0], offset: 2, wantsBytes: true });
    assert.deepEqual(call.told, [
      '2: 524288 of more',
      '2: 3 of 524293',
      '1: SampleUnavailable',
      '3: 0 of 0',
      '0: 3 of 3',
    ]);
    assert.ok(call.bytes.equals(Buffer.concat([large.subarray(2), files.small])));
    assert.deepEqual(
      counted.map(([samples]) => samples),
      [0, 1, 0, 1, 1],
    );
  });

  it("a refused sample keeps the server's error if the other objects are refused too", async (context) => {
    const read = () => Promise.reject(new ThawError('SourceNotFound', 'denied'));
    const { fetch } = await aService(context, {}, { ...bucket, read });
    assert.deepEqual((await fetch({ rows: [1], wantsBytes: true })).told, ['1: SourceNotFound']);
  });

  it('a job that trains from a bucket still reads its dataset for measuring forgetting from local disk', async (context) => {
    const { fetch } = await aService(context, {}, bucket);
    assert.equal(String((await fetch({ set: 'retention' })).bytes), 'abc');
  });

  it('relaying applies backpressure for a slow trainer, and stops when the trainer cancels', async (context) => {
    const { fetch } = await aService(context, {}, bucket);
    const call = Object.assign(new Call(), { takesMore: false });
    const fetching = fetch({ rows: [0, 0, 0], wantsBytes: true }, call);
    await nextTurn();
    assert.equal(call.messages.length, 1);
    call.emit('drain');
    await once(call, 'written');
    call.cancelled = true;
    call.emit('cancelled');
    await fetching;
    assert.deepEqual([call.messages.length, call.isEnded], [2, false]);
  });
});
