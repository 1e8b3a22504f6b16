# SPDX-License-Identifier: BSD-3-Clause
# What a commit's CI has no time for. Its seeds are fixed, so new ones are tried here, and the
# scripts on real daemons run while these are stalled.
name: Scheduled
on:
  schedule:
    - cron: "17 2 * * 1-6" # new seeds, libFuzzer, and stalls
    - cron: "17 2 * * 0" # the full tier too
  workflow_dispatch:
permissions:
  contents: read
jobs:
  seeds:
    uses: ./.github/workflows/run.yml
    with:
      name: seeds
      command: tests/run --full --suite seeds --suite swarm
      minutes: 180
  fuzz:
    uses: ./.github/workflows/run.yml
    with:
      name: fuzz
      command: tests/run --full --suite fuzz
      minutes: 180
  stalls:
    uses: ./.github/workflows/run.yml
    with:
      name: stalls
      command: >-
        tests/run --stalls $(date +%Y%m%d) --suite integration --suite hostile --suite replicas
        --suite disk --suite faults --suite diagnosis --suite dpdk --suite system --suite hot
        --suite monitoring --suite interop --suite parity --suite gfs2 --suite compat
      minutes: 180
  full:
    if: github.event.schedule != '17 2 * * 1-6'
    strategy:
      fail-fast: false
      matrix:
        # A job may take six hours. el9 is left out: it needs micromamba, which Debian 12 lacks.
        suites:
          - lint unit model sim integration tidy headers spin
          - swarm mutants large
          - asan tsan
          - hostile faults diagnosis hot dpdk system monitoring browser
          - replicas eal shipped disk compat
          - interop parity gfs2 bench
          - quickstart vm vm-drivers
          - clang options arm64-syntax arm64
          - debian13 packages
          - perf
    uses: ./.github/workflows/run.yml
    with:
      name: ${{ matrix.suites }}
      command: tests/run --full $(printf -- '--suite %s ' ${{ matrix.suites }})
      minutes: 360
