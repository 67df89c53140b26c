/** The entry point of the bundle. It handles signals while the command in `main.ts` loads. */
import { guardStartup } from '@smalti/cli/startup-signals';

guardStartup();
await import('./main.ts');
