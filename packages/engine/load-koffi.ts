// Loads koffi, the FFI package, on first use. Its stacks can be sized only before it has loaded any library.

import { createRequire } from 'node:module';

export type Koffi = typeof import('koffi');

/**
 * The size of an ordinary thread's stack, which NVIDIA's libraries expect. koffi would give background calls 128 KiB.
 * Unused pages cost no memory.
 */
const stackBytes = 8 * 2 ** 20;

export function loadKoffi(): Koffi {
  const koffi = createRequire(import.meta.url)('koffi') as Koffi;
  if (koffi.config().async_stack_size !== stackBytes)
    koffi.config({ sync_stack_size: stackBytes, async_stack_size: stackBytes });
  return koffi;
}
