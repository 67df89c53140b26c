export type { KvCommand, KvInteger, KvQuery, KvResult } from '@smalti/keyspace';
export {
  KvCapture,
  type KvGroup,
  type KvHandle,
  KvMachine,
  type KvService,
  type NodeSettings,
  type ServerLimits,
} from '@smalti/server';
