// Runs the complete setup for tests and CI: the checkout, TensorFlow, nats-server and ffmpeg. Prints nothing if
// everything is installed.

import { reportProblems } from '../packages/setup/problems.mjs';
import { timed } from '../packages/setup/run.mjs';

await reportProblems(async () => {
  const { setUpCheckout } = await import('../packages/setup/set-up.mjs');
  const { fetchMissing } = await import('../packages/setup/parts.mjs');
  await setUpCheckout();
  await fetchMissing(['tensorflow', 'natsServer', 'ffmpeg'], process.env, timed);
});
