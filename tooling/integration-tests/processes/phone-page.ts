import type { Locator, Page, Route } from 'playwright-core';
import { expect } from 'vitest';
import { axeViolations } from './browser.ts';
import { saveScreenshot } from './dashboard-driver.ts';

export const PHONE_VIEWPORT = { width: 390, height: 844 };
const DESKTOP_VIEWPORT = { width: 1_180, height: 860 };
const MAX_TAB_STOPS = 200;

/** Drives a page of a phone's width with the keyboard alone: it reaches each control by pressing Tab. */
export class PhonePage {
  readonly page: Page;

  constructor(page: Page) {
    this.page = page;
  }

  button(name: string | RegExp): Locator {
    return this.page.getByRole('button', { name, exact: true });
  }

  /** Presses Enter on each control in turn. A name stands for a button. */
  async press(...controls: readonly (string | RegExp | Locator)[]): Promise<void> {
    for (const each of controls) {
      await this.#tabTo(typeof each === 'string' || each instanceof RegExp ? this.button(each) : each);
      await this.page.keyboard.press('Enter');
    }
  }

  async follow(...names: readonly string[]): Promise<void> {
    await this.press(...names.map((name) => this.page.getByRole('link', { name, exact: true })));
  }

  /** Replaces the text of a field. */
  async type(label: string, text: string): Promise<void> {
    await this.#tabTo(this.page.getByRole('textbox', { name: label }));
    await this.page.keyboard.press('Control+A');
    await this.page.keyboard.press('Delete');
    await this.page.keyboard.type(text);
  }

  /** Polls the texts of the visible elements that match. */
  texts(selector: string) {
    const read = () => this.page.locator(selector).filter({ visible: true }).allInnerTexts();
    return expect.poll(read, { timeout: 45_000 });
  }

  /** Holds back the matching requests until the returned function is called. */
  async delayRequests(pattern: RegExp): Promise<() => void> {
    let release = (): void => {};
    const promise = new Promise<void>((resolve) => {
      release = resolve;
    });
    // The page may have aborted the request by then.
    await this.page.route(pattern, (route: Route) => promise.then(() => route.continue()).catch(() => {}));
    return release;
  }

  /** Expects the page to be accessible and to fit a desktop and a phone, and saves a screenshot of each. */
  async inspect(name: string): Promise<void> {
    for (const viewport of [DESKTOP_VIEWPORT, PHONE_VIEWPORT]) {
      await this.page.setViewportSize(viewport);
      await saveScreenshot(this.page, `${name}-${viewport.width}`);
      expect(await this.page.evaluate('document.documentElement.scrollWidth')).toBe(viewport.width);
    }
    expect(await axeViolations(this.page)).toEqual([]);
  }

  async #tabTo(control: Locator): Promise<void> {
    await control.waitFor();
    await expect.poll(() => control.isEnabled(), { timeout: 45_000 }).toBe(true);
    const focused = control.and(this.page.locator(':focus'));
    for (let stops = 0; (await focused.count()) === 0; stops++) {
      if (stops === MAX_TAB_STOPS) throw new Error(`the Tab key does not reach ${control}`);
      await this.page.keyboard.press('Tab');
    }
  }
}
