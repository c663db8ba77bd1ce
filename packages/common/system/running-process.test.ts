import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { isRunning, processIdentity } from './running-process.ts';

const skip = process.platform === 'linux' ? false : 'only Linux has /proc';

test('a process counts as running only if its PID exists and has not been reused', { skip }, () => {
  assert.ok(isRunning(process.pid));
  assert.ok(isRunning(process.pid, processIdentity(process.pid) ?? ''));
  assert.ok(!isRunning(process.pid, 'another boot 1'));
  assert.ok(!isRunning(2 ** 30));
});

test('a zombie is not running', { skip }, async (t) => {
  // The shell execs a program that never reaps children; until then the shell may reap them.
  const parent = spawn('sh', ['-c', 'sleep 60 & echo $!; exec sleep 60'], { stdio: ['ignore', 'pipe', 'ignore'] });
  t.after(() => parent.kill('SIGKILL'));
  const [line] = await once(parent.stdout, 'data');
  const pid = Number.parseInt(String(line), 10);
  while (readFileSync(`/proc/${parent.pid}/comm`, 'utf8') !== 'sleep\n') await delay(10);
  process.kill(pid, 'SIGKILL');
  while (isRunning(pid)) await delay(10);
  assert.doesNotThrow(() => process.kill(pid, 0), 'its number is still taken');
});

test('a process is identified by boot ID and start time, regardless of its name', { skip }, (t) => {
  const name = readFileSync('/proc/self/comm', 'utf8').trim();
  t.after(() => writeFileSync('/proc/self/comm', name));
  writeFileSync('/proc/self/comm', 'plain');
  const boot = readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').slice(0, 36);
  // The start is field 22 of proc_pid_stat(5).
  const identity = `${boot} ${readFileSync('/proc/self/stat', 'utf8').split(' ')[21]}`;
  writeFileSync('/proc/self/comm', 'a) Z (b');
  assert.deepEqual([processIdentity(process.pid), isRunning(process.pid, identity)], [identity, true]);
});
