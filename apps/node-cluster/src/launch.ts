/** The entry point of the bundle. It prepares the process, and then loads the command in `main.ts`. */
import { speedUpStartup } from '@smalti/cli/internal/fast-start';
import { guardStartup } from '@smalti/cli/startup-signals';

guardStartup();
speedUpStartup();
await import('./main.ts');
