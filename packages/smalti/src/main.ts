import { guardStartup } from '@smalti/cli/startup-signals';

guardStartup();
const { runCommand } = await import('@smalti/server/command');
await runCommand();
