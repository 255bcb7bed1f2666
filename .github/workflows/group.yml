name: One group of .ci/run

on:
  workflow_call:
    inputs:
      group:
        required: true
        type: string
      minutes:
        description: The timeout, which must allow for a first run without a cache
        required: true
        type: number

permissions:
  contents: read

jobs:
  run:
    runs-on: ubuntu-24.04
    name: ${{ inputs.group }}
    timeout-minutes: ${{ inputs.minutes }}
    # .ci/run installs Debian's packages as root. This image also has Node.js 26, Python 3.11 and a C compiler.
    container:
      image: node:26-bookworm
      # The tests of a full disk, of pods and of partitions need more than Docker allows by default:
      # - SYS_ADMIN, and no AppArmor, to mount a tmpfs and to create namespaces;
      # - NET_ADMIN for the bridges, routes and packet filters in them;
      # - `systempaths`, because a pod sets its range of ports in /proc/sys, which is read-only otherwise.
      options: >-
        --init --shm-size=1g --cap-add SYS_ADMIN --cap-add NET_ADMIN
        --security-opt apparmor=unconfined --security-opt systempaths=unconfined
    env:
      ZCTOR_ADVISORIES: 1
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
          # The tests beside earlier releases build them from the history.
          fetch-depth: 0
      - name: Prepare the container
        run: |
          git config --global --add safe.directory "$PWD"
          apt-get update -qq
          apt-get install -qq -y --no-install-recommends python3-venv
      - name: Install Rust
        run: |
          version=$(cat .ci/rust-version)
          curl --proto '=https' --tlsv1.2 -fsS https://sh.rustup.rs -o /tmp/rustup.sh
          sh /tmp/rustup.sh -y --profile minimal --default-toolchain "$version" --component clippy,rustfmt
          echo "$HOME/.cargo/bin" >>"$GITHUB_PATH"
      - name: Install micromamba, which installs mdBook, cargo-deny, Rust for other targets and PostgreSQL 18
        run: |
          curl -fsSL https://github.com/mamba-org/micromamba-releases/releases/latest/download/micromamba-linux-64 \
            -o /usr/local/bin/micromamba
          chmod +x /usr/local/bin/micromamba
      - uses: Swatinem/rust-cache@v2
        with:
          # Each group builds its dependencies with other features.
          key: ${{ inputs.group }}
          workspaces: ${{ (inputs.group == 'benches' || inputs.group == 'differences') && 'benches -> ../target/checks' || '.' }}
          cache-directories: ~/.cache/zctor
          save-if: ${{ github.ref == 'refs/heads/main' }}
      # rust-cache keeps and prunes `target`. Without the variable, .ci/run would build in ~/.cache/zctor.
      - run: CARGO_TARGET_DIR=$PWD/target bash .ci/run ${{ inputs.group }}
