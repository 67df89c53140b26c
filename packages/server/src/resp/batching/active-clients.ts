/** The length of a time window, in milliseconds. A client is active during the window of its last request and the next one. */
const LATELY_MS = 8;

/** The time window of a client's last request, or null before its first. */
export interface LastSent {
  stretch: number | null;
}

/** Counts the clients that have sent a request recently, and are likely to send another soon. */
export class ActiveClients {
  #stretch = 0;
  /** The numbers of clients whose last request was in the current window, and in the previous one. */
  #now = 0;
  #before = 0;

  get count(): number {
    return this.#now + this.#before;
  }

  /** Advances to `now`, in milliseconds. One call per turn of the event loop is enough. */
  timeIs(now: number): void {
    const stretch = Math.floor(now / LATELY_MS);
    if (stretch === this.#stretch) return;
    this.#before = stretch === this.#stretch + 1 ? this.#now : 0;
    this.#now = 0;
    this.#stretch = stretch;
  }

  markActive(client: LastSent): void {
    if (client.stretch === this.#stretch) return;
    if (client.stretch === this.#stretch - 1) this.#before--;
    this.#now++;
    client.stretch = this.#stretch;
  }
}
