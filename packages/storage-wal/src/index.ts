export { walFiles } from './files/directory.ts';
export { findWalOwner, type OpenWal, openWal } from './open-wal.ts';
export type { WalOptions } from './options.ts';
