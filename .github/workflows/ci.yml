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
    uses: ./.github/workflows/run.yml
    with:
      name: ci
      command: .ci/run
      minutes: 90
