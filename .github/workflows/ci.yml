# Runs .ci/run. This workflow has not run on GitHub: see CONTRIBUTING.md.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  ci:
    runs-on: ubuntu-24.04
    container:
      image: debian:12
      # The tests kill processes, whose orphans an init process has to reap.
      options: --init
    # Above the limit of .ci/run, so that the script can report what was still running.
    timeout-minutes: 100
    steps:
      # Without Git, the checkout is an archive without history. .ci/run installs the other packages.
      - name: Install Git and make
        run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git make
      - uses: actions/checkout@v4
        with:
          # The lint needs the history.
          fetch-depth: 0
          persist-credentials: false
      # The MySQL, MinIO and Kubernetes tiers use micromamba too.
      - uses: mamba-org/setup-micromamba@v2
        with:
          environment-file: tools/dev/toolchain.yml
          init-shell: none
      - name: Put the build tools on the path
        run: |
          for tool in cmake ctest node npm npx python3; do ln -s "$MAMBA_ROOT_PREFIX/envs/dohle/bin/$tool" /usr/local/bin; done
      - name: Build and test
        run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          .ci/run
      - name: Keep the logs and the times
        if: always()
        uses: actions/upload-artifact@v4
        with:
          name: ci-logs
          path: |
            build/ci
            build/release/reports
          if-no-files-found: ignore

  debian-13:
    runs-on: ubuntu-24.04
    container:
      image: debian:13
      options: --init
    timeout-minutes: 90
    steps:
      - name: Install Git and make
        run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git make
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v2
        with:
          environment-file: tools/dev/toolchain.yml
          init-shell: none
      - name: Put the build tools on the path
        run: |
          for tool in cmake ctest node npm npx python3; do ln -s "$MAMBA_ROOT_PREFIX/envs/dohle/bin/$tool" /usr/local/bin; done
      - name: Build and test
        run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          make check
