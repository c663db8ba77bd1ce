// Names file copies by their paths relative to the files' common parent folder.

import path from 'node:path';
import { escapesFolder } from '@thaw/common/system/leads-out.ts';
import { nameKey } from '@thaw/common/text/same-name.ts';
import type { NamedFile } from '../inference/list-files.ts';

/**
 * Returns names with unique stems, because a.jpg and a.png would otherwise share a label file. A text from a table is
 * named after its id.
 */
export function relativeNames(files: readonly NamedFile[]): string[] {
  const fullPaths = files.map(({ file, name, piece }) =>
    piece ? path.join(path.dirname(file), `${name.replace(/[/\\:]/g, '-')}.txt`) : file,
  );
  const common = commonFolder(fullPaths);
  const usedStems = new Set<string>();
  return fullPaths.map((file) => {
    const { dir, name, ext } = path.parse(path.relative(common, file));
    for (let number = 1; ; number++) {
      const stem = path.join(dir, number === 1 ? name : `${name}-${number}`);
      const key = nameKey(stem).toLowerCase();
      if (usedStems.has(key)) continue;
      usedStems.add(key);
      return stem + ext;
    }
  });
}

function commonFolder([first = '', ...others]: readonly string[]): string {
  let folder = path.dirname(first);
  for (const file of others) while (escapesFolder(path.relative(folder, file))) folder = path.dirname(folder);
  return folder;
}
