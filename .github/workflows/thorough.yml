name: Thorough tests

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
    inputs:
      seed:
        description: The first fresh seed, to repeat an earlier run. By default, each part draws one.

permissions:
  contents: read

jobs:
  part:
    strategy:
      fail-fast: false
      matrix:
        part:
          - containers
          - releases
          - processes
          - product
          - core
          - integration
          - packages
          - core-bugs
          - product-bugs
          - feature-bugs
    runs-on: ubuntu-latest
    timeout-minutes: 90
    # The tests install Debian's packages, create network namespaces, mount file systems and run containers.
    container:
      image: node:26-bookworm
      options: --init --privileged
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: ./.github/actions/set-up
      - run: npx -y pnpm@12 test:thorough ${{ matrix.part }}
        env:
          SMALTI_SEED: ${{ inputs.seed }}
