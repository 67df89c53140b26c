export { FreshMachine, withPath } from '../machine.ts';
export { LocalRegistry } from './local-registry.ts';
export { packFolders, publishTo, readPackageName } from './pack.ts';
export { installIn } from './package-managers.ts';
export { publicManifest, stagePackages } from './stage.ts';
export { tryPlugins } from './try-plugins.ts';
