import assert from 'node:assert/strict';
import { test } from 'node:test';
import { expandPath } from './brace-expansion.ts';

test('a path pattern such as x-{08..10}.tar or {train,val} expands to a base folder and a file list', () => {
  for (const [location, folder, files] of [
    ['/data/x-{08..10}.tar', '/data', ['x-08.tar', 'x-09.tar', 'x-10.tar']],
    ['/data/{train,val}/{0..1}.tar', '/data', ['train/0.tar', 'train/1.tar', 'val/0.tar', 'val/1.tar']],
    ['/{7..7}.tar', '/', ['7.tar']],
  ] as const)
    assert.deepEqual(expandPath(location), { folder, files });
});

test('braces with a single value, or with a reversed or oversized range, are not expanded', () => {
  for (const name of ['a', '{a}', '{3..2}', '{0..1000000}']) assert.equal(expandPath(`/data/${name}.tar`), null, name);
});
