import assert from 'node:assert/strict';
import { readdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { after, test } from 'node:test';
import {
  type Field,
  type Fields,
  fieldsOf,
  messagesOf,
  textsOf,
} from '../../../../test/support/exported/protobuf-fields.ts';
import { folderWith, temporaryFolder } from '../../../../test/support/fixtures/temporary-folder.ts';
import { curvesIn } from '../../testing/curves-in.ts';
import type { RunUpdate } from '../tracker.ts';
import { recordsIn } from './event-messages.ts';
import { openTensorboard } from './tensorboard-folder.ts';

const folder = await temporaryFolder({ after });

const epochs = (...numbers: readonly number[]): RunUpdate => ({
  events: numbers.map((epoch) => ({
    event: { kind: 'epochTrained' } as never,
    at: 1000 * epoch,
    points: [{ set: 'train', epoch, metrics: { loss: epoch + 0.5 } }],
  })),
  losses: numbers.map((epoch) => ({ at: 1000 * epoch, step: 10 * epoch + 10, loss: 2 })),
});

const run = async (uid: string, news: RunUpdate): Promise<void> => {
  const board = await openTensorboard({ folder, uid, now: 5000, parameters: { seed: 7 } });
  await board.add(news);
  await board.close();
};

test('a resumed run does not log the same epoch to TensorBoard twice', async () => {
  await run('A', epochs(0, 1));
  await run('A', epochs(0, 1, 2));
  assert.deepEqual(await curvesIn(path.join(folder, 'train')), {
    epoch_loss: [
      [0, 0.5],
      [1, 1.5],
      [2, 2.5],
    ],
    batch_loss: [
      [10, 2],
      [20, 2],
      [30, 2],
    ],
  });
  const files = await readdir(path.join(folder, 'train'));
  assert.deepEqual(files.sort(), ['events.out.tfevents.5.thaw.A', 'events.out.tfevents.6.thaw.A']);
  const above = (await readdir(folder)).filter((name) => name.startsWith('events'));
  assert.deepEqual(above, ['events.out.tfevents.6.thaw.A'], 'the parameters are there once');
});

test('a new job deletes the event files that another job left in the same TensorBoard folder', async () => {
  await run('A', epochs(0, 1));
  await run('B', epochs(0));
  assert.deepEqual(await readdir(path.join(folder, 'train')), ['events.out.tfevents.5.thaw.B']);
  assert.deepEqual(await curvesIn(path.join(folder, 'train')), { epoch_loss: [[0, 0.5]], batch_loss: [[10, 2]] });
});

/** The events in the file of a run, by the numbers that their fields have in TensorBoard's protocol. */
async function eventsIn(run: string): Promise<Fields[]> {
  return recordsIn(await readFile(path.join(run, 'events.out.tfevents.5.thaw.A'))).map(fieldsOf);
}

const doubleOf = ([field]: readonly Field[]): number => Buffer.from(field as Uint8Array).readDoubleLE();

/** The message that these fields lead to, one within the other. */
function inner(message: Fields | undefined, ...fields: readonly number[]): Fields {
  return fields.reduce((outer, field) => messagesOf(outer(field))[0] as Fields, message as Fields);
}

test('a TensorBoard event file starts with a version record, followed by timestamped steps', async (context) => {
  const own = await temporaryFolder(context);
  const board = await openTensorboard({ folder: own, uid: 'A', now: 5000, parameters: {} });
  for (const news of [epochs(1), epochs(1, 2)]) await board.add(news);
  await board.close();
  assert.deepEqual(
    (await eventsIn(path.join(own, 'train'))).map((event) => [doubleOf(event(1)), ...event(2), ...textsOf(event(3))]),
    [[1, 'brain.Event:2'], [1, 1], [1, 20], [2, 2], [2, 30]],
  ); // biome-ignore format: an event after the other
  assert.deepEqual((await readdir(own)).sort(), ['events.out.tfevents.5.thaw.A', 'train']);
});

test("a run's outcome is written as the status of its TensorBoard hparams session", async (context) => {
  for (const [kind, status] of [
    ['jobSucceeded', 1],
    ['jobFailed', 2],
  ] as const) {
    const own = await temporaryFolder(context);
    const board = await openTensorboard({ folder: own, uid: 'A', now: 5000, parameters: {} });
    await board.add({ events: [{ event: { kind } as never, at: 9000, points: [] }], losses: [] });
    await board.close();
    const value = inner((await eventsIn(own)).at(-1), 5, 1);
    const end = inner(value, 9, 1, 2, 4);
    assert.deepEqual([textsOf(value(1)), end(1), doubleOf(end(2))], [['_hparams_/session_end_info'], [status], 9]);
  }
});

test('job parameters are written to TensorBoard at the start, as a text table and as typed hparams', async (context) => {
  const own = await temporaryFolder(context);
  const parameters = { seed: 7, select: 'a|b', nesterov: true, useBias: false, l2: 0 };
  await (await openTensorboard({ folder: own, uid: 'A', now: 5000, parameters })).close();
  const [, event] = await eventsIn(own);
  const [settings, table] = messagesOf(inner(event, 5)(1));
  assert.deepEqual(
    [settings, table].map((value) => [
      ...textsOf(inner(value)(1)),
      ...textsOf(inner(value, 9, 1)(1)),
      ...inner(value, 8)(1),
    ]),
    [
      ['_hparams_/session_start_info', 'hparams', 1],
      ['job', 'text', 7],
    ],
  );
  assert.match(
    textsOf(inner(table, 8)(8)).join(),
    /^\| \| \|\n\| --- \| --- \|\n\| seed \| 7 \|\n\| select \| a\\\|b \|\n/,
  );
  const start = inner(settings, 9, 1, 2, 3);
  assert.deepEqual([doubleOf(inner(event)(1)), doubleOf(start(5))], [5, 5]);
  const typed = messagesOf(start(1)).map((entry) => {
    const value = inner(entry, 2);
    const [numbers, texts, truths] = [value(2).map((one) => doubleOf([one])), textsOf(value(3)), value(4).map(Boolean)];
    return [...textsOf(entry(1)), ...numbers, ...texts, ...truths];
  });
  assert.deepEqual(typed, Object.entries(parameters));
});

test('the metrics of each split are written to a separate TensorBoard folder', async (context) => {
  const own = await folderWith(context, { 'events.out.tfevents.1.laptop.v2': '' });
  const sets = ['validation', 'test', 'retention'] as const;
  const points = sets.map((set, i) => ({ set, epoch: 4, metrics: { loss: i + 1, accuracy: 0.5 } }));
  const board = await openTensorboard({ folder: own, uid: 'A', now: 5000, parameters: {} });
  await board.add({ events: [{ event: { kind: 'tested' } as never, at: 9000, points }], losses: [] });
  await board.close();
  for (const [i, set] of sets.entries())
    assert.deepEqual(await curvesIn(path.join(own, set)), { epoch_loss: [[4, i + 1]], epoch_accuracy: [[4, 0.5]] });
  assert.ok((await readdir(own)).includes('events.out.tfevents.1.laptop.v2'));
});

test('TensorBoard records only the final outcome of a run that failed and was resumed', async (context) => {
  for (const [last, statuses] of [
    ['jobSucceeded', [1]],
    ['jobCancelled', []],
  ] as const) {
    const own = await temporaryFolder(context);
    const board = await openTensorboard({ folder: own, uid: 'A', now: 5000, parameters: {} });
    for (const kind of ['jobFailed', 'jobResumed', last])
      await board.add({ events: [{ event: { kind } as never, at: 9000, points: [] }], losses: [] });
    await board.close();
    const [_version, _settings, ...ends] = await eventsIn(own);
    assert.deepEqual(
      ends.flatMap((event) => inner(event, 5, 1, 9, 1, 2, 4)(1)),
      statuses,
    );
  }
});
