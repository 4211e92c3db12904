# `.ci/run` for every change, and `.ci/full` every night and for a release.
name: linux

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

env:
  MANYHANDS_CI_CACHE: /var/cache/manyhands-ci
  # All caches of a repository share 10 GB, after compression.
  MANYHANDS_CI_CACHE_MIB: 12288

jobs:
  run:
    runs-on: ubuntu-latest
    timeout-minutes: 240
    container:
      image: rust:1.100-bookworm
      # Tests mount file systems and create namespaces.
      options: --privileged --init
    steps:
      - uses: actions/checkout@v4
        with:
          # Tests read the last release.
          fetch-depth: 0
      - uses: ./.github/actions/prepare
      - uses: actions/cache@v4
        with:
          path: /var/cache/manyhands-ci
          key: ci-${{ hashFiles('**/Cargo.lock', 'Cargo.toml', '.ci/setup.sh') }}
          restore-keys: ci-
      - run: .ci/run

  # One build of the sandbox's Python, for the long checks and for the release.
  runtimes:
    if: >-
      github.ref_type == 'tag' || github.event_name == 'schedule' ||
      github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-latest
    timeout-minutes: 300
    container: rust:1.100-bookworm
    outputs:
      parts: ${{ steps.list.outputs.parts }}
    steps:
      - uses: actions/checkout@v4
      - uses: ./.github/actions/prepare
      - run: .ci/release.sh runtimes
      - run: .ci/release.sh test-runtimes
      - uses: actions/upload-artifact@v4
        with:
          name: part-runtimes
          path: target/release-files/parts/runtimes
          overwrite: true
      - uses: actions/upload-artifact@v4
        with:
          name: test-runtimes
          path: target/release-files/test-runtimes
          overwrite: true
      - id: list
        run: echo "parts=[$(.ci/full --list | sed 's/.*/"&"/' | paste -sd ,)]" >> "$GITHUB_OUTPUT"

  full:
    name: full ${{ matrix.part }}
    needs: runtimes
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.runtimes.outputs.parts) }}
    runs-on: ubuntu-latest
    timeout-minutes: 240
    container:
      image: rust:1.100-bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
      - uses: ./.github/actions/prepare
      # Only `run` saves the cache.
      - uses: actions/cache/restore@v4
        with:
          path: /var/cache/manyhands-ci
          key: ci-${{ hashFiles('**/Cargo.lock', 'Cargo.toml', '.ci/setup.sh') }}
          restore-keys: ci-
      - uses: actions/download-artifact@v4
        with:
          name: ${{ matrix.part == 'science' && 'test-runtimes' || 'part-runtimes' }}
          path: target/runtimes
      - run: MANYHANDS_CI_RUNTIMES=$PWD/target/runtimes .ci/full ${{ matrix.part }}
