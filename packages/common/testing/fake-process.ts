// A fake process for testing code that handles signals, writes output and exits. It records events in order.

import { EventEmitter } from 'node:events';
import { PassThrough } from 'node:stream';
import { setImmediate as turn } from 'node:timers/promises';

export interface FakeProcess {
  readonly own: NodeJS.Process;
  readonly stdin: PassThrough;
  /** Records a custom event. Events after the exit are dropped, because a real process would not run. */
  note(...event: readonly unknown[]): void;
  /** The events since the last call, such as `['stderr', text]` and `['exit', 1]`, once promises have settled. */
  happened(): Promise<(readonly unknown[])[]>;
}

export function fakeProcess(fields: Partial<NodeJS.Process> = {}): FakeProcess {
  const events: (readonly unknown[])[] = [];
  let hasExited = false;
  const note = (...event: readonly unknown[]): void => {
    if (!hasExited) events.push(event);
  };
  const output = (name: string) => Object.assign(new EventEmitter(), { write: (text: string) => note(name, text) });
  const exit = (status: number): void => {
    note('exit', status);
    hasExited = true;
  };
  const stdin = new PassThrough();
  const streams = { stdin, stdout: output('stdout'), stderr: output('stderr') };
  return {
    own: Object.assign(new EventEmitter(), { ...streams, exit }, fields) as unknown as NodeJS.Process,
    stdin,
    note,
    async happened() {
      await turn();
      return events.splice(0);
    },
  };
}
