import { createHooks } from 'smalti/react';
// The page imports only the type, so its bundle contains no handler.
import type { seatService } from '../src/service.ts';

export const { SmaltiProvider, useClient, useLive } = createHooks<typeof seatService>();
