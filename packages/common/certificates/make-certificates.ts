// Creates a private certificate authority (CA) and one certificate per role, whose subject alternative names contain
// the role and at most one job. Keys are EC P-256 in PKCS 8. Writes no files.

import 'reflect-metadata'; // must be loaded before x509
import { createECDH, createHash, randomBytes, webcrypto } from 'node:crypto';
import * as x509 from '@peculiar/x509';
import { type Identity, identityUris } from './role.ts';

/** A certificate and its private key, both as PEM. */
export interface KeyPair {
  readonly cert: string;
  readonly key: string;
}

export interface Validity {
  readonly from: Date;
  readonly days: number;
}

const algorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' } as const;
const dayMilliseconds = 86_400_000;
/** How far the clock of another machine may be behind, in milliseconds. */
const clockToleranceMilliseconds = 3_600_000;
const serialBytes = 16;
/** The order of the curve P-256, the upper bound of its private keys. */
const curveOrder = 0xffffffff00000000ffffffffffffffffbce6faada7179e84f3b9cac2fc632551n;
const coordinateBytes = 32;
/** A seed is longer than a key, to avoid modulo bias. */
export const authoritySeedBytes = 48;

/** Creates a CA. CAs with the same `seed` have the same key and name, so they accept each other's certificates. */
export async function makeAuthority(
  validity: Validity,
  seed: Buffer = randomBytes(authoritySeedBytes),
): Promise<KeyPair> {
  const { keys, name } = await keysOf(seed);
  const usage = x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign;
  const certificate = await x509.X509CertificateGenerator.createSelfSigned({
    serialNumber: serial(),
    name: `CN=Thaw authority ${name}`,
    ...validityDates(validity),
    keys,
    signingAlgorithm: algorithm,
    extensions: [
      // The authority signs certificates of processes, and no further authorities.
      new x509.BasicConstraintsExtension(true, 0, true),
      new x509.KeyUsagesExtension(usage, true),
      await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
    ],
  });
  return { cert: pem(certificate), key: await keyPem(keys.privateKey) };
}

/** Creates a CA-signed certificate for both server and client authentication: trainers and coordinators need both. */
export async function makeCertificate(authority: KeyPair, identity: Identity, validity: Validity): Promise<KeyPair> {
  const issuer = new x509.X509Certificate(authority.cert);
  const keys = await webcrypto.subtle.generateKey(algorithm, true, ['sign', 'verify']);
  const certificate = await x509.X509CertificateGenerator.create({
    serialNumber: serial(),
    subject: `CN=thaw ${identity.role}`,
    issuer: issuer.subject,
    ...validityDates(validity),
    publicKey: keys.publicKey,
    signingKey: await signingKey(authority.key),
    signingAlgorithm: algorithm,
    extensions: [
      new x509.BasicConstraintsExtension(false, undefined, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
      new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.serverAuth, x509.ExtendedKeyUsage.clientAuth]),
      new x509.SubjectAlternativeNameExtension(identityUris(identity).map((value) => ({ type: 'url', value }))),
      await x509.AuthorityKeyIdentifierExtension.create(issuer.publicKey),
      await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
    ],
  });
  return { cert: pem(certificate), key: await keyPem(keys.privateKey) };
}

/** Derives a key pair from a seed, and a short name from the hash of the public key. */
async function keysOf(seed: Buffer): Promise<{ readonly keys: webcrypto.CryptoKeyPair; readonly name: string }> {
  const scalar = (BigInt(`0x${seed.toString('hex')}`) % (curveOrder - 1n)) + 1n;
  const secret = Buffer.from(scalar.toString(16).padStart(2 * coordinateBytes, '0'), 'hex');
  const curve = createECDH('prime256v1');
  curve.setPrivateKey(secret);
  const point = curve.getPublicKey();
  const publicKey = await webcrypto.subtle.importKey('raw', point, algorithm, true, ['verify']);
  const fields = { ...(await webcrypto.subtle.exportKey('jwk', publicKey)), key_ops: ['sign'] };
  const privateJwk = { ...fields, d: secret.toString('base64url') };
  const privateKey = await webcrypto.subtle.importKey('jwk', privateJwk, algorithm, true, ['sign']);
  return { keys: { publicKey, privateKey }, name: createHash('sha256').update(point).digest('hex').slice(0, 8) };
}

function validityDates({ from, days }: Validity) {
  return {
    notBefore: new Date(from.getTime() - clockToleranceMilliseconds),
    notAfter: new Date(from.getTime() + days * dayMilliseconds),
  };
}

/** A random serial number. X.509 requires it to be positive. */
function serial(): string {
  const bytes = randomBytes(serialBytes);
  bytes[0] = ((bytes[0] ?? 0) & 0x7f) | 0x40;
  return bytes.toString('hex');
}

function pem(certificate: x509.X509Certificate): string {
  return `${certificate.toString('pem')}\n`;
}

async function keyPem(key: webcrypto.CryptoKey): Promise<string> {
  return `${x509.PemConverter.encode(await webcrypto.subtle.exportKey('pkcs8', key), 'PRIVATE KEY')}\n`;
}

async function signingKey(key: string): Promise<webcrypto.CryptoKey> {
  return webcrypto.subtle.importKey('pkcs8', x509.PemConverter.decodeFirst(key), algorithm, false, ['sign']);
}
