// Who may call what: every method of the proto with every role, with and without the token, over real connections with
// real certificates.

import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { Client, credentials, Metadata, type ServiceError, status } from '@grpc/grpc-js';
import { type KeyPair, makeAuthority, makeCertificate } from '@thaw/common/certificates/make-certificates.ts';
import type { Certificates } from '@thaw/common/certificates/read-certificates.ts';
import { expectRole, type Role, roles } from '@thaw/common/certificates/role.ts';
import { tokenKey } from '@thaw/common/wire/client/connect.ts';
import type { CallRefusal } from '@thaw/common/wire/server/check-callers.ts';
import { startServer } from '@thaw/common/wire/server/start-server.ts';
import { callers } from '@thaw/coordinator/adapters/callers.ts';
import { type GrpcServer, startGrpcServer, startViewServer } from '@thaw/coordinator/adapters/grpc-server.ts';
import { openAccess } from '@thaw/coordinator/testing/open-access.ts';
import { quietServices } from '@thaw/coordinator/testing/quiet-services.ts';
import { thawProto } from '@thaw/proto/load.ts';
import { loadHealthService } from '@thaw/proto/load-health.ts';

const job = '01TEST';
const token = 'the token of the job';
const now = { from: new Date(), days: 1 };
const answerMilliseconds = 5000;

const services = Object.values(thawProto()).flatMap((one) => ('service' in one ? [one.service] : []));
const methods = [...services, loadHealthService()]
  .flatMap((service) => Object.values(service).map(({ path }) => path))
  .sort();

/** An independent copy of the server's access rules: the allowed roles, and which of them need the token. */
const table: Readonly<Record<string, { readonly may: readonly Role[]; readonly token: 'always' | 'open' | 'never' }>> =
  {
    '/grpc.health.v1.Health/Check': { may: roles, token: 'never' },
    '/grpc.health.v1.Health/Watch': { may: roles, token: 'never' },
    '/thaw.v1.Blobs/Fetch': { may: ['trainer'], token: 'always' },
    '/thaw.v1.Blobs/Hold': { may: ['trainer'], token: 'always' },
    '/thaw.v1.Blobs/Keep': { may: ['trainer'], token: 'always' },
    '/thaw.v1.Blobs/Locate': { may: ['trainer'], token: 'always' },
    '/thaw.v1.Blobs/Pull': { may: ['trainer'], token: 'always' },
    '/thaw.v1.Blobs/Store': { may: ['trainer'], token: 'always' },
    '/thaw.v1.Features/List': { may: ['trainer'], token: 'always' },
    '/thaw.v1.Features/Locate': { may: ['trainer'], token: 'always' },
    '/thaw.v1.Features/Read': { may: ['trainer'], token: 'always' },
    '/thaw.v1.Features/Reserve': { may: ['trainer'], token: 'always' },
    '/thaw.v1.Features/Write': { may: ['trainer'], token: 'always' },
    '/thaw.v1.Jobs/Cancel': { may: ['operator'], token: 'open' },
    '/thaw.v1.Jobs/Get': { may: roles, token: 'open' },
    '/thaw.v1.Jobs/ReportExit': { may: ['operator'], token: 'open' },
    '/thaw.v1.Jobs/Resume': { may: ['operator'], token: 'open' },
    '/thaw.v1.Jobs/Scale': { may: ['operator'], token: 'open' },
    '/thaw.v1.Jobs/Suspend': { may: ['operator'], token: 'open' },
    '/thaw.v1.Jobs/Watch': { may: roles, token: 'open' },
    '/thaw.v1.Samples/Fetch': { may: ['trainer'], token: 'always' },
    '/thaw.v1.Preprocessing/Open': { may: ['trainer'], token: 'always' },
    '/thaw.v1.Preprocessing/Report': { may: ['trainer'], token: 'always' },
    '/thaw.v1.Session/Open': { may: ['trainer'], token: 'always' },
  };

let authority: KeyPair;
let secured: GrpcServer;
let inTheClear: GrpcServer;
let refused: CallRefusal[] = [];
const clients: Client[] = [];
const ofRole = new Map<Role, Client>();

