import { join } from 'node:path';
import express, { type Express } from 'express';
import { build } from 'rolldown';
import { issueTicket } from 'smalti';
import { normalizeName } from './customer-name.ts';

const PAGE_FOLDER = join(import.meta.dirname, '..', 'page');

/**
 * The web server serves the page and issues tickets. It needs no connection to the nodes, because the page
 * calls them itself.
 */
export async function createApp(nodes: readonly string[], ticketKey: string): Promise<Express> {
  const { output } = await build({
    input: join(PAGE_FOLDER, 'main.tsx'),
    platform: 'browser',
    write: false,
    output: { minify: true, codeSplitting: false },
  });

  const app = express();
  app.use(express.static(PAGE_FOLDER));
  app.get('/main.js', (_, response) => response.type('js').send(output[0].code));
  app.get('/nodes', (_, response) => response.json(nodes));
  app.get('/ticket', async (request, response) => {
    // This example believes any name. A real application takes the subject from its login session.
    const { customer } = request.query;
    const subject = typeof customer === 'string' ? normalizeName(customer) : '';
    if (!/^\P{Cc}{1,40}$/u.test(subject))
      return response.status(400).send('A name must have 1 to 40 printable characters.');
    const grants = { command: ['hold', 'book'], query: ['seats'] };
    return response
      .set('cache-control', 'no-store')
      .json(await issueTicket({ key: ticketKey, subject, grants }));
  });
  return app;
}
