# While main has changesets, this workflow maintains a pull request that versions the packages. Merging that pull request publishes them.
name: Release

on:
  push:
    branches: [main]

permissions: {}

concurrency: ${{ github.workflow }}

jobs:
  release:
    runs-on: ubuntu-latest
    timeout-minutes: 45
    permissions:
      contents: write
      pull-requests: write
      # npm records the provenance of each package with this token.
      id-token: write
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 24
          registry-url: https://registry.npmjs.org
      - run: npx -y pnpm@10 install --frozen-lockfile
      - uses: changesets/action@v2
        with:
          version-script: npx -y pnpm@10 release:version
          publish-script: npx -y pnpm@10 release --publish
          commit-message: "all: version the packages"
          pr-title: "all: version the packages"
        env:
          NODE_AUTH_TOKEN: ${{ secrets.NPM_TOKEN }}
