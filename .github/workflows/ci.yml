name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  linux:
    strategy:
      fail-fast: false
      matrix:
        group: [sources, core, interleavings, macros, keyed, cluster, raft, durable, inspector, tutorial, lints]
    uses: ./.github/workflows/group.yml
    with:
      group: ${{ matrix.group }}

  # The commands of README.md, with the latest stable Rust, as a newcomer runs them.
  systems:
    runs-on: ${{ matrix.system }}
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        system: [windows-latest, macos-latest]
    steps:
      - name: Check out as Git for Windows does by default
        if: runner.os == 'Windows'
        run: |
          git config --global core.symlinks false
          git config --global core.autocrlf true
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - run: rustup update stable --no-self-update
      - uses: Swatinem/rust-cache@v2
        with:
          save-if: ${{ github.ref == 'refs/heads/main' }}
      - run: cargo test --no-fail-fast
      - run: cargo test --workspace --no-fail-fast
