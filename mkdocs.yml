# The documentation site. `./dev site` builds it in build/site; `mkdocs serve` previews it.
site_name: Slotlab
site_description: A simulator and model checker for slot migration in Redis Cluster and Valkey
site_dir: build/site
strict: true
use_directory_urls: false

theme:
  name: material
  font: false  # The site loads nothing from other hosts.
  icon: {logo: material/graph-outline}
  features: [navigation.tabs]
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
      toggle: {icon: material/weather-night, name: Switch to dark mode}
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
      toggle: {icon: material/weather-sunny, name: Switch to light mode}

nav:
  - Home: index.md
  - Tutorial: tutorial/README.md
  - Guides:
      - howto/explore-a-failure.md
      - howto/own-cluster.md
      - howto/own-procedure.md
      - howto/test-a-server-build.md
      - howto/test-a-tool.md
      - howto/clients/README.md
      - howto/migrate-under-failover.md
      - howto/interrupted-reshard.md
  - Findings: findings.md
  - Handover: handover.md
  - Reference:
      - reference/cli.md
      - reference/scenario-format.md
      - reference/results.md
      - reference/limits.md
      - reference/protocol.md
      - reference/formats.md
      - reference/api.md
      - reference/glossary.md
  - Internals:
      - internals/architecture.md
      - internals/search.md
      - internals/conformance.md
      - internals/decisions.md

plugins: [search]
hooks: [docs/mkdocs/pages.py, docs/mkdocs/learn.py]
markdown_extensions:
  - md_in_html
  - pymdownx.superfences
  - toc: {permalink: true}
extra_css: [mkdocs/site.css]
extra:
  slotlab: !ENV [SLOTLAB, build/release/slotlab]  # writes the page with the levels
