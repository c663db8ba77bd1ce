// Runs the manual's code blocks verbatim in a shell. test/cluster/manual.cluster.ts runs the Kubernetes commands, and
// test/e2e/manual-downloads.check.ts those with large downloads. test/integration/manual.test.ts fails for a command that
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
