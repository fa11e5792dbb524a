# Build in the root of the repository: docker build -f packaging/Dockerfile -t synod .
# Run:  docker run -p 127.0.0.1:7171:7171 -v synod:/var/lib/synod synod
# The token of the owner: docker exec CONTAINER cat /var/lib/synod/token
FROM rust:1-bookworm AS build
WORKDIR /source
COPY . .
RUN cargo build --profile dist --locked --package synod

FROM debian:bookworm-slim
# The certificates of authorities, for webhooks to https addresses.
RUN apt-get update && apt-get install --yes --no-install-recommends ca-certificates && rm -rf /var/lib/apt/lists/*
RUN useradd --system --home-dir /var/lib/synod --create-home synod
COPY --from=build /source/target/dist/synod /usr/local/bin/synod
USER synod
ENV SYNOD_DATA=/var/lib/synod
VOLUME /var/lib/synod
EXPOSE 7171
# Only the published port leaves the container. Give it a certificate before other machines may use it.
CMD ["synod", "serve", "--http", "0.0.0.0:7171", "--insecure-http"]
