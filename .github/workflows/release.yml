name: Release
on:
  push:
    tags: ["v*"]
permissions:
  contents: write
jobs:
  release:
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    container:
      image: buildpack-deps:bookworm-scm  # Debian 12 with git.
      options: --privileged --init  # The image is built and tested in a chroot.
    env:
      STORAGE_DRIVER: vfs  # buildah cannot use overlays inside a container's overlay.
    defaults:
      run:
        working-directory: muir
    steps:
      - uses: actions/checkout@v4
        with:
          path: muir  # git refuses the workspace itself, which belongs to another user.
          ref: ${{ github.ref }}  # Keeps the message of the tag, which becomes the notes of the release.
          fetch-depth: 0
      - run: ./dev test
      - run: ./dev release --publish
        env:
          GH_TOKEN: ${{ github.token }}
