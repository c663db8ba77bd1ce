// One TCP, TLS or WebSocket connection that speaks the NATS client protocol, from INFO to its end. It never reconnects.

import net from 'node:net';
import tls from 'node:tls';
import type { Certificates } from '@thaw/common/certificates/read-certificates.ts';
import { expectRole, type Role } from '@thaw/common/certificates/role.ts';
import { addressOf } from '@thaw/common/environment/address.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { ServerAddress } from '@thaw/common/wire/client/server-address.ts';
import { messageReader } from './message-reader.ts';
import { clientFrame, upgradeRequest, webSocketReader } from './websocket.ts';

export interface ConnectionEvents {
  readonly name: string;
  /** Certificates for an address that asks for TLS; null: none. */
  readonly certificates: Certificates | null;
  /** The role that the server's certificate must have; `broker` by default. */
  readonly serverRole?: Role;
  /** Whether the address is a WebSocket listener. Such a connection is efficient only for receiving. */
  readonly isWebSocket?: boolean;
  /** Timeout for DNS resolution, connection and handshake, up to the broker's first reply. */
  readonly connectMilliseconds: number;
  onMessage(subscription: number, payload: Uint8Array): void;
  onDrain(): void;
  /** Called at most once, and only after connectOnce has resolved. `data.fatal` means that retrying cannot help. */
  onLost(error: ThawError): void;
}

export interface Connection {
  readonly maxPayload: number;
  /** The IP address of this end. */
  readonly localHost: string;
  pendingBytes(): number;
  send(line: string): void;
  publish(subject: string, parts: readonly Uint8Array[]): void;
  flush(): Promise<void>;
  close(): Promise<void>;
  /** Closes without waiting for unsent messages. */
  destroy(): void;
}

interface Waiter {
  resolve(): void;
  reject(error: ThawError): void;
}

/** Interval between pings. The connection counts as lost if nothing at all arrives after two pings. */
const pingMilliseconds = 2000;
/** A ping also follows this many published bytes, so that a long queue on a slow link is not taken for a dead server. */
const pingBytes = 256 * 1024;
/**
 * Maximum message size, equal to nats-server's default. A payload above the limit in INFO is rejected before sending.
 */
const readBytesMax = 1024 * 1024;
/** Messages up to this size are concatenated into a single write. */
const joinedBytesMax = 16 * 1024;
const lineEnd = Buffer.from('\r\n');
const noReply = (): void => {};

