# Checks the folder scenarios/ of a repository with Slotlab at every push. Copy this file to
# .github/workflows/slotlab.yml; OWNER is whose copy of Slotlab you use.
name: slotlab
on: [push, pull_request]

jobs:
  scenarios:
    runs-on: ubuntu-latest
    container: debian:12       # the action builds Slotlab from source
    permissions:
      contents: read
      security-events: write   # for the code scanner's view; leave it out with its step
    steps:
      - uses: actions/checkout@v4
      - uses: OWNER/slotlab@main
        with:
          path: scenarios
          options: --time 60s --memory 4G --junit slotlab.xml --sarif slotlab.sarif
      - name: Keep the results
        if: always()
        uses: actions/upload-artifact@v4
        with:
          name: slotlab
          path: slotlab.*
      - name: Show what is not as expected in the pull request
        if: always()
        uses: github/codeql-action/upload-sarif@v3
        with:
          sarif_file: slotlab.sarif
