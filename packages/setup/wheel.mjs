// Fetches one pinned wheel with pip, which checks the hash, and unpacks parts of it with Python's own zipfile.

import { mkdir } from 'node:fs/promises';
import { platformName } from './locations.mjs';
import { downloadWithPip } from './pip.mjs';
import { run, runs, SetupError } from './run.mjs';

/**
 * Fetches the wheel for this platform and returns its path.
 * @param {{ package: string, version: string, pipTarget?: string[], wheels: Record<string, { platform:
 * string | string[], sha256: string }> }} pin
 * @param {string} directory where the wheel is put
 * @returns {Promise<string>} path of the wheel
 */
export async function fetchWheel(pin, directory) {
  const wheel = pin.wheels[platformName()];
  if (!wheel) {
    const known = Object.keys(pin.wheels).join(', ');
    throw new SetupError(
      `there is no ${pin.package} ${pin.version} wheel for ${platformName()}; there is one for ${known}`,
    );
  }
  if (!(await runs('python3', ['-m', 'pip', '--version']))) {
    throw new SetupError(
      `downloading ${pin.package} needs python3 with pip, which was not found. Debian: apt-get install python3-pip; Fedora: dnf install python3-pip`,
    );
  }
  const { platform, sha256 } = wheel;
  const platforms = [platform].flat().flatMap((tag) => ['--platform', tag]);
  const chosenBy = ['--only-binary=:all:', ...platforms, ...(pin.pipTarget ?? [])];
  return downloadWithPip({ name: pin.package, version: pin.version, sha256, chosenBy }, directory);
}

const unpackProgram = `
import os, sys, zipfile
wheel, target, *prefixes = sys.argv[1:]
with zipfile.ZipFile(wheel) as archive:
    for member in archive.infolist():
        if member.filename.startswith(tuple(prefixes)):
            file = archive.extract(member, target)
            if (member.external_attr >> 16) & 0o100: os.chmod(file, 0o755)
`;

/**
 * Unpacks the members whose names start with one of the prefixes.
 * @param {string} wheel @param {string} target @param {string[]} prefixes
 */
export async function unpack(wheel, target, prefixes) {
  await mkdir(target, { recursive: true });
  await run('python3', ['-c', unpackProgram, wheel, target, ...prefixes]);
}
