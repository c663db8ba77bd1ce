import assert from 'node:assert/strict';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { after, before, test } from 'node:test';
import { readErrorResponse } from '@thaw/common/network/refusal.ts';
import { regionIn, type S3Request, s3Refusal } from './s3-refusal.ts';
import { s3Bucket } from './s3-server.ts';

process.env.AWS_EC2_METADATA_DISABLED = 'true';

// Responses from the S3 error reference that the test S3 server does not produce.
const xml = (code: string, more = ''): string =>
  `<?xml version="1.0" encoding="UTF-8"?>\n<Error><Code>${code}</Code><Message>m</Message>${more}<AWSAccessKeyId>AKIA</AWSAccessKeyId></Error>`;

interface Answer {
  readonly status: number;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
}

let server: Server;
let answer: Answer = { status: 200 };

before(async () => {
  server = createServer((_, response) => void response.writeHead(answer.status, answer.headers).end(answer.body));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
});
after(() => void server.close());

const moved = /models .* eu-west-1; expected AWS_REGION=eu-west-1, found us-east-1$/;
const cases: readonly (readonly [what: string, answer: Answer, message: RegExp, mayPass?: boolean])[] = [
  [
    'wrong region, named in a header',
    {
      status: 301,
      headers: { 'x-amz-bucket-region': 'eu-west-1', location: 'http://127.0.0.1:9/' },
      body: xml('PermanentRedirect'),
    },
    moved,
  ],
  [
    'wrong region, named in the body',
    { status: 400, body: xml('AuthorizationHeaderMalformed', '<Region>eu-west-1</Region>') },
    moved,
  ],
  [
    'wrong region of a new bucket',
    { status: 307, headers: { 'x-amz-bucket-region': 'eu-west-1' }, body: xml('TemporaryRedirect') },
    moved,
  ],
  [
    'wrong endpoint',
    { status: 301, body: xml('PermanentRedirect') },
    /301 PermanentRedirect: .*models .*AWS_REGION or AWS_ENDPOINT_URL/,
  ],
  [
    'clock skew',
    { status: 403, headers: { date: 'Tue, 24 Nov 2026 10:00:00 GMT' }, body: xml('RequestTimeTooSkewed') },
    /clock .*15 minutes.*Tue, 24 Nov 2026 10:00:00 GMT/,
  ],
  ['an expired session token', { status: 400, body: xml('ExpiredToken') }, /expired;.* AWS_SESSION_TOKEN/],
  ['a 403 without a body', { status: 403, body: '' }, /403 Forbidden: AWS_ACCESS_KEY_ID .*s3:GetObject/],
  ['an archived object', { status: 403, body: xml('InvalidObjectState') }, /Glacier/],
  ['a busy server', { status: 503, body: xml('SlowDown') }, /^[a-z ]+ 503 SlowDown$/, true],
  ['a slow request', { status: 400, body: xml('RequestTimeout') }, /^[a-z ]+ 400 RequestTimeout$/, true],
  [
    'an oversized error body',
    { status: 400, body: `${' '.repeat(200_000)}${xml('ExpiredToken')}` },
    /^[a-z ]+ 400 Bad Request$/,
  ],
];

for (const [what, given, message, mayPass = false] of cases) {
  test(`an S3 error response is explained to the user: ${what}`, async () => {
    answer = given;
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
    const response = await fetch(url, { redirect: 'manual' });
    const refusal = await refusalIn(response, { bucket: 'models', region: 'us-east-1', anonymousBecause: null });
    assert.match(refusal.reason, message);
    assert.equal(refusal.isRetryable, mayPass);
    assert.doesNotMatch(refusal.reason, /AKIA/);
  });
}

for (const [what, environment, message] of [
  [
    'an access key ID without a secret key',
    { accessKeyId: 'AKIA' },
    /^AWS_SECRET_ACCESS_KEY: not set, but AWS_ACCESS_KEY_ID is; expected both/,
  ],
  [
    'a secret key without an access key ID',
    { secretAccessKey: 'secret' },
    /^AWS_ACCESS_KEY_ID: not set, but AWS_SECRET_ACCESS_KEY is/,
  ],
  [
    'a malformed region',
    { region: 'evil.example/' },
    /^AWS_REGION: found "evil\.example\/"; expected a region such as/,
  ],
  [
    'an endpoint without a scheme',
    { endpoint: 'minio:9000' },
    /^AWS_ENDPOINT_URL: found "minio:9000"; expected http\(s\):\/\/HOST$/,
  ],
  ['an endpoint with a password', { endpoint: 'https://me:secret@minio' }, /^AWS_ENDPOINT_URL: found a URL/],
] as const) {
  test(`an invalid S3 setting is rejected: ${what}`, () => {
    assert.throws(
      () => s3Bucket('models', environment),
      (thrown: Error & { code?: string }) => {
        assert.equal(thrown.code, 'SettingInvalid');
        assert.match(thrown.message, message);
        assert.doesNotMatch(thrown.message, /secret/);
        return true;
      },
    );
  });
}

