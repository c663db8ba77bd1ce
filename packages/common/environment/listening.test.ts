import assert from 'node:assert/strict';
import { it } from 'node:test';
import { requireSafeListening } from './listening.ts';

const cases: readonly { readonly listen: string; readonly isSafe: boolean }[] = [
  { listen: '127.0.0.1:0', isSafe: true },
  { listen: '127.8.0.1:7000', isSafe: true },
  { listen: 'localhost:7000', isSafe: true },
  { listen: '[::1]:7000', isSafe: true },
  { listen: '0.0.0.0:7000', isSafe: false },
  { listen: '[::]:7000', isSafe: false },
  { listen: '10.0.0.5:7000', isSafe: false },
  { listen: '10.127.0.5:7000', isSafe: false },
  { listen: '127.example.com:7000', isSafe: false },
  { listen: 'localhost.example.com:7000', isSafe: false },
  { listen: ':7000', isSafe: false },
];
for (const { listen, isSafe } of cases) {
  it(`${isSafe ? 'lets' : 'does not let'} a server listen on ${listen} without TLS`, () => {
    const inTheClear = (): void => requireSafeListening({ listen, hasCertificates: false, isPlaintextAllowed: false });
    if (isSafe) inTheClear();
    else assert.throws(inTheClear, { code: 'AccessDenied', message: /--certs.*--insecure-plaintext$/ });
    requireSafeListening({ listen, hasCertificates: true, isPlaintextAllowed: false });
    requireSafeListening({ listen, hasCertificates: false, isPlaintextAllowed: true });
  });
}

it('a server that refuses to listen on a public address without TLS names the address in its error', () => {
  const open = { listen: '0.0.0.0:7000', hasCertificates: false, isPlaintextAllowed: false };
  assert.throws(() => requireSafeListening(open), { message: / 0\.0\.0\.0:7000 / });
});
