import type { Cursor } from '../../vocabulary/cursor.ts';
import type { GroupId, NetworkId } from '../../vocabulary/ids.ts';

/** The context of an applied entry. Every field is the same on every replica. */
export interface ApplyContext {
  /** The entry being applied. */
  readonly at: Cursor;
  /**
   * The group time in milliseconds, from the entry's stamp. It never decreases, and it is the only clock that
   * a state machine may use. Entries with equal times are ordered by index.
   */
  readonly time: number;
  /** The group's id. */
  readonly group: GroupId;
  /** The network's id. */
  readonly network: NetworkId;
  /**
   * The state machine version that is active at this entry, between `oldestVersion` and `version`. The state
   * machine must behave as that version does, even if its code supports a newer one.
   */
  readonly version: number;
  /**
   * The [activation](docs/reference/words.md#activation) that is in force at this entry: 7 once every member
   * has run this release, 6 before that, and 0 in the oldest logs. The runtime always sets it. To change the
   * rules of your own machine, use `version`.
   */
  readonly activation?: number;
}
