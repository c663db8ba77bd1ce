import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readPeftConfig } from './peft-config.ts';

test('rank_pattern and alpha_pattern in a PEFT config override the LoRA settings of matching modules', () => {
  const base = { peft_type: 'LORA', r: 8, lora_alpha: 16 };
  const patterns = { rank_pattern: { query: 4, 'layer\\.1\\.value': 2 }, alpha_pattern: { query: 2 } };
  const { rankOf, scaleOf } = readPeftConfig({ ...base, ...patterns }, 'x');
  const names = ['a.query', 'a.myquery', 'a.layer.1.value', 'a.layer.11.value'];
  assert.deepEqual(names.map(rankOf), [4, 8, 2, 8]);
  assert.deepEqual(names.map(scaleOf), [0.5, 2, 8, 2]);
  assert.equal(readPeftConfig({ ...base, r: 4, use_rslora: true }, 'x').scaleOf('a'), 8);
  assert.equal(readPeftConfig({ ...base, rank_pattern: null, alpha_pattern: null }, 'x').scaleOf('a'), 2);
  for (const odd of [
    { use_dora: true },
    { bias: 'all' },
    { lora_bias: true },
    { layer_replication: [[0, 2]] },
    { r: 0 },
    { lora_alpha: 0 },
    { init_lora_weights: 'pissa_niter_4' },
    { peft_type: 'IA3' },
    { rank_pattern: { '(': 1 } },
  ]) {
    assert.throws(() => readPeftConfig({ ...base, ...odd }, 'x'), { code: 'NotSupported' }, JSON.stringify(odd));
  }
});
