import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { afterEach, beforeEach, describe, it } from 'node:test';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { openSnapshot, type Snapshot, type SnapshotOptions } from './open-snapshot.ts';
import { type SmallHub, smallHub } from './testing/small-hub.ts';

const config = Buffer.from('{"architecture": "resnet18"}');
const weights = Buffer.from(Array.from({ length: 300_000 }, (_, i) => (i * i) % 251));
const endings: (() => Promise<void>)[] = [];
let hub: SmallHub;
let cacheDirectory = '';

beforeEach(async () => {
  hub = await smallHub({ 'config.json': config, 'model.safetensors': weights });
  cacheDirectory = await temporaryFolder({ after: (ending) => endings.push(ending) });
});
afterEach(async () => {
  await hub.close();
  for (const ending of endings.splice(0)) await ending();
});

function open(source = 'hf:owner/net', more: Partial<SnapshotOptions> = {}): Promise<Snapshot> {
  return openSnapshot(source, {
    cacheDirectory,
    hub: { endpoint: hub.endpoint },
    limits: { pauseMilliseconds: 1, triesMax: 2 },
    requestOptions: { triesMax: 1 },
    ...more,
  });
}

const bytesOf = async (snapshot: Snapshot): Promise<Buffer> =>
  readFile((await snapshot.fetch('model.safetensors'))?.file ?? '');

describe('a Hub model', () => {
  it('provides its files, commit hash and license once it is opened', async () => {
    const snapshot = await open();
    assert.deepEqual([snapshot.repository, snapshot.commit, snapshot.licence], ['owner/net', hub.commit, 'mit']);
    const file = await snapshot.fetch('config.json');
    assert.deepEqual(await readFile(file?.file ?? ''), config);
    assert.equal(file?.sha256, createHash('sha256').update(config).digest('hex'));
    assert.deepEqual(await bytesOf(snapshot), weights);
    assert.equal(await snapshot.fetch('preprocessor_config.json'), null);
  });

  it('is not downloaded again once it is cached', async () => {
    await bytesOf(await open());
    const asked = hub.asked.length;
    await bytesOf(await open(`hf:owner/net@${hub.commit}`));
    assert.equal(hub.asked.length, asked);
    await bytesOf(await open());
    assert.deepEqual(hub.asked.slice(asked), ['/api/models/owner/net/revision/main']);
  });

  it('loads from the cache when offline, with a warning', async () => {
    await bytesOf(await open());
    await hub.close();
    const snapshot = await open();
    assert.deepEqual(await bytesOf(snapshot), weights);
    assert.match(snapshot.warning ?? '', /cached .* commit a{40}: .*ECONNREFUSED/);
  });

  it('is completed from the partial file that an interrupted download left', async () => {
    hub.breaks = { afterBytes: 100_000, folder: cacheDirectory };
    const limits = { pauseMilliseconds: 1, triesMax: 1 };
    await assert.rejects(bytesOf(await open('hf:owner/net', { limits })), { code: 'SourceNotFound' });
    assert.deepEqual(await bytesOf(await open()), weights);
    assert.match(hub.asked.at(-1) ?? '', /model\.safetensors bytes=\d{5,6}-$/);
    const left = await readdir(path.join(cacheDirectory, 'sources'), { recursive: true });
    assert.deepEqual(left.filter((name) => /\.(part|etag|begun)$/.test(name)), []); // biome-ignore format: one list
  });

  it('is downloaded again and verified if its cached copy is corrupt', async () => {
    const { file = '' } = (await (await open()).fetch('model.safetensors')) ?? {};
    await writeFile(file, Buffer.from(weights).fill(0, 0, 9));
    const again = await open();
    assert.deepEqual(await bytesOf(again), weights);
    await writeFile(file, '');
    hub.files = { 'model.safetensors': Buffer.from(weights).reverse() };
    await assert.rejects(again.fetch('model.safetensors'), {
      code: 'ModelInvalid',
      message: /^spec\.model\.source: hf:owner\/net: model\.safetensors: .*does not match/,
    });
  });

  it('can be reopened at an earlier commit after its branch has moved', async () => {
    const { commit } = await open();
    hub.commit = 'b'.repeat(40);
    assert.equal((await open()).commit, hub.commit);
    assert.equal((await open('hf:owner/net', { commit })).commit, commit);
  });

  it('loads from a copy bundled in the container image if the Hub is unreachable', async () => {
    const shipped = path.join(cacheDirectory, 'image');
    await bytesOf(await open('hf:owner/net', { cacheDirectory: shipped }));
    await hub.close();
    const snapshot = await open('hf:owner/net', { shipped });
    assert.deepEqual(await bytesOf(snapshot), weights);
    assert.match(snapshot.warning ?? '', /cached/);
  });

  it('loads from a mirror that does not accept commit hashes in file listing requests', async () => {
    hub.listsBranches = true;
    assert.deepEqual(await bytesOf(await open()), weights);
  });

  it('loads from a paginated file listing', async () => {
    hub.pageFiles = 1;
    const snapshot = await open();
    assert.deepEqual(await bytesOf(snapshot), weights);
    assert.ok(hub.asked.includes(`/api/models/owner/net/tree/${hub.commit}?cursor=1`), hub.asked.join());
  });

  it('loads after a rate limit has passed, and the user is told about the wait', async () => {
    hub.busy.push(1);
    const said: string[] = [];
    const snapshot = await open('hf:owner/net', { fetching: (what) => void said.push(what) });
    assert.match(said.join('\n'), /^.*hf:owner\/net in 1 s.*$/);
    hub.busy.push(1);
    assert.deepEqual(await bytesOf(snapshot), weights);
  });

  it('is downloaded with the token from `hf auth login`, falling back to anonymous access if it expired', async () => {
    const tokenFile = path.join(cacheDirectory, 'token');
    await writeFile(tokenFile, 'mine\n');
    hub.token = 'mine';
    const asLogin = { hub: { endpoint: hub.endpoint, tokenFile } };
    assert.deepEqual(await bytesOf(await open('hf:owner/net', asLogin)), weights);
    hub.expired = 'mine';
    hub.files = { ...hub.files, 'more.json': Buffer.from('{}') };
    hub.commit = 'b'.repeat(40);
    const again = await open('hf:owner/net', asLogin);
    await assert.rejects(again.fetch('more.json'), {
      message: /owner\/net is gated; .*HF_TOKEN.*rejected .* `hf auth login`$/,
    });
    hub.token = null;
    assert.ok(await again.fetch('more.json'));
  });

  it('is downloaded with HF_TOKEN if it is gated', async () => {
    hub.token = 'mine';
    const snapshot = await open('hf:owner/net', { hub: { endpoint: `${hub.endpoint}/`, token: 'mine' } });
    assert.deepEqual(await bytesOf(snapshot), weights);
  });
});

