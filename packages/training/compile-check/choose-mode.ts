// The compilation check: chooses the fastest mode whose results agree with those of TensorFlow's own kernels (ADR 44).
// Every trial needs a process of its own, because a faulty kernel can crash it or leave its CUDA context unusable.

import { toThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { isFusableAttention } from '@thaw/graph/layers/attention.ts';
import { withEveryBlock } from '@thaw/graph/stages/ranked.ts';
import { type StageShape, stageParts } from '@thaw/graph/stages/stage-parts.ts';
import { type CompileChoice, type CompileMode, capabilityOf, compileModesFor } from '@thaw/job/compilation.ts';
import type { MatmulPrecision } from '@thaw/job/resolved-job.ts';
import { disagreement, type Quantity } from './quantities.ts';

export interface Trial {
  /** EngineClass.gpu. */
  readonly gpu: string;
  readonly quantities: readonly Quantity[];
}

export interface CompileCheck {
  readonly graph: Graph;
  readonly products?: MatmulPrecision | undefined;
  /** The paths of the layers that the backward pass runs through. Absent in inference. */
  readonly backwardLayers?: readonly string[];
  /** Computes in a new process, which `signal` kills. Rejects if it fails or hangs, or if a repetition gives other results. */
  tryMode(mode: CompileMode, signal: AbortSignal): Promise<Trial>;
  readonly signal: AbortSignal;
}

const reasonCharactersMax = 300;

/** Rejects if it is aborted, or with an error that no other mode would avoid, such as one of the op-by-op trial. */
export async function chooseCompileMode(check: CompileCheck): Promise<CompileChoice> {
  const reference = await check.tryMode('off', check.signal);
  const { gpu } = reference;
  const rejected: CompileChoice['rejected'][number][] = [];
  for (const mode of candidateModes(check, gpu)) {
    const trial = await tryCompiled(check, mode);
    const reason = typeof trial === 'string' ? trial : disagreement(trial.quantities, reference.quantities);
    if (reason === null) return { mode, gpu, rejected };
    rejected.push({ mode, reason });
  }
  return { mode: 'off', gpu, rejected };
}

export function candidateModes(
  { graph, products, backwardLayers = [] }: Pick<CompileCheck, 'graph' | 'products' | 'backwardLayers'>,
  gpu: string,
): CompileMode[] {
  const fusable = graph.layers.filter(isFusableAttention);
  return compileModesFor({
    capability: capabilityOf(gpu),
    products,
    hasFusableAttention: fusable.length > 0,
    // The head runs op by op in every mode.
    trainsAttention: fusable.some(({ path }) => !path.startsWith('head/') && backwardLayers.includes(path)),
  });
}

/** The suffixes of all stages. Any block may become one of those that `ranked(n)` selects. */
export function backwardLayersOf(graph: Graph, stages: readonly StageShape[]): string[] {
  return stages.flatMap((stage) => stageParts(graph, withEveryBlock(stage, graph)).partition.suffix);
}

/** Returns the trial, or why it failed. A lack of memory may be another process's fault, so it gets a second attempt. */
export async function tryCompiled<T extends Trial>(
  check: { tryMode(mode: CompileMode, signal: AbortSignal): Promise<T>; readonly signal: AbortSignal },
  mode: CompileMode,
  isRepeated = false,
): Promise<T | string> {
  try {
    return await check.tryMode(mode, check.signal);
  } catch (thrown) {
    check.signal.throwIfAborted();
    const { code, message, data } = toThawError(thrown);
    if (data.holdsGpu) throw thrown;
    if (!isRepeated && (code === 'OutOfMemory' || code === 'GpuOutOfMemory')) return tryCompiled(check, mode, true);
    return message.replace(/\s+/g, ' ').slice(0, reasonCharactersMax);
  }
}
