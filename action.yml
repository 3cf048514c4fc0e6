# Checks scenarios in a GitHub workflow. With a copy of this source tree in third_party/slotlab:
#
#     steps:
#       - uses: actions/checkout@v7
#       - uses: ./third_party/slotlab
#         with: {path: scenarios}
#
# With `server: src/valkey-server`, it builds the merge base of a pull request instead, and compares
# the two servers. The job's summary says whether the new one is worse, and how they differ.
# That needs a checkout with `fetch-depth: 0`. If the server was built with
# `make gcov`, it then lists the changed lines that no run has executed.
#
# The action downloads the static binary of a release. Without one, it builds the source that it
# came with, which takes several minutes and needs Debian or Ubuntu.
name: Slotlab
description: Model-check Redis Cluster and Valkey scenarios, or regression-test a server patch
inputs:
  path:
    description: Scenario files and directories, separated by spaces
    default: scenarios
  options:
    description: Further options of `slotlab check`, such as --sarif slotlab.sarif
    default: --max-time 60s --max-memory 4G
  server:
    description: A built server in the repository, to compare with that of the merge base
  base:
    description: The branch or commit that the server was changed from
    default: ${{ github.event.pull_request.base.sha }}
  build:
    description: The command that builds the server of the merge base
    default: make -j8
  accept:
    description: The names of intended differences and of accepted damage, separated by commas
  runs:
    description: A script or scenario that the two servers execute in addition to the built-in runs
  release:
    description: The tag of the release to download; by default, the tag in `uses`
  repository:
    description: The repository that has the release; by default, the one in `uses`
runs:
  using: composite
  steps:
    - shell: bash
      env:
        SCENARIOS: ${{ inputs.path }}
        OPTIONS: ${{ inputs.options }}
        BINARY: ${{ inputs.server }}
        BASE: ${{ inputs.base }}
        BUILD: ${{ inputs.build }}
        ACCEPT: ${{ inputs.accept }}
        RUNS: ${{ inputs.runs }}
        SERVER: ${{ github.server_url }}
        REPOSITORY: ${{ inputs.repository || github.action_repository }}
        RELEASE: ${{ inputs.release || github.action_ref }}
      run: |
        directory=$(mktemp -d -p "$RUNNER_TEMP")
        url=$SERVER/$REPOSITORY/releases/download/$RELEASE
        if [[ $RELEASE == v* && $(uname -sm) == "Linux x86_64" ]] &&
          curl -fsSL --fail-early --output-dir "$directory" -O "$url/{slotlab,sha256sums}"; then
          (cd "$directory" && grep ' slotlab$' sha256sums | sha256sum --check --quiet)
          chmod +x "$directory/slotlab"
        else
          reason="No binary of the release '$RELEASE'"
          command -v curl >/dev/null || reason="Downloading a release needs curl"
          echo "::notice::$reason; building Slotlab from source."
          "$GITHUB_ACTION_PATH/dev" build
          directory=$GITHUB_ACTION_PATH/build/release
        fi
        if [[ -z $BINARY ]]; then
          exec "$directory/slotlab" check $SCENARIOS $OPTIONS  # both are lists
        fi
        # In a container, the checkout belongs to another user, which Git would refuse.
        export GIT_CONFIG_COUNT=1 GIT_CONFIG_KEY_0=safe.directory GIT_CONFIG_VALUE_0=$PWD
        commit=$(git merge-base HEAD "${BASE:?set the input base outside a pull request}")
        old=$(mktemp -d -p "$RUNNER_TEMP")
        git worktree add --detach "$old" "$commit"
        (cd "$old" && bash -ec "$BUILD")
        find . -name '*.gcda' -delete  # counters of other tests
        status=0
        "$directory/slotlab" compare "./$BINARY" --against "$old/$BINARY" \
          ${ACCEPT:+--accept "$ACCEPT"} ${RUNS:+--run "$RUNS"} >"$RUNNER_TEMP/compare.txt" ||
          status=$?
        cat "$RUNNER_TEMP/compare.txt"
        sed 's/^/    /' "$RUNNER_TEMP/compare.txt" >>"${GITHUB_STEP_SUMMARY:-/dev/null}"
        if [[ -n $(find . -name '*.gcda' -print -quit) ]]; then
          if ! { command -v gcovr && command -v diff-cover; } >/dev/null; then
            sudo=$(command -v sudo || true)
            $sudo apt-get update -q
            $sudo apt-get install -q -y --no-install-recommends gcovr diff-cover
          fi
          gcovr -x "$RUNNER_TEMP/cov.xml"
          diff-cover "$RUNNER_TEMP/cov.xml" --compare-branch "$commit"
          echo "With the lines that have a branch which no run has taken:"
          sed -Ei 's/hits="[0-9]+"( branch="true" condition-coverage="[0-9]{1,2}%)/hits="0"\1/g' \
            "$RUNNER_TEMP/cov.xml"
          diff-cover "$RUNNER_TEMP/cov.xml" --compare-branch "$commit"
        fi
        exit $status
