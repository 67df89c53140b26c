/** `node bare-http.ts PORT` stores the body of each request under its path, and returns it for a `GET`. */
import { createServer } from 'node:http';

const bodies = new Map<string | undefined, Buffer>();

createServer((request, response) => {
  if (request.method === 'GET') return void response.end(bodies.get(request.url));
  const chunks: Buffer[] = [];
  request.on('data', (chunk: Buffer) => chunks.push(chunk));
  request.on('end', () => {
    bodies.set(request.url, Buffer.concat(chunks));
    response.end();
  });
}).listen(Number(process.argv[2]), '127.0.0.1');
