// Turns messages from the comms thread into promises for the compute thread. A fatal error rejects all pending and
// future waits; a newer directive rejects only the interruptible waits.

import { errorCodeOf } from '@thaw/common/errors/catalogue.ts';
import { invariant, ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { CompileChoice } from '@thaw/job/compilation.ts';
import type { ChunkAssignment__Output } from '@thaw/proto/gen/thaw/v1/ChunkAssignment.ts';
import type { Directive__Output } from '@thaw/proto/gen/thaw/v1/Directive.ts';
import type { SyncPoint__Output } from '@thaw/proto/gen/thaw/v1/SyncPoint.ts';
import type { Welcome__Output } from '@thaw/proto/gen/thaw/v1/Welcome.ts';
import type { FromComms } from './messages.ts';

/** Thrown when a newer directive supersedes the current work, which is then dropped and never reported. */
export class Superseded extends Error {
  constructor() {
    super('a newer directive has arrived');
    this.name = 'Superseded';
  }
}

export interface Inbox {
  receive(message: FromComms): void;
  fail(error: ThawError): void;
  /** Throws the fatal error, if there was one. */
  check(): void;
  welcome(): Promise<Welcome__Output>;
  compilation(): Promise<CompileChoice>;
  nextDirective(): Promise<Directive__Output>;
  /** The newest sync point so far; null before the first one. */
  syncPoint(): SyncPoint__Output | null;
  /** The newest chunk assignment; null before the first one. */
  chunks(): ChunkAssignment__Output | null;
  /** Resolves when the next chunk assignment arrives. A call replaces the one before it. */
  nextChunks(): Promise<void>;
  /** Settles as `work` does, or rejects with Superseded or the fatal error, whichever is first. */
  interruptible<T>(work: Promise<T>): Promise<T>;
  request<T>(post: (id: number) => void): Promise<T>;
  /** Reports that the comms thread has exited. `error` is fatal unless closed() was called. */
  ended(error: ThawError): void;
  /** Resolves when the comms thread has flushed its messages and closed, or has exited. */
  closed(): Promise<void>;
}

interface Waiter<T> {
  resolve(value: T): void;
  reject(error: Error): void;
}

export function createInbox(): Inbox {
  let failure: ThawError | null = null;
  let welcome: Welcome__Output | null = null;
  let compilation: CompileChoice | null = null;
  let directive: Directive__Output | null = null;
  let syncPoint: SyncPoint__Output | null = null;
  let chunks: ChunkAssignment__Output | null = null;
  let onChunks = (): void => {};
  const interrupts = new Set<(error: Error) => void>();
  let nextId = 1;
  const welcomeWaiters: Waiter<Welcome__Output>[] = [];
  const compilationWaiters: Waiter<CompileChoice>[] = [];
  const directiveWaiters: Waiter<Directive__Output>[] = [];
  const closeWaiters: (() => void)[] = [];
  let hasEnded = false;
  let isClosing = false;
  const requests = new Map<number, Waiter<unknown>>();

  const fail = (error: ThawError): void => {
    failure ??= error;
    const waiters = [...welcomeWaiters.splice(0), ...compilationWaiters.splice(0), ...directiveWaiters.splice(0)];
    for (const waiter of [...waiters, ...requests.values()]) waiter.reject(failure);
    requests.clear();
    for (const interrupt of interrupts) interrupt(failure);
  };
  const wait = <T>(waiters: Waiter<T>[]): Promise<T> =>
    failure ? Promise.reject(failure) : new Promise((resolve, reject) => waiters.push({ resolve, reject }));
  /** Removes and returns a request's waiter. Undefined if a fatal error rejected it before the response arrived. */
  const takeWaiter = (id: number): Waiter<unknown> | undefined => {
    const waiter = requests.get(id);
    const isKnown = waiter !== undefined || (failure !== null && id < nextId);
    invariant(isKnown, `the comms thread responded to unknown request ${id}`);
    requests.delete(id);
    return waiter;
  };
  const receivedDirective = (received: Directive__Output): void => {
    const waiter = directiveWaiters.shift();
    if (waiter) waiter.resolve(received);
    else directive = received;
    for (const interrupt of interrupts) interrupt(new Superseded());
  };

  return {
    receive: (message) => dispatch(message),
    fail,
    check() {
      if (failure) throw failure;
    },
    welcome: () => (welcome ? Promise.resolve(welcome) : wait(welcomeWaiters)),
    compilation: () => (compilation ? Promise.resolve(compilation) : wait(compilationWaiters)),
    nextDirective() {
      const pending = directive;
      directive = null;
      return pending && !failure ? Promise.resolve(pending) : wait(directiveWaiters);
    },
    syncPoint: () => syncPoint,
    chunks: () => chunks,
    nextChunks: () =>
      new Promise((resolve) => {
        onChunks = resolve;
      }),
    interruptible<T>(work: Promise<T>) {
      let interrupt: (error: Error) => void;
      return new Promise<T>((resolve, reject) => {
        interrupt = reject;
        interrupts.add(interrupt);
        if (failure) reject(failure);
        if (directive) reject(new Superseded());
        work.then(resolve, reject);
      }).finally(() => interrupts.delete(interrupt));
    },
    request<T>(post: (id: number) => void) {
      const id = nextId++;
      return new Promise<T>((resolve, reject) => {
        if (failure) return reject(failure);
        requests.set(id, { resolve: resolve as (value: unknown) => void, reject });
        post(id);
      });
    },
    ended(error) {
      hasEnded = true;
      if (!isClosing) fail(error);
      for (const resolve of closeWaiters.splice(0)) resolve();
    },
    closed() {
      isClosing = true;
      return hasEnded ? Promise.resolve() : new Promise((resolve) => closeWaiters.push(resolve));
    },
  };

  function dispatch(message: FromComms): void {
    switch (message.kind) {
      case 'welcome':
        welcome = message.welcome;
        for (const waiter of welcomeWaiters.splice(0)) waiter.resolve(message.welcome);
        return;
      case 'compilation':
        compilation = message.choice;
        for (const waiter of compilationWaiters.splice(0)) waiter.resolve(message.choice);
        return;
      case 'directive':
        receivedDirective(message.directive);
        return;
      case 'syncPoint':
        syncPoint = message.syncPoint;
        return;
      case 'chunks':
        chunks = message.chunks;
        onChunks();
        return;
      case 'answered':
        takeWaiter(message.id)?.resolve(message.value);
        return;
      case 'refused':
        takeWaiter(message.id)?.reject(new ThawError(errorCodeOf(message.code), message.message));
        return;
      case 'fatal':
        fail(new ThawError(errorCodeOf(message.code), message.message));
        return;
      case 'closed':
        for (const resolve of closeWaiters.splice(0)) resolve();
        return;
      case 'started':
        return;
    }
  }
}
