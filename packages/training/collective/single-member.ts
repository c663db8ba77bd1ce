// A single-member collective, for training outside a job. It uses the same exchange, scaling and integer sums as a
// distributed run, but runs in the compute thread and needs no broker.

import { MessageChannel, type MessagePort } from 'node:worker_threads';
import { assertNever, ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';
import { collectiveClient } from './client.ts';
import type { Collective, Generation } from './collective.ts';
import type { Transport } from './links.ts';
import type { FromServer, ToServer } from './messages.ts';
import { type OpenExchange, openExchange } from './open-exchange.ts';

const incarnation = '0000000000000001';

/** A generation of one member that hosts every shard. */
export function singleMemberGeneration(shards: number, name: string): Generation {
  const shardOwners = Array.from({ length: shards }, () => 0);
  return { number: 1, members: [{ incarnation, name }], shardOwners, firstStep: 1 };
}

/** The collective of a generation of one member. Throws EngineUnavailable, see loadVectorKernels. */
export function singleMemberCollective(): Collective {
  const { port1, port2 } = new MessageChannel();
  serveSingleMember(port2);
  return collectiveClient(port1);
}

/** Serves the other end of a collectiveClient's port. */
export function serveSingleMember(port: MessagePort): void {
  const post = (message: FromServer): void => port.postMessage(message);
  const fail = (thrown: unknown): void => {
    const { code, message } = toThawError(thrown);
    post({ kind: 'failed', code, message });
  };
  let open: OpenExchange | null = null;
  const receive = (message: ToServer): void => {
    switch (message.kind) {
      case 'open':
        open?.leave();
        open = openExchange(noBroker, {
          uid: 'alone',
          runToken: 0n,
          incarnation: BigInt(`0x${incarnation}`),
          opening: message.opening,
          machineMemory: null,
          post,
          fail,
          onWaiting: () => undefined,
          onRefused: () => undefined,
        });
        post({ kind: 'opened', opening: message.opening.opening, machine: open.machine });
        break;
      case 'begin':
      case 'written':
        open?.receive(message);
        break;
      case 'close':
        open?.leave();
        open = null;
        post({ kind: 'closed' });
        break;
      default:
        assertNever(message, 'message');
    }
  };
  port.on('message', (message: ToServer) => {
    try {
      receive(message);
    } catch (thrown) {
      fail(thrown);
    }
  });
  // The port must not keep the process alive; the client refs the other end while it waits for a reply.
  port.unref();
}

/** A stub broker. A single member has no peers, so sending or subscribing is a bug. */
const noBroker: Transport = {
  pendingBytes: () => 0,
  publish: () => failNoPeers(),
  subscribe: () => failNoPeers(),
};

function failNoPeers(): never {
  throw new ThawError('Internal', 'a single-member collective tried to send or receive a frame');
}
