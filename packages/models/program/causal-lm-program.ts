// Traces a causal language model with a KV cache, using the inputs and outputs that transformers.js expects. The
// program takes the new tokens and the past keys and values, and returns logits and the extended cache. Only the
// position-dependent layers need special tracing.

import { invariant } from '@thaw/common/errors/thaw-error.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { windowOf } from '@thaw/graph/layers/attention.ts';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import { countOf, numberOf } from '@thaw/graph/layers/layer-config.ts';
import { type AngleTables, applyRope, inverseFrequencies, ropeConfigOf } from '@thaw/graph/layers/rope.ts';
import { outputLayer } from '@thaw/graph/model-output.ts';
import { contextLengthOf } from '@thaw/graph/sequence-length.ts';
import { objectiveOf } from '@thaw/tasks/tasks.ts';
import type { ExportableModel } from '../exportable-model.ts';
import { samples, withDynamicLength } from './dynamic-axes.ts';
import type { Program, Value } from './program.ts';
import { asTensor, asValue, type ModelToRecord, recordModel } from './record-model.ts';
import { type Recording, startRecording } from './recording.ts';
import { opsForLayers, type RecordingOps, recordingOps } from './recording-ops.ts';
import { constantValue, inputValue } from './values.ts';

/**
 * Primes that represent the past sequence length, the total sequence length and the number of positions with logits.
 */
const [pastLength, totalLength, logitsLength] = [1_000_033, 1_000_037, 1_000_039];

/** Whether the model is a causal language model that can be exported with a KV cache. */
export function isCausalLm({ graph, task }: Pick<ExportableModel, 'graph' | 'task'>): boolean {
  if (!objectiveOf(task).predictions.isGenerative) return false;
  const attentions = attentionsOf(graph);
  return (
    attentions.length > 0 &&
    attentions.every(({ config }) => config.causal === true) &&
    withDynamicLength(graph) !== null
  );
}

const attentionsOf = ({ layers }: Graph): Layer[] => layers.filter(({ kind }) => kind === 'Attention');

interface Tracing {
  readonly recording: Recording;
  readonly ops: RecordingOps;
  /** The prime that represents the number of new tokens. */
  readonly tokens: number;
  /** The range 0, 1, … up to the model's maximum sequence length. */
  readonly counting: Value;
}

/** Traces the model. Throws NotSupported, naming the layer that cannot be exported. */
export function causalLmProgram({ graph: staticGraph, weights }: Pick<ExportableModel, 'graph' | 'weights'>): Program {
  const dynamic = withDynamicLength(staticGraph);
  invariant(dynamic !== null, 'a causal language model has a dynamic sequence length');
  const { graph, tokens } = dynamic;
  const intInput = (name: string, ...shape: number[]): Value => inputValue({ name, shape, type: 'int64' });
  const [ids, positions] = [intInput('input_ids', samples, tokens), intInput('position_ids', samples, tokens)];
  const [mask, logitsToKeep] = [intInput('attention_mask', samples, totalLength), intInput('num_logits_to_keep')];
  const recording = startRecording({ input: ids, tokens });
  recording.addDynamicSize(totalLength, recording.sizeOf(mask, 1));
  const ops = recordingOps(recording);
  const length = contextLengthOf(graph);
  const counting = constantValue({ name: 'counting', shape: [length] }, () =>
    Float32Array.from({ length }, (_, i) => i),
  );
  const tracing = { recording, ops, tokens, counting };
  const [anglesOf, maskFor] = [anglesAt(tracing, positions), attentionMasks(tracing, mask)];
  const cache: CacheEntry[] = [];
  const around: ModelToRecord['around'] = (layer, inputs, { run, value }) => {
    const [x, ...others] = inputs as [Value, ...Value[]];
    if (layer.path === outputLayer(graph)?.inputs[0]) return run([lastPositions(tracing, x, logitsToKeep)]);
    if (layer.kind === 'Positions') {
      const rows = ops.cast(ops.add(ops.cast(positions, 'float32'), numberOf(layer, 'offset', 0)), 'int32');
      return ops.add(x, ops.gather(value(`${layer.path}/embeddings`), rows));
    }
    if (layer.kind === 'Rotary')
      return asValue(applyRope(opsForLayers(ops), asTensor(x), { heads: countOf(layer, 'heads'), ...anglesOf(layer) }));
    if (layer.kind !== 'Attention') return run(inputs);
    const heads = countOf(layer, 'key_heads', countOf(layer, 'heads'));
    const block = cache.length / 2;
    const keyAndValue = ['key', 'value'].map((part, i) =>
      extendCache(tracing, `${block}.${part}`, others[i] as Value, heads),
    );
    cache.push(...keyAndValue);
    return run([x, ...keyAndValue.map(({ joined }) => joined), maskFor(windowOf(layer))]);
  };
  const input = ops.cast(ids, 'float32');
  const { preActivation } = recordModel({ ...recording, graph, weights, input, ops: opsForLayers(ops), around });
  return {
    dynamicAxes: new Map([
      [samples, 'batch_size'],
      [tokens, 'sequence_length'],
      [pastLength, 'past_sequence_length'],
      [totalLength, 'total_sequence_length'],
      [logitsLength, 'kept_sequence_length'],
    ]),
    inputs: [ids, mask, positions, logitsToKeep, ...cache.map(({ past }) => past)],
    outputs: {
      logits: preActivation,
      ...Object.fromEntries(cache.map(({ name, present }) => [`present.${name}`, present])),
    },
    keepsAxes: true,
  };
}

