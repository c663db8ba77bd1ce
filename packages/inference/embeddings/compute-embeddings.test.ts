import assert from 'node:assert/strict';
import { it } from 'node:test';
import { capturedWorld } from '@thaw/cli/testing/captured-world.ts';
import { engineClass, scriptedModels } from '@thaw/cli/testing/scripted-processes.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { availableMemory } from '@thaw/common/system/available-memory.ts';
import { fc } from '../../../test/support/fast-check.ts';
import type { Embed } from '../process/inference-process.ts';
import { computeEmbeddings, type EmbeddingRunOptions, inOrder } from './compute-embeddings.ts';

it('embeddings are returned in input order, with at most one batch in flight per worker', async () => {
  const sizes = fc.record({
    count: fc.nat(30),
    partSize: fc.integer({ min: 1, max: 4 }),
    loops: fc.integer({ min: 1, max: 5 }),
  });
  const property = fc.asyncProperty(fc.scheduler(), sizes, async (scheduler, { count, partSize, loops }) => {
    const samples = Array.from({ length: count }, (_, i) => ({ name: String(i), file: `/${i}` }));
    const taken: string[] = [];
    let held = 0;
    const embed: Embed = (part) => {
      assert.ok(++held <= loops && part.length > 0);
      return scheduler.schedule(Promise.resolve(part.map((file) => ({ kind: 'unreadable', reason: String(file) }))));
    };
    const work = inOrder(samples, partSize, async (part, embedded) => {
      held -= 1;
      taken.push(...embedded.map((one, i) => `${part[i]?.name} ${one.kind === 'unreadable' && one.reason}`));
    });
    await scheduler.waitFor(Promise.all(Array.from({ length: loops }, () => work(embed))));
    assert.deepEqual(
      taken,
      samples.map(({ name, file }) => `${name} ${file}`),
    );
  });
  await fc.assert(property, { seed: 1 });
});

interface Computed extends Partial<Omit<EmbeddingRunOptions, 'network'>> {
  readonly task?: string;
  /** The number of outputs of each layer. */
  readonly outputs?: readonly number[];
}

/** Has so many samples computed, and returns the size of each part. */
async function partsOf(count: number, { task = 'imageClassification', outputs = [], ...options }: Computed = {}) {
  const layers = outputs.map((floats) => ({ outputShape: [floats], weights: [] }));
  const network = { task, graph: { layers }, weights: new Map() } as never;
  const samples = Array.from({ length: count }, (_, i) => ({ name: String(i), file: `/${i}` }));
  const computing = { network, engine: 'cpu', ending: new AbortController().signal, ...options } as const;
  const sizes: number[] = [];
  const world = capturedWorld({ cwd: '/', cacheDirectory: '/cache' });
  await computeEmbeddings(world, samples, computing, async (part) => void sizes.push(part.length));
  return sizes;
}

// A process holds three outputs of the largest layer, for 32 samples, in 4 bytes each.
const outputsFillingMemory = availableMemory() / (3 * 32 * 4);

for (const [what, count, options, processes, partSize] of [
  ['one process for a few images', 3, { processesMax: 8 }, 1, 3],
  ['at most one process per four batches of images', 383, { processesMax: 8 }, 2, 32],
  ['no more processes than are allowed', 512, { processesMax: 3 }, 3, 32],
  ['one process per full chunk of 512 texts', 1535, { processesMax: 8, task: 'textClassification' }, 2, 512],
  ['no more processes than fit in memory', 256, { outputs: [1, 0.6 * outputsFillingMemory, 1] }, 1, 32],
] as const) {
  it(`thaw embed parallelizes its work with ${what}`, async (context) => {
    const models = scriptedModels(context, { embed: () => ({ embedded: [] }) });
    const sizes = await partsOf(count, options);
    assert.deepEqual([models.length, sizes[0], sizes.reduce((sum, size) => sum + size)], [processes, partSize, count]);
  });
}

it('thaw embed bypasses the on-disk cache when it runs without batching', async (context) => {
  const caches: unknown[] = [];
  scriptedModels(context, {
    openVectors({ model }) {
      caches.push(model.cacheDirectory);
      return { engineClass };
    },
    embed: () => ({ embedded: [] }),
  });
  await partsOf(1);
  await partsOf(1, { isUnbatched: true });
  assert.deepEqual(caches, ['/cache', null]);
});

it('computing embeddings kills all worker processes when one worker fails', {
  timeout: 60_000,
}, async (context) => {
  const models = scriptedModels(context, {
    embed: ({ samples }) =>
      samples[0] === '/0' ? Promise.reject(new ThawError('OutOfMemory', 'no')) : new Promise(() => undefined),
  });
  await assert.rejects(partsOf(256, { processesMax: 2 }), { code: 'OutOfMemory' });
  await assert.rejects(partsOf(1, { ending: AbortSignal.abort() }), { name: 'AbortError' });
  assert.deepEqual(
    models.map(({ signal }) => signal),
    ['SIGKILL', 'SIGKILL'],
  );
});
