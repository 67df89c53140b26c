import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { until } from '@smalti/config/until';
import type { Locator, Page } from 'playwright-core';

/** The directory for screenshots of the dashboard. */
const screenshotDirectory = process.env.SMALTI_PICTURES;

/** Drives and reads a node's dashboard as a user does. */
export class DashboardDriver {
  readonly page: Page;

  constructor(page: Page) {
    this.page = page;
  }

  async waitForText(title: string, timeoutMs?: number): Promise<void> {
    let last = '';
    const probe = async (): Promise<boolean> => {
      last = await textOf(this.page.locator('#state'));
      if (last !== title) throw new Error(`it says: ${last}`);
      return true;
    };
    await until(`the page says: ${title}`, probe, timeoutMs);
  }

  node(id: string): Locator {
    return this.page.locator('#nodes li', { has: this.page.getByRole('heading', { name: id, exact: true }) });
  }

  press(name: string): Promise<void> {
    return this.page.getByRole('button', { name, exact: true }).click();
  }

  /** Fills in a dialog, presses its button, and waits until the action completes. */
  async submitDialog(action: string, fields: Readonly<Record<string, string>> = {}): Promise<void> {
    await this.#fillDialog(action, fields);
    await this.page.getByRole('dialog').waitFor({ state: 'hidden' });
  }

  /**
   * Like `submitDialog`, for an action that is refused. Returns the dialog's message and closes the dialog.
   */
  async submitRefused(action: string, fields: Readonly<Record<string, string>> = {}): Promise<string> {
    await this.#fillDialog(action, fields);
    const problem = this.page.getByRole('dialog').getByRole('alert');
    const output = await until(
      'the reason for the refusal is shown',
      async () => (await textOf(problem)) || null,
    );
    await this.press('Cancel');
    return output;
  }

  async #fillDialog(action: string, fields: Readonly<Record<string, string>>): Promise<void> {
    const dialog = this.page.getByRole('dialog');
    for (const [label, text] of Object.entries(fields)) await dialog.getByLabel(label).fill(text);
    await dialog.getByRole('button', { name: action, exact: true }).click();
  }
}

export async function textOf(place: Locator): Promise<string> {
  return (await place.textContent()) ?? '';
}

/** Saves a screenshot if `SMALTI_PICTURES` names a directory. */
export async function saveScreenshot(page: Page, name: string, { fullPage = false } = {}): Promise<void> {
  if (screenshotDirectory === undefined) return;
  mkdirSync(screenshotDirectory, { recursive: true });
  await page.screenshot({ path: join(screenshotDirectory, `${name}.png`), fullPage });
}

/** If screenshots are enabled, waits so that the dashboard has data to show. */
export async function pauseForScreenshots(page: Page, ms: number): Promise<void> {
  if (screenshotDirectory !== undefined) await page.waitForTimeout(ms);
}
