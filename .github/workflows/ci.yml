# SPDX-License-Identifier: BSD-3-Clause
# The tiers default and ci, in parallel jobs. A check that a job does not run fails that job.
name: CI
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
jobs:
  tests:
    strategy:
      fail-fast: false
      matrix:
        # tests/lint/selftest_run.py fails if a suite of those tiers is missing here.
        suites:
          - parity
          - lint unit model sim integration headers
          - tidy spin
          - swarm mutants fuzz
          - asan tsan shipped
          - replicas eal disk compat
          - interop hostile faults diagnosis hot
          - vm dpdk system quickstart monitoring
    uses: ./.github/workflows/run.yml
    with:
      name: ${{ matrix.suites }}
      command: .ci/run ${{ matrix.suites }}
      minutes: 90
