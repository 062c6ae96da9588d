# Runs `make release` for a tag, and keeps its files. This workflow has not run on GitHub: see CONTRIBUTING.md.
name: Release

on:
  push:
    tags: ['v*']
  workflow_dispatch:

permissions:
  contents: read

jobs:
  release:
    runs-on: ubuntu-24.04
    container: debian:12
    timeout-minutes: 60
    steps:
      - name: Install Git and make
        run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git make
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - name: Check that the tag names this version
        if: github.ref_type == 'tag'
        run: |
          grep -Fx "appVersion: ${GITHUB_REF_NAME#v}" packaging/helm/dohle/Chart.yaml
      - name: Build
        run: make release docs
      - uses: actions/upload-artifact@v4
        with:
          name: release
          path: build/dist
      - uses: actions/upload-artifact@v4
        with:
          name: manual
          path: build/docs/site
