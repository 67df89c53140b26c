export { broadcastEvents } from './broadcast-events.ts';
export { checkDirectory, makeDirectory } from './data-directory.ts';
export { DirectoryStores, OtherStore, refuseHeld } from './directory-stores.ts';
export { DIVERGED, DIVERGED_FILE, divergedFiles, divergenceAlarm } from './diverged-states.ts';
export { GIVEN_UP, giveUp, type Successor, successorOf } from './given-up-directory.ts';
export { KvNode, type NodeEvents } from './kv-node.ts';
export { contentOf, lockDirectory, NODE_LOCK, type Release } from './locked-directory.ts';
export { MACHINE_STATE } from './machine-host.ts';
export { otherMachine, recordedMachine, recordMachine } from './machine-record.ts';
export { NodeServers } from './node-servers.ts';
export { OnlineTracker } from './online-tracker.ts';
export { type GroupNaming, type GroupsNamed, groupsNamed, groupsOf } from './open-node.ts';
export type { NodeParts } from './parts.ts';
export { NO_KEY, PORTLESS_ID, PORTLESS_KEY, storeId } from './portless.ts';
export type {
  LoadProtocols,
  ProtocolDeps,
  ProtocolServer,
  Protocols,
  ServedSettings,
} from './protocols.ts';
export { RestoreMarker } from './restore-marker.ts';
export {
  beginRestore,
  CHECKPOINTS,
  finishRestore,
  isUnfinished,
  refuseUnfinished,
  refuseUsed,
} from './restored-directory.ts';
export { type StartStage, startStage } from './start-stage.ts';
export { CopyFailed } from './store-copy.ts';
export { readStoreRecord, STORE_RECORD } from './store-record.ts';
