import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage, request, type Server, type ServerResponse } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts } from '@smalti/config/free-port';
import { weedPath } from '@smalti/config/requirements';
import { until } from '@smalti/config/until';
import type { CheckpointArchive } from '@smalti/core';
import { type S3ArchiveOptions, s3Archive } from '@smalti/storage-s3';
import { http } from './http.ts';

const LISTENERS = ['s3', 'filer', 'master', 'volume'].flatMap((name) => [
  `${name}.port`,
  `${name}.port.grpc`,
]);
const START_TIMEOUT_MS = 60_000;

/** What the proxy does with a request: forward it, answer it with 503 SlowDown, or reset its connection. */
export type ProxyAction = 'pass' | 'throttle' | 'reset';

/** A real S3 server on loopback, SeaweedFS, behind a proxy that counts bytes and injects faults. */
export class S3Server implements AsyncDisposable {
  readonly bucket = 'backups';
  readonly credentials = { accessKeyId: 'test-key', secretAccessKey: 'test-secret' };
  readonly endpoint: string;
  /** The bytes of request and response bodies that have passed the proxy. */
  readonly traffic = { up: 0, down: 0 };
  chooseAction = (_: IncomingMessage): ProxyAction => 'pass';
  readonly #directory = mkdtempSync(join(tmpdir(), 'smalti-s3-'));
  readonly #process: ChildProcess;
  readonly #proxy: Server;

  private constructor(proxyPort: number, ports: readonly number[]) {
    const { accessKeyId: accessKey, secretAccessKey: secretKey } = this.credentials;
    const identities = [{ name: 'test', credentials: [{ accessKey, secretKey }], actions: ['Admin'] }];
    writeFileSync(join(this.#directory, 's3.json'), JSON.stringify({ identities }));
    const flags = [
      ...['-dir=.', '-ip=127.0.0.1', '-master.peers=none', '-master.telemetry=false'],
      ...['-s3', '-s3.config=s3.json', '-s3.port.iceberg=0'],
      ...['-s3.localSocket=s3.sock', '-filer.localSocket=filer.sock'],
      ...LISTENERS.map((flag, i) => `-${flag}=${ports[i]}`),
    ];
    this.#process = spawn(weedPath() ?? 'weed', ['server', ...flags], {
      cwd: this.#directory,
      // One volume is enough, and is quicker to create than the default seven.
      env: { PATH: process.env.PATH, HOME: this.#directory, WEED_MASTER_VOLUME_GROWTH_COPY_1: '1' },
      stdio: 'ignore',
    });
    this.endpoint = `http://127.0.0.1:${proxyPort}`;
    this.#proxy = createServer((incoming, response) => this.#forward(incoming, response, ports[0]));
    this.#proxy.listen(proxyPort, '127.0.0.1');
  }

  static async start(): Promise<S3Server> {
    const [proxyPort = 0, ...ports] = await freePorts(1 + LISTENERS.length);
    const server = new S3Server(proxyPort, ports);
    const filer = `127.0.0.1:${ports[LISTENERS.indexOf('filer.port')]}`;
    const isWritable = async (): Promise<boolean> => {
      // Create the bucket, which is a folder in the SeaweedFS filer.
      await http(filer, `/buckets/${server.bucket}/`, { method: 'POST' });
      await server.open('ready').put('probe', Uint8Array.of(1), AbortSignal.timeout(START_TIMEOUT_MS));
      return true;
    };
    try {
      await once(server.#process, 'spawn');
      await until('SeaweedFS accepts writes', isWritable, START_TIMEOUT_MS);
      return server;
    } catch (error) {
      await server[Symbol.asyncDispose]();
      throw new Error('SeaweedFS did not start', { cause: error });
    }
  }

  /**
   * The environment variables that point a process at this server. They override any that the process has
   * inherited.
   */
  get environment(): Record<string, string> {
    return {
      AWS_ENDPOINT_URL_S3: this.endpoint,
      AWS_REGION: 'us-east-1',
      AWS_ACCESS_KEY_ID: this.credentials.accessKeyId,
      AWS_SECRET_ACCESS_KEY: this.credentials.secretAccessKey,
      AWS_SESSION_TOKEN: '',
    };
  }

  urlOf(prefix: string): string {
    return `s3://${this.bucket}/${prefix}`;
  }

  /** Returns a checkpoint archive that is stored under a prefix of the bucket. */
  open(prefix: string, options: Partial<S3ArchiveOptions> = {}): CheckpointArchive {
    const { endpoint, credentials } = this;
    return s3Archive({ url: this.urlOf(prefix), credentials, ...options, endpoint, environment: {} });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#proxy.close();
    this.#proxy.closeAllConnections();
    if (this.#process.pid !== undefined && this.#process.kill('SIGKILL')) await once(this.#process, 'exit');
    rmSync(this.#directory, { recursive: true, force: true });
  }

  #forward(incoming: IncomingMessage, response: ServerResponse, port: number | undefined): void {
    const verdict = this.chooseAction(incoming);
    if (verdict === 'reset') incoming.socket.destroy();
    if (verdict === 'throttle') {
      incoming.resume().on('end', () => response.writeHead(503).end('<Error><Code>SlowDown</Code></Error>'));
    }
    if (verdict !== 'pass') return;
    const { method, url: path, headers } = incoming;
    const upstream = request({ host: '127.0.0.1', port, method, path, headers }, (answer) => {
      response.writeHead(answer.statusCode ?? 500, answer.headers);
      answer.on('data', ({ length }: Buffer) => {
        this.traffic.down += length;
      });
      answer.pipe(response);
    });
    upstream.on('error', () => response.destroy());
    incoming.on('error', () => upstream.destroy());
    incoming.on('data', ({ length }: Buffer) => {
      this.traffic.up += length;
    });
    incoming.pipe(upstream);
  }
}
