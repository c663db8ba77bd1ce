// Recognizes the address of an object or a folder in a bucket: s3:// (Amazon S3), gs:// (Google Cloud Storage) or az://
// (Azure Blob Storage, whose buckets are called containers).

export type BucketScheme = 's3' | 'gs' | 'az';

/** For regular expressions. */
export const bucketSchemes = 's3|gs|az';

export function isBucketAddress(name: string): boolean {
  return /^(s3|gs|az):\/\//.test(name);
}

/** Like isBucketAddress(), for a job's source, which is then checked for its slashes. */
export function isBucketSource(source: string): boolean {
  return /^(s3|gs|az):/.test(source);
}
