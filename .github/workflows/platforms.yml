# Builds, tests and packages on real Windows and macOS. linux.yml covers Linux.
name: platforms

on:
  push:
    branches: [main]
    tags: ["v*"]
  pull_request:
  workflow_dispatch:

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
        include:
          - { runner: windows-latest, system: x86_64-windows }
          - { runner: macos-latest, system: aarch64-macos }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 120
    env:
      SYSTEM: ${{ matrix.system }}
    steps:
      # Embedded texts and test files must keep their bytes.
      - run: git config --global core.autocrlf false
      - uses: actions/checkout@v4
      - uses: actions/setup-python@v5
        with:
          python-version: "3.12"
      - run: rustup update stable --no-self-update
      - name: Build
        run: cargo build --release --locked -p manyhands -p manyhands-launcher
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
          target/release/manyhands worker install --yes --no-start --join manyhands+plain://127.0.0.1:9/
          plutil -lint ~/Library/LaunchAgents/org.manyhands.worker.plist
          target/release/manyhands worker uninstall --no-stop
      - name: Package
        run: |
          version=$(target/release/manyhands --version | cut -d ' ' -f 2)
          name=manyhands-$version-$SYSTEM
          mkdir -p packages "$name"
          if [ "$RUNNER_OS" = Windows ]; then
              cp target/release/manyhands{,w}.exe "$name"
          else
              cp target/release/manyhands "$name"
              zstd -19 "$name/manyhands" -o "packages/$name.zst"
          fi
          cp LICENSE-APACHE LICENSE-MIT "$name"
          PYTHONUTF8=1 python deploy/packages/notices.py "$(rustc -vV | sed -n 's/^host: //p')" \
              > "$name/licences.txt"
          if [ "$RUNNER_OS" = Windows ]; then
              7z a "packages/$name.zip" "$name"
          else
              tar -czf "packages/$name.tar.gz" "$name"
          fi
          python -m pip wheel --no-deps --wheel-dir packages ./python
      - name: The wheel runs a Python function on a private grid
        run: |
          python -m pip install packages/*.whl
          python -c 'from manyhands import Grid
          with Grid.local() as grid:
              assert list(grid.map(abs, [-1, -2])) == [1, 2]'
      - uses: actions/upload-artifact@v4
        with:
          name: ${{ matrix.system }}
          path: packages

  # The released installers are cross-built, so these are the ones to try on Windows.
  installers:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v4
      - run: |
          sudo apt-get update
          sudo apt-get install -y gcc-mingw-w64-x86-64-win32 nsis wixl msitools librsvg2-bin icoutils
          rustup update stable --no-self-update
          rustup target add x86_64-pc-windows-gnu
          cargo build --release --locked --target x86_64-pc-windows-gnu -p manyhands -p manyhands-launcher
          deploy/release.sh --out packages \
              --binary target/x86_64-pc-windows-gnu/release/manyhands.exe windows
      - uses: actions/upload-artifact@v4
        with:
          name: windows-installers
          path: packages

  install:
    needs: installers
    runs-on: windows-latest
    timeout-minutes: 30
    steps:
      - run: git config --global core.autocrlf false
      - uses: actions/checkout@v4
      - uses: actions/download-artifact@v4
        with:
          name: windows-installers
          path: packages
      - shell: pwsh
        run: deploy/windows/check.ps1 packages
