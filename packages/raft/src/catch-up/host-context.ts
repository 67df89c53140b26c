import type { EntryDraft } from '@smalti/core/internal';
import type { LimitedWarnings } from './limited-warnings.ts';
import type { PeerVersions } from './peer-versions.ts';
import type { SyncPort } from './port.ts';
import type { ReentrancyGuard } from './reentrancy-guard.ts';

/** The services that the components of the sync host share. */
export interface HostContext {
  readonly port: SyncPort;
  readonly guard: ReentrancyGuard;
  readonly warnings: LimitedWarnings;
  readonly peers: PeerVersions;
  /** Proposes an entry at the end of the event loop turn, if this node leads. */
  feed(draft: EntryDraft): void;
  /** Schedules the sync host's next `turn`. */
  wake(): void;
}