async function certificates(role: Role, ofJob: string | null = null, by = authority): Promise<Certificates> {
  return { ca: authority.cert, ...(await makeCertificate(by, { role, job: ofJob }, now)) };
}

function serve(ofServer: Certificates | null): Promise<GrpcServer> {
  const access = { job, certificates: ofServer, token, refused: (reason: CallRefusal) => void refused.push(reason) };
  return startGrpcServer('127.0.0.1:0', quietServices({ ended: () => true }), access);
}

/** `shown`: null shows no certificate. */
function connect({ port }: GrpcServer, shown: Certificates | null): Client {
  const pem = (text: string): Buffer => Buffer.from(text);
  const verify = { checkServerIdentity: expectRole('coordinator') };
  const tls = shown
    ? credentials.createSsl(pem(shown.ca), pem(shown.key), pem(shown.cert), verify)
    : credentials.createSsl(pem(authority.cert), null, null, verify);
  const client = new Client(`127.0.0.1:${port}`, tls, { 'grpc.ssl_target_name_override': 'coordinator' });
  clients.push(client);
  return client;
}

/**
 * Returns the outcome of an empty call. Every method is called as a bidirectional stream and cancelled at its first
 * response.
 */
function call(client: Client, method: string, shown: string | null): Promise<ServiceError | null> {
  const metadata = new Metadata();
  if (shown !== null) metadata.set(tokenKey, shown);
  const nothing = (): Buffer => Buffer.alloc(0);
  const deadline = Date.now() + answerMilliseconds;
  const stream = client.makeBidiStreamRequest(method, nothing, nothing, metadata, { deadline });
  return new Promise((resolve) => {
    stream.on('data', () => {
      resolve(null);
      stream.cancel();
    });
    stream.on('status', ({ code }: { code: status }) => {
      if (code === status.OK) resolve(null);
    });
    stream.on('error', resolve);
    stream.end(Buffer.alloc(0));
  });
}

before(async () => {
  authority = await makeAuthority(now);
  secured = await serve(await certificates('coordinator'));
  inTheClear = await serve(null);
  for (const role of roles) ofRole.set(role, connect(secured, await certificates(role)));
});
after(async () => {
  for (const client of clients) client.close();
  await Promise.all([secured.close(), inTheClear.close()]);
});

it('every gRPC method has an access rule, and no rule names an unknown method', () => {
  assert.deepEqual(Object.keys(callers).sort(), methods);
  assert.deepEqual(Object.keys(table).sort(), methods);
});

for (const role of roles) {
  it(`a client with the ${role} role can call only the gRPC methods allowed for that role`, async () => {
    for (const [method, { may }] of Object.entries(table)) {
      refused = [];
      const error = await call(ofRole.get(role) as Client, method, token);
      if (may.includes(role)) {
        assert.ok(isThrough(error), `${method}: ${error?.message}`);
        assert.deepEqual(refused, []);
        continue;
      }
      assert.equal(error?.code, status.PERMISSION_DENIED, method);
      const expected = new RegExp(`^${method}: .* role ${role}; expected ${may[0]}$`);
      assert.match(error.details, expected);
      assert.deepEqual(refused, ['role']);
    }
  });
}

for (const shown of [null, '', `${token} `, token.slice(1)]) {
  it(`token-protected trainer methods reject the invalid token ${JSON.stringify(shown)}`, async () => {
    for (const [method, rule] of Object.entries(table)) {
      if (!rule.may.includes('trainer')) continue;
      refused = [];
      const error = await call(ofRole.get('trainer') as Client, method, shown);
      assert.equal(isThrough(error), rule.token !== 'always', `${method}: ${error?.message}`);
      if (rule.token !== 'always') continue;
      assert.equal(error?.code, status.UNAUTHENTICATED);
      assert.match(error.details, /(no|incorrect) token; .*\.thaw\/token/);
      assert.deepEqual(refused, ['token']);
    }
  });
}

