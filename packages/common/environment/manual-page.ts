// The path of a documentation page for messages: relative in a checkout, absolute in an installed package.

import path from 'node:path';
import { isCheckout, repositoryRoot } from '../../setup/locations.mjs';

/** `name`: a file in docs/. */
export function manualPage(name: `${string}.md`): string {
  return isCheckout ? `docs/${name}` : path.join(repositoryRoot, 'docs', name);
}
