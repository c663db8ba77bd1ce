// Records the attention calls that JAX emits, as the reference of attention.slow.test.ts.

import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { pythonWith } from '../../support/python.ts';
import { attentionCalls, attentionCases } from './attention-calls.ts';

const python = await pythonWith(['jax==0.10.2']);
if (typeof python === 'string') throw new Error(python);
const printed = await python.run(path.join(import.meta.dirname, 'jax_attention.py'), [JSON.stringify(attentionCases)]);
const calls = (JSON.parse(printed) as string[]).map(attentionCalls);
await writeFile(path.join(import.meta.dirname, 'jax-attention.golden.json'), `${JSON.stringify(calls)}\n`);
