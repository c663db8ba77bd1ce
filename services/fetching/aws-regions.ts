// Maps an AWS region to its partition's domain. The table matches the AWS SDK's.

const domains: readonly (readonly [regions: RegExp, domain: string])[] = [
  [/^cn-/, 'amazonaws.com.cn'],
  [/^eusc-/, 'amazonaws.eu'],
  [/^us-iso-/, 'c2s.ic.gov'],
  [/^us-isob-/, 'sc2s.sgov.gov'],
  [/^eu-isoe-/, 'cloud.adc-e.uk'],
  [/^us-isof-/, 'csp.hci.ic.gov'],
];

export function awsDomain(region: string): string {
  return domains.find(([regions]) => regions.test(region))?.[1] ?? 'amazonaws.com';
}
