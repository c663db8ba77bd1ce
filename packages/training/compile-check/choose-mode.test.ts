import assert from 'node:assert/strict';
import { it } from 'node:test';
import { videoBlocks } from '@thaw/cli/doctor/self-test/check-compilation.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { EngineModel } from '@thaw/engine/engine.ts';
import type { CompileMode } from '@thaw/job/compilation.ts';
import { backwardLayersOf, type CompileCheck, chooseCompileMode } from './choose-mode.ts';
import { repeated } from './try-program.ts';

type Gradient = Readonly<Record<string, readonly number[]>>;
const exact: Gradient = { large: [100, -200], usual: [2, 1], small: [1, -1], noise: [1e-9, 0] };

/** `fused` replaces tensors of the gradient with fused attention. */
async function chosen(
  fused: (signal: AbortSignal) => Promise<Gradient>,
  changes: Partial<CompileCheck> = {},
  capability = '8.0',
) {
  const tryMode = async (mode: CompileMode, signal: AbortSignal) => {
    const tensors = Object.entries({ ...exact, ...(mode === 'fusedAttention' && (await fused(signal))) });
    const parts = new Map(tensors.map(([name, values]) => [name, Float32Array.from(values)]));
    return {
      gpu: `GPU, compute capability ${capability}`,
      quantities: [{ name: 'gradient', kind: 'gradient', parts } as const],
    };
  };
  return (await chooseCompileMode({ graph: videoBlocks(), tryMode, signal: new AbortController().signal, ...changes }))
    .mode;
}

for (const [what, tensors, mode] of [
  ['rounding errors', { small: [1.05, -0.95], noise: [0, 1e-3] }, 'fusedAttention'],
  ['one small tensor of zeros', { small: [0, 0] }, 'bfloat16'],
  ['a tensor that is twice as large', { usual: [4, 2] }, 'bfloat16'],
  ['a NaN', { noise: [Number.NaN, 0] }, 'bfloat16'],
] as const) {
  it(`the compilation check chooses ${mode} if fused attention gives ${what}`, async () => {
    assert.equal(await chosen(async () => tensors), mode);
  });
}

it('the compilation check tries only the modes that suit the GPU, the job and the shapes', async () => {
  const healthy = async () => ({});
  assert.equal(await chosen(healthy, {}, '7.5'), 'float32');
  assert.equal(await chosen(healthy, { products: 'float32' }), 'float32');
  assert.equal(await chosen(healthy, { graph: videoBlocks({ side: 2 }) }), 'bfloat16');
});

it('the compilation check repeats a trial that ran out of memory once, and no other failed trial', async () => {
  const failing =
    (...codes: ('OutOfMemory' | 'EngineUnavailable')[]) =>
    async () => {
      const code = codes.pop();
      if (code) throw new ThawError(code, 'failed');
      return {};
    };
  assert.equal(await chosen(failing('OutOfMemory')), 'fusedAttention');
  assert.equal(await chosen(failing('OutOfMemory', 'OutOfMemory')), 'bfloat16');
  assert.equal(await chosen(failing('EngineUnavailable')), 'bfloat16');
});

it('the compilation check falls back from a trial that hangs, unless its process still holds the GPU', async () => {
  const hanging = (holdsGpu: boolean) => () =>
    Promise.reject(new ThawError('TrainerHung', 'hung', { data: { holdsGpu } }));
  assert.equal(await chosen(hanging(false)), 'bfloat16');
  await assert.rejects(chosen(hanging(true)), { code: 'TrainerHung' });
});

it('an interrupted compilation check chooses no mode', async () => {
  const stopping = new AbortController();
  const interrupted = async () => {
    stopping.abort();
    throw new Error('killed');
  };
  await assert.rejects(chosen(interrupted, { signal: stopping.signal }), { name: 'AbortError' });
});

it('a compiled result that changes in its last repetition fails the trial', () => {
  const results = [1, 1, 1, 1 + 2 ** -23];
  const compute = () => Float32Array.from(results.splice(0, 1));
  assert.throws(() => repeated({ isCompiled: true } as EngineModel, 'gradient', compute), {
    code: 'EngineUnavailable',
  });
});

it('from Blackwell on, fused attention is offered only if no stage has a backward pass through it', async () => {
  const graph = videoBlocks();
  const modesFor = (...trainable: string[]) => {
    const backwardLayers = backwardLayersOf(
      graph,
      trainable.map((selector) => ({ select: [selector], batchNorm: 'frozen' })),
    );
    return Promise.all(['8.0', '9.0', '10.0', '12.0'].map((gpu) => chosen(async () => ({}), { backwardLayers }, gpu)));
  };
  assert.deepEqual(await modesFor('head/**'), Array(4).fill('fusedAttention'));
  assert.deepEqual(await modesFor('head/**', 'adapters'), ['fusedAttention', 'fusedAttention', 'bfloat16', 'bfloat16']);
});
