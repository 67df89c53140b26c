import {
  Clock,
  Disk,
  Hasher,
  Logger,
  Meter,
  Random,
  Scheduler,
} from '@smalti/core';
export {
  NodeScheduler,
  adaptLogger,
  findHolder,
  nodeClock,
  nodeHasher,
  nodePlatform,
  nodeRandom,
  openDisk,
  stderrLogger,
  type FieldsFirstLogger,
  type LockHolder,
  type NodeDiskOptions,
  type NodePlatform,
  type NodePlatformOptions,
  type SyncMode,
};

interface FieldsFirstLogger {
    debug(fields: object, message: string): void;
    info(fields: object, message: string): void;
    warn(fields: object, message: string): void;
    error(fields: object, message: string): void;
    child(fields: object): FieldsFirstLogger;
}

interface LockHolder {
    readonly name: string;
    readonly isSeen: boolean;
}

interface NodeDiskOptions {
    readonly sync?: SyncMode;
    readonly create?: boolean;
    readonly readOnly?: boolean | 'shared';
    readonly wasRead?: (bytes: number) => void;
}

interface NodePlatform {
    readonly clock: Clock;
    readonly scheduler: Scheduler;
    readonly random: Random;
    readonly hasher: Hasher;
    readonly logger: Logger;
    readonly meter: Meter;
}

interface NodePlatformOptions {
    readonly logger?: Logger;
    readonly meter?: Meter;
}

declare class NodeScheduler implements Scheduler {
    #private;
    endOfTurn(work: () => void): void;
    nextTurn(work: () => void): void;
}

type SyncMode = 'pool' | 'inline';

declare function adaptLogger(logger: FieldsFirstLogger): Logger;

declare function findHolder(folder: string, name: string): Promise<LockHolder | null>;

declare const nodeClock: Clock;

declare const nodeHasher: Hasher;

declare function nodePlatform(options?: NodePlatformOptions): NodePlatform;

declare const nodeRandom: Random;

declare function openDisk(directory: string, options?: NodeDiskOptions): Promise<Disk>;

declare const stderrLogger: Logger;
