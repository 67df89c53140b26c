name: Set up the test container
description: Provides what the test commands cannot install themselves.
runs:
  using: composite
  steps:
    - uses: mamba-org/setup-micromamba@v3
      with:
        micromamba-binary-path: /usr/local/bin/micromamba
        init-shell: none
        generate-run-shell: false
    # The container runs as root, but the runner's user owns the checkout.
    - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      shell: bash
