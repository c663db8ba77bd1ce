// Each file in testdata/ shows the core's behavior in one scenario: a few events and their effects. A new transcript
// needs only comments and commands; `npm run golden` fills in the output.

import assert from 'node:assert/strict';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import { updatesGoldenText } from '../../../test/support/golden.ts';
import { playTranscript } from '../testing/transcripts/play-transcript.ts';

const folder = new URL('testdata/', import.meta.url);

describe("the coordinator's state machine reproduces the recorded transcript", () => {
  for (const name of readdirSync(folder)) {
    it(name, () => {
      const file = new URL(name, folder);
      const written = readFileSync(file, 'utf8');
      const played = playTranscript(name, written);
      if (updatesGoldenText) writeFileSync(file, played);
      else assert.equal(played, written, `${name} differs; run \`npm run golden\` to update it`);
    });
  }
});

describe('an invalid transcript reports the line and the expected input', () => {
  for (const [command, message] of [
    ['kill trainer-0', /^a\.txt:3: .*"kill".*\n {2}job trainers=COUNT/],
    ['lost trainer0', /^a\.txt:3: .*trainer0.*trainer-0$/],
    ['halted at=3', /^a\.txt:3: found the option "at"; expected halted \[TRAINER…\] step=STEP$/],
    ['trained trainer-0', /^a\.txt:3: .*trained.*no report/],
    ['resume\nsuspend', /^a\.txt:3: found "suspend" below; expected ---- or an empty line$/],
    ['job trainers=2', /^a\.txt:3: .*one job/],
  ] as const) {
    it(command, () => assert.throws(() => playTranscript('a.txt', `job trainers=1\n\n${command}\n`), { message }));
  }
});
