import { createServer, type Server } from 'node:http';
import { request } from 'node:https';

/** A reverse proxy that serves a node under a path prefix. The node uses TLS. */
export class PrefixProxy implements AsyncDisposable {
  readonly #server: Server;
  readonly #prefix: string;

  private constructor(target: string, prefix: string) {
    this.#prefix = prefix;
    this.#server = createServer((asked, answer) => {
      const { url = '', method, headers } = asked;
      if (!url.startsWith(prefix)) {
        answer.writeHead(404).end();
        return;
      }
      const path = url.slice(prefix.length - 1);
      const on = request(`https://${target}`, { path, method, headers, rejectUnauthorized: false }, (got) => {
        answer.writeHead(got.statusCode ?? 502, got.headers);
        got.pipe(answer);
      });
      on.on('error', () => answer.destroy());
      asked.pipe(on);
    });
  }

  /** @param prefix with a slash at both ends. */
  static async start(target: string, prefix: string): Promise<PrefixProxy> {
    const proxy = new PrefixProxy(target, prefix);
    await new Promise<void>((resolve) => proxy.#server.listen(0, '127.0.0.1', resolve));
    return proxy;
  }

  get url(): string {
    const address = this.#server.address();
    const port = typeof address === 'object' ? address?.port : 0;
    return `http://127.0.0.1:${port}${this.#prefix}`;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#server.closeAllConnections();
    await new Promise((resolve) => this.#server.close(resolve));
  }
}
