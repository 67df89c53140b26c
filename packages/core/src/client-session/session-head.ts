/** The state of the table apart from its sessions. */
export interface SessionTableHead {
  /** Session time, in milliseconds. */
  readonly time: number;
  /** The group time of the last entry that advanced session time. */
  readonly stamp: number;
  /** A session cannot open if its client had applied less than this index when it created the session id. */
  readonly floor: number;
}
