# Builds, tests and packages for Windows and macOS. linux.yml covers Linux. For a tag, the files
# that are tested here are the ones that release.yml publishes.
name: platforms

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

defaults:
  run:
    shell: bash

jobs:
  native:
    strategy:
      fail-fast: false
      matrix:
        runner: [windows-latest, macos-latest]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 180
    steps:
      # Embedded texts and test files must keep their bytes.
      - run: git config --global core.autocrlf false
      - uses: actions/checkout@v4
      - uses: actions/setup-python@v5
        with:
          python-version: "3.12"
      - run: rustup update stable --no-self-update
      - name: Build with Microsoft's tools
        if: runner.os == 'Windows'
        run: |
          cargo build --release --locked -p manyhands -p manyhands-launcher
          PYTHONUTF8=1 python -m pip install ./python
      - name: Build and package
        if: runner.os == 'macOS'
        env:
          MANYHANDS_RELEASE_KEY: ${{ github.ref_type == 'tag' && vars.MANYHANDS_RELEASE_KEY || '' }}
          RELEASE_REPOSITORY: ${{ github.server_url }}/${{ github.repository }}
        run: |
          .ci/release.sh aarch64-macos
          python -m pip install target/release-files/parts/aarch64-macos/*.whl
      - name: Unit tests of the crates whose tests are portable
        run: >-
          cargo test --locked --lib -p manyhands-core -p manyhands-identity -p manyhands-os
          -p manyhands-wasm -p manyhands-passes -p manyhands-prepare -p manyhands-sandbox
      - name: A coordinator and three workers finish a job
        run: target/release/manyhands demo
      - name: Slots are isolated
        if: runner.os == 'Windows'
        run: target/release/manyhands worker doctor
      - name: The launchd agent is a valid property list
        if: runner.os == 'macOS'
        run: |
          target/release/manyhands worker install --yes --no-start \
              --join manyhands+plain://127.0.0.1:9/
          plutil -lint ~/Library/LaunchAgents/org.manyhands.worker.plist
          target/release/manyhands worker uninstall --no-stop
      - name: The wheel runs a Python function on a private grid
        run: |
          python -c 'from manyhands import Grid
          with Grid.local() as grid:
              assert list(grid.map(abs, [-1, -2])) == [1, 2]'
      - uses: actions/upload-artifact@v4
        if: runner.os == 'macOS'
        with:
          name: part-aarch64-macos
          path: target/release-files/parts/aarch64-macos
          overwrite: true

  # The released installers are cross-built, so these are the ones to try on Windows.
  installers:
    runs-on: ubuntu-latest
    timeout-minutes: 120
    container: rust:1.100-bookworm
    steps:
      - uses: actions/checkout@v4
      - uses: ./.github/actions/prepare
      - run: .ci/release.sh x86_64-windows
        env:
          MANYHANDS_RELEASE_KEY: ${{ github.ref_type == 'tag' && vars.MANYHANDS_RELEASE_KEY || '' }}
          RELEASE_REPOSITORY: ${{ github.server_url }}/${{ github.repository }}
      - uses: actions/upload-artifact@v4
        with:
          name: part-x86_64-windows
          path: target/release-files/parts/x86_64-windows
          overwrite: true

  install:
    needs: installers
    runs-on: windows-latest
    timeout-minutes: 30
    steps:
      - run: git config --global core.autocrlf false
      - uses: actions/checkout@v4
      - uses: actions/download-artifact@v4
        with:
          name: part-x86_64-windows
          path: packages
      - shell: pwsh
        run: deploy/windows/check.ps1 packages
