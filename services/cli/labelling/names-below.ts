// Names copies of files in a new folder: as they are called below the folder that all of them have in common.

import path from 'node:path';
import { leadsOut } from '@thaw/common/system/leads-out.ts';
import { nameKey } from '@thaw/common/text/same-name.ts';
import type { NamedFile } from '../inference/list-files.ts';

/**
 * The names, each with another stem: the labels of a.jpg and a.png would have one file. A text that stood in a list is
 * named after it.
 */
export function namesBelow(files: readonly NamedFile[]): string[] {
  const whole = files.map(({ file, name, piece }) =>
    piece ? path.join(path.dirname(file), `${name.replace(/[/\\:]/g, '-')}.txt`) : file,
  );
  const common = commonFolder(whole);
  const taken = new Set<string>();
  return whole.map((file) => {
    const { dir, name, ext } = path.parse(path.relative(common, file));
    for (let number = 1; ; number++) {
      const stem = path.join(dir, number === 1 ? name : `${name}-${number}`);
      const key = nameKey(stem).toLowerCase();
      if (taken.has(key)) continue;
      taken.add(key);
      return stem + ext;
    }
  });
}

function commonFolder([first = '', ...others]: readonly string[]): string {
  let folder = path.dirname(first);
  for (const file of others) while (leadsOut(path.relative(folder, file))) folder = path.dirname(folder);
  return folder;
}
