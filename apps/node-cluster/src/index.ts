export { type KvCommand, type KvInteger, KvMachine, type KvQuery, type KvResult } from '@smalti/keyspace';
