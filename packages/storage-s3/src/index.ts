export type { S3ArchiveOptions, S3Credentials } from './options.ts';
export { s3Archive } from './s3-archive.ts';
