// Instantiates the WebAssembly SIMD kernels that `npm run generate` compiles.

import { ThawError } from '../errors/thaw-error.ts';

/** The subset of the WebAssembly API used here. The full type is only in TypeScript's DOM library. */
declare const WebAssembly: {
  readonly Module: new (code: Uint8Array) => object;
  readonly Instance: new (module: object, imports?: object) => { readonly exports: unknown };
  readonly Memory: new (size: { initial: number; maximum: number; shared: true }) => SharedKernelMemory;
  validate(code: Uint8Array): boolean;
};

export interface KernelMemory {
  readonly memory: { readonly buffer: ArrayBuffer };
}

/** Memory that threads can send to each other. */
export interface SharedKernelMemory {
  readonly buffer: SharedArrayBuffer;
}

/** Bytes of a page of WebAssembly; a multiple of every system's page. */
export const pageBytes = 64 * 1024;

export function kernelMemory(bytes: number): SharedKernelMemory {
  const pages = Math.ceil(bytes / pageBytes);
  return new WebAssembly.Memory({ initial: pages, maximum: pages, shared: true });
}

/** Compiled modules, keyed by their Base64 code. */
const compiled = new Map<string, object>();

/** Instantiates a module. `Kernels`: its exports. Throws EngineUnavailable if the CPU has no SIMD that Node can use. */
export function instantiateKernels<Kernels>(base64: string, imports: object = {}): Kernels {
  const module = compiled.get(base64) ?? compileKernels(base64);
  compiled.set(base64, module);
  return new WebAssembly.Instance(module, imports).exports as Kernels;
}

function compileKernels(base64: string): object {
  const code = Buffer.from(base64, 'base64');
  if (!WebAssembly.validate(code)) {
    throw new ThawError(
      'EngineUnavailable',
      'WebAssembly SIMD is not available; Thaw needs a CPU with SSE4.1 (x86) or Neon (arm64)',
    );
  }
  return new WebAssembly.Module(code);
}
