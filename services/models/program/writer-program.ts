// Traces a causal language model with a KV cache, using the inputs and outputs that transformers.js expects. The
// program takes the new tokens and the past keys and values, and returns logits and the extended cache. Only the
// position-dependent layers need special tracing.

import { invariant } from '@thaw/common/errors/thaw-error.ts';
import { windowOf } from '@thaw/common/layers/attention.ts';
import { countOf, numberOf } from '@thaw/common/layers/layer-config.ts';
import { type AngleTables, rotaryOf, rotarySteps, turned } from '@thaw/common/layers/rope.ts';
import type { Graph, Layer } from '@thaw/common/model/graph.ts';
import { outputLayer } from '@thaw/common/model/network-output.ts';
import { textPlaces } from '@thaw/common/model/text-places.ts';
import { objectiveOf } from '@thaw/common/tasks.ts';
import type { FinishedNetwork } from '../finished-network.ts';
import { openTexts, samples } from './open-sizes.ts';
import type { Program, Value } from './program.ts';
import { asTensor, asValue, type NetworkToRecord, recordNetwork } from './record-network.ts';
import { type Recording, startRecording } from './recording.ts';
import { opsForLayers, type RecordingOps, recordingOps } from './recording-ops.ts';
import { constantValue, inputValue } from './values.ts';

/**
 * Primes that represent the past sequence length, the total sequence length and the number of positions with logits.
 */
const [earlier, all, answered] = [1_000_033, 1_000_037, 1_000_039];

/** Whether the model is a causal language model that can be exported with a KV cache. */
export function isWriter({ graph, task }: Pick<FinishedNetwork, 'graph' | 'task'>): boolean {
  if (!objectiveOf(task).answers.areTexts) return false;
  const attentions = attentionsOf(graph);
  return attentions.length > 0 && attentions.every(({ config }) => config.causal === true) && openTexts(graph) !== null;
}

const attentionsOf = ({ layers }: Graph): Layer[] => layers.filter(({ kind }) => kind === 'Attention');

interface Writing {
  readonly recording: Recording;
  readonly ops: RecordingOps;
  /** The prime that represents the number of new tokens. */
  readonly tokens: number;
  /** The range 0, 1, … up to the model's maximum sequence length. */
  readonly counting: Value;
}

/** Traces the model. Throws NotSupported, naming the layer that cannot be exported. */
export function writerProgram({ graph: own, weights }: Pick<FinishedNetwork, 'graph' | 'weights'>): Program {
  const opened = openTexts(own);
  invariant(opened !== null, 'a causal language model has a dynamic sequence length');
  const { graph, tokens } = opened;
  const whole = (name: string, ...shape: number[]): Value => inputValue({ name, shape, type: 'int64' });
  const [ids, places] = [whole('input_ids', samples, tokens), whole('position_ids', samples, tokens)];
  const [mask, wanted] = [whole('attention_mask', samples, all), whole('num_logits_to_keep')];
  const recording = startRecording({ input: ids, tokens });
  recording.leaveOpen(all, recording.sizeOf(mask, 1));
  const ops = recordingOps(recording);
  const length = textPlaces(graph);
  const counting = constantValue({ name: 'counting', shape: [length] }, () =>
    Float32Array.from({ length }, (_, i) => i),
  );
  const writing = { recording, ops, tokens, counting };
  const [anglesOf, sightOf] = [anglesAt(writing, places), sightBy(writing, mask)];
  const kept: Kept[] = [];
  const around: NetworkToRecord['around'] = (layer, inputs, { run, value }) => {
    const [x, ...others] = inputs as [Value, ...Value[]];
    if (layer.path === outputLayer(graph)?.inputs[0]) return run([lastPlaces(writing, x, wanted)]);
    if (layer.kind === 'Positions') {
      const rows = ops.cast(ops.add(ops.cast(places, 'float32'), numberOf(layer, 'offset', 0)), 'int32');
      return ops.add(x, ops.gather(value(`${layer.path}/embeddings`), rows));
    }
    if (layer.kind === 'Rotary')
      return asValue(turned(opsForLayers(ops), asTensor(x), { heads: countOf(layer, 'heads'), ...anglesOf(layer) }));
    if (layer.kind !== 'Attention') return run(inputs);
    const heads = countOf(layer, 'key_heads', countOf(layer, 'heads'));
    const block = kept.length / 2;
    const both = ['key', 'value'].map((part, i) => keep(writing, `${block}.${part}`, others[i] as Value, heads));
    kept.push(...both);
    return run([x, ...both.map(({ joined }) => joined), sightOf(windowOf(layer))]);
  };
  const input = ops.cast(ids, 'float32');
  const { entering } = recordNetwork({ ...recording, graph, weights, input, ops: opsForLayers(ops), around });
  return {
    open: new Map([
      [samples, 'batch_size'],
      [tokens, 'sequence_length'],
      [earlier, 'past_sequence_length'],
      [all, 'total_sequence_length'],
      [answered, 'kept_sequence_length'],
    ]),
    inputs: [ids, mask, places, wanted, ...kept.map(({ past }) => past)],
    outputs: { logits: entering, ...Object.fromEntries(kept.map(({ name, present }) => [`present.${name}`, present])) },
    keepsAxes: true,
  };
}