/** Cached keys or values of one attention layer, exported as [samples, heads, tokens, head size]. */
interface CacheEntry {
  readonly name: string;
  readonly past: Value;
  readonly present: Value;
  /** The whole cache with its heads merged. The layer splits them again, so both steps cancel out in the program. */
  readonly joined: Value;
}

function extendCache({ recording, ops, tokens }: Tracing, name: string, newStates: Value, heads: number): CacheEntry {
  const width = (newStates.shape[2] as number) / heads;
  const past = inputValue({ name: `past_key_values.${name}`, shape: [samples, heads, pastLength, width] });
  const perHead = ops.transpose(ops.reshape(newStates, [samples, tokens, heads, width]), [0, 2, 1, 3]);
  const present = recording.add({ kind: 'concat', axis: 2 }, [past, perHead], [samples, heads, totalLength, width]);
  const joined = ops.reshape(ops.transpose(present, [0, 2, 1, 3]), [samples, totalLength, heads * width]);
  return { name, past, present, joined };
}

/** Returns a function that gives a layer's RoPE tables at these positions. Equal frequencies share tables. */
function anglesAt({ ops, tokens }: Tracing, positions: Value): (layer: Layer) => AngleTables {
  const column = ops.reshape(ops.cast(positions, 'float32'), [samples, tokens, 1]);
  const known = new Map<string, AngleTables>();
  return (layer) => {
    const frequencies = inverseFrequencies(
      ropeConfigOf(layer),
      (layer.outputShape[1] as number) / countOf(layer, 'heads') / 2,
    );
    const angles = ops.mul(column, ops.tensor1d(frequencies));
    const tables = known.get(frequencies.join()) ?? {
      cosines: asTensor(ops.cos(angles)),
      sines: asTensor(ops.sin(angles)),
    };
    known.set(frequencies.join(), tables);
    return tables;
  };
}

/**
 * Returns a function that gives the attention mask for a sliding window size: [samples, tokens, total length], negative
 * where a key is padding, in the future or outside the window.
 */
function attentionMasks(tracing: Tracing, mask: Value): (window: number) => Value {
  const { ops, tokens } = tracing;
  const queries = ops.reshape(lastOf(tracing, tokens, totalLength), [tokens, 1]);
  const distances = ops.sub(queries, firstOf(tracing, totalLength));
  const paddingMask = ops.reshape(ops.sub(ops.cast(mask, 'float32'), 1), [samples, 1, totalLength]);
  const unlimited = ops.minimum(paddingMask, distances);
  const known = new Map([[Number.POSITIVE_INFINITY, unlimited]]);
  return (window) => {
    const windowMask = known.get(window) ?? ops.minimum(unlimited, ops.sub(window - 1, distances));
    known.set(window, windowMask);
    return windowMask;
  };
}

/** Returns the hidden states of the last `logitsToKeep` positions; 0 means all. */
function lastPositions(tracing: Tracing, x: Value, logitsToKeep: Value): Value {
  const { recording, ops, tokens } = tracing;
  const [count, tokenCount] = [ops.cast(logitsToKeep, 'float32'), sizeAsNumber(tracing, tokens)];
  const skipped = ops.mul(ops.relu(ops.sub(tokenCount, count)), ops.step(count));
  recording.addDynamicSize(logitsLength, recording.add({ kind: 'cast' }, [ops.sub(tokenCount, skipped)], [1], 'int64'));
  return ops.gather(x, ops.cast(lastOf(tracing, logitsLength, tokens), 'int32'), 1);
}

/** Returns the range from 0 to a dynamic size, exclusive. */
function firstOf({ recording, counting }: Tracing, size: number): Value {
  return recording.add({ kind: 'take' }, [counting, recording.dynamicSize(size)], [size]);
}

/** Returns the range from `size - count` to `size`, exclusive. Both are dynamic. */
function lastOf(tracing: Tracing, count: number, size: number): Value {
  const { ops } = tracing;
  return ops.add(firstOf(tracing, count), ops.sub(sizeAsNumber(tracing, size), sizeAsNumber(tracing, count)));
}

function sizeAsNumber({ recording, ops }: Tracing, size: number): Value {
  return ops.cast(recording.dynamicSize(size), 'float32');
}
