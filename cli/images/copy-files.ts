// Copies files for reproducible images: bytes, modes and timestamps do not depend on who checked them out or when.

import { chmod, copyFile, link, lutimes, mkdir, readdir, stat } from 'node:fs/promises';
import path from 'node:path';

/** Matches runtime files and licenses. Type declarations, native sources and docs are excluded. */
const runtimeFilePattern = /(\.(c?js|json|node|wasm|proto)|\.so(\.\d+)*)$|^(licen[cs]e|notice|copying)/i;
/** Matches the files with which TensorFlow compiles GPU kernels at run time. */
const cudaCompilerPattern = /^(ptxas|libdevice\.\d+\.bc)$/;

/** Copies the files of a package that programs load. */
export async function copyRuntimeFiles(from: string, to: string): Promise<void> {
  for (const entry of await readdir(from, { withFileTypes: true })) {
    const [source, target] = [path.join(from, entry.name), path.join(to, entry.name)];
    const isNeeded = runtimeFilePattern.test(entry.name) || cudaCompilerPattern.test(entry.name);
    // Nested packages are copied separately.
    if (entry.isDirectory() && entry.name !== 'node_modules') await copyRuntimeFiles(source, target);
    else if (!entry.isDirectory() && isNeeded) await copyOne(source, target);
  }
}

export async function copyOne(from: string, to: string): Promise<void> {
  await mkdir(path.dirname(to), { recursive: true });
  await copyFile(from, to);
}

/** Hard-links a file, falling back to a copy. Meant for large files that never change. */
export async function linkOrCopy(from: string, to: string): Promise<void> {
  await mkdir(path.dirname(to), { recursive: true });
  await link(from, to).catch(() => copyFile(from, to));
}

/** Normalizes modes and timestamps recursively. */
export async function normalizeMetadata(folder: string): Promise<void> {
  for (const entry of await readdir(folder, { withFileTypes: true })) {
    const location = path.join(folder, entry.name);
    if (entry.isDirectory()) await normalizeMetadata(location);
    else await chmod(location, ((await stat(location)).mode & 0o100) === 0 ? 0o644 : 0o755);
    await lutimes(location, 0, 0);
  }
  await chmod(folder, 0o755);
  await lutimes(folder, 0, 0);
}
