import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { secretValues, withoutSecrets } from './without-secrets.ts';

const redact = withoutSecrets(['0123456789abcdef']);

describe('secret redaction', () => {
  const secret = 's3cr3t-Value';
  const texts: readonly string[] = [
    `source: https://ann:${secret}@host.example/data.zip`,
    `source: https://${secret}@host.example/data.zip`,
    `nats://thaw:${secret}@127.0.0.1:4222`,
    `https://bucket.example/x?X-Amz-Credential=${secret}&X-Amz-Signature=${secret}`,
    `https://host.example/x?a=1&token=${secret}#top`,
    `AWS_SECRET_ACCESS_KEY=${secret}`,
    `AWS_ACCESS_KEY_ID: ${secret}`,
    `  password: "${secret} and more"`,
    `{"runToken":"${secret}"}`,
    `{"jobText":"token: ${secret}\\n"}`,
    `{"text":"{\\"apiKey\\": \\"${secret}\\"}"}`,
    `Authorization: Bearer ${secret}`,
    `{"authorization":"AWS4-HMAC-SHA256 Credential=${secret}"}`,
    `-----BEGIN PRIVATE KEY-----\n${secret}\n-----END PRIVATE KEY-----`,
  ];
  for (const text of texts) {
    it(text.replaceAll(secret, '…').split('\n')[0] ?? '', () => {
      const found = redact(text);
      assert.ok(!found.includes(secret), found);
      assert.ok(found.includes('[removed]'), found);
    });
  }

  it('removes a known secret value wherever it occurs', () => {
    assert.equal(redact('found run token 0123456789abcdef in'), 'found run token [removed] in');
    assert.deepEqual(secretValues({ MY_API_KEY: 'one', PATH: '/bin', THAW_TOKEN: 'two' }), ['one', 'two']);
  });

  it('does not search for very short secret values, which could match ordinary text', () => {
    const byValue = withoutSecrets(['1234567', 'abcdefgh', 'abcdefgh-and-more']);
    assert.equal(byValue('1234567 abcdefgh abcdefgh-and-more'), '1234567 [removed] [removed]');
  });

  it('recognizes common names of secret keys and URL parameters', () => {
    const names = ['secret', 'passwd', 'passphrase', 'credential', 'credentials', 'Cookie', 'api-key', 'private_key'];
    for (const name of names) assert.equal(redact(`my_${name}='a b'`), `my_${name}=[removed]`);
    for (const name of ['sig', 'signature', 'key', 'X-Amz-Security-Token']) {
      assert.equal(redact(`/x?${name}=a&b=c`), `/x?${name}=[removed]&b=c`);
    }
    assert.equal(redact('sent Basic YW5uOnB3'), 'sent Basic [removed]');
    assert.deepEqual(secretValues({ TOKEN_FILE: '/a', A_TOKEN: '', B_TOKEN: undefined }), []);
  });

  it('keeps JSON valid', () => {
    const text = JSON.stringify({ token: secret, text: JSON.stringify({ password: secret, n: 1 }), kept: 'a: b' });
    const parsed = JSON.parse(redact(text)) as { token: string; kept: string };
    assert.deepEqual([parsed.token, parsed.kept], ['[removed]', 'a: b']);
  });

  it('leaves text without secrets unchanged', () => {
    const plain = 'seed: 7\nsource: file:data/tokens.csv\nmaxTokens: 512\nhttps://host.example/a@b?x=1\n';
    assert.equal(redact(plain), plain);
  });
});
