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
      minutes: 90

  # The commands of README.md, with the latest stable Rust, as a newcomer runs them. They share no build, because
  # their features differ, so each is a job. The second takes 25 minutes on 2 cores with Linux.
  systems:
    runs-on: ${{ matrix.system }}
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        system: [windows-latest, macos-latest]
        command: [cargo test, cargo test --workspace]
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
          key: ${{ matrix.command }}
          save-if: ${{ github.ref == 'refs/heads/main' }}
      - run: ${{ matrix.command }} --no-fail-fast
