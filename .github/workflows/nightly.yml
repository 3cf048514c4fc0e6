# Runs the checks that need a further build, real time or long searches.
name: nightly
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions: {contents: read}

jobs:
  nightly:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        shard: [seeds, slow1, slow2, slow3, slow4, slow5, realtime, servers, exhaustive, clients,
                mpi, wasm, firefox, release, sanitize, fuzz, lint, conda, mutants, reshards,
                frequencies1, frequencies2, frequencies3]
    container:
      image: mambaorg/micromamba:debian12
      # `slotlab test` and the sanitizers use system calls that the default profile denies.
      options: --user root --init --shm-size 1g --security-opt seccomp=unconfined
    steps:
      - run: apt-get update && apt-get install -y git ca-certificates
      - uses: actions/checkout@v7
      - run: git config --global safe.directory '*'  # A test clones the checkout.
      - uses: actions/cache@v6
        with:
          path: ~/.cache/ccache
          key: ${{ matrix.shard }}-${{ github.sha }}
          restore-keys: ${{ matrix.shard }}-
      - run: ./dev nightly ${{ matrix.shard }}
