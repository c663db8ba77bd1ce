// Plays a synthetic run with warnings on the terminal, as `thaw run` would display it:
//   node --import tsx test/support/view-demo.ts --speed 10 --mode live --ending succeeded --updates 200
// Tests run it on a pseudo-terminal, and it is also useful for visual checks. `--crash-at N` throws at update N to
// simulate a bug; `--ending none` prints no final summary.

import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { createRunView } from '@thaw/cli/view/open-run-view.ts';
import { type RunEnding, viewMode } from '@thaw/cli/view/run-view.ts';
import { simulateRun } from '@thaw/cli/view/testing/simulated-run.ts';

const { values } = parseArgs({
  options: {
    speed: { type: 'string', default: '10' },
    mode: { type: 'string' },
    ending: { type: 'string', default: 'succeeded' },
    updates: { type: 'string' },
    'crash-at': { type: 'string' },
  },
});

const { updates, report, began } = simulateRun();
const speed = Number(values.speed);
const start = performance.now();
const clock = {
  monotonic: () => (performance.now() - start) * speed,
  wall: () => began + (performance.now() - start) * speed,
};

const endings: Readonly<Record<string, RunEnding>> = {
  succeeded: { kind: 'succeeded', out: 'out/digits', report, predictCommand: 'thaw predict out/digits IMAGE' },
  failed: {
    kind: 'failed',
    code: 'TrainerLost',
    message: 'trainer-1 (pid 4711) was lost in stage "block5" after step 120: it was killed by SIGKILL',
    kept: 'out/digits keeps the log files and events.jsonl.',
    logLines: ['{"level":30,"msg":"ready"}', '{"level":50,"msg":"out of memory"}'],
  },
  cancelled: { kind: 'cancelled', kept: 'out/digits keeps the log files and events.jsonl.' },
};

const mode =
  values.mode === 'live' || values.mode === 'plain' || values.mode === 'json'
    ? values.mode
    : viewMode({ json: false, isTerminal: process.stderr.isTTY === true, env: process.env });
const view = createRunView({ mode, stdout: process.stdout, stderr: process.stderr, clock });
const end = (): void => {
  const ending = endings[values.ending];
  if (ending) view.end(ending);
};
process.on('SIGINT', () => {
  end();
  process.exit(130);
});

view.starting('starting nats-server');
await delay(500 / speed);
view.starting('starting the coordinator');
const warnEvery = 50;
for (const [i, { at, update }] of updates.slice(0, Number(values.updates ?? updates.length)).entries()) {
  const wait = at / speed - (performance.now() - start);
  if (wait > 0) await delay(wait);
  view.update(update);
  if (i % warnEvery === warnEvery - 1)
    view.warn(`made-up warning ${i + 1} of a process, longer than a narrow terminal`);
  if (String(i) === values['crash-at']) throw new Error('a made-up defect');
}
end();
