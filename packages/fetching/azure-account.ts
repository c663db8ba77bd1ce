// Reads the storage account of az:// addresses from the variables of Azure's CLI.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';

export interface AzureAccount {
  readonly name: string;
  /** The URL of its blob service, without a trailing slash. */
  readonly endpoint: string;
  readonly key?: string | undefined;
}

/** Throws SettingInvalid. */
export function azureAccount(variables: NodeJS.ProcessEnv): AzureAccount {
  const given = (name: string): string | undefined => variables[`AZURE_STORAGE_${name}`]?.trim() || undefined;
  const pairs = (given('CONNECTION_STRING') ?? '').split(';').map((pair) => pair.split(/=(.*)/s, 2));
  const fields: Readonly<Record<string, string | undefined>> = Object.fromEntries(pairs);
  const [name, key] = [fields.AccountName ?? given('ACCOUNT'), fields.AccountKey ?? given('KEY')];
  if (!key && (fields.SharedAccessSignature ?? given('SAS_TOKEN')))
    throw invalid(
      'SAS_TOKEN',
      'found a shared access signature, which every trainer would get; expected a login or AZURE_STORAGE_KEY',
    );
  if (name === undefined)
    throw invalid('ACCOUNT', 'not set; expected the storage account of the container in az://CONTAINER/PATH');
  if (!/^[a-z0-9]{3,24}$/.test(name)) throw invalid('ACCOUNT', 'expected 3 to 24 lowercase letters and digits');
  const endpoint = fields.BlobEndpoint ?? `https://${name}.blob.${fields.EndpointSuffix ?? 'core.windows.net'}`;
  if (!/^https?:\/\/[^?#@\s]+$/.test(endpoint) || !URL.canParse(endpoint))
    throw invalid('CONNECTION_STRING', 'found an invalid BlobEndpoint; expected http(s)://HOST');
  return { name, key, endpoint: endpoint.replace(/\/+$/, '') };
}

function invalid(variable: string, what: string): ThawError {
  return new ThawError('SettingInvalid', `AZURE_STORAGE_${variable}: ${what}`);
}
