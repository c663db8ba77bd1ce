// Records the attention calls that JAX emits, as the reference of attention.extended.test.ts.

import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { pythonWith } from '../../support/python.ts';
import { attentionCalls, attentionCases } from './attention-calls.ts';

const python = await pythonWith(['jax==0.10.2']);
if (typeof python === 'string') throw new Error(python);
const printed = await python.run(path.join(import.meta.dirname, 'jax_attention.py'), [JSON.stringify(attentionCases)]);
// JAX masks both passes or neither. Thaw masks only the backward pass, as cuDNN's frontend does from version 1.15 on.
const calls = (JSON.parse(printed) as [string, string][]).map(([unmasked, masked]) => [
  ...attentionCalls(unmasked).slice(0, 1),
  ...attentionCalls(masked).slice(1),
]);
await writeFile(path.join(import.meta.dirname, 'jax-attention.golden.json'), `${JSON.stringify(calls)}\n`);
