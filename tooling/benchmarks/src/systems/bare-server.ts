/**
 * `node bare-server.ts PORT BYTES REPLY`: gives the same answer to each request of so many bytes, and does nothing else.
 * No server in one process of Node.js can be faster.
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
