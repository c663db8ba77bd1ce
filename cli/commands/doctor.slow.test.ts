import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, it } from 'node:test';
import { cachedNatsServer } from '../../packages/setup/locations.mjs';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { skipWithoutTensorflow } from '../../test/support/tensorflow.ts';
import type { Check } from '../doctor/check.ts';
import { type CapturedWorld, capturedWorld } from '../testing/captured-world.ts';
import { scriptedModels } from '../testing/scripted-processes.ts';
import { doctorCommand } from './doctor.ts';

const skip = await skipWithoutTensorflow();
const folder = await temporaryFolder({ after });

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
  return { ...(JSON.parse(world.stdoutText()) as Findings), status: world.status() };
}

it('thaw doctor lists every component with its version on a complete installation', { skip }, async (context) => {
  const { ok, parts, status } = await examine(process.env, folder);
  scriptedModels(context);
  const text = (await doctor(process.env, folder)).stdoutText();
  assert.deepEqual([ok, status, parts.filter(({ state }) => state === 'missing')], [true, 0, []]);
  const expected: readonly (readonly [string, RegExp])[] = [
    ['Node', /^2\d\.\d+/],
    ['npm packages', /^\d+ packages, matching/],
    ['TensorFlow engine', /^tensorflow 2\.\d+\.\d+, tfjs 4\.22\.0, node \d+\.\d+\.\d+, sharp .*, CPU features: /],
    ['wasm engine', /^tfjs-backend-wasm 4\.22\.0, node .*, wasm simd \w+; /],
    ['GPU', /./],
    ['nats-server', /^2\.\d+\.\d+ in \/.*nats-server \(needed: 2\.10\.4 or newer\)$/],
    ['sharp', /^\d+\.\d+\.\d+, libvips \d+\.\d+/],
    ['ffmpeg', /^(\d+\.\d+\.\d+ in \/.*ffmpeg|not downloaded yet \(for jobs with videos\))$/],
    ['npm', /for setup/],
    ['python3 with pip', /for setup/],
    ['memory', /GB, .* free, /],
    ['processors', /^CPU cores: \d+, /],
    ['cache folder', new RegExp(`^${folder}, .* free$`)],
    ['working folder', new RegExp(`^${folder}, .* free$`)],
    ['S3', /^https:\/\/s3\.us-east-1\.amazonaws\.com\/BUCKET\/KEY, .*profile or role/],
  ];
  assert.deepEqual(
    parts.map(({ part }) => part),
    expected.map(([part]) => part),
  );
  for (const [i, [part, found]] of expected.entries()) assert.match(parts[i]?.found ?? '', found, part);
  assert.match(text, /\nok +sharp +\d/);
  assert.match(text, /\nEverything .* available\.\n$/);
});

it('thaw doctor gives advice for each missing component, and exits with 1', async (context) => {
  scriptedModels(context);
  const empty = path.join(folder, 'not', 'there');
  const env = { THAW_CACHE: empty, PATH: folder };
  const { ok, parts, status } = await examine(env, empty);
  const text = (await doctor(env, empty)).stdoutText();
  assert.deepEqual([ok, status], [false, 1]);
  const missing = parts.filter(({ state }) => state === 'missing').map(({ part }) => part);
  assert.deepEqual(missing, ['npm', 'python3 with pip']);
  for (const { advice, part } of parts.filter(({ state }) => state === 'missing')) assert.ok(advice, part);
  assert.match(
    text,
    /\nnote +TensorFlow engine +not downloaded yet \(.*not\/there.*\)\n +the first run downloads it\n/,
  );
  assert.match(text, /\nok +cache folder .*not\/there \(not created yet\), .* free\n/);
  assert.match(text, /\n2 components missing\.\n$/);
});

it('thaw doctor reports deliberately disabled TensorFlow as a note rather than an error', async (context) => {
  scriptedModels(context);
  const env = { THAW_CACHE: path.join(folder, 'without'), PATH: folder, THAW_WITHOUT_TENSORFLOW: '1' };
  const { parts } = await examine(env, folder);
  const engine = parts.find(({ part }) => part === 'TensorFlow engine');
  assert.deepEqual([engine?.state, engine?.found], ['note', 'none: THAW_WITHOUT_TENSORFLOW is 1']);
  assert.match(engine?.advice ?? '', /wasm.*trainers\.engine: tensorflow$/);
});

it('thaw doctor reports an engine that crashes on load, without crashing itself', { skip }, async () => {
  const { parts, status } = await examine({ ...process.env, NODE_OPTIONS: '--require /no/such/module.cjs' }, folder);
  const engine = parts.find(({ part }) => part === 'TensorFlow engine');
  assert.deepEqual([engine?.state, status], ['missing', 1]);
  assert.match(engine?.found ?? '', /^does not load: .*code 1/);
  assert.match(engine?.advice ?? '', /^remove \/.*\/engine\//);
});

it('thaw doctor distinguishes a broken nats-server from a missing one', async (context) => {
  scriptedModels(context);
  const env = { THAW_CACHE: path.join(folder, 'broken'), PATH: folder };
  await mkdir(path.dirname(cachedNatsServer(env)), { recursive: true });
  await writeFile(cachedNatsServer(env), 'no program');
  const { parts } = await examine(env, env.THAW_CACHE);
  const nats = parts.find(({ part }) => part === 'nats-server');
  assert.deepEqual([nats?.state, nats?.found], ['missing', `${cachedNatsServer(env)} does not run`]);
});
