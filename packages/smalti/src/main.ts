import { speedUpStartup } from '@smalti/cli/internal/fast-start';
import { guardStartup } from '@smalti/cli/startup-signals';

guardStartup();
speedUpStartup();
const { runCommand } = await import('@smalti/server/command');
await runCommand();
