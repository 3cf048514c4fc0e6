# Publishes the documentation of the main branch. In the repository settings, the source of GitHub
# Pages must be "GitHub Actions". Any other static host can serve build/site.
name: site
on:
  push:
    branches: [main]

jobs:
  build:
    runs-on: ubuntu-latest
    container: debian:12
    steps:
      - run: apt-get update && apt-get install -y git ca-certificates binaryen
      - uses: actions/checkout@v7
      - run: ./dev site
      - uses: actions/upload-pages-artifact@v5
        with: {path: build/site}

  publish:
    needs: build
    runs-on: ubuntu-latest
    permissions: {pages: write, id-token: write}
    environment: {name: github-pages, url: "${{ steps.pages.outputs.page_url }}"}
    steps:
      - id: pages
        uses: actions/deploy-pages@v5
