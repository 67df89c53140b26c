/** The checks that need no build, keyed by the name that appears in the report. */

import {
  checkCycles,
  checkDependenciesDeclared,
  checkEntryPoints,
  checkEveryPackageHasZone,
  checkFileCycles,
  checkZones,
} from './imports.ts';
import { checkFolderCycles, checkFrozenFolders, checkLayers } from './layout.ts';
import { checkManifests } from './manifests.ts';
import { checkOldReleases } from './old-releases.ts';
import { checkPackageReadmes } from './package-readmes.ts';
import { checkPortBypasses } from './ports.ts';
import { checkPublicNames } from './public-names.ts';
import type { Repository, Violation } from './repository.ts';
import { checkRootManifest } from './root-manifest.ts';
import { checkBlockTags, checkFileNames, checkIndexFiles } from './style.ts';
import { checkVersions } from './versions.ts';

export type Check = (repository: Repository) => Violation[];

export const checks: Readonly<Record<string, Check>> = {
  'packages import only allowed packages': (repository) => checkZones(repository),
  'every published package has its row in the table': (repository) => checkEveryPackageHasZone(repository),
  'packages are imported by their entry points': checkEntryPoints,
  'packages export exactly their listed public names': checkPublicNames,
  'libraries that are imported are declared': checkDependenciesDeclared,
  'dependencies form no cycle': checkCycles,
  'files import each other without cycles': (repository) => checkFileCycles(repository),
  'folders import only the layers below them': checkLayers,
  'folders import each other without cycles': checkFolderCycles,
  'new code does not import frozen folders': checkFrozenFolders,
  'time, randomness and timers come through ports': (repository) => checkPortBypasses(repository),
  'manifests are alike': checkManifests,
  'READMEs show an installation and a compiled example': checkPackageReadmes,
  'sources state the version of their package': checkVersions,
  'only the readers of old data name a release': checkOldReleases,
  'the root can be installed from git': checkRootManifest,
  'files are named in kebab-case': checkFileNames,
  'block tags start a line of their comment': checkBlockTags,
  'an index.ts only re-exports, by name': checkIndexFiles,
};
