import assert from 'node:assert/strict';
import { EventEmitter } from 'node:events';
import { it } from 'node:test';
import { withoutPauses } from '../testing/scripted-processes.ts';
import { watchJob } from './watch-job.ts';

for (const [what, endings, isOver, opened, heard] of [
  [
    'a broken watch stream is reopened until the coordinator closes it normally',
    ['error', 'error', 'end'],
    false,
    3,
    'whole',
  ],
  ['a broken watch stream is not reopened once the coordinator has exited', ['error', 'end'], true, 1, 'broken'],
] as const) {
  it(what, async (context) => {
    const pauses = withoutPauses(context);
    const [shown, cancelled]: [unknown[], number[]] = [[], []];
    let streams = 0;
    const watch = () => {
      const [stream, number] = [new EventEmitter(), streams++];
      setImmediate(() => [stream.emit('data', number), stream.emit(endings[number] ?? 'end')]);
      return Object.assign(stream, { cancel: () => cancelled.push(number) });
    };
    const watching = watchJob({ watch } as never, { show: (update) => shown.push(update), isOver: () => isOver });
    assert.equal(await watching.ended, heard);
    watching.cancel();
    assert.deepEqual([shown, cancelled], [[0, 1, 2].slice(0, opened), [opened - 1]]);
    assert.deepEqual(pauses, Array(opened - 1).fill(100));
  });
}
