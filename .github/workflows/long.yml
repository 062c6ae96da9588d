# Runs what is outside CI and the release gate, every week. This workflow has not run on GitHub: see CONTRIBUTING.md.
name: Long tests

on:
  schedule:
    - cron: "17 2 * * 6"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: long-${{ github.ref }}

jobs:
  long:
    strategy:
      fail-fast: false
      matrix:
        # The lists are in tools/dev/ci_plan.py. `pods` needs cgroup v1, which these runners lack.
        job: [arm64, asan, crash, distributions, extra, tsan, fuzz, seeds]
    runs-on: ubuntu-24.04
    container:
      image: debian:12
      # Privileged for loop devices, namespaces and chroot.
      options: --init --privileged
    timeout-minutes: 360
    env:
      JOB: ${{ matrix.job }}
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
          case $JOB in
            fuzz) make fuzz SECONDS=10800 ;;
            seeds) make sim BRIEF=1 SEEDS=20000 FIRST="$((GITHUB_RUN_NUMBER * 20000))" ;;
            *) make check LIST="$JOB" ;;
          esac
      - name: Keep the logs
        if: failure() || cancelled()
        uses: actions/upload-artifact@v4
        with:
          name: logs-${{ matrix.job }}
          path: |
            build/ci
            build/*/reports
            build/fuzz/findings
            build/distributions/*.log
          if-no-files-found: ignore
