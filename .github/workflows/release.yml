# Publishes the static binary, the Debian package and a container image for a tag such as v1.0.0.
name: release
on:
  push:
    tags: ["v*"]

jobs:
  ci:
    uses: ./.github/workflows/ci.yml

  build:
    runs-on: ubuntu-latest
    container:
      image: debian:12
      options: --init --shm-size 1g --security-opt seccomp=unconfined  # as in ci.yml
    steps:
      - run: apt-get update && apt-get install -y git ca-certificates binaryen
      - uses: actions/checkout@v7
      - name: Check that the tag matches the project version
        run: grep -F "project(slotlab VERSION ${GITHUB_REF_NAME#v} " CMakeLists.txt
      - run: ./dev nightly wasm
      - run: ./dev nightly release
      - uses: actions/upload-artifact@v7
        with: {name: release, path: build/download, if-no-files-found: error}

  publish:
    needs: [ci, build]
    runs-on: ubuntu-latest
    permissions: {contents: write, packages: write}
    env:
      GH_TOKEN: ${{ github.token }}
    steps:
      - uses: actions/download-artifact@v8
        with: {name: release, path: release}
      - run: cd release && sha256sum -c sha256sums && chmod +x slotlab
      - name: Container image
        run: |
          image=ghcr.io/${GITHUB_REPOSITORY,,}
          docker build -t "$image:$GITHUB_REF_NAME" -t "$image:latest" release
          echo "$GH_TOKEN" | docker login ghcr.io -u "$GITHUB_ACTOR" --password-stdin
          docker push --all-tags "$image"
      - name: Release
        run: |
          image=ghcr.io/${GITHUB_REPOSITORY,,}:$GITHUB_REF_NAME
          {
            echo "In a container: \`docker run --rm -v \"\$PWD:/here\" $image check scenarios\`"
            echo
            echo "In a workflow: \`- uses: $GITHUB_REPOSITORY@$GITHUB_REF_NAME\`"
          } >notes
          gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --generate-notes \
            --notes-file notes release/*
