// Runs, verbatim in a shell, the documented commands that need large downloads. Needs root.
// Usage: `node --import tsx test/e2e/manual-downloads.check.ts`

import { it } from 'node:test';
import { largeScenes } from '../support/manual/large-scenes.ts';
import { play } from '../support/manual/play.ts';
import { skipWithoutOwnNetwork } from '../support/manual/terminal.ts';

const withoutNetwork = await skipWithoutOwnNetwork();

for (const scene of largeScenes) {
  it(scene.name, { skip: scene.needsOwnNetwork && withoutNetwork }, (context) => play(context, scene));
}
