# An image with all programs of TinyKV. Build it in the root of the repository:
#
#   DOCKER_BUILDKIT=1 docker build --file tools/packaging/Dockerfile --tag tinykv .

FROM debian:13 AS build
COPY tools/toolchain.sh /tmp/
# This file needs BuildKit. The unused mount lets the older builder say so before the compilation, and not after it.
RUN --mount=type=tmpfs,target=/mnt apt-get update \
    && apt-get install -y --no-install-recommends bzip2 ca-certificates curl \
    && sh /tmp/toolchain.sh /opt/toolchain
ENV PATH=/opt/toolchain/bin:$PATH
COPY . /source
RUN /source/tinykv package

FROM debian:13
# The user has a fixed number, so that later images can read the same volumes. Without systemd-standalone-sysusers, apt
# would install all of systemd.
RUN --mount=from=build,source=/source/build/packages,target=/packages \
    groupadd --gid 10001 tinykv \
    && useradd --uid 10001 --gid 10001 --home-dir /var/lib/tinykv --shell /usr/sbin/nologin tinykv \
    && install -d -o tinykv -g tinykv -m 700 /var/lib/tinykv /var/lib/tinykv-cluster \
    && apt-get update \
    && apt-get install -y --no-install-recommends curl systemd-standalone-sysusers /packages/*.deb \
    && rm -rf /var/lib/apt/lists/*
COPY --chmod=755 tools/packaging/healthcheck /usr/local/bin/tinykv-healthcheck
HEALTHCHECK --interval=5s --timeout=5s --start-period=60s CMD ["tinykv-healthcheck"]
USER 10001:10001
# The servers keep their data in the current folder by default.
WORKDIR /var/lib/tinykv
VOLUME /var/lib/tinykv
CMD ["tinykv-server", "--help"]
