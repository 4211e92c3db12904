name: prepare
description: Adds what the scripts in .ci need to Rust's Debian container.

runs:
  using: composite
  steps:
    - uses: mamba-org/setup-micromamba@v2
      with:
        micromamba-binary-path: /usr/local/bin/micromamba
        init-shell: none
    - uses: actions/setup-node@v4
      with:
        node-version: 26
    - shell: bash
      run: |
        git config --global --add safe.directory "$PWD"
        rustup component add clippy rustfmt
        apt-get update -qq
        apt-get install -y -qq python3-dev python3-pip python3-venv
