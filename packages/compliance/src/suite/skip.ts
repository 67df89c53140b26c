/** Ends a case that cannot run with this plugin, harness or system. The message is the reason. */
export class CaseSkipped extends Error {}

/** Ends the running case, which is then reported as skipped. */
export function skip(reason: string): never {
  throw new CaseSkipped(reason);
}
