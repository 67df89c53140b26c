import { registerCases, socketTransport, transportSuite } from '@smalti/compliance';
import { describe, it } from 'vitest';
import { wsTransport } from '../src/index.ts';

registerCases(
  { describe, it },
  'WebSocket transport',
  transportSuite(socketTransport({ open: wsTransport })),
);

// TLS delivers whole records, so only plain text shows how the framing handles split reads.
registerCases(
  { describe, it },
  'WebSocket transport in plain text',
  transportSuite(socketTransport({ open: (context) => wsTransport({ ...context, plaintext: true }) })),
);
