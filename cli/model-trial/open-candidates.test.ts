import assert from 'node:assert/strict';
import { it } from 'node:test';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { withModelInErrors } from './open-candidates.ts';

it('an error while loading a compared model starts with the name of that model', async () => {
  for (const [source, thrown, message] of [
    ['hf:a/b', '--set model=hf:a/b: spec.model.source: found no config', 'hf:a/b: found no config'],
    ['hf:a/b', 'spec.data.source: found no picture', 'hf:a/b: spec.data.source: found no picture'],
    ['hf:a/b', 'found no config in hf:a/b', 'hf:a/b: found no config in hf:a/b'],
    ['file:b.h5', 'file:b.h5 does not exist', 'file:b.h5 does not exist'],
    ['file:a/b', 'file:a/b does not exist', /^file:a\/b does not exist; .* hf:a\/b$/],
  ] as const) {
    const failing = withModelInErrors(source, () => Promise.reject(new ThawError('SourceNotFound', thrown)));
    await assert.rejects(failing, { code: 'SourceNotFound', message });
  }
});

it('model comparison does not disguise a programming error as a problem with the model', () =>
  assert.rejects(
    withModelInErrors('hf:a/b', () => Promise.reject(new TypeError('x is undefined'))),
    { name: 'TypeError', message: 'x is undefined' },
  ));