/** Cached keys or values of one attention layer, exported as [samples, heads, tokens, head size]. */
interface Kept {
  readonly name: string;
  readonly past: Value;
  readonly present: Value;
  /** The whole cache with its heads merged. The layer splits them again, so both steps cancel out in the program. */
  readonly joined: Value;
}

function keep({ recording, ops, tokens }: Writing, name: string, fresh: Value, heads: number): Kept {
  const width = (fresh.shape[2] as number) / heads;
  const past = inputValue({ name: `past_key_values.${name}`, shape: [samples, heads, earlier, width] });
  const apart = ops.transpose(ops.reshape(fresh, [samples, tokens, heads, width]), [0, 2, 1, 3]);
  const present = recording.add({ kind: 'concat', axis: 2 }, [past, apart], [samples, heads, all, width]);
  const joined = ops.reshape(ops.transpose(present, [0, 2, 1, 3]), [samples, all, heads * width]);
  return { name, past, present, joined };
}

/** Returns a function that gives a layer's RoPE tables at these positions. Equal frequencies share tables. */
function anglesAt({ ops, tokens }: Writing, places: Value): (layer: Layer) => AngleTables {
  const column = ops.reshape(ops.cast(places, 'float32'), [samples, tokens, 1]);
  const known = new Map<string, AngleTables>();
  return (layer) => {
    const steps = rotarySteps(rotaryOf(layer), (layer.outputShape[1] as number) / countOf(layer, 'heads') / 2);
    const angles = ops.mul(column, ops.tensor1d(steps));
    const tables = known.get(steps.join()) ?? { cosines: asTensor(ops.cos(angles)), sines: asTensor(ops.sin(angles)) };
    known.set(steps.join(), tables);
    return tables;
  };
}

/**
 * Returns a function that gives the attention mask for a sliding window size: [samples, tokens, total length], negative
 * where a key is padding, in the future or outside the window.
 */
function sightBy(writing: Writing, mask: Value): (window: number) => Value {
  const { ops, tokens } = writing;
  const queries = ops.reshape(lastOf(writing, tokens, all), [tokens, 1]);
  const distances = ops.sub(queries, firstOf(writing, all));
  const isThere = ops.reshape(ops.sub(ops.cast(mask, 'float32'), 1), [samples, 1, all]);
  const unlimited = ops.minimum(isThere, distances);
  const known = new Map([[Number.POSITIVE_INFINITY, unlimited]]);
  return (window) => {
    const sight = known.get(window) ?? ops.minimum(unlimited, ops.sub(window - 1, distances));
    known.set(window, sight);
    return sight;
  };
}

/** Returns the hidden states of the last `wanted` positions; 0 means all. */
function lastPlaces(writing: Writing, x: Value, wanted: Value): Value {
  const { recording, ops, tokens } = writing;
  const [count, most] = [ops.cast(wanted, 'float32'), sizeAsNumber(writing, tokens)];
  const left = ops.mul(ops.relu(ops.sub(most, count)), ops.step(count));
  recording.leaveOpen(answered, recording.add({ kind: 'cast' }, [ops.sub(most, left)], [1], 'int64'));
  return ops.gather(x, ops.cast(lastOf(writing, answered, tokens), 'int32'), 1);
}

/** Returns the range from 0 to a dynamic size, exclusive. */
function firstOf({ recording, counting }: Writing, size: number): Value {
  return recording.add({ kind: 'take' }, [counting, recording.openSize(size)], [size]);
}

/** Returns the range from `size - count` to `size`, exclusive. Both are dynamic. */
function lastOf(writing: Writing, count: number, size: number): Value {
  const { ops } = writing;
  return ops.add(firstOf(writing, count), ops.sub(sizeAsNumber(writing, size), sizeAsNumber(writing, count)));
}

function sizeAsNumber({ recording, ops }: Writing, size: number): Value {
  return ops.cast(recording.openSize(size), 'float32');
}
