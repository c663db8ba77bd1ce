import assert from 'node:assert/strict';
import os from 'node:os';
import { describe, it } from 'node:test';
import { watchMemoryKills } from './memory-kills.ts';

/** Counts only grow, for the process that this test is too. */
let kills = 1000;

/** A machine on which the kernel ends `count` processes while one runs. */
function afterKills(count: number, files: (kills: number) => Readonly<Record<string, string>>): () => string | null {
  const wasShort = watchMemoryKills((file) => files(kills)[file] ?? null);
  kills += count;
  return wasShort;
}

const version2 = (count: number) => ({
  '/proc/self/cgroup': '0::/kubepods/a\n',
  '/sys/fs/cgroup/memory.events': `oom 9\noom_kill ${count}\noom_group_kill 0\n`,
  '/proc/vmstat': 'oom_kill 7\n',
});
const version1 = (count: number) => ({
  '/proc/self/cgroup': '5:cpu,memory:/docker/b\n0::/\n',
  '/sys/fs/cgroup/memory/docker/b/memory.oom_control': `oom_kill_disable 0\nunder_oom 0\noom_kill ${count}\n`,
});

describe('a process that SIGKILL has ended', () => {
  for (const [version, files] of [
    ['version 2', version2],
    ['version 1', version1],
  ] as const) {
    it(`was short of memory where its control group of ${version} counts one more`, () => {
      assert.match(afterKills(1, files)() ?? '', /^the kernel ended it because memory was short \(.* \d+\.\d GB\)$/);
      assert.equal(afterKills(0, files)(), null);
    });
  }

  it('was most likely so where only the machine counts', () => {
    const said = afterKills(1, (count) => ({ '/proc/vmstat': `nr_free_pages 5\noom_kill ${count}\n` }))();
    assert.match(said ?? '', /^the kernel ended it, most likely, because memory was short/);
  });

  it('is one of as many as the kernel has ended', () => {
    const [first, second, third] = [version2, version2, version2].map((files) => afterKills(0, files));
    kills += 2;
    assert.deepEqual(
      [first, third, second].map((wasShort) => wasShort?.() !== null),
      [true, true, false],
    );
  });

  it('is said to have had the limit of its control group, or the memory of the machine', (context) => {
    context.mock.method(os, 'totalmem', () => 8e9);
    const limit = context.mock.method(process, 'constrainedMemory');
    for (const [bytes, words] of [
      [2e9, '(its control group may use 2.0 GB)'],
      [0, '(the machine has 8.0 GB)'],
      [2 ** 64, '(the machine has 8.0 GB)'],
    ] as const) {
      limit.mock.mockImplementation(() => bytes);
      assert.equal(afterKills(1, version2)(), `the kernel ended it because memory was short ${words}`);
    }
  });

  it('is not explained where nothing is counted', () => assert.equal(watchMemoryKills(() => null)(), null));
});
