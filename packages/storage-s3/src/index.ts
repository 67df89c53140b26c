export type { S3Credentials } from './credentials.ts';
export type { S3ArchiveOptions } from './options.ts';
export { openS3Archive, s3Archive } from './s3-archive.ts';
