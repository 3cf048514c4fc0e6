# Runs .ci/run on every push and pull request, and before a release.
name: ci
on:
  push:
    branches: [main]
  pull_request:
  workflow_call:
permissions: {contents: read}

jobs:
  ci:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    container:
      image: mambaorg/micromamba:debian12
      # `slotlab test` uses system calls that the default profile denies.
      options: --user root --init --shm-size 1g --security-opt seccomp=unconfined
    steps:
      - run: apt-get update && apt-get install -y git ca-certificates
      - uses: actions/checkout@v7
        with: {fetch-depth: 0}  # The history says which files are new.
      - run: git config --global safe.directory "$PWD"
      - uses: actions/cache@v6
        with:
          path: ~/.cache/ccache
          key: ci-${{ github.sha }}
          restore-keys: ci-
      - run: .ci/run
