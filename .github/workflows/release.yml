# Runs `make release` and keeps its files. For a tag, it also publishes them and the image.
# This workflow has not run on GitHub: see CONTRIBUTING.md.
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
    timeout-minutes: 90
    steps:
      - name: Install Git and make
        run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git make
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v2
        with:
          environment-file: tools/dev/toolchain.yml
          init-shell: none
      - name: Put the build tools on the path
        run: |
          for tool in cmake ctest node npm npx python3; do ln -s "$MAMBA_ROOT_PREFIX/envs/dohle/bin/$tool" /usr/local/bin; done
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

  # A job of its own, so that the build and its dependencies never see a token that can write.
  publish:
    if: github.ref_type == 'tag'
    needs: release
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: write
      packages: write
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v4
        with:
          name: release
          path: build/dist
      - uses: actions/setup-python@v6
      - name: Try the wheel
        run: |
          python3 -m venv build/venv
          build/venv/bin/pip install --no-index build/dist/*.whl
          build/venv/bin/python -c 'import dohle; dohle.Cluster().start().close()'
      - name: Build and push the image, with the tarball's program
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          version=${GITHUB_REF_NAME#v}
          image=ghcr.io/${GITHUB_REPOSITORY,,}:$version
          mkdir -p build/image/bin
          tar -xf build/dist/*.tar.gz -C build/image/bin --strip-components=2 "dohle-$version/lib/dohle"
          docker build --target prebuilt --tag "$image" --label "org.opencontainers.image.version=$version" \
            --label "org.opencontainers.image.source=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" .
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          docker push "$image"
      - name: Attach the files to the tag's release
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          if gh release view "$GITHUB_REF_NAME" >/dev/null 2>&1; then
            gh release upload "$GITHUB_REF_NAME" --clobber build/dist/*
          else
            awk -v heading="## ${GITHUB_REF_NAME#v}" '/^## / { wanted = ($0 == heading); next } wanted' CHANGELOG.md |
              gh release create "$GITHUB_REF_NAME" --verify-tag --notes-file - build/dist/*
          fi
