import assert from 'node:assert/strict';
import os from 'node:os';
import { describe, it } from 'node:test';
import { processorLimit } from '../processes/processors.ts';
import { checkNodeVersion } from './installed-parts.ts';
import { checkMemory } from './machine-checks.ts';

describe('the limit on processors', () => {
  const own = '/proc/self/cgroup';
  for (const [what, files, expected] of [
    ['of the own control group', { [own]: '0::/a/b\n', '/sys/fs/cgroup/a/b/cpu.max': '150000 100000\n' }, 1.5],
    ['that is none', { [own]: '0::/\n', '/sys/fs/cgroup/cpu.max': 'max 100000\n' }, null],
    [
      'of a container, whose group is its root',
      { [own]: '0::/host/path\n', '/sys/fs/cgroup/cpu.max': '50000 100000\n' },
      0.5,
    ],
    [
      'of version 1',
      { '/sys/fs/cgroup/cpu/cpu.cfs_quota_us': '200000\n', '/sys/fs/cgroup/cpu/cpu.cfs_period_us': '100000\n' },
      2,
    ],
    [
      'of version 1 that is none',
      { '/sys/fs/cgroup/cpu/cpu.cfs_quota_us': '-1\n', '/sys/fs/cgroup/cpu/cpu.cfs_period_us': '100000\n' },
      null,
    ],
    ['where there are no control groups', {}, null],
  ] as readonly [string, Readonly<Record<string, string>>, number | null][]) {
    it(what, () =>
      assert.equal(
        processorLimit((file) => files[file] ?? null),
        expected,
      ),
    );
  }
});

describe('Node', () => {
  for (const [version, state] of [
    ['18.20.4', 'missing'],
    ['20.18.3', 'missing'],
    ['20.19.0', 'ok'],
    ['22.12.0', 'ok'],
    ['24.0.0', 'ok'],
  ] as const) {
    it(`${version} is ${state}`, () => assert.equal(checkNodeVersion(version).state, state));
  }
});

describe('memory', () => {
  for (const [limit, state, found] of [
    [0, 'ok', '8.0 GB, 3.0 GB free, no limit'],
    [2 ** 63, 'ok', '8.0 GB, 3.0 GB free, no limit'],
    [2e9, 'ok', '2.0 GB, 2.0 GB free, limit of the control group (the machine has 8.0 GB)'],
    [1.9e9, 'note', '1.9 GB, 1.9 GB free, limit of the control group (the machine has 8.0 GB)'],
  ] as const) {
    it(`with a limit of ${limit} bytes is ${state}`, ({ mock }) => {
      mock.method(process, 'constrainedMemory', () => limit);
      mock.method(os, 'totalmem', () => 8e9);
      mock.method(os, 'freemem', () => 3e9);
      const check = checkMemory();
      assert.deepEqual([check.state, check.found], [state, found]);
    });
  }
});
