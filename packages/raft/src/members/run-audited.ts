import { memberKey, type SmaltiError } from '@smalti/core';
import type { AdminOperation, AuditCallback } from '../api/admin-operations.ts';
import type { MemberChange } from '../engine/membership/membership.ts';

/** Runs an administrative operation, and reports its success or failure to the audit callback. */
export async function runAudited<T>(
  audit: AuditCallback,
  {
    by = 'the program',
    ...order
  }: Pick<AdminOperation, 'order' | 'detail'> & { readonly by?: string | undefined },
  work: () => Promise<T>,
): Promise<T> {
  let failure: SmaltiError | null = null;
  try {
    return await work();
  } catch (error) {
    failure = error as SmaltiError;
    throw error;
  } finally {
    audit?.({ ...order, by, error: failure });
  }
}

/** Describes membership changes for logs and audits. */
export function describeChanges(changes: readonly MemberChange[]): string {
  return changes
    .map((change) => {
      const node =
        change.type === 'add' ? memberKey(change.member.id, change.member.incarnation) : change.node;
      return `${change.type} ${node}`;
    })
    .join(', ');
}
