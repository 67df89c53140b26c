/** Packages that are loaded after this have limits that a run can set. To be imported before anything that needs them. */
import { registerHooks } from 'node:module';
import { adjustable } from './adjustable.ts';

registerHooks({
  load: (url, context, next) => {
    const loaded = next(url, context);
    if (!url.includes('/packages/') || url.includes('/node_modules/') || loaded.source == null) return loaded;
    const source =
      typeof loaded.source === 'string' ? loaded.source : new TextDecoder().decode(loaded.source);
    return { ...loaded, source: adjustable(url, source) };
  },
});
