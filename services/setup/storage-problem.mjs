// Explains a failed file operation to the user: which path, what was wrong with it, and which setting leads elsewhere.
// It is for set-up and for every program, because a folder that cannot be written may be met anywhere. It changes
// nothing.

import { accessSync, constants, existsSync, statfsSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { cacheDirectory } from './cache-folder.mjs';
import { leadsOut } from './leads-out.mjs';

/** What each error code means, and what to do about it. */
const meanings = {
  ENOSPC: ['no space is left on the device', 'free some and run again'],
  EDQUOT: ['the disk quota is used up', 'free some space and run again'],
  EACCES: ['permission denied', 'the user that runs thaw needs to be able to write there'],
  EPERM: ['not permitted', 'the user that runs thaw needs to be able to write there'],
  EROFS: ['the file system is read-only', 'a folder that can be written is needed'],
  ENOTDIR: ['a part of the path is a file, not a folder', 'a folder is needed there'],
  ENOENT: ['the folder that it would be in is not there', 'make that one first'],
  EISDIR: ['a folder is where a file should be', 'move it away'],
  EIO: ['the device reports an input/output error', 'test the disk'],
  EMFILE: ['too many files are open', 'raise the limit (ulimit -n)'],
};
/** Code of an error that another folder does not mend. */
const ofProcess = 'EMFILE';
const makesFolders = ['mkdir', 'mkdtemp'];

/** Operations in words; others are named as the system calls them. */
const operations = {
  mkdir: 'making a folder',
  mkdtemp: 'making a temporary folder',
  open: 'opening a file',
  scandir: 'reading a folder',
  rename: 'renaming a file',
  unlink: 'removing a file',
  write: 'writing a file',
};
/** Operations on an open file, whose errors name no path. */
const onOpenFiles = ['write', 'writev', 'fsync', 'fdatasync', 'ftruncate', 'copyfile'];
/** Operations whose errors have a program, a socket, or what is watched in `path`, and no file. */
const notOfFiles = /^(spawn|connect|listen|bind|watch)\b/;

/** Free bytes below which a device counts as full: nothing that Thaw writes is whole in less. */
export const fullBytes = 64 * 1024;

/**
 * Explains an error: `making a folder failed at /home/me/.cache: permission denied; …`. Null for an error that is not
 * about a file that cannot be written or opened.
 * @param {unknown} thrown @param {{ path?: string, doing?: string }} known what the caller knows better @param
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
  const setting = code === ofProcess || file === null ? null : settingOf(file, syscall, env);
  const [wrong, remedy] = meaning;
  const doing = known.doing ?? operations[syscall] ?? syscall;
  return `${doing} failed${file === null ? '' : ` at ${file}`}: ${wrong}; ${remedy}${setting === null ? '' : `, or ${setting}`}`;
}

/**
 * The code of an error. For a folder that cannot be made together with those above it Node says only that it is not
 * there.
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

/** Folders that Thaw writes into, and the setting that leads elsewhere for each. @param {NodeJS.ProcessEnv} env */
function placesOf(env) {
  return [
    { folder: cacheDirectory(env), setting: 'set THAW_CACHE or XDG_CACHE_HOME to another folder' },
    ...(env.THAW_OUT ? [{ folder: path.resolve(env.THAW_OUT), setting: 'choose another folder with --out' }] : []),
  ];
}

/**
 * The setting that leads elsewhere for a file; null where there is none.
 * @param {string} file @param {string} syscall @param {NodeJS.ProcessEnv} env
 */
function settingOf(file, syscall, env) {
  if (syscall === 'mkdtemp') return temporarySetting;
  // The folder that cannot be made may lie above the one in question.
  const isFor = ({ folder }) => isWithin(file, folder) || (syscall === 'mkdir' && isWithin(folder, file));
  const place = placesOf(env).find(isFor);
  if (place) return place.setting;
  return temporaryFolder.test(path.relative(os.tmpdir(), file)) ? temporarySetting : null;
}

/** @param {string} file @param {string} folder */
function isWithin(file, folder) {
  return !leadsOut(path.relative(folder, file));
}

/** The first full one of the folders that Thaw writes into; null where none is full. @param {NodeJS.ProcessEnv} env */
function fullFolder(env) {
  const folders = [...placesOf(env).map(({ folder }) => folder), os.tmpdir()];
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
