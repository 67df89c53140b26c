/**
 * Remembers whether a page has had only one user. Initial data does not say for whom the server has rendered
 * it, and it outlives a sign-out in props and in a router's cache. So it is safe only until the user changes.
 * Only effects write to a history, so a server shares nothing between its requests.
 */
export class UserHistory {
  #firstUser: string | null = null;
  #hasEnded = false;

  /** Must be called when a provider has mounted. A page may start without a user. */
  add(user: string | null): void {
    if (!this.hasOnly(user)) this.#hasEnded = true;
    this.#firstUser ??= user;
  }

  /** Must be called when an error has ended a client, because its user may be gone. */
  end(): void {
    this.#hasEnded = true;
  }

  hasOnly(user: string | null): boolean {
    return !this.#hasEnded && (this.#firstUser === null || this.#firstUser === user);
  }
}
