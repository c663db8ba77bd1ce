import assert from 'node:assert/strict';
import os from 'node:os';
import { describe, it } from 'node:test';
import { cgroupCpuLimit } from '@thaw/common/system/cpu-cores.ts';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { mockMachine } from '../processes/testing/mock-machine.ts';
import { checkNodeVersion } from './installed-components.ts';
import { checkCacheFolder, checkCpu, checkMemory, checkWorkingFolder } from './machine-checks.ts';

describe('the cgroup CPU limit', () => {
  const own = '/proc/self/cgroup';
  for (const [what, files, expected] of [
    [
      "is read from the process's own cgroup",
      { [own]: '0::/a/b\n', '/sys/fs/cgroup/a/b/cpu.max': '150000 100000\n' },
      1.5,
    ],
    ['is null if cpu.max is unlimited', { [own]: '0::/\n', '/sys/fs/cgroup/cpu.max': 'max 100000\n' }, null],
    [
      'is read from the root cgroup in a container',
      { [own]: '0::/host/path\n', '/sys/fs/cgroup/cpu.max': '50000 100000\n' },
      0.5,
    ],
    [
      'is read from the cgroup v1 quota',
      { '/sys/fs/cgroup/cpu/cpu.cfs_quota_us': '200000\n', '/sys/fs/cgroup/cpu/cpu.cfs_period_us': '100000\n' },
      2,
    ],
    [
      'is null for an unlimited cgroup v1 quota',
      { '/sys/fs/cgroup/cpu/cpu.cfs_quota_us': '-1\n', '/sys/fs/cgroup/cpu/cpu.cfs_period_us': '100000\n' },
      null,
    ],
    ['is null without cgroups', {}, null],
  ] as readonly [string, Readonly<Record<string, string>>, number | null][]) {
    it(what, () =>
      assert.equal(
        cgroupCpuLimit((file) => files[file] ?? null),
        expected,
      ),
    );
  }
});

describe("thaw doctor's version check", () => {
  for (const [version, state] of [
    ['18.20.4', 'missing'],
    ['20.18.3', 'missing'],
    ['20.19.0', 'ok'],
    ['22.12.0', 'ok'],
    ['24.0.0', 'ok'],
  ] as const) {
    it(`reports Node ${version} as "${state}"`, () => assert.equal(checkNodeVersion(version).state, state));
  }
});

describe("thaw doctor's memory check", () => {
  for (const [limit, state, found] of [
    [0, 'ok', '8.0 GB, 3.0 GB free, no limit'],
    [2 ** 63, 'ok', '8.0 GB, 3.0 GB free, no limit'],
    [8e9, 'ok', '8.0 GB, 3.0 GB free, no limit'],
    [2e9, 'ok', '2.0 GB, 2.0 GB free, cgroup limit (the machine has 8.0 GB)'],
    [1.9e9, 'note', '1.9 GB, 1.9 GB free, cgroup limit (the machine has 8.0 GB)'],
  ] as const) {
    it(`has the result "${state}" for a cgroup memory limit of ${limit} bytes`, ({ mock }) => {
      mock.method(process, 'constrainedMemory', () => limit);
      mock.method(os, 'totalmem', () => 8e9);
      mock.method(os, 'freemem', () => 3e9);
      const check = checkMemory();
      assert.deepEqual([check.state, check.found], [state, found]);
    });
  }
});

describe("thaw doctor's CPU check", () => {
  for (const [allowed, found] of [
    [undefined, 'CPU cores: 8, no limit (Xeon)'],
    [1.5, 'CPU cores: 8, cgroup limit 1.5 (Xeon)'],
  ] as const) {
    it(`shows the core count and cgroup limit as "${found}"`, (context) => {
      mockMachine(context, { processors: 8, allowed });
      context.mock.method(os, 'cpus', () => [{ model: ' Xeon ' }]);
      assert.equal(checkCpu().found, found);
    });
  }
});

describe("thaw doctor's folder check", () => {
  for (const [check, freeBytes, free, advice] of [
    [checkCacheFolder, 2e9, '2.0 GB', undefined],
    [checkCacheFolder, 1.9e9, '1.9 GB', 'free some space: 2.0 GB is enough'],
    [checkWorkingFolder, 1e9, '1.0 GB', undefined],
    [checkWorkingFolder, 0.9e9, '900.0 MB', 'free some space: 1.0 GB is enough'],
  ] as const) {
    it(`responds to ${free} of free disk space with: ${advice ?? 'no advice'}`, async (context) => {
      mockMachine(context, { freeBytes });
      const { part: _, ...found } = await check(os.tmpdir());
      const verdict = advice ? { state: 'note', advice } : { state: 'ok' };
      assert.deepEqual(found, { found: `${os.tmpdir()}, ${free} free`, ...verdict });
    });
  }

  it('fails for a cache folder that cannot be created because its parent is read-only', async (context) => {
    const readOnly = await temporaryFolder(context);
    mockMachine(context, { readOnly });
    const { state, found } = await checkCacheFolder(`${readOnly}/a/b`);
    assert.deepEqual([state, found], ['missing', `${readOnly}/a/b (not created yet): not writable`]);
  });
});
