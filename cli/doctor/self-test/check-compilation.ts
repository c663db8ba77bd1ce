// The part of the GPU self-test that needs no whole job: V-JEPA 2's blocks with LoRA, in the shapes of a large video job,
// op by op and in every compiled mode. Each run is checked and timed.

import { shortText } from '@thaw/common/text/number-text.ts';
import { withAdapters } from '@thaw/graph/adapters/adapters.ts';
import { type Graph, graphVersion } from '@thaw/graph/graph.ts';
import { addingTo } from '@thaw/graph/infer.ts';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import { withProcess } from '@thaw/inference/process/inference-process.ts';
import type { BlocksTrial } from '@thaw/inference/process/try-blocks.ts';
import type { CompileMode } from '@thaw/job/compilation.ts';
import { addBlocks, addPredictions } from '@thaw/models/transformers/add-blocks.ts';
import { candidateModes, tryCompiled } from '@thaw/training/compile-check/choose-mode.ts';
import { worstDeviation } from '@thaw/training/compile-check/quantities.ts';
import type { Verdict } from './compare-runs.ts';

/** The time of the blocks that run is scaled to all of the model's. */
const blocks = { run: 4, model: 24 };
const segments = 3;
/** On a CPU, bfloat16 causes an error of 0.012 in these blocks. */
const errorMax = 0.1;

const checkNames: Readonly<Record<CompileMode, string>> = {
  off: 'op by op',
  float32: 'compiled, float32',
  bfloat16: 'compiled, bfloat16',
  fusedAttention: 'with fused attention',
};

/** The defaults are those of V-JEPA 2 at 224 x 224 pixels. `side` counts patches. */
export function videoBlocks({ heads = 16, side = 14 } = {}): Graph {
  const layers = new Map<string, Layer>();
  const [add, addToHead] = [addingTo(layers), addingTo(layers, 'head/')];
  const [width, grid] = [64 * heads, [4, side, side] as const];
  const input = add('tokens', 'InputLayer', [], { batch_input_shape: [null, segments * 4 * side * side, width] });
  const tokens = addBlocks(
    (name, kind, inputs, config) =>
      add(name, kind, inputs, kind === 'Attention' ? { ...config, sequences: segments } : config),
    input,
    { blocks: blocks.run, heads, width, inner: 4 * width, epsilon: 1e-6 },
    { norms: 'before', activation: 'gelu', grid },
  );
  const output = addPredictions(addToHead, addToHead('pooled', 'AttentivePooling', [tokens], { heads }), ['a', 'b']);
  const projections = [...layers.keys()].filter((path) => /_(query|key|value|output)$/.test(path));
  const adapters = projections.map((layer) => ({ layer, rank: 16, scale: 1 }));
  return withAdapters({ version: graphVersion, layers: [...layers.values()], input, output }, adapters);
}

interface Machine {
  /** If undefined, the CPU takes the GPU's role. */
  readonly gpuId: string | undefined;
  readonly env: NodeJS.ProcessEnv;
  readonly signal: AbortSignal;
}

interface TimedTrial extends BlocksTrial {
  /** The whole process, which mostly loads TensorFlow and compiles kernels, as every new trainer does. */
  readonly totalSeconds: number;
}

/** Yields one check for each mode, compared with the CPU. */
export async function* checkCompilation(
  graph: Graph,
  { gpuId, env, signal }: Machine,
): AsyncGenerator<Verdict & { readonly name: string }> {
  const run = async (gpus: number, mode: CompileMode): Promise<TimedTrial | string> => {
    const tryMode = (compileMode: CompileMode, abortSignal: AbortSignal) =>
      withProcess(
        { env: { ...env, CUDA_VISIBLE_DEVICES: gpuId }, weights: new Map(), abortSignal },
        async ({ call }) => {
          const { trial } = await call({ kind: 'tryBlocks', blocks: { graph, gpus, compileMode } }, 'triedBlocks');
          return trial;
        },
      );
    const startedAt = performance.now();
    const trial = await tryCompiled({ tryMode, signal }, mode);
    return typeof trial === 'string' ? trial : { ...trial, totalSeconds: (performance.now() - startedAt) / 1000 };
  };
  const gpus = gpuId === undefined ? 0 : 1;
  const [cpu, plain] = [await run(0, 'off'), await run(gpus, 'off')];
  yield { name: checkNames.off, ...verdictOf(plain, cpu) };
  if (typeof plain === 'string') return;
  const backwardLayers = graph.layers.map(({ path }) => path);
  const slower: Verdict[] = [];
  for (const mode of candidateModes({ graph, backwardLayers }, plain.gpu).reverse()) {
    const verdict = verdictOf(await run(gpus, mode), cpu);
    yield { name: checkNames[mode], ...withFallback(verdict, slower) };
    slower.push(verdict);
  }
}

/** Turns a failure into a warning if a slower compiled mode has passed, which shows that the GPU is healthy. */
export function withFallback(verdict: Verdict, slower: readonly Verdict[]): Verdict {
  if (verdict.ok || !slower.some(({ ok }) => ok)) return verdict;
  return { ...verdict, ok: true, isWarning: true, found: `jobs fall back to the mode above: ${verdict.found}` };
}

function verdictOf(trial: TimedTrial | string, cpu: BlocksTrial | string): Verdict {
  if (typeof trial === 'string') return { ok: false, found: trial };
  if (typeof cpu === 'string') return { ok: false, found: `the reference run failed: ${cpu}` };
  const { name, error } = worstDeviation(trial.quantities, cpu.quantities, { forward: errorMax, gradient: errorMax });
  const clipMilliseconds = (1000 * (trial.sampleSeconds ?? 0) * blocks.model) / blocks.run;
  const ok = error <= errorMax;
  const { totalSeconds } = trial;
  const times = `${shortText(clipMilliseconds)} ms per clip, ${Math.ceil(totalSeconds)} s with startup`;
  const found = `${times}, relative error ${error.toExponential(1)}`;
  const values = { clipMilliseconds, totalSeconds, error };
  return { ok, found: ok ? found : `${found} (limit ${errorMax}) in the ${name}`, values };
}
