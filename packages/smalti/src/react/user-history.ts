/**
 * Remembers whether a page has had only one user. Initial data does not say for whom the server has rendered
 * it, and it outlives a sign-out in props and in a router's cache. So it is safe only until the user changes.
 * Only effects write to a history, so a server shares nothing between its requests.
 */
export class UserHistory {
  /** Undefined until a provider has mounted. */
  #firstUser: string | null | undefined;
  #hasEnded = false;

  /**
   * Must be called when a provider has mounted. Null counts as a user, because the server may have rendered
   * the page for a session that has ended since.
   */
  add(user: string | null): void {
    if (this.hasOnly(user)) this.#firstUser = user;
    else this.end();
  }

  /** Must be called when an error has ended a client, because its user may be gone. */
  end(): void {
    this.#hasEnded = true;
  }

  hasOnly(user: string | null): boolean {
    return !this.#hasEnded && (this.#firstUser === undefined || this.#firstUser === user);
  }
}
