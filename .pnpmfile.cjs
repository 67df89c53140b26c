const { relative } = require('node:path');

/** Outside Windows, scripts run through a shell that lets signals and exit codes pass: see the comment in that file. */
function useScriptShell(config) {
  if (process.platform === 'win32' || config.scriptShell) return config;
  return { ...config, scriptShell: `${__dirname}/tooling/repo-scripts/src/script-shell.sh` };
}

/** Makes `--filter smalti` select only `packages/smalti`. The root needs the same name, because an installation from git takes it. */
function excludeRoot(config) {
  const filter = config.filter ?? [];
  if (config.workspaceRoot || !filter.some((each) => /^[.^]*smalti[.^]*$/.test(each))) return config;
  return { ...config, filter: [...filter, `!{${relative(process.cwd(), __dirname) || '.'}}`] };
}

module.exports = { hooks: { updateConfig: (config) => excludeRoot(useScriptShell(config)) } };
