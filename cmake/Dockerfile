# An image that contains only the static binary. After `./dev nightly release`, run in
# build/download:
#   docker build -t slotlab .
#   docker run --rm -v "$PWD:/here" slotlab check scenarios
FROM scratch
COPY slotlab copyright /
WORKDIR /here
ENTRYPOINT ["/slotlab"]
CMD ["--help"]
