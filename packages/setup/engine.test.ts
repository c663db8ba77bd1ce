import assert from 'node:assert/strict';
import { it } from 'node:test';
import { hasMusl } from './engine.mjs';

const line = '7f2a1c6d2000-7f2a1c6e6000 r--p 00000000 08:01 1837 ';

it('musl, which TensorFlow does not support, is detected from the libraries that the process has loaded', () => {
  assert.equal(hasMusl(`${line}/usr/bin/node\n${line}/lib/ld-musl-x86_64.so.1\n`), true);
  assert.equal(hasMusl(`${line}/usr/bin/node\n${line}/usr/lib/x86_64-linux-gnu/ld-linux-x86-64.so.2\n`), false);
});
