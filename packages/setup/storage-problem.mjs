// Explains a failed file operation: the path, the cause and the setting that selects another location. Used by setup
// and all programs. Has no side effects.

import { accessSync, constants, existsSync, statfsSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { cacheDirectory } from './cache-folder.mjs';
import { escapesFolder } from './leads-out.mjs';

/** What each error code means, and what to do about it. */
const meanings = {
  ENOSPC: ['no space is left on the device', 'free some space'],
  EDQUOT: ['the disk quota is used up', 'free some space'],
  EACCES: ['permission denied', 'the user that runs thaw needs write access there'],
  EPERM: ['not permitted', 'the user that runs thaw needs write access there'],
  EROFS: ['the file system is read-only', 'use a writable folder'],
  ENOTDIR: ['a part of the path is a file, not a folder', 'a folder is needed there'],
  ENOENT: ['the parent folder does not exist', 'create it first'],
  EISDIR: ['the path is a folder, not a file', 'move it away'],
  EIO: ['the device reports an input/output error', 'test the disk'],
  EMFILE: ['too many files are open', 'raise the limit (ulimit -n)'],
};
/** The one error that another folder does not fix. */
const processLimitCode = 'EMFILE';
const makesFolders = ['mkdir', 'mkdtemp'];

/** Descriptions of system calls. Others are shown by name. */
const operations = {
  mkdir: 'creating a folder',
  mkdtemp: 'creating a temporary folder',
  open: 'opening a file',
  scandir: 'reading a folder',
  rename: 'renaming a file',
  unlink: 'removing a file',
  write: 'writing a file',
};
/** Operations on an open file, whose errors name no path. */
const onOpenFiles = ['write', 'writev', 'fsync', 'fdatasync', 'ftruncate', 'copyfile'];
/** System calls whose error `path` is a program, socket or watch target instead of a file. */
const notOfFiles = /^(spawn|connect|listen|bind|watch)\b/;

/** A device with fewer free bytes counts as full, because no output of Thaw would fit. */
export const fullBytes = 64 * 1024;

/**
 * Explains an error: `creating a folder failed at /home/me/.cache: permission denied; …`. Null for an error that is not
 * about a file that cannot be written or opened.
 * @param {unknown} thrown @param {{ path?: string, doing?: string }} known overrides from the caller @param
 * {NodeJS.ProcessEnv} env
 */
export function storageProblem(thrown, known = {}, env = process.env) {
  if (typeof thrown !== 'object' || thrown === null) return null;
  const { syscall = '' } = thrown;
  const isOfFile = !notOfFiles.test(syscall) && (typeof thrown.path === 'string' || onOpenFiles.includes(syscall));
  const code = codeOf(thrown);
  const meaning = Object.hasOwn(meanings, code) ? meanings[code] : null;
  if (meaning === null || !(isOfFile || known.path)) return null;
  const file = known.path ?? thrown.path ?? (code === 'ENOSPC' ? fullFolder(env) : null);
  const setting = code === processLimitCode || file === null ? null : settingOf(file, syscall, env);
  const [wrong, remedy] = meaning;
  const doing = known.doing ?? operations[syscall] ?? syscall;
  return `${doing} failed${file === null ? '' : ` at ${file}`}: ${wrong}; ${remedy}${setting === null ? '' : `, or ${setting}`}`;
}

/**
 * Returns the underlying error code. A failed recursive mkdir reports only ENOENT.
 * @param {NodeJS.ErrnoException} thrown
 */
function codeOf({ code = '', syscall = '', path: file }) {
  if (code !== 'ENOENT') return code;
  if (typeof file !== 'string' || !makesFolders.includes(syscall)) return '';
  try {
    accessSync(nearestFolder(path.dirname(file)), constants.W_OK);
    return code;
  } catch (error) {
    return error.code;
  }
}

/** @param {string} folder */
function nearestFolder(folder) {
  return existsSync(folder) || folder === path.dirname(folder) ? folder : nearestFolder(path.dirname(folder));
}

const temporarySetting = 'set TMPDIR to another folder';
/** Matches temporary folders that Thaw makes with `mkdtemp`. */
const temporaryFolder = /^thaw-.*-\w{6}(\/|$)/;

/** Lists the folders that Thaw writes to, each with the setting that moves it. @param {NodeJS.ProcessEnv} env */
function writtenFolders(env) {
  return [
    { folder: cacheDirectory(env), setting: 'set THAW_CACHE or XDG_CACHE_HOME to another folder' },
    ...(env.THAW_OUT ? [{ folder: path.resolve(env.THAW_OUT), setting: 'choose another folder with --out' }] : []),
  ];
}

/**
 * Returns the setting that moves a file elsewhere, or null.
 * @param {string} file @param {string} syscall @param {NodeJS.ProcessEnv} env
 */
function settingOf(file, syscall, env) {
  if (syscall === 'mkdtemp') return temporarySetting;
  // The failing folder may be an ancestor of the configured one.
  const isFor = ({ folder }) => isWithin(file, folder) || (syscall === 'mkdir' && isWithin(folder, file));
  const match = writtenFolders(env).find(isFor);
  if (match) return match.setting;
  return temporaryFolder.test(path.relative(os.tmpdir(), file)) ? temporarySetting : null;
}

/** @param {string} file @param {string} folder */
function isWithin(file, folder) {
  return !escapesFolder(path.relative(folder, file));
}

/** The first full one of the folders that Thaw writes into; null if none is full. @param {NodeJS.ProcessEnv} env */
function fullFolder(env) {
  const folders = [...writtenFolders(env).map(({ folder }) => folder), os.tmpdir()];
  return folders.find((folder) => isFull(nearestFolder(folder))) ?? null;
}

/** @param {string} folder */
function isFull(folder) {
  try {
    const { bavail, bsize } = statfsSync(folder);
    return bavail * bsize <= fullBytes;
  } catch {
    return false;
  }
}
