import assert from 'node:assert/strict';
import fs from 'node:fs';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { jsonLines } from '../../../test/support/json-lines.ts';
import { createLogger, logLevelOf } from './logger.ts';

it('the logger synchronously appends one JSON object per line, with its name and PID', async (context) => {
  const folder = await temporaryFolder(context);
  const file = path.join(folder, 'logs', 'trainer-0.jsonl');
  createLogger({ name: 'trainer-0', file }).info({ step: 3 }, 'ready');
  createLogger({ name: 'trainer-0', file }).warn('again');
  const lines = jsonLines(await readFile(file, 'utf8'));
  assert.deepEqual(
    lines.map(({ msg, name, pid }) => [msg, name, pid]),
    [
      ['ready', 'trainer-0', process.pid],
      ['again', 'trainer-0', process.pid],
    ],
  );
  assert.equal(lines[0]?.step, 3);
  assert.match(String(lines[0]?.time), /^\d{4}-\d\d-\d\dT/);
});

it('THAW_LOG_LEVEL accepts only known level names', () => {
  assert.equal(logLevelOf(undefined), undefined);
  assert.equal(logLevelOf('debug'), 'debug');
  assert.throws(() => logLevelOf('loud'), {
    code: 'SettingInvalid',
    message: /^THAW_LOG_LEVEL: .*"loud".*debug, info, warn, error/,
  });
});

it('the logger writes lines at or above its level to both configured log files', async (context) => {
  const folder = await temporaryFolder(context);
  const [file, copy] = [path.join(folder, 'log'), path.join(folder, 'copy')];
  const log = createLogger({ name: 'coordinator', file, copy, level: 'warn' });
  log.info('quiet');
  log.warn('loud');
  for (const one of [file, copy]) assert.equal(JSON.parse(await readFile(one, 'utf8')).msg, 'loud');
});

it('the logger continues on a full disk, and reports the failure once', async (context) => {
  const log = createLogger({ name: 'trainer-0', file: path.join(await temporaryFolder(context), 'log') });
  const said = context.mock.method(process.stderr, 'write', () => true);
  context.mock.method(fs, 'writeSync', () => {
    throw Object.assign(new Error('no space'), { code: 'ENOSPC' });
  });
  for (const line of ['one', 'two', 'three']) log.info(line);
  context.mock.restoreAll();
  assert.match(said.mock.calls.map((call) => call.arguments[0]).join(''), /^.*trainer-0.*: no space\n$/);
});
