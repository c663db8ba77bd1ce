// One trainer of the all-reduce benchmark: a process with a compute thread and a comms thread, as in a real run. On its
// parent's command it exchanges float gradients and converts the sums back to floats.

import { createHash } from 'node:crypto';
import { readCertificates } from '@thaw/common/certificates/read-certificates.ts';
import { tensorLayout } from '@thaw/graph/weights/tensor-layout.ts';
import { dequantize } from '@thaw/training/collective/core/gradient-sum.ts';
import { startCollectiveThread } from '../../test/support/collective-thread.ts';

export interface MemberOptions {
  readonly natsUrl: string;
  readonly uid: string;
  readonly rank: number;
  readonly members: number;
  /** False simulates trainers on separate machines. */
  readonly isMemoryShared: boolean;
  /** Bit width of the summed integers. */
  readonly bits: 16 | 32;
  /** Each member's node. Without nodes, members use only the broker. */
  readonly nodes?: readonly string[];
  /** Folder of certificates for mutual TLS between members. */
  readonly certificateFolder?: string | null;
  /** Ends a round with the integer sums, as the optimizer receives them, instead of converting them to floats. */
  readonly keepsIntegers?: boolean;
}

export type Order =
  | { readonly kind: 'open'; readonly generation: number; readonly elements: number }
  | { readonly kind: 'rounds'; readonly firstStep: number; readonly rounds: number }
  | { readonly kind: 'digest' }
  | { readonly kind: 'end' };

export interface Answer {
  /** Duration of each round, from float gradients to float sums. */
  readonly milliseconds: readonly number[];
  /** SHA-256 of the sums, if requested. */
  readonly digest: string;
}

const ready: Answer = { milliseconds: [], digest: '' };

const options = JSON.parse(process.argv[2] as string) as MemberOptions;
const { natsUrl, uid, rank, members, isMemoryShared, bits, nodes, certificateFolder = null } = options;
const incarnationOf = (member: number): string => (member + 1).toString(16).padStart(16, '0');
const thread = startCollectiveThread({
  natsUrl,
  uid,
  runToken: '00000000000000b0',
  incarnation: incarnationOf(rank),
  name: `member-${rank}`,
  isMemoryShared,
  certificates: await readCertificates(certificateFolder, 'trainer'),
  mesh: { port: 0, certificateFolder, isWithinNode: false, isPlaintextAllowed: true, env: { ...process.env } },
});
const { collective } = thread;
/** About as many tensors as in the last blocks of a small model. */
const tensors = 22;
let layout = tensorLayout([]);
let gradient: Float32Array = new Float32Array(0);
/** The float sums go into the second gradient buffer, since Gloo also reduces in place. */
let floats: Float32Array = new Float32Array(0);
let sums: Float32Array | Int32Array = floats;

async function open(generation: number, elements: number): Promise<void> {
  const each = Math.floor(elements / tensors);
  const shapes = Array.from({ length: tensors }, (_, i) => ({
    name: `tensor-${String(i).padStart(2, '0')}`,
    shape: [i === 0 ? elements - each * (tensors - 1) : each],
  }));
  layout = tensorLayout(shapes);
  await collective.open({
    stage: 0,
    generation: {
      number: generation,
      firstStep: 1,
      members: Array.from({ length: members }, (_, i) => ({
        incarnation: incarnationOf(i),
        name: `member-${i}`,
        node: nodes?.[i],
      })),
      shardOwners: Array.from({ length: members }, (_, shard) => shard),
    },
    rank,
    layout,
    tensorSet: generation.toString(16).padStart(64, '0'),
    shards: members,
    bits,
  });
  gradient = collective.gradientAt(0);
  floats = collective.gradientAt(1);
  for (let i = 0; i < elements; i++) gradient[i] = Math.sin(i) / (rank + 1);
}

/** Gradients are written once: filling them belongs to the backward pass, not to the reduction. */
async function rounds(firstStep: number, count: number): Promise<Answer> {
  const milliseconds: number[] = [];
  for (let step = firstStep; step < firstStep + count; step++) {
    const start = performance.now();
    const result = await collective.exchange({
      step,
      acknowledgedSyncPoint: 0,
      shards: [{ shard: rank, gradient, count: 1, weight: 1, loss: 1 }],
    });
    sums = options.keepsIntegers ? result.sums : floats;
    if (!options.keepsIntegers) dequantize(layout, result.exponents, result.sums, floats);
    milliseconds.push(performance.now() - start);
  }
  return { milliseconds, digest: '' };
}

process.on('message', async (order: Order) => {
  if (order.kind === 'open') {
    await open(order.generation, order.elements);
    process.send?.(ready);
  } else if (order.kind === 'digest') {
    process.send?.({
      milliseconds: [],
      digest: createHash('sha256')
        .update(new Uint8Array(sums.buffer, sums.byteOffset, sums.byteLength))
        .digest('hex'),
    });
  } else if (order.kind === 'rounds') {
    process.send?.(await rounds(order.firstStep, order.rounds));
  } else {
    await collective.close();
    await thread.close();
    process.disconnect();
  }
});
process.send?.(ready);
