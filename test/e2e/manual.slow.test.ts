// The commands in the blocks of the manual, typed into a shell as they stand. test/cluster/manual.cluster.ts has those
// for Kubernetes, and test/proof/manual/downloads.ts those that download much. test/integration/manual.test.ts fails for one that
// is neither in a scene nor listed as not run.

import { describe, it } from 'node:test';
import { play } from '../support/manual/play.ts';
import { scenes } from '../support/manual/scenes.ts';
import { skipWithoutOwnNetwork } from '../support/manual/terminal.ts';
import { skipWithoutEngine } from '../support/needed-parts.ts';

const withoutNetwork = await skipWithoutOwnNetwork();

describe('the commands of the manual', { skip: await skipWithoutEngine(), concurrency: 3 }, () => {
  for (const scene of scenes) {
    it(scene.name, { skip: scene.needsOwnNetwork && withoutNetwork, concurrency: 1 }, (context) =>
      play(context, scene),
    );
  }
});
