// The program of a language model that continues texts, with the inputs and outputs that transformers.js has for it. It
// reads the newest tokens, takes keys and values of the earlier ones, and gives them back with the new ones behind them.
// Layers are recorded as in every program, but for those that depend on where in its text a token stands.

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

/** Prime numbers that stand for how many tokens were read before, how many there are in all, and how many get logits. */
const [earlier, all, answered] = [1_000_033, 1_000_037, 1_000_039];

/** Whether a model continues texts, so that it has such a program. */
export function isWriter({ graph, task }: Pick<FinishedNetwork, 'graph' | 'task'>): boolean {
  if (!objectiveOf(task).answers.areTexts) return false;
  const attentions = attentionsOf(graph);
  return attentions.length > 0 && attentions.every(({ config }) => config.causal === true) && openTexts(graph) !== null;
}

const attentionsOf = ({ layers }: Graph): Layer[] => layers.filter(({ kind }) => kind === 'Attention');

interface Writing {
  readonly recording: Recording;
  readonly ops: RecordingOps;
  /** The number that stands for the tokens at hand. */
  readonly tokens: number;
  /** The numbers from 0 up to as many places as the network has. */
  readonly counting: Value;
}

/** Writes the program down. Throws NotSupported, naming the layer that has no form in exported files. */
export function writerProgram({ graph: own, weights }: Pick<FinishedNetwork, 'graph' | 'weights'>): Program {
  const opened = openTexts(own);
  invariant(opened !== null, 'a network that writes reads texts of any length');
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

/** Keys or values of one attention. The file has them as [samples, heads, tokens, head width]. */
interface Kept {
  readonly name: string;
  readonly past: Value;
  readonly present: Value;
  /** All of them as the layer takes them. It takes them apart again, so that neither step is in the program. */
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

/** Returns a function that gives the angles of a rotary layer at these places. Layers that turn alike share them. */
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
 * Returns a function that gives what each token at hand sees within a window: [samples, tokens, all], negative where a
 * key is filling, comes later or lies too far back.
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

/** The vectors at as many of the last places as are `wanted`; 0 stands for all. */
function lastPlaces(writing: Writing, x: Value, wanted: Value): Value {
  const { recording, ops, tokens } = writing;
  const [count, most] = [ops.cast(wanted, 'float32'), sizeAsNumber(writing, tokens)];
  const left = ops.mul(ops.relu(ops.sub(most, count)), ops.step(count));
  recording.leaveOpen(answered, recording.add({ kind: 'cast' }, [ops.sub(most, left)], [1], 'int64'));
  return ops.gather(x, ops.cast(lastOf(writing, answered, tokens), 'int32'), 1);
}

/** The numbers below an open size. */
function firstOf({ recording, counting }: Writing, size: number): Value {
  return recording.add({ kind: 'take' }, [counting, recording.openSize(size)], [size]);
}

/** The last `count` of the numbers below `size`, both of which are open. */
function lastOf(writing: Writing, count: number, size: number): Value {
  const { ops } = writing;
  return ops.add(firstOf(writing, count), ops.sub(sizeAsNumber(writing, size), sizeAsNumber(writing, count)));
}

function sizeAsNumber({ recording, ops }: Writing, size: number): Value {
  return ops.cast(recording.openSize(size), 'float32');
}
