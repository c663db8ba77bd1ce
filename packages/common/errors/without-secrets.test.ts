import assert from 'node:assert/strict';
import { it } from 'node:test';
import { ThawError } from './thaw-error.ts';
import { shownSource } from './without-secrets.ts';

for (const [message, shown] of [
  ['found https://host/a.csv?sig=a%2B&b=c; expected x', 'found https://host/a.csv?…; expected x'],
  ['found "http://host/a.h5?token=1#sha256=0"', 'found "http://host/a.h5?…#sha256=0"'],
  ['https://me:p@ss@host/a@b: refused (http://host?k=v).', 'https://…@host/a@b: refused (http://host?…).'],
  ['is https://host/ reachable? Is s3://b/a?b.mp4?', 'is https://host/ reachable? Is s3://b/a?b.mp4?'],
] as const)
  it(`an error shows ${message} without secrets`, () =>
    assert.equal(new ThawError('JobInvalid', message).message, shown));

it('a source loses its query only if it is on a web server', () => {
  assert.equal(shownSource('https://host/a b.h5?sig=a b#sha256=0'), 'https://host/a b.h5?…#sha256=0');
  for (const source of ['s3://bucket/a?b', 'file:what?', 'hf:a/b@c']) assert.equal(shownSource(source), source);
});
