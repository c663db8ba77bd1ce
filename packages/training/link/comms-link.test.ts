import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import { networkEnvironment } from '@thaw/common/network/network-environment.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { freePorts } from '../../../test/support/free-ports.ts';
import { commsThread } from './comms-link.ts';

test("a crash of the comms thread fails the trainer's pending calls and does not block close()", async (context) => {
  const cacheDirectory = await temporaryFolder(context);
  const link = await commsThread()({
    coordinator: `127.0.0.1:${await freePorts()}`,
    launched: false,
    name: 'trainer-0',
    incarnation: '00000000000000aa',
    isGuest: false,
    logFile: path.join(cacheDirectory, 'log.jsonl'),
    logLevel: undefined,
    node: 'node-1',
    mesh: { port: 0, certificateFolder: null, isWithinNode: false, isPlaintextAllowed: false, env: {} },
    cacheDirectory,
    certificates: null,
    token: null,
    listen: '127.0.0.1:0',
    metricsListen: '127.0.0.1:0',
    network: networkEnvironment({}),
  });
  const waiting = assert.rejects(link.welcome(), {
    code: 'Internal',
    message: /the comms thread failed: .*(observation|seconds|undefined)/,
  });
  // A message that the thread cannot read ends it.
  link.observe({ kind: 'round' } as Parameters<typeof link.observe>[0]);
  await waiting;
  await link.close();
});
