// The sender or the receiver of floor.ts. Neither parses nor copies a message: every message of a subject has the same
// length, so the number of received bytes gives the number of messages.

import net from 'node:net';
import tls from 'node:tls';
import { readCertificates } from '@thaw/common/certificates/read-certificates.ts';
import { expectRole } from '@thaw/common/certificates/role.ts';

export interface FloorClientOptions {
  readonly role: 'sender' | 'receiver';
  readonly port: number;
  /** Null connects without TLS. */
  readonly certificateFolder: string | null;
  readonly messageBytes: number;
}

/** Messages that may be unacknowledged. */
const windowMessages = 16;

const { role, port, certificateFolder, messageBytes } = JSON.parse(process.argv[2] as string) as FloorClientOptions;
const chunks = { subject: 'chunks', bytes: messageBytes };
const receipts = { subject: 'receipts', bytes: 0 };
const [outgoing, incoming] = role === 'sender' ? [chunks, receipts] : [receipts, chunks];
const message = Buffer.from(`PUB ${outgoing.subject} ${outgoing.bytes}\r\n${'x'.repeat(outgoing.bytes)}\r\n`);
const incomingBytes = `MSG ${incoming.subject} 1 ${incoming.bytes}\r\n\r\n`.length + incoming.bytes;
const buffer = Buffer.alloc(2 * messageBytes);

let isSubscribed = false;
let greeting = '';
let receivedBytes = 0;
let sent = 0;
/** The total number of messages that the parent has asked the sender for. */
let ordered = 0;

function greet(text: string): void {
  if (greeting === '') socket.write(`CONNECT {"verbose":false}\r\nSUB ${incoming.subject} 1\r\nPING\r\n`);
  greeting += text;
  isSubscribed = greeting.includes('PONG\r\n');
  if (isSubscribed) process.send?.({});
}

function advance(): void {
  const received = Math.floor(receivedBytes / incomingBytes);
  const due = role === 'sender' ? Math.min(ordered, received + windowMessages) : received;
  for (; sent < due; sent++) socket.write(message);
  if (role === 'sender' && received === ordered) process.send?.({});
}

function onRead(bytes: number): boolean {
  if (isSubscribed) {
    receivedBytes += bytes;
    advance();
  } else greet(buffer.toString('latin1', 0, bytes));
  return true;
}

const certificates = await readCertificates(certificateFolder, 'trainer');
const address = { host: '127.0.0.1', port, onread: { buffer, callback: onRead } };
const socket = certificates
  ? tls.connect({ ...address, ca: certificates.ca, checkServerIdentity: expectRole('broker') })
  : net.connect(address);
socket.setNoDelay(true);
for (const event of ['close', 'error']) socket.on(event, () => process.exit());
process.on('message', (messages: number) => {
  ordered += messages;
  advance();
});
