import assert from 'node:assert/strict';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { skipWithoutTensorflow } from '../../../test/support/tensorflow.ts';
import { cachedNatsServer } from '../../setup/locations.mjs';
import type { Check } from '../doctor/check.ts';
import { type CapturedWorld, capturedWorld } from '../testing/captured-world.ts';
import { doctorCommand } from './doctor.ts';

const skip = await skipWithoutTensorflow();
let folder = '';

before(async () => {
  folder = await mkdtemp(path.join(tmpdir(), 'thaw-doctor-'));
});
after(() => rm(folder, { recursive: true, force: true }));

interface Findings {
  readonly ok: boolean;
  readonly parts: readonly Check[];
}

/** Runs the doctor with this environment. */
async function doctor(env: NodeJS.ProcessEnv, cacheDirectory: string, ...args: string[]): Promise<CapturedWorld> {
  const world = { ...capturedWorld({ cwd: folder, cacheDirectory }), env };
  await doctorCommand(world).parseAsync(args, { from: 'user' });
  return world;
}

async function examine(env: NodeJS.ProcessEnv, cacheDirectory: string): Promise<Findings & { status: number }> {
  const world = await doctor(env, cacheDirectory, '--json');
  return { ...(JSON.parse(world.written()) as Findings), status: world.status() };
}

it('lists every part with its version where all is set up', { skip }, async () => {
  const { ok, parts, status } = await examine(process.env, folder);
  const text = (await doctor(process.env, folder)).written();
  assert.deepEqual([ok, status, parts.filter(({ state }) => state === 'missing')], [true, 0, []]);
  const expected: readonly (readonly [string, RegExp])[] = [
    ['Node', /^2\d\.\d+/],
    ['npm packages', /^\d+ packages, as package-lock\.json says$/],
    [
      'TensorFlow engine',
      /^tensorflow 2\.\d+\.\d+, tfjs 4\.22\.0, node \d+\.\d+\.\d+, sharp .*, oneDNN on, processor: /,
    ],
    ['wasm engine', /^tfjs-backend-wasm 4\.22\.0, node .*, wasm simd \w+; for jobs with engine wasm or auto$/],
    ['GPU', /./],
    ['nats-server', /^2\.\d+\.\d+ in \/.*nats-server \(needed: 2\.10\.4 or newer\)$/],
    ['sharp', /^\d+\.\d+\.\d+, libvips \d+\.\d+/],
    ['ffmpeg', /^(\d+\.\d+\.\d+ in \/.*ffmpeg|not fetched yet \(for jobs with videos\))$/],
    ['npm', /for set-up/],
    ['python3 with pip', /for set-up/],
    ['memory', /GB, .* free, /],
    ['processors', /^\d+ usable, /],
    ['cache folder', new RegExp(`^${folder}, .* free$`)],
    ['working folder', new RegExp(`^${folder}, .* free$`)],
    [
      'S3',
      /^https:\/\/s3\.us-east-1\.amazonaws\.com\/BUCKET\/KEY, credentials of a profile or role, if there are any$/,
    ],
  ];
  assert.deepEqual(
    parts.map(({ part }) => part),
    expected.map(([part]) => part),
  );
  for (const [i, [part, found]] of expected.entries()) assert.match(parts[i]?.found ?? '', found, part);
  assert.match(text, /\nok +sharp +\d/);
  assert.match(text, /\nEverything that Thaw needs is there\.\n$/);
});

it('says what to do about what is missing, and ends with status 1', async () => {
  const empty = path.join(folder, 'not', 'there');
  const env = { THAW_CACHE: empty, PATH: folder };
  const { ok, parts, status } = await examine(env, empty);
  const text = (await doctor(env, empty)).written();
  assert.deepEqual([ok, status], [false, 1]);
  const missing = parts.filter(({ state }) => state === 'missing').map(({ part }) => part);
  assert.deepEqual(missing, ['npm', 'python3 with pip']);
  for (const { advice, part } of parts.filter(({ state }) => state === 'missing')) assert.ok(advice, part);
  assert.match(text, /\nnote +TensorFlow engine +not fetched yet \(.*not\/there.*\)\n +the first run fetches it\n/);
  assert.match(text, /\nok +cache folder .*not\/there \(not there yet\), .* free\n/);
  assert.match(text, /\n2 parts missing\.\n$/);
});

it('takes a machine without TensorFlow for whole where it is to go without', async () => {
  const env = { THAW_CACHE: path.join(folder, 'without'), PATH: process.env.PATH, THAW_WITHOUT_TENSORFLOW: '1' };
  const { parts } = await examine(env, folder);
  const engine = parts.find(({ part }) => part === 'TensorFlow engine');
  assert.deepEqual(
    [engine?.state, engine?.found, engine?.advice],
    [
      'note',
      'none: THAW_WITHOUT_TENSORFLOW is 1',
      'jobs run on engine wasm, slower, unless they say trainers.engine: tensorflow',
    ],
  );
});

it('survives an engine that takes down whoever loads it', { skip }, async () => {
  const { parts, status } = await examine({ ...process.env, NODE_OPTIONS: '--require /no/such/module.cjs' }, folder);
  const engine = parts.find(({ part }) => part === 'TensorFlow engine');
  assert.deepEqual([engine?.state, status], ['missing', 1]);
  assert.match(engine?.found ?? '', /^does not load: the process that runs the model ended with exit code 1/);
  assert.match(engine?.advice ?? '', /^remove \/.*\/engine\//);
});

it('tells a nats-server that does not run from one that is not there', async () => {
  const env = { THAW_CACHE: path.join(folder, 'broken'), PATH: folder };
  await mkdir(path.dirname(cachedNatsServer(env)), { recursive: true });
  await writeFile(cachedNatsServer(env), 'no program');
  const { parts } = await examine(env, env.THAW_CACHE);
  const nats = parts.find(({ part }) => part === 'nats-server');
  assert.deepEqual([nats?.state, nats?.found], ['missing', `${cachedNatsServer(env)} does not run`]);
});
