import type { ConnectOptions, ServiceClient } from '@smalti/client';
import { linkOf } from '@smalti/client/internal';
import { onAbort, SmaltiError } from '@smalti/core';

export type AnyClient = ServiceClient<unknown, unknown>;
export type Connect = (addresses: string, options: ConnectOptions) => Promise<AnyClient>;

/** A session is connecting if it has neither a client nor an error. */
export interface SessionState {
  readonly client?: AnyClient;
  readonly error?: SmaltiError;
}

export interface SessionOptions extends Pick<ConnectOptions, 'logger'> {
  readonly ticket?: (() => string | null | Promise<string | null>) | undefined;
}

/**
 * Holds the client of one signed-in user, as an external store of React. Creating a session does nothing, so
 * a server can render with it. Only `open`, which an effect calls, connects.
 */
export class UserSession {
  /** The provider replaces these after each render, so that a new function does not reconnect. */
  options: SessionOptions;
  readonly user: string | null;
  readonly #initialState: SessionState;
  readonly #listeners = new Set<() => void>();
  #state: SessionState;
  /** A client notices only its own change of subject, so the session remembers that of its first client. */
  #firstPrincipal = '';

  constructor(user: string | null, options: SessionOptions) {
    const isSignedOut = user === null && options.ticket !== undefined;
    this.user = user;
    this.options = options;
    this.#initialState = isSignedOut ? { error: signedOutError('the user of SmaltiProvider is null') } : {};
    this.#state = this.#initialState;
  }

  readonly subscribe = (listener: () => void): (() => void) => {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  };

  readonly getSnapshot = (): SessionState => this.#state;

  /** React hydrates with this state, even if the session has connected since. */
  readonly getServerSnapshot = (): SessionState => this.#initialState;

  /**
   * Connects, and returns a function that closes the client.
   * @param onEnd called if the session ends before that: the user has signed out, another user's ticket has
   *   arrived, or the nodes have refused the client.
   */
  open(connect: Connect, addresses: string, onEnd: () => void): () => void {
    const closing = new AbortController();
    const { signal } = closing;
    const end = (error: SmaltiError): void => {
      if (signal.aborted) return;
      closing.abort();
      onEnd();
      this.#setState({ error });
    };
    const ticket = async (): Promise<string> => {
      const text = await this.options.ticket?.();
      if (text !== null) return text as string;
      const error = signedOutError('the ticket function has returned null');
      end(error);
      throw error;
    };
    const attempt = async (): Promise<void> => {
      const options = { signal, logger: this.options.logger, ticket: this.options.ticket && ticket };
      const client = await connect(addresses, options);
      onAbort([signal], () => void client.close());
      if (signal.aborted) return;
      const { principal, subjectEnded } = linkOf(client);
      this.#firstPrincipal ||= principal;
      if (principal !== '' && principal !== this.#firstPrincipal) return end(subjectChangedError());
      this.#setState({ client });
      onAbort([subjectEnded], (reason) => end(reason as SmaltiError));
    };
    const onFailure = (error: SmaltiError): void => {
      if (error.code === 'OFFLINE' && !signal.aborted) {
        this.#setState({ error });
        // An attempt fails with OFFLINE only at its timeout, so the next one needs no pause.
        attempt().catch(onFailure);
      } else end(error);
    };
    if (this.#initialState.error === undefined) attempt().catch(onFailure);
    return () => {
      closing.abort();
      this.#setState(this.#initialState);
    };
  }

  #setState(state: SessionState): void {
    this.#state = state;
    for (const listener of this.#listeners) listener();
  }
}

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

function subjectChangedError(): SmaltiError {
  const text =
    'the ticket has another subject than the first ticket of SmaltiProvider: pass the id of the user who is now signed in, or load the page again';
  return new SmaltiError('DENIED', text, { details: { reason: 'subject-changed' } });
}

function signedOutError(why: string): SmaltiError {
  const text = `no user is signed in, because ${why}: sign in, and pass the id of the user to SmaltiProvider`;
  return new SmaltiError('DENIED', text, { details: { reason: 'signed-out' } });
}
