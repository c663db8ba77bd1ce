// The inference process. It holds one model and serves requests until its parent disconnects. It also runs
// learning-rate range tests and computes frozen features and embeddings. It is a separate process because the
// TensorFlow library writes to stderr freely, and a crash in the library kills the host process.

import { writeSync } from 'node:fs';
import { observeEngine } from '@thaw/engine/create-engine.ts';
import { reportActivity } from '@thaw/engine/watchdog/report-activity.ts';
import { requestHandler } from './request-handler.ts';

observeEngine(reportActivity(Number(process.env.THAW_ACTIVITY_DESCRIPTOR)));

const handleMessage = requestHandler({
  send: (message) => void process.send?.(message),
  lost(reason) {
    writeSync(process.stderr.fd, `\n${reason}\n`);
    process.exit(1);
  },
});

// Ctrl-C reaches every process in the terminal; this one exits when its parent does.
process.on('SIGINT', () => undefined);
process.on('disconnect', () => process.exit(0));
process.on('message', handleMessage);
