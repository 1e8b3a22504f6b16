# SPDX-License-Identifier: BSD-3-Clause
# Runs one test command as root on Debian 12, and keeps the logs if it fails.
name: Run tests
on:
  workflow_call:
    inputs:
      name: {type: string, required: true}
      command: {type: string, required: true}
      minutes: {type: number, required: true}
permissions:
  contents: read
jobs:
  run:
    name: ${{ inputs.name }}
    runs-on: ubuntu-latest
    timeout-minutes: ${{ inputs.minutes }}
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
      - name: Allow an ordinary user's namespaces, which Ubuntu's kernel restricts
        run: |
          setting=/proc/sys/kernel/apparmor_restrict_unprivileged_userns
          if [ -e $setting ]; then echo 0 >$setting; fi
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the suite compat builds the releases
      - uses: actions/cache@v4 # clang-tidy then skips the files that are unchanged
        with:
          path: out/tidy-cache
          key: tidy-${{ inputs.name }}-${{ github.sha }}
          restore-keys: tidy-${{ inputs.name }}-
      - run: ${{ inputs.command }}
      - if: failure() || cancelled() # a job that runs out of time counts as cancelled
        uses: actions/upload-artifact@v6
        with:
          name: logs of ${{ inputs.name }}
          retention-days: 30
          path: |
            out/report.txt
            out/*.log
            out/failed
            out/*/meson-logs/run-*.txt
            out/*/parity
