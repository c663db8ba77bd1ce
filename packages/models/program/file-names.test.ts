import assert from 'node:assert/strict';
import { test } from 'node:test';
import { constantNames } from './file-names.ts';
import { constantValue, integers } from './values.ts';

test('identical constants are stored only once in an exported model', () => {
  const nameOf = constantNames();
  const aKernel = () => constantValue({ name: 'kernel', shape: [2, 3] }, () => new Float32Array(6));
  const kernel = aKernel();
  const wanted = [
    [kernel, '', 'first'],
    [kernel, '', 'first'],
    [kernel, 'turned', 'turned'],
    [{ ...kernel, shape: [6] }, '', 'flat'],
    [aKernel(), '', 'namesake'],
    [integers([1, 2]), '', 'pair'],
    [integers([1, 2]), '', 'pair'],
    [integers([2, 1]), '', 'other pair'],
  ] as const;
  const stored: string[] = [];
  for (const [value, form, name] of wanted) {
    const store = (): string => {
      stored.push(name);
      return name;
    };
    assert.equal(nameOf(value, form, store), name);
  }
  assert.deepEqual(stored, ['first', 'turned', 'flat', 'namesake', 'pair', 'other pair']);
});
