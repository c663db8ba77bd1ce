import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readCgroupFile } from './cgroup.ts';

function reading(files: Readonly<Record<string, string>>) {
  return (file: string): string | null => files[file] ?? null;
}

test("limits are read from the process's own cgroup, in both cgroup v1 and v2", () => {
  const groups = '12:cpu,memory:/old/one\n5:memory2:/other\n0::/new/one\n';
  const files = {
    '/proc/self/cgroup': groups,
    '/sys/fs/cgroup/new/one/memory.max': '100',
    '/sys/fs/cgroup/memory/old/one/memory.limit_in_bytes': '200',
    '/sys/fs/cgroup/memory.max': '300',
  };
  assert.equal(readCgroupFile('memory.max', null, reading(files)), '100');
  assert.equal(readCgroupFile('memory.limit_in_bytes', 'memory', reading(files)), '200');
  assert.equal(readCgroupFile('cpu.max', null, reading(files)), null);
});

test("limits are read from the cgroup root if the host's cgroup path is not visible in the container", () => {
  const files = { '/proc/self/cgroup': '0::/machine/docker/1\n', '/sys/fs/cgroup/memory.max': '300' };
  assert.equal(readCgroupFile('memory.max', null, reading(files)), '300');
  assert.equal(readCgroupFile('memory.max', null, reading({ '/sys/fs/cgroup/memory.max': '300' })), '300');
});