test("the bucket's region is read from a redirect's header or body", async () => {
  const regionOf = (status: number, header?: string) => {
    const headers = header === undefined ? {} : { 'x-amz-bucket-region': header };
    return regionIn(new Response(xml('PermanentRedirect', '<Region>eu-west-1</Region>'), { status, headers }));
  };
  assert.deepEqual(await Promise.all([regionOf(400), regionOf(307), regionOf(301, 'ap-south-1')]), [
    'eu-west-1',
    'eu-west-1',
    'ap-south-1',
  ]);
  assert.deepEqual(await Promise.all([regionOf(200), regionOf(403), regionOf(301, 'no.region/')]), [null, null, null]);
  assert.equal(await regionIn(new Response(xml('InvalidRequest'), { status: 400 })), null);
});

const question = { bucket: 'models', region: 'us-east-1', anonymousBecause: null };
const refusalTo = (status: number, code: string, region?: string) =>
  refusalIn(new Response(xml(code), { status, headers: region ? { 'x-amz-bucket-region': region } : {} }), question);

test('an S3 error suggests setting AWS_REGION only if a wrong region caused it', async () => {
  for (const [status, code, region, isMoved] of [
    [301, '', 'eu-west-1', true],
    [307, '', 'eu-west-1', true],
    [400, 'IllegalLocationConstraintException', 'eu-west-1', true],
    [400, 'AuthorizationHeaderMalformed', 'us-east-1', false],
    [403, 'AccessDenied', 'eu-west-1', false],
  ] as const) {
    assert.equal(
      /expected AWS_REGION=/.test((await refusalTo(status, code, region)).reason),
      isMoved,
      `${status} ${code}`,
    );
  }
});

test('the error code in an S3 response determines the error message and whether to retry', async () => {
  for (const [code, meaning] of Object.entries({
    NoSuchBucket: 'no bucket models',
    NoSuchKey: 'no such key.*s3://models/',
    AccessDenied: 'AWS_ACCESS_KEY_ID .*s3:GetObject',
    AllAccessDisabled: 'AWS_ACCESS_KEY_ID .*s3:GetObject',
    InvalidAccessKeyId: 'AWS_ACCESS_KEY_ID is unknown',
    SignatureDoesNotMatch: 'AWS_SECRET_ACCESS_KEY',
    InvalidToken: 'AWS_SESSION_TOKEN',
  })) {
    const { reason, isRetryable: mayPass } = await refusalTo(400, code);
    assert.match(reason, new RegExp(` 400 ${code}: .*${meaning}`));
    assert.equal(mayPass, false);
  }
  for (const code of [
    'SlowDown',
    'InternalError',
    'ServiceUnavailable',
    'ThrottlingException',
    'KMS.ThrottlingException',
  ]) {
    assert.equal((await refusalTo(400, code)).isRetryable, true, code);
  }
});

const withMessage = (code: string, message: string) =>
  new Response(`<Error><Code>${code}</Code><Message>${message}</Message></Error>`, { status: 403 });

test("an S3 error quotes the server's reason instead of guessing another", async () => {
  for (const [code, message] of [
    ['AccessDenied', 'User: arn:aws:iam::1:user/a is not authorized to perform: kms:Decrypt on this key'],
    ['AccessDenied', 'blocked with an explicit deny in a VPC endpoint policy'],
    ['KMS.DisabledException', 'arn:aws:kms:eu-west-1:1:key/1234 is disabled.'],
  ] as const) {
    const { reason, isRetryable } = await refusalIn(withMessage(code, message), question);
    assert.ok(reason.includes(code) && reason.includes(message) && !isRetryable, reason);
    assert.doesNotMatch(reason, /s3:GetObject|Requester Pays/);
  }
});

test("a server's error message is quoted without credentials, signatures or control characters", async () => {
  const message = `No\n\u001bway for /a?X-Amz-Signature=f00, Credential=f00/2026, ASIAF00, ${'f00'.repeat(20)} or my-f00`;
  const { refusal } = await readErrorResponse(withMessage('AccessDenied', message), ['my-f00']);
  assert.match(refusal.reason, /No way for/);
  assert.doesNotMatch(refusal.reason, /f00/i);
  assert.doesNotMatch((await readErrorResponse(withMessage('InvalidToken', 'f00'))).refusal.reason, /f00/);
});

async function refusalIn(response: Response, request: S3Request) {
  return s3Refusal(response, await readErrorResponse(response), request);
}
