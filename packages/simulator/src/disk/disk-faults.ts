import { DiskError, type DiskErrorCode } from '@smalti/core';
import type { DiskOperation, DiskOperationKind } from './disk-operation.ts';

/** A failure to inject into future disk operations. */
export interface PlannedFault {
  /** The kind of operation that fails. */
  readonly kind: DiskOperationKind;
  /** The error code. The default is `io`. */
  readonly code?: DiskErrorCode;
  /** Restricts the fault to operations on this path. By default any path matches. */
  readonly path?: string;
  /** The number of matching operations that succeed first. The default is 0. */
  readonly after?: number;
  /** The number of operations that fail, or `Infinity` for all. The default is 1. */
  readonly times?: number;
}

/** The faults that a test has planned for a disk. Matching operations consume them. */
export class DiskFaults {
  #planned: { fault: PlannedFault; skip: number; left: number }[] = [];

  plan(fault: PlannedFault): void {
    this.#planned.push({ fault, skip: fault.after ?? 0, left: fault.times ?? 1 });
  }

  /** The number of planned faults that are not exhausted. Each counts once, whatever its `times`. */
  get left(): number {
    return this.#planned.filter(({ left }) => left > 0).length;
  }

  clear(): void {
    this.#planned = [];
  }

  /** Returns the error with which the operation should fail, or null. */
  take(operation: DiskOperation): DiskError | null {
    for (const planned of this.#planned) {
      const { fault } = planned;
      if (fault.kind !== operation.kind) continue;
      if (fault.path !== undefined && fault.path !== operation.path) continue;
      if (planned.skip > 0) {
        planned.skip -= 1;
        continue;
      }
      if (planned.left <= 0) continue;
      planned.left -= 1;
      const code = fault.code ?? 'io';
      return new DiskError(
        code,
        operation.path,
        `planned fault: ${operation.kind} of ${operation.path}: ${code}`,
      );
    }
    return null;
  }
}
