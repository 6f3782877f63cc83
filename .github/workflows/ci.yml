name: CI
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: true
jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    container:
      image: buildpack-deps:bookworm-scm  # Debian 12 with git.
      options: --privileged --init  # The tests of faults make network namespaces and mount disks.
    env:
      MUIR_FORBID_SKIPS: 1
      CCACHE_DIR: /var/cache/ccache
    defaults:
      run:
        working-directory: muir
    steps:
      - uses: actions/checkout@v4
        with:
          path: muir  # git refuses the workspace itself, which belongs to another user.
          fetch-depth: 0  # The linters compare with earlier commits.
      - uses: actions/cache@v4
        with:
          path: /var/cache/ccache
          key: ccache-${{ github.sha }}
          restore-keys: ccache-
      - run: ./dev test
      - run: ./dev test deep
        if: ${{ !cancelled() }}
