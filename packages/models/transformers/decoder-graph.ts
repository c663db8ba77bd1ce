// Adds Llama-style decoder blocks: pre-norm with RMSNorm, RoPE on queries and keys, and a gated MLP.

import type { Add } from '@thaw/graph/infer.ts';
import type { DecoderFacts } from './decoder-facts.ts';

/** Adds the decoder after the layer `embedded`, up to the next-token probabilities. Returns the last layer's path. */
export function addDecoder(add: Add, embedded: string, facts: DecoderFacts): string {
  const { blocks, tokens, isTied, tokenScale: scale, logitCap: cap } = facts;
  let x = scale === undefined ? embedded : add('tokens_scaled', 'Rescaling', [embedded], { scale });
  for (let index = 0; index < blocks; index++) x = addBlock(add, index, { x, facts });
  const normed = add('norm', 'RMSNormalization', [x], normSettings(facts));
  const logits = isTied
    ? add('vocabulary', 'TiedDense', [normed], { of: embedded, units: tokens, ...(cap && { cap }) })
    : add('vocabulary', 'Dense', [normed], { units: tokens, use_bias: false });
  return add('softmax', 'Activation', [logits], { activation: 'softmax' });
}

// Unused settings are omitted, because layer configs are part of the model's digest.
function normSettings({ epsilon, normOffset: offset }: DecoderFacts): object {
  return { epsilon, ...(offset && { offset }) };
}

function addBlock(add: Add, index: number, { x, facts }: { readonly x: string; readonly facts: DecoderFacts }): string {
  const { width, inner, heads, positions, keyHeads, headWidth, biases, hasBiasedMlp, hasHeadNorms } = facts;
  const { activation = 'silu', queryScale: scale, scoreCap: cap } = facts;
  const name = `block_${index}_`;
  const sliding = facts.sliding?.blocks.includes(index) ? facts.sliding : undefined;
  const { rotary } = sliding ?? facts;
  const norm = (part: string, input: string, extraSettings?: object): string =>
    add(name + part, 'RMSNormalization', [input], { ...normSettings(facts), ...extraSettings });
  const dense = (part: string, input: string, units: number, settings: object): string =>
    add(name + part, 'Dense', [input], { units, activation: 'linear', ...settings });
  const outputProjection = (part: string, input: string, hasBias: boolean): string => {
    const added = dense(part, input, width, { use_bias: hasBias });
    return facts.hasNormsAfter ? norm(`${part}_norm`, added) : added;
  };
  const attentionInput = norm('norm1', x);
  const project = (part: string, headCount: number): string =>
    dense(part, attentionInput, headCount * headWidth, { use_bias: biases !== 'none' });
  const withRope = (part: string, headCount: number): string => {
    const projected = project(part, headCount);
    const normed = hasHeadNorms ? norm(`${part}_norm`, projected, { heads: headCount }) : projected;
    return add(`${name}${part}_turned`, 'Rotary', [normed], { heads: headCount, places: positions, ...rotary });
  };
  const parts = [withRope('query', heads), withRope('key', keyHeads), project('value', keyHeads)];
  const attentionOutput = add(`${name}attention`, 'Attention', parts, {
    heads,
    key_heads: keyHeads,
    causal: true,
    ...(sliding && { window: sliding.window }),
    ...(scale && { scale }),
    ...(cap && { cap }),
  });
  const attended = add(`${name}add1`, 'Add', [x, outputProjection('output', attentionOutput, biases === 'all')]);
  const mlpInput = norm('norm2', attended);
  const gate = dense('gate', mlpInput, inner, { use_bias: hasBiasedMlp, activation });
  const gated = add(`${name}gated`, 'Multiply', [gate, dense('mlp1', mlpInput, inner, { use_bias: hasBiasedMlp })]);
  return add(`${name}add2`, 'Add', [attended, outputProjection('mlp2', gated, hasBiasedMlp)]);
}
