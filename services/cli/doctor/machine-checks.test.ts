import assert from 'node:assert/strict';
import os from 'node:os';
import { describe, it } from 'node:test';
import { cgroupCpuLimit } from '@thaw/common/system/cpu-cores.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { mockMachine } from '../processes/testing/mock-machine.ts';
import { checkNodeVersion } from './installed-components.ts';
import { checkCacheFolder, checkCpu, checkMemory, checkWorkingFolder } from './machine-checks.ts';

describe('the limit on CPU cores', () => {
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
        cgroupCpuLimit((file) => files[file] ?? null),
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
    [8e9, 'ok', '8.0 GB, 3.0 GB free, no limit'],
    [2e9, 'ok', '2.0 GB, 2.0 GB free, cgroup limit (the machine has 8.0 GB)'],
    [1.9e9, 'note', '1.9 GB, 1.9 GB free, cgroup limit (the machine has 8.0 GB)'],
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

describe('processors', () => {
  for (const [allowed, found] of [
    [undefined, 'CPU cores: 8, no limit (Xeon)'],
    [1.5, 'CPU cores: 8, cgroup limit 1.5 (Xeon)'],
  ] as const) {
    it(`are ${found}`, (context) => {
      mockMachine(context, { processors: 8, allowed });
      context.mock.method(os, 'cpus', () => [{ model: ' Xeon ' }]);
      assert.equal(checkCpu().found, found);
    });
  }
});

describe('folders', () => {
  for (const [check, freeBytes, free, advice] of [
    [checkCacheFolder, 2e9, '2.0 GB', undefined],
    [checkCacheFolder, 1.9e9, '1.9 GB', 'free some space: 2.0 GB is enough'],
    [checkWorkingFolder, 1e9, '1.0 GB', undefined],
    [checkWorkingFolder, 0.9e9, '900.0 MB', 'free some space: 1.0 GB is enough'],
  ] as const) {
    it(`with ${free} free get ${advice ?? 'no advice'}`, async (context) => {
      mockMachine(context, { freeBytes });
      const { part: _, ...found } = await check(os.tmpdir());
      const verdict = advice ? { state: 'note', advice } : { state: 'ok' };
      assert.deepEqual(found, { found: `${os.tmpdir()}, ${free} free`, ...verdict });
    });
  }

  it('that are not there yet are missing where the one above them may not be written', async (context) => {
    const readOnly = await temporaryFolder(context);
    mockMachine(context, { readOnly });
    const { state, found } = await checkCacheFolder(`${readOnly}/a/b`);
    assert.deepEqual([state, found], ['missing', `${readOnly}/a/b (not created yet): not writable`]);
  });
});
