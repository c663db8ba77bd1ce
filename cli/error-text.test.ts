import assert from 'node:assert/strict';
import { it } from 'node:test';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { errorText, withCommandName } from './error-text.ts';

it('a user error is printed without a stack trace', () => {
  assert.equal(errorText(new ThawError('JobInvalid', 'line 3')), 'error [JobInvalid] line 3\n');
});

it('commands suggested in an error message use the invoked program name, such as ./thaw', () => {
  const error = new ThawError('OutputConflict', 'go on with `thaw run --resume out`');
  assert.equal(errorText(error, './thaw'), 'error [OutputConflict] go on with `./thaw run --resume out`\n');
});

for (const defect of [new TypeError('x is undefined'), new ThawError('Internal', 'x is undefined')]) {
  it(`an unexpected ${defect.name} is printed as an internal error, with no duplicate stack trace lines`, () => {
    const [first, ...frames] = errorText(defect).trimEnd().split('\n');
    assert.equal(first, 'error [Internal] x is undefined');
    assert.match(frames[0] ?? '', /^ {4}at .*error-text\.test\.ts/);
    assert.ok(
      frames.every((frame) => frame.startsWith('    at ')),
      frames.join('\n'),
    );
    assert.equal(new Set(frames).size, frames.length);
  });
}

it('the word "thaw" in an error message is changed to "./thaw" only inside backquoted commands', () => {
  assert.equal(
    withCommandName('thaw says: `thaw plan`, `thaw run`', './thaw'),
    'thaw says: `./thaw plan`, `./thaw run`',
  );
});

it('a thrown value that is not an Error is printed as an internal error', () =>
  assert.equal(errorText('boom').split('\n')[0], 'error [Internal] boom'));
