// Exchanges messages and raw bytes over a pair of streams, such as between this machine and a pod. A message is one
// line of JSON, and byte counts are known in advance. The protocol does not rely on EOF, which a forwarded stream may
// not deliver.

import { once } from 'node:events';
import type { Readable, Writable } from 'node:stream';
import { errorCodeOf } from '@thaw/common/errors/catalogue.ts';
import { ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';

export interface Channel {
  send(message: object): Promise<void>;
  write(bytes: Uint8Array): Promise<void>;
  /** Waits for the next message. Throws the peer's reported error, or ClusterFailed if the connection is lost. */
  receive<Message>(): Promise<Message>;
  /** Receives messages until the peer calls `end`. */
  receiveAll<Message>(): Promise<Message[]>;
  /** Marks the end of a sequence of messages. */
  end(): Promise<void>;
  /** Streams the next `count` bytes. */
  bytes(count: number): AsyncGenerator<Buffer>;
  /** Reports an error to the other side. */
  fail(thrown: unknown): Promise<void>;
}

const lineBytesMax = 1024 * 1024;
const newline = 10;

export function openChannel(input: Readable, output: Writable): Channel {
  const chunks = input[Symbol.asyncIterator]() as AsyncIterator<Buffer>;
  let buffered: Buffer = Buffer.alloc(0);
  const nextChunk = async (): Promise<Buffer> => {
    const { value, done } = await chunks.next();
    if (!done) return value;
    throw new ThawError('ClusterFailed', 'the connection to the workspace was lost; rerun the command to resume');
  };
  const write = async (bytes: Uint8Array | string): Promise<void> => {
    if (!output.write(bytes)) await once(output, 'drain');
  };
  const send = (message: object): Promise<void> => write(`${JSON.stringify(message)}\n`);
  const receive = async <Message>(): Promise<Message> => {
    while (!buffered.includes(newline)) {
      if (buffered.length > lineBytesMax) throw new ThawError('ProtocolViolation', 'received an unterminated message');
      buffered = Buffer.concat([buffered, await nextChunk()]);
    }
    const end = buffered.indexOf(newline);
    const text = buffered.toString('utf8', 0, end);
    buffered = buffered.subarray(end + 1);
    const message = parsed(text) as { readonly failed?: { readonly code: string; readonly message: string } };
    if (message.failed) throw new ThawError(errorCodeOf(message.failed.code), message.failed.message);
    return message as Message;
  };
  return {
    send,
    write,
    receive,
    async receiveAll<Message>() {
      const messages: Message[] = [];
      for (;;) {
        const message = await receive<Message & { readonly isEnd?: true }>();
        if (message.isEnd) return messages;
        messages.push(message);
      }
    },
    end: () => send({ isEnd: true }),
    async *bytes(count) {
      let left = count;
      while (left > 0) {
        if (buffered.length === 0) buffered = await nextChunk();
        const chunk = buffered.subarray(0, left);
        buffered = buffered.subarray(chunk.length);
        left -= chunk.length;
        yield chunk;
      }
    },
    fail(thrown) {
      const { code, message } = toThawError(thrown);
      return send({ failed: { code, message } });
    },
  };
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text) as unknown;
  } catch (cause) {
    const found = text.slice(0, 200);
    throw new ThawError('ProtocolViolation', `the workspace sent ${JSON.stringify(found)}; expected JSON`, { cause });
  }
}
