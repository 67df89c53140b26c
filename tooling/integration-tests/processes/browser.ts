import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { chromiumPath } from '@smalti/config/requirements';
import { type Browser, type BrowserContextOptions, chromium, type Page } from 'playwright-core';
import { residentBytes } from './resident-bytes.ts';

const AXE_SCRIPT = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');

/** The resource usage of an open page after garbage collection. */
export interface PageUsage {
  /** The memory of the renderer processes. */
  readonly memoryBytes: number;
  readonly heapBytes: number;
  readonly elements: number;
  readonly listeners: number;
}

/** A browser for one test. */
export class TestBrowser implements AsyncDisposable {
  readonly #browser: Browser;
  /** The script errors and Content Security Policy violations that pages have reported. */
  readonly pageErrors: string[] = [];

  private constructor(browser: Browser) {
    this.#browser = browser;
  }

  /** @param flags further flags of Chromium. */
  static async open(flags: readonly string[] = []): Promise<TestBrowser> {
    const executablePath = chromiumPath();
    // Tests in containers run as root, and Chromium has no sandbox for root.
    const options = {
      args: ['--no-sandbox', ...flags],
      ...(executablePath === undefined ? {} : { executablePath }),
    };
    return new TestBrowser(await chromium.launch(options));
  }

  async page(url: string, options: BrowserContextOptions = {}, attempts = 5): Promise<Page> {
    const context = await this.#browser.newContext({ viewport: { width: 1_180, height: 860 }, ...options });
    const page = await context.newPage();
    page.on('pageerror', (error) => this.pageErrors.push(error.message));
    page.on('console', (message) => {
      // The page also sends requests to nodes that are down.
      const isExpected =
        message.text().includes('net::ERR') || message.text().includes('Failed to load resource');
      if (message.type() === 'error' && !isExpected) this.pageErrors.push(message.text());
    });
    // Chromium aborts its requests when an address of the machine changes, as it does when a parallel test
    // creates network namespaces.
    let wasAborted = false;
    page.on('requestfailed', (request) => {
      wasAborted ||= request.failure()?.errorText === 'net::ERR_NETWORK_CHANGED';
    });
    await page.goto(url).catch((error: Error) => {
      wasAborted ||= error.message.includes('net::ERR_NETWORK_CHANGED');
      if (!wasAborted) throw error;
    });
    if (!wasAborted) return page;
    await context.close();
    if (attempts === 1) throw new Error(`every attempt to load ${url} ended with ERR_NETWORK_CHANGED`);
    return await this.page(url, options, attempts - 1);
  }

  async measureUsage(page: Page): Promise<PageUsage> {
    const asked = await page.context().newCDPSession(page);
    await asked.send('HeapProfiler.collectGarbage');
    const { usedSize } = await asked.send('Runtime.getHeapUsage');
    const { nodes, jsEventListeners } = await asked.send('Memory.getDOMCounters');
    await asked.detach();
    const browser = await this.#browser.newBrowserCDPSession();
    const { processInfo } = await browser.send('SystemInfo.getProcessInfo');
    await browser.detach();
    const memory = processInfo.filter(({ type }) => type === 'renderer').map(({ id }) => residentBytes(id));
    return {
      memoryBytes: memory.reduce((sum, bytes) => sum + bytes, 0),
      heapBytes: usedSize,
      elements: nodes,
      listeners: jsEventListeners,
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#browser.close();
  }
}

/** Returns the accessibility violations that axe finds, one per line. */
export async function axeViolations(page: Page): Promise<string[]> {
  // Evaluate the source of axe instead of adding a script tag, because the page's Content Security Policy
  // allows only its own scripts.
  await page.evaluate(AXE_SCRIPT);
  const found = await page.evaluate(async () => {
    const { axe } = globalThis as unknown as { axe: { run(): Promise<{ violations: Violation[] }> } };
    return (await axe.run()).violations;
  });
  return found.flatMap(({ id, help, nodes }) =>
    nodes.map(({ html }) => `${id}: ${help}: ${html.slice(0, 200)}`),
  );
}

interface Violation {
  readonly id: string;
  readonly help: string;
  readonly nodes: readonly { readonly html: string }[];
}
