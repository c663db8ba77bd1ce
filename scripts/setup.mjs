// Runs the complete setup for tests and CI: the checkout, TensorFlow, nats-server and ffmpeg. Prints nothing if
// everything is installed.

import { reportProblems } from '../services/setup/problems.mjs';
import { timed } from '../services/setup/run.mjs';

await reportProblems(async () => {
  const { setUpCheckout } = await import('../services/setup/set-up.mjs');
  const { fetchMissing } = await import('../services/setup/parts.mjs');
  await setUpCheckout();
  await fetchMissing(['tensorflow', 'natsServer', 'ffmpeg'], process.env, timed);
});
