import assert from 'node:assert/strict';
import { it } from 'node:test';
import { guardTerminal } from './terminal-guard.ts';

it('the live view restores the terminal on Ctrl-Z or exit, and redraws on SIGCONT', (context) => {
  const happened: unknown[] = [];
  context.mock.method(process, 'kill', (pid: number, signal: string) => happened.push([pid, signal]));
  const release = (): void => void happened.push('release');
  const takeOff = guardTerminal({ release, resume: () => void happened.push('resume') });
  const stopAndGoOn = (): boolean => {
    for (const signal of ['SIGTSTP', 'SIGCONT'] as const) process.emit(signal, signal);
    return process.listeners('exit').includes(release);
  };
  const releasesAtExit = stopAndGoOn();
  takeOff();
  assert.deepEqual([releasesAtExit, stopAndGoOn()], [true, false]);
  assert.deepEqual(happened, ['release', [process.pid, 'SIGSTOP'], 'resume']);
});
