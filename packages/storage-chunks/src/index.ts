export { type ChunksOwner, chunkFiles } from './files/identity-file.ts';
export { findChunksOwner, type OpenChunks, openChunks } from './open-chunks.ts';
export type { ChunksOptions } from './options.ts';
