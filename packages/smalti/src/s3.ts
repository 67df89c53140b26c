export { openS3Archive, type S3ArchiveOptions, type S3Credentials, s3Archive } from '@smalti/storage-s3';
export type {} from './index.ts';
