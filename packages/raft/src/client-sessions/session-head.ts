/** The state of the client session table apart from its sessions. */
export interface SessionTableHead {
  /**
   * Session time in milliseconds: the clock by which client sessions expire. It follows group time, but one
   * entry can advance it only by a limited step.
   */
  readonly time: number;
  /** The group time of the last entry that advanced session time. */
  readonly stamp: number;
  /**
   * The minimum applied index for opening a session. A client records its applied log index when it creates a
   * session id. If that index is below this floor, the session cannot open.
   */
  readonly floor: number;
}
