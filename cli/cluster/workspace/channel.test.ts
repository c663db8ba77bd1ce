import assert from 'node:assert/strict';
import { PassThrough } from 'node:stream';
import { it } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { openChannel } from './channel.ts';

const hearing = (text: string) => openChannel(new PassThrough().end(text), new PassThrough()).receive();

it('the connection to the workspace pod applies backpressure to writes', async () => {
  const output = new PassThrough({ highWaterMark: 1 });
  const writing = openChannel(new PassThrough(), output).write(Buffer.from('some bytes'));
  assert.equal(await Promise.race([writing, turn('waits')]), 'waits');
  output.resume();
  await writing;
});

it('the connection to the workspace pod rejects an unterminated message longer than 1 MiB', async () => {
  await assert.rejects(hearing('x'.repeat(2 ** 20)), { code: 'ClusterFailed', message: /lost/ });
  await assert.rejects(hearing('x'.repeat(2 ** 20 + 1)), { code: 'ProtocolViolation', message: /unterminated/ });
});

it('the error for a non-JSON message from the workspace pod quotes the first 200 characters', async () => {
  const message = /"x{200}"; expected JSON$/;
  await assert.rejects(hearing(`${'x'.repeat(201)}\n`), { message });
});
