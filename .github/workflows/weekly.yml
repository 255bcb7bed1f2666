name: Weekly

on:
  schedule:
    - cron: "17 3 * * 1"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  linux:
    strategy:
      fail-fast: false
      matrix:
        group: [api, releases, packages, benches, long, postgres-18, compilers, dependencies, browser, editor, otp, differences, partitions, slow-faults, bugs]
    uses: ./.github/workflows/group.yml
    with:
      group: ${{ matrix.group }}
      minutes: 240
