/**
 * The section names of a group's checkpoint. Together with the root's header, these sections hold a replica's
 * whole state at the checkpoint marker entry.
 */
export const StateSection = {
  /**
   * One item with an empty key: the frame of the genesis entry, which may have been compacted out of the log.
   */
  birth: 'birth',
  /** The state machine's items. */
  machine: 'machine',
  /** The client session table: a header item with an empty key, then one item per session. */
  sessions: 'sessions',
} as const;
