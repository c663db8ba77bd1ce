import assert from 'node:assert/strict';
import { PassThrough } from 'node:stream';
import { test } from 'node:test';
import { capturedWorld } from '../testing/captured-world.ts';
import { questionReader } from './run-chat.ts';

const [controlC, controlD, left, up] = ['\x03', '\x04', '\x1b[D', '\x1b[A'];
const pasted = (text: string): string => `\x1b[200~${text}\x1b[201~`;

/** A terminal on which keys are typed, each time after the question is asked for. */
function aTerminal() {
  const { stderr, stderrText: shown } = capturedWorld({ cwd: '.', cacheDirectory: '.' });
  const stdin = new PassThrough();
  const next = questionReader({ stdin, stderr: Object.assign(stderr, { isTTY: true }) });
  const type = (keys: string): Promise<string | null> => {
    const question = next();
    stdin.write(keys);
    return question;
  };
  return { type, shown, stdin };
}

for (const [what, keys, question] of [
  ['the chat prompt trims a message and skips blank lines', '  \r\r a \r', 'a'],
  ['a backslash inside a line is a literal character', 'a\\b\r', 'a\\b'],
  ['a backslash at the end of a pasted line is a literal character', `${pasted('a\\\rb')}\r`, 'a\\\nb'],
  ['a line that ends in a continuation backslash is not submitted', `a\\\r${controlD}`, null],
  ['a pasted newline does not submit the message', `${pasted('a\r')}${controlD}`, null],
  ['a whitespace-only line is not submitted', ` \r${controlD}`, null],
  ['Ctrl-C drops the whole line, wherever the cursor is', `wrong${left}${left}${controlC}a\r`, 'a'],
  ['Ctrl-C on an empty continuation line discards the previous lines', `wrong\\\r${controlC}a\r`, 'a'],
  ['Ctrl-C at an empty prompt ends the conversation', controlC, null],
] as const) {
  test(what, async () => assert.equal(await aTerminal().type(keys), question));
}

test('chat input supports type-ahead and recalls earlier messages with the up arrow', async () => {
  const { type } = aTerminal();
  assert.deepEqual([await type('a\rb'), await type('c\r'), await type(`${up}${up}\r`)], ['a', 'bc', 'a']);
});

test('the chat prompt changes from ">" to "." on the continuation lines of a message', async () => {
  const { type, shown, stdin } = aTerminal();
  await type(`a\\\r${controlC}b\r`);
  assert.deepEqual([...new Set(shown().match(/[>.] /g))], ['> ', '. ']);
  assert.equal(shown().match(/[>.] /g)?.at(-1), '> ');
  assert.ok(shown().endsWith('\x1b[?2004l'));
  await type(controlD);
  assert.ok(shown().endsWith('\x1b[?2004l\n'));
  assert.equal(stdin.listenerCount('keypress'), 0);
});
