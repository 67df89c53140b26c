import { once } from 'node:events';
import { createServer, type IncomingHttpHeaders } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { ArchiveObject, CheckpointArchive } from '@smalti/core';
import { onTestFinished } from 'vitest';
import { type S3ArchiveOptions, s3Archive } from '../src/index.ts';

export type Response = readonly [status: number, body: string, headers?: Record<string, string>];

export interface Request {
  readonly method: string;
  readonly path: string;
  readonly query: URLSearchParams;
  readonly headers: IncomingHttpHeaders;
}

export const { signal } = new AbortController();
export const CREDENTIALS = { accessKeyId: 'AKIATEST', secretAccessKey: 'hidden' };

/**
 * Starts a server on loopback for the current test. Returns an archive that uses it, and the requests that it
 * has received.
 */
export async function mockServer(
  respond: (request: Request) => Response,
  options: Partial<S3ArchiveOptions> = {},
) {
  const requests: Request[] = [];
  const server = createServer(({ method = '', url = '', headers }, out) => {
    const { pathname: path, searchParams: query } = new URL(url, 'http://127.0.0.1');
    const request = { method, path, query, headers };
    requests.push(request);
    const [status, body, responseHeaders] = respond(request);
    out.writeHead(status, responseHeaders).end(body);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => {
    server.close();
    server.closeAllConnections();
  });
  const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const archive = s3Archive({
    url: 's3://b',
    endpoint,
    credentials: CREDENTIALS,
    environment: {},
    ...options,
  });
  return { archive, requests, endpoint };
}

export function errorBody(code: string, rest = ''): string {
  return `<Error><Code>${code}</Code>${rest}</Error>`;
}

export function entry(key: string, rest = ''): string {
  return `<Contents><Key>${key}</Key><Size>1</Size>${rest}</Contents>`;
}

export function listing(...elements: readonly string[]): Response {
  return [200, `<ListBucketResult>${elements.join('')}</ListBucketResult>`];
}

export async function listAll(archive: CheckpointArchive): Promise<ArchiveObject[]> {
  const objects = [];
  for await (const object of archive.list('', signal)) objects.push(object);
  return objects;
}
