/** The kinds of disk operation. `writeAndSync` is a `write` followed by a `sync`. */
export type DiskOperationKind =
  | 'open'
  | 'create'
  | 'read'
  | 'write'
  | 'sync'
  | 'allocate'
  | 'truncate'
  | 'size'
  | 'close'
  | 'makeDirectory'
  | 'list'
  | 'rename'
  | 'unlink'
  | 'syncDirectory'
  | 'lock'
  | 'unlock';

/** One operation on a simulated disk. */
export interface DiskOperation {
  /** The operation's number on its disk, starting at 1. */
  readonly sequence: number;
  readonly kind: DiskOperationKind;
  readonly path: string;
  /** The file offset, for reads and writes. */
  readonly offset: number;
  /** The length in bytes, for `read`, `write`, `allocate` and `truncate`. */
  readonly length: number;
}

/** The two stages of an operation: before it has any effect, and after its effect but before its callback. */
export type DiskStage = 'submitted' | 'applied';
