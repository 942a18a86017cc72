# The image of the dev container. VS Code builds only the stage "tools". The whole image also has the given code
# compiled, in the compiler cache. To build it, run this in a new hand-out:
#
#   docker build --file .devcontainer/Dockerfile --tag tinykv-dev .

FROM debian:13 AS tools
COPY tools/tinykv/packages.py tools/toolchain.sh /tmp/
ENV PATH=/opt/toolchain/bin:$PATH
RUN export DEBIAN_FRONTEND=noninteractive \
    && apt-get -q update \
    && apt-get -q -y install --no-install-recommends \
        bzip2 ca-certificates clang-format clangd-22 curl gdb git less openssh-client procps sudo \
    && sh /tmp/toolchain.sh /opt/toolchain \
    && echo 'PATH=/opt/toolchain/bin:$PATH' >/etc/profile.d/toolchain.sh \
    && apt-get -q -y install --no-install-recommends \
        $(cd /tmp && python3 -B -c 'import packages; print(*packages.BUILD)') \
    && rm -rf /tmp/packages.py /tmp/toolchain.sh /var/lib/apt/lists/*
COPY .devcontainer/ccache.sh /usr/local/bin/ccache
# VS Code may change the user's id, so all users can write to the cache. The mounted hand-out may seem to have another
# owner, which git would refuse.
RUN chmod 755 /usr/local/bin/ccache \
    && install -d -m 777 /var/cache/tinykv \
    && useradd --create-home --shell /bin/bash vscode \
    && echo 'vscode ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/vscode \
    && git config --system safe.directory '*'
ENV LANG=C.UTF-8
USER vscode

FROM tools AS compile
# Only a hand-out has this file. So a checkout of the course fails here, before its solutions get into a layer.
COPY --chown=vscode HANDOUT /home/vscode/handout/
COPY --chown=vscode . /home/vscode/handout/
# The parts to compile, for example "1 2a". If empty, all released parts are compiled.
ARG PARTS=""
RUN python3 /home/vscode/handout/.devcontainer/fill_cache.py $PARTS

# A build folder would work only at its own path, and with the times of its sources. The cache compares contents.
FROM tools
COPY --from=compile /var/cache/tinykv /var/cache/tinykv
