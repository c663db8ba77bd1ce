import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { test } from 'node:test';
import { awaitLauncher } from './await-launcher.ts';

const launched = { THAW_LAUNCHED: '1', THAW_NAME: 'early' };
const said = { THAW_COORDINATOR: 'said', THAW_NAME: 'late' };
const line = `${JSON.stringify(said)}\n`;

for (const [what, env, input, expected] of [
  ['that no launcher has started does not wait', { THAW_NAME: 'early' }, line, { THAW_NAME: 'early' }],
  [
    'that knows its coordinator does not wait',
    { ...launched, THAW_COORDINATOR: 'known' },
    line,
    { ...launched, THAW_COORDINATOR: 'known' },
  ],
  [
    'that was launched takes the first line over its environment',
    launched,
    `${line}{}\n`,
    { THAW_LAUNCHED: '1', ...said },
  ],
  ['whose launcher has gone has no environment', launched, '', null],
] as const) {
  test(`a trainer ${what}`, async (context) => {
    context.mock.getter(process, 'stdin', () => Readable.from([input]));
    assert.deepEqual(await awaitLauncher(env), expected);
  });
}
