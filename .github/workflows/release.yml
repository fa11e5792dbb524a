# Builds and tries the packages of all platforms. On a tag, it also attaches and publishes them; see docs/releasing.md.
name: release

on:
  push:
    tags: ["v*"]
  workflow_dispatch:

permissions:
  contents: read

jobs:
  package:
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm, macos-15, macos-15-intel]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with:
          # The packages are also installed from this clone, by its git URL.
          fetch-depth: 0
          persist-credentials: false
      - name: Check that the tag is the version
        if: github.ref_type == 'tag'
        run: grep -qxF "version = \"${GITHUB_REF_NAME#v}\"" Cargo.toml
      - uses: actions/setup-node@v5
        with:
          node-version: 20
      - uses: actions/setup-python@v6
        with:
          python-version: "3.12"
      - run: rustup toolchain install stable --profile minimal --component llvm-tools && rustup default stable
      - name: Test what differs between platforms
        run: cargo test --locked --package synod-host
      - run: cargo xtask package
        env:
          # npm accepts a package from this workflow only if the package names this repository.
          SYNOD_REPOSITORY: ${{ github.server_url }}/${{ github.repository }}
      - name: Run the demo on glibc 2.17
        if: runner.os == 'Linux'
        run: docker run --rm --network none --volume "$PWD/target/package/synod:/usr/local/bin/synod:ro" --workdir /tmp centos:7 synod demo agents
      - uses: actions/upload-artifact@v7
        with:
          name: ${{ matrix.runner }}
          if-no-files-found: error
          path: |
            target/package/*.whl
            target/package/*.tar.gz
            target/package/synod-darwin-*.tgz
            target/package/synod-linux-*.tgz
      - name: Keep one copy of the package that is the same on all platforms
        if: matrix.runner == 'ubuntu-24.04'
        uses: actions/upload-artifact@v7
        with:
          name: npm
          if-no-files-found: error
          path: target/package/synod-[0-9]*.tgz

  attach:
    if: github.ref_type == 'tag'
    needs: package
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          merge-multiple: true
      - env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          sha256sum synod* > SHA256SUMS
          gh release create "$GITHUB_REF_NAME" --verify-tag --notes "See CHANGELOG.md." synod* SHA256SUMS

  # A job for each registry, so that one can be repeated without the others.
  pypi:
    needs: attach
    runs-on: ubuntu-24.04
    environment: release
    permissions:
      id-token: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          merge-multiple: true
      - run: mkdir dist && mv ./*.whl dist
      - uses: pypa/gh-action-pypi-publish@release/v1
        with:
          skip-existing: true

  npm:
    needs: attach
    runs-on: ubuntu-24.04
    environment: release
    permissions:
      id-token: write
    steps:
      # Trusted publishing needs npm 11.5.1 or newer.
      - uses: actions/setup-node@v5
        with:
          node-version: 24
      - uses: actions/download-artifact@v8
        with:
          merge-multiple: true
      - name: Publish the programs, then the package that depends on them
        run: |
          version=${GITHUB_REF_NAME#v}
          for file in synod-darwin-*.tgz synod-linux-*.tgz "synod-$version.tgz"; do
            test -n "$(npm view "${file%-"$version".tgz}@$version" version 2>/dev/null)" || npm publish "./$file"
          done

  crates:
    needs: attach
    runs-on: ubuntu-24.04
    environment: release
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: rustup toolchain install stable --profile minimal && rustup default stable
      - env:
          CARGO_REGISTRY_TOKEN: ${{ secrets.CARGO_REGISTRY_TOKEN }}
        run: cargo publish --workspace --locked
