// One end of a link between members. Without an argument, it prints its address, and echoes every message.
// With an address, it dials it, sends a text on both lanes, and prints `works` or the code of a refusal.
// biome-ignore lint/correctness/noUndeclaredDependencies: the program runs in a project in which the package is installed
import { nodePlatform, wsTransport } from 'smalti/toolkit';

const [target] = process.argv.slice(2);
const logger = { debug() {}, info() {}, warn() {}, error() {} };
const transport = await wsTransport({ ...nodePlatform(), logger, listen: '127.0.0.1:0' });
const id = target === undefined ? 'a' : 'b';
const local = {
  id,
  incarnation: id.repeat(32),
  boot: '1'.repeat(16),
  cluster: null,
  bootstrapping: false,
  address: transport.address,
  protocol: { min: 6, max: 6 },
};
const text = Buffer.alloc(300_000, 'a stored value');
const waiting = new Set(['control', 'bulk']);
let isFinished = false;

function finish(outcome) {
  if (target === undefined || isFinished) return;
  isFinished = true;
  console.log(outcome);
  void transport.close();
}

const group = transport.attach(
  { network: 'test', groups: () => ['ab'.repeat(32)], keys: () => [new Uint8Array(32)], local: () => local },
  {
    bonded(bond) {
      if (target !== undefined) for (const lane of waiting) bond.send(lane, text);
    },
    message(bond, lane, bytes) {
      if (target === undefined) bond.send(lane, bytes);
      else if (!text.equals(bytes)) finish('damaged');
      else if (waiting.delete(lane) && waiting.size === 0) finish('works');
    },
    refused: ({ code }) => finish(code),
    unbonded: (_, { code }) => finish(code),
    writable() {},
  },
);
if (target === undefined) console.log(transport.address);
else group.dial(target);
