import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';

/** What npm sends when a package is published. */
interface PublishRequest {
  readonly name: string;
  readonly 'dist-tags': Readonly<Record<string, string>>;
  readonly versions: Readonly<Record<string, { readonly dist: { readonly tarball: string } }>>;
  readonly _attachments: Readonly<Record<string, { readonly data: string }>>;
}

/**
 * An npm registry on 127.0.0.1 that serves the packages published to it. Requests for other packages are
 * redirected to this machine's configured registry.
 */
export class LocalRegistry implements AsyncDisposable {
  /** The names of packages whose upload fails, for tests of an interrupted release. */
  readonly refused = new Set<string>();
  readonly #server: Server;
  readonly #upstreamUrl: string;
  readonly #isOwnPackage: (name: string) => boolean;
  readonly #packages = new Map<string, Pick<PublishRequest, 'name' | 'dist-tags' | 'versions'>>();
  readonly #tarballs = new Map<string, Buffer>();

  private constructor(elsewhere: string, isOwn: (name: string) => boolean) {
    this.#upstreamUrl = elsewhere.replace(/\/$/, '');
    this.#isOwnPackage = isOwn;
    this.#server = createServer((request, response) => {
      this.#handleRequest(request, response).catch((error: Error) =>
        sendJson(response, 500, { error: error.message }),
      );
    });
  }

  /** @param isOwn returns whether a package is served only from this registry. */
  static async start(elsewhere: string, isOwn: (name: string) => boolean): Promise<LocalRegistry> {
    const registry = new LocalRegistry(elsewhere, isOwn);
    await new Promise<void>((resolve, reject) => {
      registry.#server.once('error', reject).listen(0, '127.0.0.1', resolve);
    });
    return registry;
  }

  /** The registry's URL, with a trailing slash. */
  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}/`;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#server.closeAllConnections();
    await new Promise((resolve) => this.#server.close(resolve));
  }

  async #handleRequest(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const path = decodeURIComponent(new URL(request.url ?? '/', this.url).pathname);
    const name = /^\/((?:@[^/]+\/)?[^/]+)/.exec(path)?.[1] ?? '';
    if (request.method === 'PUT' && this.#isOwnPackage(name) && !this.refused.has(name)) {
      this.#publish(JSON.parse(await readBody(request)) as PublishRequest);
      sendJson(response, 201, { ok: true });
      return;
    }
    const tarball = this.#tarballs.get(path);
    if (tarball !== undefined)
      response.writeHead(200, { 'content-type': 'application/octet-stream' }).end(tarball);
    else if (this.#packages.has(path.slice(1))) sendJson(response, 200, this.#packages.get(path.slice(1)));
    else if (request.method !== 'GET' || this.#isOwnPackage(name))
      sendJson(response, 404, { error: `there is no ${path}` });
    else response.writeHead(302, { location: this.#upstreamUrl + request.url }).end();
  }

  #publish({ name, versions, 'dist-tags': tags, _attachments: attachments }: PublishRequest): void {
    const before = this.#packages.get(name);
    this.#packages.set(name, {
      name,
      'dist-tags': { ...before?.['dist-tags'], ...tags },
      versions: { ...before?.versions, ...versions },
    });
    const [data] = Object.values(attachments).map((each) => Buffer.from(each.data, 'base64'));
    for (const { dist } of Object.values(versions)) {
      if (data !== undefined) this.#tarballs.set(decodeURIComponent(new URL(dist.tarball).pathname), data);
    }
  }
}

function sendJson(response: ServerResponse, status: number, body: unknown): void {
  response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
}

async function readBody(request: IncomingMessage): Promise<string> {
  const chunks: Buffer[] = [];
  for await (const chunk of request) chunks.push(chunk as Buffer);
  return Buffer.concat(chunks).toString('utf8');
}
