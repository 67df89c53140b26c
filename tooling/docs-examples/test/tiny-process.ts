import { serveLogStore } from '@smalti/compliance/child-process';
import { openTinyStore } from '../src/tiny-store.ts';

serveLogStore({ open: (context) => openTinyStore(context.disk, context) });
