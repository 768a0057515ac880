# Build from the root of the repository:
#
#   docker build -f deploy/Dockerfile -t kvtool .
#
# `--target foundationdb` adds FoundationDB's client library.
# `--target kubeadm` runs as root, and adds etcdctl and etcdutl.
# `--target foundationdb-upgrade --build-arg FDB_NEXT_VERSION=...` adds a second client library.
# `--build-arg KVTOOL_COMMIT=...` sets the commit that `kvtool --version` shows.

# The client library must have the same major and minor version as the FoundationDB cluster.
ARG FDB_VERSION=7.3.79
ARG FDB_IMAGE=foundationdb/foundationdb:${FDB_VERSION}
ARG FDB_NEXT_VERSION=${FDB_VERSION}
ARG FDB_NEXT_IMAGE=foundationdb/foundationdb:${FDB_NEXT_VERSION}
ARG RUST_IMAGE=rust:1.100-bookworm
ARG GO_IMAGE=golang:1.27-bookworm
ARG BASE_IMAGE=debian:bookworm-slim

FROM ${RUST_IMAGE} AS build
ARG KVTOOL_COMMIT
WORKDIR /source
COPY . .
RUN --mount=type=cache,target=/usr/local/cargo/registry \
    --mount=type=cache,target=/source/target,sharing=locked \
    packaging/dependencies.py notices >THIRD-PARTY-NOTICES \
    && cargo build --locked --profile dist --bin kvtool \
    && install -D --strip target/dist/kvtool /out/kvtool \
    && ln -s kvtool /out/etcd

FROM ${BASE_IMAGE} AS base
RUN useradd --uid 10001 --user-group --home-dir /var/lib/kvtool --shell /usr/sbin/nologin kvtool \
    && install -d -o kvtool -g kvtool -m 0700 /var/lib/kvtool /var/cache/kvtool
COPY --from=build /etc/ssl/certs/ca-certificates.crt /etc/ssl/certs/
COPY --from=build /out/ /usr/local/bin/
COPY --from=build /source/LICENSE /source/THIRD-PARTY-NOTICES /usr/share/doc/kvtool/
# Kubernetes can verify `runAsNonRoot` only for a numeric user.
USER 10001:10001
WORKDIR /var/lib/kvtool
EXPOSE 2379 2380
ENTRYPOINT ["kvtool"]
CMD ["serve", "--data-dir=/var/lib/kvtool", "--listen-client-urls=http://0.0.0.0:2379"]

FROM ${FDB_IMAGE} AS foundationdb-release

FROM base AS foundationdb
COPY --from=foundationdb-release /usr/lib/libfdb_c.so /usr/lib/

FROM ${FDB_NEXT_IMAGE} AS foundationdb-next-release

# The newer library is the main one, because a library of 7.x cannot load that of 8.0.
FROM base AS foundationdb-upgrade
COPY --from=foundationdb-next-release /usr/lib/libfdb_c.so /usr/lib/
COPY --from=foundationdb-release /usr/lib/libfdb_c.so /usr/lib/fdb/previous/libfdb_c_previous.so
ENV FDB_NETWORK_OPTION_EXTERNAL_CLIENT_DIRECTORY=/usr/lib/fdb/previous

FROM ${GO_IMAGE} AS etcd-tools
COPY tests/etcd /source/tests/etcd
COPY packaging/etcd-tools /source/packaging/
RUN /source/packaging/etcd-tools /out

# kubeadm's manifest names no user, and only root can read its keys and its data directory.
FROM base AS kubeadm
COPY --from=etcd-tools /out/usr/ /usr/
USER 0:0

# The last stage is the default target.
FROM base
