import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sendRingBuffer } from './frame-sender.ts';

test('the send ring buffer never overwrites payloads that are still waiting to be sent', () => {
  const [waitingBytes, largestBytes] = [4000, 1000];
  const memory = sendRingBuffer(waitingBytes, largestBytes);
  let waiting: { readonly room: Int16Array; readonly value: number }[] = [];
  for (let value = 1; value < 2000; value++) {
    let bytes = 0;
    const newestFirst = waiting.toReversed().filter(({ room }) => {
      bytes += room.byteLength;
      return bytes < waitingBytes;
    });
    waiting = newestFirst.toReversed();
    const room = memory.next(1 + ((value * 7919) % 500));
    room.fill(value);
    waiting.push({ room, value });
    for (const sent of waiting)
      assert.ok(
        sent.room.every((found) => found === sent.value),
        `payload ${sent.value}`,
      );
  }
});
