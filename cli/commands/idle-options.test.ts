import assert from 'node:assert/strict';
import { it } from 'node:test';
import { parseJobFile } from '@thaw/job/parse.ts';
import { fieldOverrides } from '@thaw/terminal/command/options.ts';
import { aTinyJob } from '../../test/support/fixtures/tiny-job.ts';
import { idleOptionWarnings, idleSweepWarnings } from './idle-options.ts';
import { defaultListenAddress, type RunOptions } from './run-options.ts';

const optionsOf = (given: object) => ({ set: [], listen: defaultListenAddress, ...given }) as unknown as RunOptions;
const rate = 'train.optimizer.adam.learningRate=0.1';

for (const [given, expected] of [
  [{ epochs: 2, fresh: true, set: [rate, 'output.uri=file:a', 'trainers.replicas=2'] }, /^$/],
  [{ epochs: 9 }, /^epochs=9 .*stages\[N\]\.epochs$/],
  [{ set: [rate, 'train.schedule.stages[0].learningRate=1'] }, /^train\.optimizer.*own learningRate/],
  [{ out: 'b', set: ['output.uri=file:a'] }, /^output\.uri.*--out/],
  [{ resume: 'b', set: ['output.uri=file:a'] }, /^output\.uri.*--resume/],
  [{ trainers: 1, set: ['trainers.replicas=2'] }, /^trainers\.replicas.*--trainers/],
  [{ resume: 'b', finish: true, epochs: 1 }, /^epochs=1.*--finish/],
  [{ resume: 'b', fresh: true }, /^--fresh/],
] as const) {
  it(`the warnings about the options ${JSON.stringify(given)} match ${expected}`, () => {
    const options = optionsOf(given);
    const parsed = parseJobFile(aTinyJob(), 'job.yaml', fieldOverrides(options));
    assert.match(idleOptionWarnings(parsed, options).join('\n'), expected);
  });
}

it('a sweep warns about the options for other machines', () => {
  assert.deepEqual(idleSweepWarnings(optionsOf({})), []);
  const warnings = idleSweepWarnings(optionsOf({ listen: '0.0.0.0:7000', insecurePlaintext: true }));
  assert.deepEqual(
    warnings.map((one) => one.split(' ')[0]),
    ['--listen', '--insecure-plaintext'],
  );
});
