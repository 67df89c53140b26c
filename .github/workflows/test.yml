name: Test

# The release workflow calls this one for main, and dispatches it for the version pull request.
on:
  push:
    branches-ignore: [main]
  pull_request:
  workflow_call:
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.ref != 'refs/heads/main' }}

jobs:
  test:
    # A pull request from this repository is already tested as a push.
    if: github.event_name != 'pull_request' || github.event.pull_request.head.repo.full_name != github.repository
    runs-on: ubuntu-latest
    timeout-minutes: 90
    # `test:rest` installs Debian's packages.
    container:
      image: node:26-bookworm
      options: --init
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: ./.github/actions/set-up
      - run: .ci/run

  macos:
    if: github.event_name != 'pull_request' || github.event.pull_request.head.repo.full_name != github.repository
    runs-on: macos-latest
    timeout-minutes: 60
    # A failure must not block releases before this job has passed once.
    continue-on-error: true
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: npx -y pnpm@12 install --frozen-lockfile
      # With CI=true, the tests that need Linux or Debian's packages would count as failed instead of skipped.
      - run: |
          status=0
          CI=false npx -y pnpm@12 test || status=1
          CI=false npx -y pnpm@12 test:rest --no-install || status=1
          exit "$status"
        timeout-minutes: 50
        env:
          # The default folder lies behind a symbolic link, so its files have two paths.
          TMPDIR: /private/tmp
