# Builds the image of the dev container for x86-64 and Arm, and publishes it as ghcr.io/OWNER/REPOSITORY/devcontainer.
# Docker sees only a new hand-out, so no solution gets into a layer or a cache. See docs/teach/adapting.md.
name: devcontainer

on:
  push:
    tags: ["v*"]
  workflow_dispatch:
    inputs:
      flags:
        description: Flags of ./tinykv handout, such as --level open
      tag:
        description: The tag of the image
        default: latest

permissions:
  contents: read
  packages: write

concurrency:
  group: devcontainer-${{ inputs.tag || github.ref_name }}

env:
  FLAGS: ${{ inputs.flags }}
  TAG: ${{ inputs.tag || github.ref_name }}

jobs:
  build:
    strategy:
      matrix:
        runner: [ubuntu-26.04, ubuntu-26.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1  # v7.0.1
        with:
          persist-credentials: false
      - run: sh tools/toolchain.sh && echo ~/tinykv-toolchain/bin >>"$GITHUB_PATH"
      - name: Build the image
        run: |
          read -ra flags <<<"$FLAGS"
          ./tinykv handout "$RUNNER_TEMP/handout" "${flags[@]}" --solved ""
          cd "$RUNNER_TEMP/handout"
          docker build --file .devcontainer/Dockerfile --tag tinykv-dev .
      - name: Grade as another user, in another folder
        run: |
          docker run --rm --network none --user "$(id -u):$(id -g)" --volume "$RUNNER_TEMP/handout:/my work" \
            --workdir "/my work" tinykv-dev sh .devcontainer/try_image.sh 1
      - name: Push it
        env:
          TOKEN: ${{ github.token }}
        run: |
          image="ghcr.io/${GITHUB_REPOSITORY,,}/devcontainer:$TAG-$(dpkg --print-architecture)"
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$TOKEN"
          docker tag tinykv-dev "$image"
          docker push "$image"

  publish:
    needs: build
    runs-on: ubuntu-26.04
    timeout-minutes: 10
    steps:
      - name: Give both images one name
        env:
          TOKEN: ${{ github.token }}
        run: |
          image="ghcr.io/${GITHUB_REPOSITORY,,}/devcontainer:$TAG"
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$TOKEN"
          docker buildx imagetools create --tag "$image" "$image-amd64" "$image-arm64"
          echo "The image is \`$image\`." >>"$GITHUB_STEP_SUMMARY"
