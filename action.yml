# Checks a folder of scenarios in a workflow of your own:
#
#     container: debian:12
#     steps:
#       - uses: actions/checkout@v4
#       - uses: OWNER/slotlab@main
#         with: {path: scenarios}
#
# There is no release yet, so the action builds Slotlab from source, which needs Debian 12.
name: Slotlab
description: Checks what can happen to a Redis Cluster's slots against what scenarios expect
inputs:
  path:
    description: Scenario files, and folders of them
    default: scenarios
  options:
    description: Further options of `slotlab check`, such as --sarif slotlab.sarif
    default: --time 60s --memory 4G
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
