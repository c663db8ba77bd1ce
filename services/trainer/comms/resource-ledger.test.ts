import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import { newBoardBuffer, progressBoard } from '@thaw/training/link/progress-board.ts';
import { resourceLedger } from './resource-ledger.ts';

function aTrainer(context: TestContext) {
  let now = 0;
  context.mock.method(performance, 'now', () => now);
  const buffer = newBoardBuffer();
  const [board, ledger] = [progressBoard(buffer), resourceLedger(progressBoard(buffer))];
  const pass = (seconds: number): void => {
    now += 1000 * seconds;
  };
  const spent = () =>
    Object.fromEntries(
      Object.entries(ledger.seconds()).flatMap(([name, seconds]) =>
        seconds > 0.01 ? [[name, Math.round(seconds)]] : [],
      ),
    );
  return { board, ledger, pass, spent };
}

for (const phase of ['features', 'compute', 'evaluate'] as const) {
  it(`waiting for samples counts as download time during a download, else as decoding time (${phase} phase)`, async (context) => {
    const { board, ledger, pass, spent } = aTrainer(context);
    board.enter(phase);
    ledger.setDownloading(true);
    pass(2);
    let resolve = (): void => undefined;
    const promise = new Promise<void>((given) => {
      resolve = given;
    });
    const waiting = board.waitFor('samples', promise);
    pass(30);
    assert.deepEqual(spent(), { compute: 2, bucket: 30 });
    ledger.setDownloading(false);
    pass(5);
    resolve();
    await waiting;
    pass(1);
    assert.deepEqual(spent(), { compute: 3, bucket: 30, decoding: 5 });
    assert.equal(Math.round(board.get('featureWaitSeconds')), phase === 'features' ? 35 : 0);
  });
}

it("the trainer's time breakdown does not count compilation or a failed cache read as compute time", async (context) => {
  const { board, pass, spent } = aTrainer(context);
  board.enter('compute');
  board.setCompiling(true);
  pass(7);
  board.setCompiling(false);
  const failing = board.waitFor('cache', Promise.reject(new Error('gone')));
  pass(3);
  await assert.rejects(failing, /gone/);
  board.enter('exchange');
  board.recomputing(() => pass(2));
  pass(4);
  assert.deepEqual(spent(), { idle: 7, cache: 3, recomputation: 2, exchange: 4 });
});
