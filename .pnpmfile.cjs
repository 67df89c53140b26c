/** Outside Windows, scripts run through a shell that lets signals and exit codes pass: see the comment in that file. */
function useScriptShell(config) {
  if (process.platform === 'win32' || config.scriptShell) return config;
  return { ...config, scriptShell: `${__dirname}/tooling/repo-scripts/src/script-shell.sh` };
}

module.exports = { hooks: { updateConfig: useScriptShell } };
