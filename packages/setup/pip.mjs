// Downloads one pinned file with pip, which verifies its hash. Only the file's contents are used, so the user's Python
// version and install settings must not affect the download.

import { mkdir, readdir, rm, writeFile } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { run, SetupError } from './run.mjs';

/** Targets a fixed Python version, because pip otherwise skips packages that need a newer Python than the system's. */
const anyPython = ['--python-version', '3.12'];

/**
 * @typedef {object} PinnedFile
 * @property {string} name package name
 * @property {string} version
 * @property {string} sha256 hexadecimal
 * @property {readonly string[]} [chosenBy] pip options that select a platform-specific file
 * @property {number} [secondsMax] timeout
 */

/**
 * Downloads the file and returns its path.
 * @param {PinnedFile} file
 * @param {string} directory empty or nonexistent
 * @returns {Promise<string>} path of the file
 */
export async function downloadWithPip({ name, version, sha256, chosenBy = [], secondsMax }, directory) {
  await mkdir(directory, { recursive: true });
  const requirements = path.join(directory, 'requirements.txt');
  await writeFile(requirements, `${name}==${version} --hash=sha256:${sha256}\n`);
  const quiet = ['--quiet', '--disable-pip-version-check', '--no-deps', '--require-hashes'];
  await run(
    'python3',
    ['-m', 'pip', 'download', ...quiet, ...anyPython, ...chosenBy, '-r', requirements, '-d', directory],
    {
      // Nothing is installed, so that it does not matter whether there is a virtual environment.
      env: { ...process.env, PIP_REQUIRE_VIRTUALENV: '0' },
      secondsMax,
    },
  ).catch((error) => {
    throw diskSpaceError(error, name, directory) ?? error;
  });
  await rm(requirements);
  const [file] = await readdir(directory);
  if (!file) throw new SetupError(`pip downloaded nothing for ${name} ${version}`);
  return path.join(directory, file);
}

/**
 * Adds the folders and a remedy to pip's disk-full errors.
 * @param {Error} error @param {string} name @param {string} directory
 */
function diskSpaceError({ message }, name, directory) {
  const folders = `${directory} and pip's temporary folder ${os.tmpdir()}`;
  if (/No space left on device|Disk quota exceeded/.test(message)) {
    return new SetupError(
      `no space is left for ${name}; free some in ${folders}, or set THAW_CACHE and TMPDIR to other folders`,
    );
  }
  if (!/No usable temporary directory/.test(message)) return null;
  return new SetupError('pip found no writable temporary folder; set TMPDIR to one');
}
