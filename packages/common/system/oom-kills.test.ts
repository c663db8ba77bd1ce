import assert from 'node:assert/strict';
import os from 'node:os';
import { describe, it } from 'node:test';
import { watchOomKills } from './oom-kills.ts';

/** Counts only grow, for the process that this test is too. */
let kills = 1000;

/** A machine on which the kernel ends `count` processes while one runs. */
function afterKills(count: number, files: (kills: number) => Readonly<Record<string, string>>): () => string | null {
  const wasShort = watchOomKills((file) => files(kills)[file] ?? null);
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

describe('a process killed by SIGKILL', () => {
  for (const [version, files] of [
    ['version 2', version2],
    ['version 1', version1],
  ] as const) {
    it(`is reported as out of memory if the OOM kill counter of its cgroup (${version}) increased`, () => {
      assert.match(afterKills(1, files)() ?? '', /kernel killed .*memory \(.* \d+\.\d GB\)$/);
      assert.equal(afterKills(0, files)(), null);
    });
  }

  it('is reported as probably out of memory if the only evidence is the machine-wide OOM kill counter', () => {
    const said = afterKills(1, (count) => ({ '/proc/vmstat': `nr_free_pages 5\noom_kill ${count}\n` }))();
    assert.match(said ?? '', /probably .*memory/);
  });

  it('is not reported as out of memory if every OOM kill was already attributed to another process', () => {
    const [first, second, third] = [version2, version2, version2].map((files) => afterKills(0, files));
    kills += 2;
    assert.deepEqual(
      [first, third, second].map((wasShort) => wasShort?.() !== null),
      [true, true, false],
    );
  });

  it("is reported with the applicable memory limit: the cgroup's or the machine's", (context) => {
    context.mock.method(os, 'totalmem', () => 8e9);
    const limit = context.mock.method(process, 'constrainedMemory');
    for (const [bytes, words] of [
      [2e9, /cgroup.* 2\.0 GB/],
      [0, /machine.* 8\.0 GB/],
      [2 ** 64, /machine.* 8\.0 GB/],
    ] as const) {
      limit.mock.mockImplementation(() => bytes);
      assert.match(afterKills(1, version2)() ?? '', words);
    }
  });

  it('gets no out-of-memory explanation if no OOM kill counter exists', () =>
    assert.equal(watchOomKills(() => null)(), null));
});
