import type { Logger } from '@smalti/core';
import type { NodeService } from '@smalti/node/internal';
import type { Context } from 'hono';
import type { KnownParts } from '../../http-requests/known-parts.ts';
import type { HttpEnv } from '../../http-requests/raw-path.ts';

export interface AdminDeps {
  readonly logger: Logger;
  /** The limit for the input of a call. */
  readonly maxBodyBytes: number;
}

/**
 * A route under `/admin`. Its token check, its entry in the reference and its mention in 404 responses follow
 * from this row. It accepts the parameter `timeout`, and otherwise only the parts that the row lists.
 */
export interface AdminRoute<Service = NodeService> extends KnownParts {
  readonly method: 'GET' | 'POST' | 'DELETE';
  /**
   * The path as the reference shows it. `handle` reads a segment `{name}` with `context.req.param('name')`.
   */
  readonly path: string;
  /** Set this if the node's password is enough. By default, the route needs the admin token. */
  readonly needs?: 'password';
  /** Describes the route in the reference, in Markdown. */
  readonly answer: string;
  /** Returns the response. An `HttpError` or a `SmaltiError` that it throws becomes an error response. */
  handle(context: Context<HttpEnv>, service: Service, deps: AdminDeps): Promise<Response>;
}
