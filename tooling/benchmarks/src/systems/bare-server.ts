/**
 * `node bare-server.ts PORT BYTES REPLY` sends a fixed reply for each request of BYTES bytes and does nothing
 * else. This is an upper bound for a single-process Node.js server.
 */
import { createServer } from 'node:net';

const [port, size, text = ''] = process.argv.slice(2);
const requestBytes = Number(size);
const reply = Buffer.from(text, 'latin1');

createServer((socket) => {
  let got = 0;
  socket.setNoDelay(true);
  socket.on('error', () => {});
  socket.on('data', (chunk) => {
    got += chunk.length;
    const whole = Math.floor(got / requestBytes);
    got -= whole * requestBytes;
    if (whole === 1) socket.write(reply);
    else if (whole > 1) socket.write(Buffer.concat(Array(whole).fill(reply)));
  });
}).listen(Number(port), '127.0.0.1');
