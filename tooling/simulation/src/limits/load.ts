/** Makes the limits of packages loaded after this module adjustable. Import it before any of them. */
import { registerHooks } from 'node:module';
import { makeAdjustable } from './adjustable.ts';

registerHooks({
  load: (url, context, next) => {
    const loaded = next(url, context);
    if (!url.includes('/packages/') || url.includes('/node_modules/') || loaded.source == null) return loaded;
    const source =
      typeof loaded.source === 'string' ? loaded.source : new TextDecoder().decode(loaded.source);
    return { ...loaded, source: makeAdjustable(url, source) };
  },
});
