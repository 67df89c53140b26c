import {
  CallOptions,
  CellChange,
  CellOptions,
  Changed,
  Cleared,
  CloseOptions,
  Collections,
  Condition,
  DeadJob,
  DeadJobs,
  ElectOptions,
  EntryOptions,
  Exchanged,
  Held,
  Holder,
  InTransaction,
  Job,
  KvMachine,
  Lagged,
  Lead,
  Lock,
  LockOptions,
  MapChange,
  Name,
  PutOptions,
  QueueChange,
  QueueEntry,
  QueueOptions,
  ReadConsistency,
  ReadOptions,
  ReplicatedCell,
  ReplicatedMap,
  ReplicatedOnce,
  ReplicatedPriorityQueue,
  ReplicatedSet,
  ReplicatedVec,
  RetryOptions,
  Schema,
  Seen,
  SetChange,
  Taken,
  Transacted,
  Transaction,
  TransactionOptions,
  TransactionWork,
  ValueOptions,
  VecChange,
  WatchOptions,
  Work,
  WorkOptions,
  WorkQueue,
  WorkQueueOptions,
} from '@smalti/collections';
import {
  Clock,
  Codec,
  Logger,
  Random,
  SmaltiError,
  bytesCodec,
  textCodec,
} from '@smalti/core';
import {
  KvGroup,
  Member,
  MemberOptions,
  OpenTelemetryTracer,
} from '@smalti/server';
export {
  SmaltiError,
  bytesCodec,
  openCollections,
  openSmalti,
  textCodec,
  type CallOptions,
  type CellChange,
  type CellOptions,
  type Changed,
  type Cleared,
  type CloseOptions,
  type Codec,
  type CollectionsPlatform,
  type Condition,
  type DeadJob,
  type DeadJobs,
  type ElectOptions,
  type EntryOptions,
  type Exchanged,
  type Held,
  type Holder,
  type InTransaction,
  type Job,
  type Lagged,
  type Lead,
  type Lock,
  type LockOptions,
  type MapChange,
  type MemberOptions as SmaltiOptions,
  type Name,
  type PutOptions,
  type QueueChange,
  type QueueEntry,
  type QueueOptions,
  type ReadConsistency,
  type ReadOptions,
  type ReplicatedCell,
  type ReplicatedMap,
  type ReplicatedOnce,
  type ReplicatedPriorityQueue,
  type ReplicatedSet,
  type ReplicatedVec,
  type RetryOptions,
  type Schema,
  type Seen,
  type SetChange,
  type Smalti,
  type SmaltiServers,
  type Taken,
  type Transacted,
  type Transaction,
  type TransactionOptions,
  type TransactionWork,
  type ValueOptions,
  type VecChange,
  type WatchOptions,
  type Work,
  type WorkOptions,
  type WorkQueue,
  type WorkQueueOptions,
};

interface CollectionsPlatform {
    readonly clock: Clock;
    readonly random: Random;
    readonly logger: Logger;
    readonly tracer?: OpenTelemetryTracer;
}

declare class Smalti extends Collections implements AsyncDisposable {
    #private;
    readonly group: KvGroup;
    readonly servers: SmaltiServers;
    readonly failed: Promise<SmaltiError>;
    constructor(member: Member, logger: Logger);
    close(options?: CloseOptions): Promise<void>;
    [Symbol.asyncDispose](): Promise<void>;
}

interface SmaltiServers {
    readonly redis: string | null;
    readonly http: string | null;
}

declare function openCollections(group: KvGroup, machine: KvMachine, platform: CollectionsPlatform): Collections;

declare function openSmalti(options: MemberOptions): Promise<Smalti>;
