# `.ci/run` for every change, and `.ci/full` every night and for tags.
name: linux

on:
  push:
    branches: [main]
    tags: ["v*"]
  pull_request:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  plan:
    runs-on: ubuntu-latest
    outputs:
      checks: ${{ steps.list.outputs.checks }}
    steps:
      - uses: actions/checkout@v4
      - id: list
        run: |
          {
              echo run
              if [[ $GITHUB_EVENT_NAME =~ schedule|dispatch || $GITHUB_REF_TYPE = tag ]]; then
                  .ci/full --list | sed 's/^/full /'
              fi
              [ "$GITHUB_REF_TYPE" != tag ] || echo full release
          } | jq -Rrn '"checks=\([inputs])"' >> "$GITHUB_OUTPUT"

  check:
    name: ${{ matrix.check }}
    needs: plan
    strategy:
      fail-fast: false
      matrix:
        check: ${{ fromJSON(needs.plan.outputs.checks) }}
    runs-on: ubuntu-latest
    timeout-minutes: 240
    container:
      image: rust:1.95-bookworm
      # Tests mount file systems and create namespaces.
      options: --privileged --init
    env:
      MANYHANDS_CI_CACHE: /var/cache/manyhands-ci
      # All caches of a repository share 10 GB, after compression.
      MANYHANDS_CI_CACHE_MIB: 12288
    steps:
      - uses: actions/checkout@v4
        with:
          # `api` reads the last release.
          fetch-depth: 0
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - name: Prepare the container
        run: |
          git config --global --add safe.directory "$PWD"
          rustup component add clippy rustfmt
          apt-get update -qq
          apt-get install -y -qq python3-dev python3-pip python3-venv
      - uses: actions/cache/restore@v4
        id: cache
        with:
          path: /var/cache/manyhands-ci
          key: ci-${{ hashFiles('**/Cargo.lock', 'Cargo.toml', '.ci/setup.sh') }}
          restore-keys: ci-
      - run: .ci/${{ matrix.check }}
      # Only the short tier saves its cache. The long parts start from that one.
      - uses: actions/cache/save@v4
        if: matrix.check == 'run' && steps.cache.outputs.cache-hit != 'true'
        with:
          path: /var/cache/manyhands-ci
          key: ${{ steps.cache.outputs.cache-primary-key }}
      - uses: actions/upload-artifact@v4
        if: matrix.check == 'full release'
        with:
          name: release
          path: target/packages
