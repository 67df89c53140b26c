/** These exports exist for Smalti's own packages, and may change in any release. */

export { DEFAULT_ACTION_DRAIN_MS } from './api/defaults.ts';
export { refuseUsedCheckpointStore } from './bootstrap/earlier-checkpoints.ts';
export { withDescendants } from './catch-up/strategy-codecs.ts';
export { leadChangeOf } from './engine/log/records.ts';
export {
  ancestryOf,
  drainActions,
  readBriefStatus,
  trafficOf,
} from './group/group.ts';
export { isCrowded, memoryShortageAdvice } from './members/crowding.ts';
export type { LaneTraffic } from './peers/peer-traffic.ts';
export { unlockedError } from './plugins/directory-lock.ts';
export {
  checkFactory,
  closeRefused,
  createStrategies,
  descriptorOf,
  FACTORY_KINDS,
  type FactoryKind,
  isHub,
  openPlugin,
} from './plugins/factories.ts';
export { StoreDirectory } from './plugins/store-directory.ts';
export {
  BUILT_IN_STORES,
  STORE_PATHS,
  type StoreKind,
  type StoreOwner,
  type StoreRecord,
} from './plugins/store-record.ts';
export { appendOrigin, type LogAdditions } from './recovery/append-origin.ts';
export { OfflineReplay } from './recovery/offline-replay.ts';
