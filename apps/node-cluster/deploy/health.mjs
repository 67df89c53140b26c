// Exits with 0 if the node in this container answers, with TLS or without. The argument is its HTTP port.
import http from 'node:http';
import https from 'node:https';

const [port = 8001] = process.argv.slice(2);

const asks = ({ get }) =>
  new Promise((resolve) => {
    // The request goes to this container, whatever host its certificate names. With NODE_USE_ENV_PROXY, the
    // default agent would send it to the proxy.
    get({ port, path: '/healthz', rejectUnauthorized: false, agent: false, timeout: 4_000 }, (answer) => {
      resolve(answer.statusCode === 200);
    }).on('error', () => resolve(false));
  });

process.exit((await asks(http)) || (await asks(https)) ? 0 : 1);
