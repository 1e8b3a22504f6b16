# SPDX-License-Identifier: BSD-3-Clause
name: CI
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
jobs:
  tests:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    container:
      image: debian:12
      # The tests make namespaces and loop devices, and reserve hugepages.
      options: --privileged --init --shm-size=2g --volume /dev:/dev
    steps:
      - name: Install git, so that the checkout is a clone
        run: |
          apt-get update
          apt-get install --yes --no-install-recommends ca-certificates git
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # the suite compat builds the releases
      - run: .ci/run
