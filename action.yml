# Checks scenarios in a GitHub workflow. With a copy of this source tree in third_party/slotlab:
#
#     container: debian:12
#     steps:
#       - uses: actions/checkout@v4
#       - uses: ./third_party/slotlab
#         with: {path: scenarios}
#
# The action builds Slotlab from source, which needs Debian 12.
name: Slotlab
description: Model-check Redis Cluster and Valkey slot migration scenarios
inputs:
  path:
    description: Scenario files and directories, separated by spaces
    default: scenarios
  options:
    description: Further options of `slotlab check`, such as --sarif slotlab.sarif
    default: --max-time 60s --max-memory 4G
runs:
  using: composite
  steps:
    - shell: bash
      env:
        SCENARIOS: ${{ inputs.path }}
        OPTIONS: ${{ inputs.options }}
      run: |
        "$GITHUB_ACTION_PATH/dev" build  # installs the dependencies and builds the program
        "$GITHUB_ACTION_PATH/build/release/slotlab" check $SCENARIOS $OPTIONS  # both are lists
