// Reads and writes the fixtures. Each is a tar archive of a project folder, compressed with Brotli, whose window is large
// enough to store the tensors that several files share only once.

import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { brotliCompressSync, brotliDecompressSync, constants } from 'node:zlib';
import { repositoryRoot } from '../../packages/setup/locations.mjs';

const fixtures = path.join(repositoryRoot, 'test', 'releases', 'fixtures');
const extension = '.tar.br';
const tarBytesMax = 2 ** 26;

/** The archive of the pretrained models and datasets, which all fixtures share. */
export const inputsArchive = 'inputs';

export function archiveFile(name: string): string {
  return path.join(fixtures, name + extension);
}

/** Returns the names of the fixtures of these kinds. A fixture is named COMMIT-KIND. */
export function fixturesOf(kinds: readonly string[]): string[] {
  const names = readdirSync(fixtures).map((file) => path.basename(file, extension));
  return names.filter((name) => kinds.includes(kindOf(name))).sort();
}

export function kindOf(fixture: string): string {
  return fixture.slice(fixture.indexOf('-') + 1);
}

/** Returns the tar of some paths in a folder, without owners and times. Needs GNU tar. */
export function tarOf(folder: string, paths: readonly string[], excluded: readonly string[] = []): Buffer {
  const neutral = ['--sort=name', '--owner=0', '--group=0', '--numeric-owner', '--mtime=@0', '--hard-dereference'];
  const options = [...neutral, ...excluded.map((pattern) => `--exclude=${pattern}`)];
  return execFileSync('tar', ['-c', ...options, '-C', folder, ...paths], { maxBuffer: tarBytesMax });
}

export function writeArchive(name: string, tar: Buffer): void {
  const params = { [constants.BROTLI_PARAM_LGWIN]: constants.BROTLI_MAX_WINDOW_BITS };
  writeFileSync(archiveFile(name), brotliCompressSync(tar, { params }));
}

export function hasArchive(name: string): boolean {
  return existsSync(archiveFile(name));
}

/** The files get the current time, as a copy of a project would. */
export function unpackArchive(name: string, folder: string): void {
  const input = brotliDecompressSync(readFileSync(archiveFile(name)));
  execFileSync('tar', ['-x', '-m', '--no-same-owner', '-f', '-', '-C', folder], { input });
}
