#!/bin/sh
# The shell that pnpm runs scripts with, except on Windows. Usage: script-shell.sh -c COMMAND
#
# pnpm sends signals only to its direct child. Debian's sh would stay between pnpm and the program, exit on SIGTERM
# and leave the program running. So run.js replaces the shell here. The scripts cannot use
# `exec` themselves, because cmd.exe has none.
case $2 in
  'node tooling/repo-scripts/src/run.js '*) eval "exec $2" ;;
  *) exec sh "$@" ;;
esac