it('without TLS, every gRPC method except health checks requires the token', async () => {
  const client = new Client(`127.0.0.1:${inTheClear.port}`, credentials.createInsecure());
  clients.push(client);
  for (const [method, rule] of Object.entries(table)) {
    assert.ok(isThrough(await call(client, method, token)), method);
    const error = await call(client, method, 'another');
    assert.equal(error?.code === status.UNAUTHENTICATED, rule.token !== 'never', method);
  }
});

it("the unencrypted gRPC server on a pod's loopback interface allows only read-only methods", async () => {
  const stamps = /(Jobs\/(Get|Watch)|Health\/(Check|Watch))$/;
  const reasons: CallRefusal[] = [];
  const access = { job, refused: (reason: CallRefusal) => void reasons.push(reason) };
  const view = await startViewServer('127.0.0.1:0', quietServices({ ended: () => true }), access);
  const client = new Client(`127.0.0.1:${view.port}`, credentials.createInsecure());
  clients.push(client);
  try {
    for (const method of methods) {
      const error = await call(client, method, token);
      const isServed = method.startsWith('/thaw.v1.Jobs/');
      const refusal = isServed ? status.PERMISSION_DENIED : status.UNIMPLEMENTED;
      assert.equal(error?.code, stamps.test(method) ? undefined : refusal, method);
    }
    assert.deepEqual([...new Set(reasons)], ['method']);
  } finally {
    await view.close();
  }
  await assert.rejects(startViewServer('0.0.0.0:0', quietServices(), access), {
    code: 'AccessDenied',
    message: /^THAW_VIEW_LISTEN: found 0\.0\.0\.0:0; .*loopback/,
  });
});

it('a trainer certificate that is bound to a job is accepted only by that job', async () => {
  const own = connect(secured, await certificates('trainer', job));
  assert.equal(await call(own, '/thaw.v1.Blobs/Fetch', token), null);
  const other = connect(secured, await certificates('trainer', '02OTHER'));
  const error = await call(other, '/thaw.v1.Blobs/Fetch', token);
  assert.equal(error?.code, status.PERMISSION_DENIED);
  assert.match(error.details, /for job 02OTHER; expected one for job 01TEST$/);
});

it('a gRPC method that is served without an access rule is rejected', async (context) => {
  const { '/thaw.v1.Jobs/Get': _, ...rules } = callers;
  const server = await startServer('127.0.0.1:0', { ...openAccess, rules }, (one) =>
    one.addService(thawProto().Jobs.service, quietServices().jobs),
  );
  context.after(() => server.close(0));
  const client = new Client(`127.0.0.1:${server.port}`, credentials.createInsecure());
  clients.push(client);
  assert.equal((await call(client, '/thaw.v1.Jobs/Get', token))?.code, status.PERMISSION_DENIED);
  assert.equal((await call(client, '/thaw.v1.Jobs/Destroy', token))?.code, status.UNIMPLEMENTED);
  assert.equal(await call(client, '/thaw.v1.Jobs/Resume', token), null);
});

it('a gRPC connection fails if the client is untrusted or the server only poses as the coordinator', async () => {
  const foreign = await makeAuthority(now);
  const impostor = await serve(await certificates('trainer'));
  const cases: readonly { readonly who: string; readonly client: Client; readonly said: RegExp }[] = [
    {
      who: 'nobody',
      client: connect(secured, null),
      said: /^No connection established|certificate required|ECONNRESET/i,
    },
    {
      who: 'a foreigner',
      client: connect(secured, await certificates('trainer', null, foreign)),
      said: /^No connection established/,
    },
    {
      who: 'a trainer that plays the coordinator',
      client: connect(impostor, await certificates('trainer')),
      said: /trainer's certificate; expected .*coordinator/,
    },
  ];
  try {
    for (const { who, client, said } of cases) {
      const error = await call(client, '/grpc.health.v1.Health/Check', token);
      assert.equal(error?.code, status.UNAVAILABLE, who);
      assert.match(error.details, said, who);
    }
  } finally {
    await impostor.close();
  }
});

/** The call reached the method, which may reject it for its own reasons. */
function isThrough(error: ServiceError | null): boolean {
  return error === null || [status.INVALID_ARGUMENT, status.NOT_FOUND, status.UNIMPLEMENTED].includes(error.code);
}
