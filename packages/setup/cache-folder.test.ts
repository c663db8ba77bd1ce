import assert from 'node:assert/strict';
import os from 'node:os';
import path from 'node:path';
import { test } from 'node:test';
import { cacheDirectory } from './cache-folder.mjs';

test('the cache folder comes from THAW_CACHE, XDG_CACHE_HOME or the home folder, ignoring empty values', (context) => {
  context.mock.method(os, 'homedir', () => '/users/ann');
  for (const [env, folder] of [
    [{ THAW_CACHE: 'near', XDG_CACHE_HOME: '/caches' }, path.resolve('near')],
    [{ THAW_CACHE: '', XDG_CACHE_HOME: '/caches' }, '/caches/thaw'],
    [{ XDG_CACHE_HOME: '' }, '/users/ann/.cache/thaw'],
  ] as const) {
    assert.equal(cacheDirectory(env), folder);
  }
});

test('the home folder falls back to / for a user without a passwd entry', (context) => {
  context.mock.method(os, 'homedir', () => assert.fail('no such user'));
  assert.equal(cacheDirectory({}), '/.cache/thaw');
});
