import { describe, it } from 'node:test';
import { registerCases, socketTransport, transportSuite } from '@smalti/compliance';
import { tcpTransport } from '../src/index.ts';

// Each node listens on a free port of 127.0.0.1. If your addresses have another form, add
// `listen: (name, directory) => …`. A Unix socket must also replace the file that `kill -9` leaves behind.
const transport = socketTransport({ open: tcpTransport });

registerCases({ describe, it }, 'the transport', transportSuite(transport));
