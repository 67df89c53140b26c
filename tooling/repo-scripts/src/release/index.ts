export { Machine, withPath } from '../machine.ts';
export { LocalRegistry } from './local-registry.ts';
export { nameIn, packFolders, publishTo } from './pack.ts';
export { installIn } from './package-managers.ts';
export { publicManifest, stagePackages } from './stage.ts';
export { tryPlugins } from './try-plugins.ts';
