# While main has changesets, this workflow maintains a pull request that versions the packages. Merging that pull request publishes them.
# npm trusts this workflow by its file name: see docs/internals/releasing.md.
name: Release

on:
  push:
    branches: [main]

permissions: {}

concurrency: ${{ github.workflow }}

jobs:
  test:
    uses: ./.github/workflows/test.yml
    permissions:
      contents: read

  version:
    needs: test
    runs-on: ubuntu-latest
    timeout-minutes: 15
    permissions:
      actions: write
      contents: write
      pull-requests: write
    outputs:
      has-changesets: ${{ steps.changesets.outputs.has-changesets }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: npx -y pnpm@12 install --frozen-lockfile
      - id: changesets
        uses: changesets/action@v2
        with:
          version-script: npx -y pnpm@12 release:version
          commit-message: "all: version the packages"
          pr-title: "all: version the packages"
      # A push with the workflow's token starts no workflow, but a dispatch does.
      - name: Test the version pull request
        if: steps.changesets.outputs.pr-number != ''
        run: gh workflow run test.yml --ref "changeset-release/$GITHUB_REF_NAME"
        env:
          GH_TOKEN: ${{ github.token }}

  publish:
    needs: version
    if: needs.version.outputs.has-changesets == 'false'
    runs-on: ubuntu-latest
    timeout-minutes: 45
    permissions:
      contents: write
      # npm authenticates the workflow with this token, and signs the provenance of each package.
      id-token: write
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
          # The release checks that each version has its tag.
          fetch-depth: 0
      # Trusted publishing needs npm 11.5.1 or newer, which Node.js 26 includes.
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          check-latest: true
          package-manager-cache: false
          registry-url: https://registry.npmjs.org
      - run: npx -y pnpm@12 install --frozen-lockfile
      - uses: changesets/action@v2
        with:
          publish-script: npx -y pnpm@12 release --publish
        env:
          # Annotated tags need a committer.
          GIT_COMMITTER_NAME: github-actions[bot]
          GIT_COMMITTER_EMAIL: 41898282+github-actions[bot]@users.noreply.github.com
