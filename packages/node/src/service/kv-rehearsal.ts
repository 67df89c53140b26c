import type { Misfortune, RehearsalView } from '../overview/view.ts';

/** What can be done to the nodes of `smalti start`, to see what the others make of it. */
export interface KvRehearsal {
  /** Null until it is known. */
  readonly view: RehearsalView | null;
  /** Has it done; that it is shows in the view. */
  strike(node: string, misfortune: Misfortune): void;
  /** Has something written all the time, or no more. */
  write(isWanted: boolean): void;
}
