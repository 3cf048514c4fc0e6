# Checks the directory scenarios/ on every push. Copy this file to .github/workflows/slotlab.yml
# and the Slotlab source tree to third_party/slotlab.
name: slotlab
on: [push, pull_request]

jobs:
  scenarios:
    runs-on: ubuntu-latest
    container: debian:12       # the action builds Slotlab from source
    permissions:
      contents: read
      security-events: write   # needed only for the SARIF upload
    steps:
      - uses: actions/checkout@v7
      - uses: ./third_party/slotlab
        with:
          path: scenarios
          options: --max-time 60s --max-memory 4G --junit slotlab.xml --sarif slotlab.sarif
      - name: Upload the reports
        if: always()
        uses: actions/upload-artifact@v7
        with:
          name: slotlab
          path: slotlab.*
      - name: Annotate failures in the pull request
        if: always()
        uses: github/codeql-action/upload-sarif@v4
        with:
          sarif_file: slotlab.sarif