const refused: readonly (readonly [what: string, source: string, message: RegExp, token?: string])[] = [
  ['an unknown repository', 'hf:owner/other', /^spec\.model\.source: hf:owner\/other .*does not exist.*private/],
  ['an unknown revision', 'hf:owner/net@v2', /^spec\.model\.source: hf:owner\/net .* owner\/net has no revision "v2"; expected a branch/],
  ['a gated model without a token', 'hf:owner/net', /owner\/net is gated; .*HF_TOKEN/],
  ['a gated model with a token that has no access', 'hf:owner/net', /owner\/net is gated.*HF_TOKEN.* no access/, 'other'],
  ['a token with a line break', 'hf:owner/net', /^HF_TOKEN: found a line break/, 'mi\nne'],
  ['a token that has expired', 'hf:owner/net', /rejected HF_TOKEN.*expired/, 'old'],
  ['a name without its owner', 'hf:net', /^spec\.model\.source: found "hf:net"; expected hf:OWNER\/NAME or/],
  ['a name with path traversal', 'hf:owner/..', /expected hf:OWNER\/NAME/],
]; // biome-ignore format: one case a line

for (const [what, source, message, token] of refused) {
  it(`opening a Hub model fails for ${what}`, async () => {
    hub.token = 'mine';
    hub.expired = 'old';
    const opened = async (): Promise<unknown> =>
      (await open(source, { hub: { endpoint: hub.endpoint, token } })).fetch('config.json');
    await assert.rejects(opened, { message });
  });
}

it('a 403 without details from a Hub mirror is reported as denied access', async () => {
  hub.refusal = 403;
  await assert.rejects(open(), {
    code: 'SourceNotFound',
    message: /^spec\.model\.source: hf:owner\/net .*denied/,
  });
});

it('opening an uncached model fails if the Hub is unreachable', async () => {
  await hub.close();
  const message = /^spec\.model\.source: hf:owner\/net@main .*cache.* http:\S+ cannot be reached: /;
  await assert.rejects(open(), { code: 'SourceNotFound', message });
});

it('an invalid HF_ENDPOINT is rejected without showing its password', async () => {
  const asked = open('hf:owner/net', { hub: { endpoint: 'https://me:secret@hub' } });
  await assert.rejects(asked, {
    code: 'SettingInvalid',
    message: /^HF_ENDPOINT: found https:\/\/…; expected https:\/\/HOST/,
  });
});

it('a config.json downloaded from the Hub is rejected if its Git blob hash is wrong', async () => {
  const snapshot = await open();
  hub.files = { 'config.json': Buffer.from(config).reverse() };
  await assert.rejects(snapshot.fetch('config.json'), {
    code: 'ModelInvalid',
    message: /config\.json: .*expected 28 .* blob [0-9a-f]{40}$/,
  });
});

it('the user is notified of large Hub downloads, but not of small ones', async () => {
  hub.files = { small: Buffer.alloc(2 ** 20 - 1), large: Buffer.alloc(2 ** 20) };
  const said: string[] = [];
  const snapshot = await open('hf:owner/net', { fetching: (what) => void said.push(what) });
  for (const name of Object.keys(hub.files)) await snapshot.fetch(name);
  assert.deepEqual(said, ['hf:owner/net (large)']);
});

it('a Hub model loads from the cache without retries if the Hub is rate-limiting', async () => {
  await open();
  hub.busy.push(1);
  assert.match((await open()).warning ?? '', /cached .* in 1 s$/);
  hub.busy.push(0);
  assert.match((await open('hf:owner/net', { requestOptions: { triesMax: 4 } })).warning ?? '', /cached/);
});

it('Hub file listings are cached separately for each model and folder', async () => {
  hub.files = { 'config.json': config, 'onnx/a.onnx': config };
  const namesOf = async (...asked: Parameters<typeof open>) => (await open(...asked)).files.map(({ name }) => name);
  assert.deepEqual(await namesOf(`hf:owner/net@${hub.commit}`), ['config.json']);
  assert.deepEqual(await namesOf(`hf:owner/net@${hub.commit}`, { below: 'onnx/a.onnx' }), [
    'config.json',
    'onnx/a.onnx',
  ]);
  await assert.rejects(open(`hf:owner/other@${hub.commit}`), /owner\/other does not exist/);
});
