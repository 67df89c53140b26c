/** What the node and the command line need beyond the public API. These names are not promised to other programs. */
export { type ForgetPlan, planForget } from './layouts/forget.ts';
export { ArchiveWriter, type ArchiveWriterOptions } from './layouts/writer.ts';
