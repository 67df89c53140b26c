import { registerCases, socketTransport, transportSuite } from '@smalti/compliance';
import { describe, it } from 'vitest';
import { wsTransport } from '../src/index.ts';

registerCases(
  { describe, it },
  'WebSocket transport',
  transportSuite(socketTransport({ open: wsTransport })),
);
