// The host names that lead to front.ts in the tests' namespace.

/** Azurite's only account. */
export const azureAccount = 'devstoreaccount1';

export const hosts = {
  s3: 's3.test',
  gs: 'storage.googleapis.com',
  az: `${azureAccount}.blob.core.windows.net`,
  googleTokens: 'sts.googleapis.com',
  entra: 'login.microsoftonline.com',
} as const;
