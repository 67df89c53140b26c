export type { KvCommand, KvInteger, KvQuery, KvResult } from '@smalti/keyspace';
export {
  KvCapture,
  type KvGroup,
  type KvHandle,
  KvMachine,
  KvNode,
  type KvService,
  type NodeEvents,
  type NodeSettings,
  type ServerLimits,
} from '@smalti/server';