/** Resolves when the broker has accepted CONNECT and replied to the first PING. */
export function connectOnce(address: ServerAddress, events: ConnectionEvents): Promise<Connection> {
  const { connectMilliseconds, isWebSocket = false } = events;
  return new Promise((resolve, reject) => {
    const pongs: Waiter[] = [];
    let maxPayload = readBytesMax;
    let ended = false;
    let isUp = false;
    let silentPings = 0;
    let bytesSincePing = 0;
    let lastError: ThawError | null = null;

    const write = (data: string | Uint8Array): void => void socket.write(isWebSocket ? clientFrame(data) : data);
    const end = (error: ThawError): void => {
      if (ended) return;
      ended = true;
      clearInterval(pings);
      clearTimeout(deadline);
      socket.destroy();
      const reason = lastError ?? error;
      for (const waiter of pongs.splice(0)) waiter.reject(reason);
      if (isUp) events.onLost(reason);
      else reject(reason);
    };
    const flush = (): Promise<void> =>
      new Promise((resolvePong, rejectPong) => {
        if (ended) return rejectPong(new ThawError('BrokerLost', 'the connection to NATS is closed'));
        pongs.push({ resolve: resolvePong, reject: rejectPong });
        bytesSincePing = 0;
        write('PING\r\n');
      });
    const destroy = (): void => {
      ended = true;
      clearInterval(pings);
      socket.destroy();
    };
    const connection = (): Connection => ({
      maxPayload,
      localHost: socket.localAddress ?? '',
      pendingBytes: () => socket.writableLength,
      send: (line) => write(line),
      publish(subject, parts) {
        const bytes = parts.reduce((total, part) => total + part.length, 0);
        if (bytes > maxPayload) {
          throw new ThawError(
            'BrokerLost',
            `a message of ${bytes} bytes exceeds the broker's max_payload of ${maxPayload}`,
          );
        }
        const line = Buffer.from(`PUB ${subject} ${bytes}\r\n`, 'latin1');
        const message = [line, ...parts, lineEnd];
        // For a few kilobytes, one copy and one write are cheaper than four corked writes.
        if (bytes <= joinedBytesMax) return write(Buffer.concat(message));
        socket.cork();
        for (const part of message) write(part);
        bytesSincePing += bytes;
        if (bytesSincePing >= pingBytes) flush().catch(noReply);
        socket.uncork();
      },
      flush,
      async close() {
        if (ended) return;
        await flush().catch(noReply);
        destroy();
      },
      destroy,
    });
    const onInfo = (json: string): void => {
      const info = JSON.parse(json) as { max_payload?: number };
      maxPayload = Math.min(info.max_payload ?? readBytesMax, readBytesMax);
      if (isUp) return;
      const hello = { verbose: false, pedantic: false, echo: false, lang: 'thaw', version: '1', protocol: 1 };
      write(`CONNECT ${JSON.stringify({ ...hello, name: events.name, ...address.credentials })}\r\n`);
      flush().then(() => {
        isUp = true;
        clearTimeout(deadline);
        resolve(connection());
      }, noReply);
    };
    const onLine = (line: string): void => {
      if (line === 'PING') write('PONG\r\n');
      else if (line === 'PONG') pongs.shift()?.resolve();
      else if (line.startsWith('INFO ')) onInfo(line.slice(5));
      else if (line.startsWith('-ERR')) refused(line);
    };
    const refused = (line: string): void => {
      // "Authentication Timeout" only means that the client was slow, so it can be retried.
      const fatal = /authori[sz]ation|permissions|authentication/i.test(line) && !/timeout/i.test(line);
      lastError = new ThawError('BrokerLost', `the broker returned ${line}`, { data: { fatal } });
      if (fatal) end(lastError);
    };
    const messages = messageReader(readBytesMax, { line: onLine, message: events.onMessage });
    const reader = isWebSocket ? webSocketReader(messages) : messages;
    const socket = dial(address, events, {
      buffer: () => reader.nextBuffer(),
      callback(bytes) {
        silentPings = 0;
        try {
          reader.received(bytes);
        } catch (thrown) {
          end(thrown instanceof ThawError ? thrown : new ThawError('Internal', String(thrown), { cause: thrown }));
        }
        return !ended;
      },
    });
    if (isWebSocket) socket.write(upgradeRequest(addressOf(address.host, address.port)));
    const deadline = setTimeout(
      () => end(new ThawError('BrokerLost', `no response within ${connectMilliseconds} ms`)),
      connectMilliseconds,
    );
    const pings = setInterval(() => {
      if (!isUp) return;
      if (silentPings++ >= 2) end(new ThawError('BrokerLost', `no reply to a ping for ${2 * pingMilliseconds} ms`));
      else flush().catch(noReply);
    }, pingMilliseconds);
    pings.unref();
    socket.on('error', (cause) => end(asBrokerLost(cause)));
    socket.on('close', () => end(new ThawError('BrokerLost', 'the broker closed the connection')));
    socket.on('drain', () => events.onDrain());
  });
}

/** Opens the socket. A tls:// URL uses TLS from the first byte, so no plaintext reply can downgrade it. */
function dial(
  { host, port, isSecured }: ServerAddress,
  { certificates, serverRole = 'broker' }: ConnectionEvents,
  onread: net.OnReadOpts,
): net.Socket {
  if (!isSecured) return net.connect({ host, port, noDelay: true, onread });
  const options = { host, port, onread, ...certificates, checkServerIdentity: expectRole(serverRole) };
  return tls.connect(options).setNoDelay(true);
}

/** Wraps a connection error. A certificate without the expected role is fatal, since retrying cannot fix it. */
function asBrokerLost(cause: Error): ThawError {
  const isImpostor = cause instanceof ThawError && cause.code === 'AccessDenied';
  return new ThawError('BrokerLost', cause.message, { cause, ...(isImpostor && { data: { fatal: true } }) });
}
