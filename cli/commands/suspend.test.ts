import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { JobStatus } from '@thaw/proto/gen/thaw/v1/JobStatus.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import type { Command } from 'commander';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { capturedWorld } from '../testing/captured-world.ts';
import { serveRun } from '../testing/served-run.ts';
import { resumeCommand, suspendCommand } from './control.ts';

const notSuspended = 'found a job that is not suspended (Training); expected one that is';

interface Case {
  readonly command: (world: World) => Command;
  readonly args: readonly string[];
  readonly state: string;
  readonly problem?: string;
  readonly isRequested: readonly string[];
  readonly written: RegExp;
  readonly error?: RegExp;
}

const cases: Readonly<Record<string, Case>> = {
  'thaw suspend waits until the run is suspended, and prints how to resume it': {
    command: suspendCommand,
    args: [],
    state: 'Suspended',
    isRequested: ['suspend: requested by the user'],
    written: /^digits: suspended after step 100; .*`thaw resume out`\n$/,
  },
  'thaw suspend forwards --reason, and prints JSON with --json': {
    command: suspendCommand,
    args: ['--reason', 'for the night', '--json'],
    state: 'Suspended',
    isRequested: ['suspend: for the night'],
    written: /"step": 100\n/,
  },
  'thaw suspend fails if training ended before the suspension': {
    command: suspendCommand,
    args: [],
    state: 'Exporting',
    isRequested: ['suspend: requested by the user'],
    written: /^$/,
    error: /^not suspended, .*: Exporting$/,
  },
  'thaw resume prints the resumed step and the number of trainers': {
    command: resumeCommand,
    args: [],
    state: 'Gathering',
    isRequested: ['resume'],
    written: /^digits: resumed after step 100 with 2 trainers\n$/,
  },
  'thaw resume rejects a job that is not suspended': {
    command: resumeCommand,
    args: [],
    state: 'Training',
    problem: notSuspended,
    isRequested: ['resume'],
    written: /^$/,
    error: /^found a job that is not suspended \(Training\); expected one that is$/,
  },
};

for (const [what, { command, args, state, problem = null, isRequested, written, error }] of Object.entries(cases)) {
  it(what, async (context) => {
    const folder = await temporaryFolder(context);
    const world = capturedWorld({ cwd: folder, cacheDirectory: folder });
    const told: string[] = [];
    const view = {
      suspend(reason: string) {
        told.push(`suspend: ${reason}`);
        return problem;
      },
      resume() {
        told.push('resume');
        return problem;
      },
    };
    await serveRun(context, folder, { status: { state } satisfies JobStatus, view });
    const ran = command(world).parseAsync(['out', ...args], { from: 'user' });
    if (error)
      await assert.rejects(ran, ({ code, message }: ThawError) => code === 'JobInvalid' && error.test(message));
    else await ran;
    assert.match(world.stdoutText(), written);
    assert.deepEqual(told, isRequested);
  });
}
