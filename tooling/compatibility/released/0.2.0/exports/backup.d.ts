import {
  CheckpointRoot,
  Hasher,
  Manifest,
  PartName,
  SnapshotStore,
} from '@smalti/core';
export {
  ArchiveReader,
  partsOf,
  restoreArchive,
  type ArchiveContent,
  type ArchivedPart,
  type ByteSource,
  type NewCheckpoint,
  type PartSource,
  type ReadOptions,
  type Restoring,
  type Target,
  type VerifiedArchive,
  verifyArchive,
  writeArchive,
};

interface ArchiveContent {
    readonly manifest: Manifest;
    readonly parts: PartSource;
    readonly hasher: Hasher;
}

declare class ArchiveReader {
    #private;
    readonly manifest: Manifest;
    private constructor();
    static open(source: ByteSource, hasher: Hasher): Promise<ArchiveReader>;
    parts(): AsyncGenerator<ArchivedPart, void>;
}

interface ArchivedPart {
    readonly name: PartName;
    readonly bytes: Uint8Array;
    readonly offset: number;
}

interface ByteSource {
    readonly name: string;
    readonly length: number;
    read(offset: number, length: number): Promise<Uint8Array>;
}

interface NewCheckpoint {
    readonly manifest: Manifest;
    readonly parts: ReadonlyMap<PartName, Uint8Array>;
}

interface PartSource {
    get(names: readonly PartName[]): Promise<readonly (Uint8Array | null)[]>;
}

interface ReadOptions {
    readonly hasher: Hasher;
    readonly progress?: (done: number, all: number) => void;
}

interface Restoring<T extends Target = Target> extends ReadOptions {
    begin(root: CheckpointRoot): Promise<T>;
}

interface Target {
    readonly store: SnapshotStore;
    readonly checkpoint: NewCheckpoint;
}

interface VerifiedArchive {
    readonly manifest: Manifest;
    readonly root: CheckpointRoot;
    readonly parts: number;
    readonly bytes: number;
}

declare function partsOf(store: SnapshotStore): PartSource;

declare function restoreArchive<T extends Target>(source: ByteSource, restoring: Restoring<T>): Promise<T>;

declare function verifyArchive(source: ByteSource, options: ReadOptions): Promise<VerifiedArchive>;

declare function writeArchive(content: ArchiveContent): AsyncGenerator<Uint8Array, void>;
